/*
 * Enforces a database's limits on its size and on its rate of WAL, and its share of the disk, while a statement runs.
 *
 * The library is loaded twice. LD_PRELOAD puts it in front of the calls with which PostgreSQL extends a file, and
 * shared_preload_libraries then calls _PG_init in the postmaster. The limits are in a file that every process maps, so
 * the agent's changes apply at once, and SQL cannot reach them.
 * A second such file has the rates to which the agent slows writes while snapshots lag behind, and a third
 * one has the free space that the server must leave on the disk.
 *
 * This file decides to whom the limits apply. The other parts are in the directory spg99_limits:
 *
 *    changes.c     tells the agent when the tenant has last changed the database
 *    disk.c        holds a statement back that would fill the node's disk
 *    exemptions.c  recognises the statements that free space
 *    file_calls.c  intercepts the calls that write to a file
 *    pace.c        says how long a process must wait for snapshots
 *    storage.c     refuses to extend a file beyond the limit
 *    vacuum.c      lets indexes reuse the pages that a VACUUM has emptied
 *    wal_rate.c    makes a process wait that has written WAL too fast
 *    writeback.c   keeps sorts and loads from delaying the syncs of Safekeepers
 */
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "spg99_limits/limits.h"

PG_MODULE_MAGIC;

/* The postmaster works in its data directory, which is two levels below the node's run directory. */
#define LIMITS_FILE "spg99_limits"
#define PACE_FILE "spg99_pace"
#define DISK_FILE "spg99_disk"
#define CHANGES_FILE "spg99_changes"
#define COUNTERS_FILE "../../.limit-counters"

const struct limits *limits;
struct pace *pace;
struct disk *disk;
struct changes *changes;
struct counters *counters;
struct accounts *accounts;

static ProcessUtility_hook_type next_utility;
static ExecutorRun_hook_type next_run;
static ExecutorFinish_hook_type next_finish;
static object_access_hook_type next_access;

static Activity activity;

/* The text of an exempt command that runs a query, such as REFRESH. PostgreSQL passes this pointer on to that query. */
static const char *exempt_text;

/* Whether the statement that began last is a command such as VACUUM, and not a query. */
static bool in_utility;

/* Whether the transaction has run a DELETE, which needs WAL before VACUUM can free anything. */
static bool has_deleted;

/*** To whom the limits apply ***/

/* The agent logs in as the bootstrap superuser. Recovery and PostgreSQL's other processes have other types. */
bool
is_tenant(void)
{
    return (MyBackendType == B_BACKEND || MyBackendType == B_BG_WORKER || am_db_walsender) &&
           GetAuthenticatedUserId() != BOOTSTRAP_SUPERUSERID;
}

/* Autovacuum has its own cost limit, and must be able to prevent a wraparound in time. */
bool
is_limited_in_rate(void)
{
    return is_tenant() || (MyBackendType == B_AUTOVAC_WORKER && activity == NESTED);
}

/* A query that only reads may still write WAL, when it removes dead rows. VACUUM writes without a transaction ID. */
bool
is_writing(void)
{
    return GetTopTransactionIdIfAny() != 0 || (in_utility && !XactReadOnly);
}

bool
is_freeing(void)
{
    return activity == FREEING || has_deleted;
}

bool
is_limited_in_size(void)
{
    if (MyBackendType == B_AUTOVAC_WORKER)
        return activity == NESTED;
    /* A parallel worker extends a file only for VACUUM. Otherwise its leader does all the writing. */
    return is_tenant() && ParallelWorkerNumber < 0;
}

static bool
is_changing(Oid catalog)
{
    return CheckRelationOidLockedByMe(catalog, RowExclusiveLock, false);
}

/* Only locks reveal that a trigger writes a large object without a nested statement, or that VACUUM analyzes. */
Activity
activity_of_extension(void)
{
    if (activity == ORDINARY || activity == NESTED || is_changing(LargeObjectRelationId))
        return ORDINARY;
    return is_changing(StatisticRelationId) || is_changing(StatisticExtDataRelationId) ? CLEARING : activity;
}

bool
extends_to_free(void)
{
    return !is_limited_in_size() || (activity == FREEING && !is_changing(LargeObjectRelationId));
}

/*** Statements ***/

/* Runs the call as that activity. Most statements do not change the activity, and so need no error handler. */
#define RUN_AS(wanted, text, call)                                                                                     \
    do                                                                                                                 \
    {                                                                                                                  \
        const Activity outer = activity;                                                                               \
        const char *const outer_text = exempt_text;                                                                    \
        sigjmp_buf *const outer_handler = PG_exception_stack;                                                          \
        sigjmp_buf handler;                                                                                            \
                                                                                                                       \
        activity = (wanted);                                                                                           \
        exempt_text = (text);                                                                                          \
        watch_wal_rate();                                                                                              \
        if (activity != outer || exempt_text != outer_text)                                                            \
        {                                                                                                              \
            if (sigsetjmp(handler, 0) != 0)                                                                            \
            {                                                                                                          \
                activity = outer;                                                                                      \
                exempt_text = outer_text;                                                                              \
                PG_exception_stack = outer_handler;                                                                    \
                pg_re_throw();                                                                                         \
            }                                                                                                          \
            PG_exception_stack = &handler;                                                                             \
        }                                                                                                              \
        call;                                                                                                          \
        activity = outer;                                                                                              \
        exempt_text = outer_text;                                                                                      \
        PG_exception_stack = outer_handler;                                                                            \
    } while (0)

/* A statement does not inherit the exemption of the one around it. */
static Activity
activity_with(Activity exemption)
{
    if (MyBackendType == B_AUTOVAC_WORKER)
        return NESTED;
    if (exemption != ORDINARY)
        return exemption;
    return activity == ORDINARY ? ORDINARY : NESTED;
}

