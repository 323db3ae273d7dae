/*
 * Writes the files of sorts and loads to the disk in small steps, while another database of the node commits.
 *
 * The kernel would otherwise collect gigabytes and write them at once, and a Safekeeper's sync would wait behind them.
 * So a process starts the writeback of each step, and first waits for that of its previous one.
 *
 * The kernel keeps what it may never have to write: a small sort, WAL, and scattered blocks that will change again.
 */
#include <fcntl.h>

#include "limits.h"

#define STEP_BYTES (1 << 20)

/* A transaction may write this much to temporary files before they are paced. */
#define SMALL_SORT_BYTES (64 << 20)

/* The writes of a step are scattered if they cover less than this part of their range. */
#define DENSE_PARTS 4

/* A database counts as committing for this long after a commit. */
#define RECENT_SECONDS 15

/* Descriptors may share a place, and a closed one leaves its step behind. Both only make a step inexact. */
#define PLACES 256

static struct step
{
    off_t from;
    off_t to;
    off_t bytes;
} steps[PLACES];

static int64_t temporary_bytes;

/* The name of a server is "DATABASE/GENERATION". Its own predecessor must not count as another database. */
static uint32_t
hash_of_database(void)
{
    static uint32_t hash;

    if (hash == 0)
    {
        for (const char *next = cluster_name; *next != '\0' && *next != '/'; next++)
            hash = hash * 31 + (uint8_t) *next;
    }
    return hash;
}

/* A word of counters->committers has the second of the commit in its upper half, and that hash in its lower. */
static uint64_t
own_mark(void)
{
    return (uint64_t) (now_ns() / SECOND_NS) << 32 | hash_of_database();
}

static bool
is_own(uint64_t mark)
{
    return (uint32_t) mark == hash_of_database();
}

static bool
does_another_commit(void)
{
    uint64_t last = counters->committers[0];
    uint64_t other = is_own(last) ? counters->committers[1] : last;

    return other != 0 && !is_own(other) && (int64_t) (own_mark() >> 32) - (int64_t) (other >> 32) <= RECENT_SECONDS;
}

void
note_commit(void)
{
    uint64_t mark = own_mark();
    uint64_t last = counters->committers[0];

    if (last == mark)
        return;
    if (!is_own(last))
        counters->committers[1] = last;
    counters->committers[0] = mark;
}

void
end_transaction_for_writeback(void)
{
    temporary_bytes = 0;
}

void
pace_writeback(int file, off_t offset, off_t bytes, bool temporary)
{
    struct step *step = &steps[file % PLACES];

    /* Clients wait for a recovery, and a standby must keep up. */
    if (MyBackendType == B_STARTUP)
        return;
    if (temporary && (temporary_bytes += bytes) <= SMALL_SORT_BYTES)
        return;
    if (step->bytes == 0 || offset < step->from)
        step->from = offset;
    if (step->bytes == 0 || offset + bytes > step->to)
        step->to = offset + bytes;
    step->bytes += bytes;
    if (step->bytes < STEP_BYTES)
        return;
    if ((temporary || step->to - step->from <= DENSE_PARTS * step->bytes) && does_another_commit())
    {
        /* An error of the disk is left to the next read, as it would be without this. */
        sync_file_range(file, 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE);
        sync_file_range(file, step->from, step->to - step->from, SYNC_FILE_RANGE_WRITE);
    }
    step->bytes = 0;
}
