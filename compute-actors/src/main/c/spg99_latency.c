/*
 * Measures how long commits take: from just before the commit record is written until two Safekeepers have it and the
 * transaction is visible. Only PostgreSQL sees this for every commit, including those of single statements.
 *
 * All servers of a node add to one histogram, in a file that they map. CommitLatency.java creates the file, describes
 * its layout and reads it. A commit pays for two readings of the clock and two atomic additions. Without the file,
 * the library does nothing.
 */
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdint.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "spg99_postgres.h"

PG_MODULE_MAGIC;

/* The postmaster works in its data directory, which is two levels below the node's run directory. */
#define HISTOGRAM_FILE "../../.commit-latency"

struct bucket
{
    int64_t bound_ns;
    int64_t commits;
};

static struct histogram
{
    int64_t sum_ns;
    struct bucket buckets[];
} *histogram;

static size_t bucket_count;

/* When the current commit began; 0 if it is not measured. */
static int64_t began_ns;

static int64_t
now_ns(void)
{
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t) now.tv_sec * 1000000000 + now.tv_nsec;
}

static void
record(int64_t duration_ns)
{
    size_t i = 0;

    while (i + 1 < bucket_count && duration_ns > histogram->buckets[i].bound_ns)
        i++;
    __atomic_fetch_add(&histogram->buckets[i].commits, 1, __ATOMIC_RELAXED);
    __atomic_fetch_add(&histogram->sum_ns, duration_ns, __ATOMIC_RELAXED);
}

static void
latency_transaction(XactEvent event, void *argument)
{
    (void) argument;
    /* By the same test, RecordTransactionCommit decides whether a commit waits for the standbys. */
    if (event == XACT_EVENT_PRE_COMMIT)
        began_ns = XactLastRecEnd != 0 && GetTopTransactionIdIfAny() != 0 ? now_ns() : 0;
    else if (event == XACT_EVENT_COMMIT && began_ns != 0)
        record(now_ns() - began_ns);
}

void
_PG_init(void)
{
    int file = open(HISTOGRAM_FILE, O_RDWR | O_CLOEXEC);
    struct stat status;
    void *mapped = MAP_FAILED;

    if (file < 0)
        return;
    if (STAT_AT(file, "", &status, AT_EMPTY_PATH) == 0 && (size_t) status.st_size >= sizeof(struct histogram) + sizeof(struct bucket))
        mapped = mmap(NULL, (size_t) status.st_size, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    close(file);
    if (mapped == MAP_FAILED)
        return;
    histogram = mapped;
    bucket_count = ((size_t) status.st_size - sizeof(struct histogram)) / sizeof(struct bucket);
    RegisterXactCallback(latency_transaction, NULL);
}
