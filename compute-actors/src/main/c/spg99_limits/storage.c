/*
 * Refuses to extend a file if the database would then exceed its limit.
 *
 * To PostgreSQL this is a full disk: the error comes from the place where it would report ENOSPC, before it has changed
 * a page. A write that reuses the space of vacuumed rows extends nothing, so it succeeds.
 *
 * The size is the last measurement plus all growth since then. Nothing is subtracted when a file shrinks. Instead, the
 * files are measured again before each refusal.
 *
 * A statement that frees space may go beyond the limit. Repeating one must not let a database grow without end, so:
 *
 *  - Growth that stays ends at the ceiling. The ceiling does not rise with the size, not even at the next wake.
 *  - New files that replace others may take twice that. Their transaction cannot commit if they are larger than the old
 *    ones and leave the database above the ceiling, or after a REFRESH with data, above the limit.
 */
#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "limits.h"

#define MB 1e6

/* The claim of a scheduled job needs some rows, and that job may be the one that frees space. */
#define ROOM_FOR_JOB_CLAIMS 8000000

/* The ceiling of a small limit must leave room for the catalogs. */
#define LEAST_ROOM 32000000

/* Whether the transaction has gone beyond the limit with new files, and whether a REFRESH with data was among them. */
static bool has_replaced;
static bool has_refreshed;

typedef struct
{
    RelFileLocator *sorted;
    int count;
} Relations;

static int
by_number(const void *one, const void *other)
{
    Oid first = ((const RelFileLocator *) one)->relNumber;
    Oid second = ((const RelFileLocator *) other)->relNumber;

    return (first > second) - (first < second);
}

/* The names of all forks and segments of a relation begin with its number. */
static bool
has_file(const Relations *relations, const char *name)
{
    RelFileLocator key = {.relNumber = (Oid) strtoul(name, NULL, 10)};

    return bsearch(&key, relations->sorted, relations->count, sizeof(key), by_number) != NULL;
}

/*
 * Counts all files if "only" is NULL. Returns -1 if the directory cannot be read. The files that read-through has not
 * fetched yet have their full size.
 */
static int64_t
size_of(const char *path, const Relations *only)
{
    DIR *directory = opendir(path);
    struct dirent *entry;
    struct stat status;
    int64_t bytes = 0;

    if (directory == NULL)
        return -1;
    while ((entry = readdir(directory)) != NULL)
    {
        if ((only == NULL || has_file(only, entry->d_name)) &&
            STAT_AT(dirfd(directory), entry->d_name, &status, 0) == 0 && S_ISREG(status.st_mode))
            bytes += status.st_size;
    }
    closedir(directory);
    return bytes;
}

/* The shared catalogs count too, because the owner can fill them with roles and comments. */
static int64_t
size_in_database(const Relations *only)
{
    char path[32];
    int64_t own;
    int64_t shared;

    snprintf(path, sizeof(path), "base/%u", MyDatabaseId);
    own = size_of(path, only);
    shared = size_of("global", only);
    return own < 0 || shared < 0 ? -1 : own + shared;
}

static void
measure(void)
{
    int64_t grown = accounts->grown_bytes;
    int64_t bytes = size_in_database(NULL);

    if (bytes < 0)
        return;
    accounts->uncounted_bytes = bytes - grown;
    accounts->measured = true;
}

static int64_t
size(void)
{
    return accounts->uncounted_bytes + accounts->grown_bytes;
}

static bool
fits(int64_t growth, int64_t bound)
{
    return accounts->measured && size() <= bound - growth;
}

/* Whether less than a tenth of the limit is left. */
bool
is_nearly_full(void)
{
    int64_t limit = limits->storage_bytes;

    measure();
    return limit != 0 && !fits(limit / 10, limit);
}

/* The result stays far from an overflow, whatever the limit is. */
static int64_t
twice(int64_t bytes)
{
    return bytes > INT64_MAX / 4 ? INT64_MAX / 2 : 2 * bytes;
}

/* A database may be above this already, because its limit was lowered. It then may keep what it has. */
static int64_t
ceiling_of(int64_t limit)
{
    int64_t usual = twice(limit) + LEAST_ROOM;

    return usual > accounts->found_bytes ? usual : accounts->found_bytes;
}