static Activity
activity_of_query(const QueryDesc *execution)
{
    bool is_of_command = exempt_text != NULL && execution->sourceText == exempt_text;

    return is_of_command ? activity : activity_with(exemption_of_query(execution));
}

static void
run_utility(PlannedStmt *planned, const char *text, bool read_only_tree, ProcessUtilityContext context,
            ParamListInfo parameters, QueryEnvironment *environment, DestReceiver *destination,
            QueryCompletion *completion)
{
    VacuumStmt *second = plan_second_vacuum(planned->utilityStmt);

    next_utility(planned, text, read_only_tree, context, parameters, environment, destination, completion);
    run_second_vacuum(second);
}

static void
limits_utility(PlannedStmt *planned, const char *text, bool read_only_tree, ProcessUtilityContext context,
               ParamListInfo parameters, QueryEnvironment *environment, DestReceiver *destination,
               QueryCompletion *completion)
{
    const Activity exemption = exemption_of_command(planned->utilityStmt);

    in_utility = true;
    note_command_for_changes(planned->utilityStmt);
    RUN_AS(activity_with(exemption), exemption == REFRESHING || exemption == CLEARING ? text : NULL,
           run_utility(planned, text, read_only_tree, context, parameters, environment, destination, completion));
}

static void
limits_run(EXECUTOR_RUN_PARAMETERS)
{
    in_utility = false;
    has_deleted |= execution->operation == CMD_DELETE;
    note_query_for_changes(execution);
    RUN_AS(activity_of_query(execution), NULL, next_run(EXECUTOR_RUN_ARGUMENTS));
}

/* A WITH query writes here, if the main query has not read it. */
static void
limits_finish(QueryDesc *execution)
{
    RUN_AS(activity_with(ORDINARY), NULL, next_finish(execution));
}

static void
limits_access(ObjectAccessType access, Oid catalog, Oid object, int part, void *argument)
{
    if (access == OAT_FUNCTION_EXECUTE)
        note_function_for_changes(object);
    if (next_access)
        next_access(access, catalog, object, part, argument);
}

static void
limits_transaction(XactEvent event, void *argument)
{
    (void) argument;
    note_transaction_for_changes(event);
    if (event == XACT_EVENT_PRE_COMMIT || event == XACT_EVENT_PRE_PREPARE)
        check_new_files(event == XACT_EVENT_PRE_COMMIT);
    /* The system database has no floor. It commits now and then even beside a database that is alone. */
    if (event == XACT_EVENT_PRE_COMMIT && GetTopTransactionIdIfAny() != 0 && disk->floor_bytes != 0 && is_tenant())
        note_commit();
    if (event == XACT_EVENT_PRE_COMMIT)
        begin_commit_on_disk();
    if (event == XACT_EVENT_COMMIT || event == XACT_EVENT_ABORT || event == XACT_EVENT_PREPARE)
    {
        has_deleted = false;
        end_transaction_for_storage();
        end_transaction_on_disk();
        end_transaction_for_writeback();
    }
}

/*** Loading ***/

/* Returns NULL if the file is missing or too short. */
static void *
map_file(const char *path, size_t size, int protection)
{
    int file = open(path, O_RDWR | O_CLOEXEC);
    void *mapped = MAP_FAILED;

    if (file < 0)
        return NULL;
    if (lseek(file, 0, SEEK_END) >= (off_t) size)
        mapped = mmap(NULL, size, protection, MAP_SHARED, file, 0);
    close(file);
    return mapped == MAP_FAILED ? NULL : mapped;
}

void
_PG_init(void)
{
    static struct counters unread;
    static struct pace unset;
    static struct disk undivided;
    static struct changes unreported;

    if (!process_shared_preload_libraries_in_progress)
        return;
    counters = map_file(COUNTERS_FILE, sizeof(*counters), PROT_READ | PROT_WRITE);
    if (counters == NULL)
        counters = &unread;
    pace = map_file(PACE_FILE, sizeof(*pace), PROT_READ | PROT_WRITE);
    if (pace == NULL)
        pace = &unset;
    disk = map_file(DISK_FILE, sizeof(*disk), PROT_READ | PROT_WRITE);
    if (disk == NULL)
        disk = &undivided;
    changes = map_file(CHANGES_FILE, sizeof(*changes), PROT_READ | PROT_WRITE);
    if (changes == NULL)
        changes = &unreported;
    changes->mapped = 1;
    accounts = mmap(NULL, sizeof(*accounts), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (accounts != MAP_FAILED)
        limits = map_file(LIMITS_FILE, sizeof(*limits), PROT_READ);
    if (limits == NULL && errstart(FATAL, NULL))
    {
        errmsg_internal("spg99_limits: cannot map the file " LIMITS_FILE ": %m");
        errfinish(__FILE__, __LINE__, __func__);
    }
    /* Programs that PostgreSQL starts run without this library. */
    unsetenv("LD_PRELOAD");
    next_utility = ProcessUtility_hook ? ProcessUtility_hook : standard_ProcessUtility;
    ProcessUtility_hook = limits_utility;
    next_run = ExecutorRun_hook ? ExecutorRun_hook : standard_ExecutorRun;
    ExecutorRun_hook = limits_run;
    next_finish = ExecutorFinish_hook ? ExecutorFinish_hook : standard_ExecutorFinish;
    ExecutorFinish_hook = limits_finish;
    next_access = object_access_hook;
    object_access_hook = limits_access;
    RegisterXactCallback(limits_transaction, NULL);
    install_wal_rate();
}
