/*
 * Refuses to extend a file if the database would then exceed its limit.
 *
 * To PostgreSQL this is a full disk: the error comes from the place where it would report ENOSPC, before it has changed
 * a page. A write that reuses the space of vacuumed rows extends nothing, so it succeeds.
 *
 * The size is the last measurement plus all growth since then. Nothing is subtracted when a file shrinks. Instead, the
 * files are measured again before each refusal.
 */
#include <dirent.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "limits.h"

#define MB 1e6

/* The claim of a scheduled job needs some rows, and that job may be the one that frees space. */
#define ROOM_FOR_JOB_CLAIMS 8000000

/* Returns -1 if the directory cannot be read. The files that read-through has not fetched yet have their full size. */
static int64_t
size_of(const char *path)
{
    DIR *directory = opendir(path);
    struct dirent *entry;
    struct stat status;
    int64_t bytes = 0;

    if (directory == NULL)
        return -1;
    while ((entry = readdir(directory)) != NULL)
    {
        if (STAT_AT(dirfd(directory), entry->d_name, &status, 0) == 0 && S_ISREG(status.st_mode))
            bytes += status.st_size;
    }
    closedir(directory);
    return bytes;
}

/* The shared catalogs count too, because the owner can fill them with roles and comments. */
static void
measure(void)
{
    int64_t grown = accounts->grown_bytes;
    char path[32];
    int64_t own;
    int64_t shared;

    snprintf(path, sizeof(path), "base/%u", MyDatabaseId);
    own = size_of(path);
    shared = size_of("global");
    if (own < 0 || shared < 0)
        return;
    accounts->uncounted_bytes = own + shared - grown;
    accounts->measured = true;
}

static int64_t
size(void)
{
    return accounts->uncounted_bytes + accounts->grown_bytes;
}

static bool
fits(int64_t growth)
{
    int64_t limit = limits->storage_bytes;

    return limit == 0 || (accounts->measured && size() + growth <= limit);
}

/* Whether less than a tenth of the limit is left. */
bool
is_nearly_full(void)
{
    measure();
    return !fits(limits->storage_bytes / 10);
}

/* Only the agent's own connection has this parameter in its startup packet. */
static int64_t
extra_room(void)
{
    const struct config_generic *mark = find_option("spg99.job_scheduler", false, true, ERROR);

    return mark != NULL && mark->reset_source == PGC_S_CLIENT ? ROOM_FOR_JOB_CLAIMS : 0;
}

/* An error in a critical section would be a PANIC. Outside a running transaction, nothing could be rolled back. */
static bool
can_refuse(void)
{
    return CritSectionCount == 0 && IsTransactionState() && is_limited_in_size();
}

static void
refuse(void)
{
    counters->refusals++;
    if (errstart(ERROR, NULL))
    {
        errcode(ERRCODE_DISK_FULL);
        errmsg_internal("the database has reached its storage limit: it has %.1f MB, and max_storage_bytes is %.1f MB",
                        (double) size() / MB, (double) limits->storage_bytes / MB);
        errhint("Free space with DROP, TRUNCATE, or DELETE and then VACUUM, or have max_storage_bytes raised. "
                "VACUUM also frees the space of a write that has failed. If that is not enough, use VACUUM FULL.");
        errfinish(__FILE__, __LINE__, __func__);
    }
}

void
before_extension(int file, off_t end)
{
    int64_t growth;

    if (limits->storage_bytes == 0)
    {
        /* This growth is not counted, so a later limit needs a new measurement. */
        if (accounts->measured)
            accounts->measured = false;
        return;
    }
    /* PostgreSQL gives an offset with each call, so the position of the descriptor is free to change. */
    growth = end - lseek(file, 0, SEEK_END);
    if (growth <= 0)
        return;
    if (!fits(growth) && can_refuse())
    {
        measure();
        if (!fits(growth - extra_room()) && accounts->measured)
            refuse();
    }
    accounts->grown_bytes += growth;
}