/* The size may include copies that were made under an earlier limit, and those must not raise the ceiling. */
static void
note_limit(int64_t limit)
{
    int64_t earlier = accounts->found_limit;
    int64_t most = earlier == 0 ? INT64_MAX : ceiling_of(earlier);

    measure();
    if (!accounts->measured)
        return;
    accounts->found_bytes = size() < most ? size() : most;
    accounts->found_limit = limit;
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

#define USUAL_HINT                                                                                                     \
    "Free space with DROP, TRUNCATE, or DELETE and then VACUUM, or have max_storage_bytes raised. "                    \
    "VACUUM also frees the space of a write that has failed. If that is not enough, use VACUUM FULL."

#define EXEMPT_HINT                                                                                                    \
    "This statement may exceed the limit, but not by this much. Free space in smaller steps, or with DROP or "         \
    "TRUNCATE, or have max_storage_bytes raised."

static void
refuse(int64_t bytes, const char *hint)
{
    counters->refusals++;
    changes->refusals++;
    if (errstart(ERROR, NULL))
    {
        errcode(ERRCODE_DISK_FULL);
        errmsg_internal("the database has reached its storage limit: it has %.1f MB, and max_storage_bytes is %.1f MB",
                        (double) bytes / MB, (double) limits->storage_bytes / MB);
        errhint("%s", hint);
        errfinish(__FILE__, __LINE__, __func__);
    }
}

static void
check_beyond_limit(int64_t growth, int64_t limit)
{
    Activity activity = activity_of_extension();
    int64_t bound = activity == ORDINARY   ? limit
                    : activity == CLEARING ? ceiling_of(limit)
                                           : twice(ceiling_of(limit));

    has_replaced |= activity == FREEING || activity == REFRESHING;
    has_refreshed |= activity == REFRESHING;
    if (fits(growth, bound))
        return;
    measure();
    if (!fits(growth, bound) && !fits(growth - extra_room(), limit) && accounts->measured)
        refuse(size(), activity == ORDINARY ? USUAL_HINT : EXEMPT_HINT);
}

void
before_extension(int file, off_t end)
{
    int64_t limit = limits->storage_bytes;
    int64_t growth;

    if (limit == 0)
    {
        /* This growth is not counted, so a later limit needs a new measurement. */
        if (accounts->measured)
        {
            accounts->measured = false;
            accounts->found_limit = 0;
        }
        return;
    }
    /* PostgreSQL gives an offset with each call, so the position of the descriptor is free to change. */
    growth = end - lseek(file, 0, SEEK_END);
    if (growth <= 0)
        return;
    if (accounts->found_limit != limit && can_refuse())
        note_limit(limit);
    if (!fits(growth, limit) && can_refuse())
        check_beyond_limit(growth, limit);
    accounts->grown_bytes += growth;
}

/* Returns the size of the files that a commit or a rollback would remove. Temporary tables are not among them. */
static int64_t
size_of_removed(bool at_commit)
{
    Relations removed;

    removed.count = smgrGetPendingDeletes(at_commit, &removed.sorted);
    if (removed.count == 0)
        return 0;
    qsort(removed.sorted, removed.count, sizeof(*removed.sorted), by_number);
    return size_in_database(&removed);
}

/* A prepared transaction keeps the old files beside the new ones, for as long as its owner likes. */
void
check_new_files(bool is_commit)
{
    int64_t limit = limits->storage_bytes;
    int64_t bound;
    int64_t freed;

    if (!has_replaced || limit == 0)
        return;
    bound = has_refreshed ? limit : ceiling_of(limit);
    if (fits(0, bound))
        return;
    freed = is_commit ? size_of_removed(true) : 0;
    if (freed < 0 || size_of_removed(false) <= freed)
        return;
    measure();
    if (!fits(-freed, bound) && accounts->measured)
        refuse(size() - freed, "The new files are larger than those that they replace. " USUAL_HINT);
}

void
end_transaction_for_storage(void)
{
    has_replaced = false;
    has_refreshed = false;
}
