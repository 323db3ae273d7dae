/* What the files of the library spg99_limits share. spg99_limits.c describes the library. */
#ifndef SPG99_LIMITS_H
#define SPG99_LIMITS_H

#include <stdatomic.h>
#include <time.h>

#include "spg99_postgres.h"

/* The programs that PostgreSQL starts inherit LD_PRELOAD, load this library too, and have none of these symbols. */
#pragma weak ActivePortal
#pragma weak CheckRelationOidLockedByMe
#pragma weak ClientConnectionLost
#pragma weak CritSectionCount
#pragma weak ExecVacuum
#pragma weak ExecutorFinish_hook
#pragma weak ExecutorRun_hook
#pragma weak GetAuthenticatedUserId
#pragma weak GetTopTransactionId
#pragma weak GetTopTransactionIdIfAny
#pragma weak GetXLogInsertRecPtr
#pragma weak InNoForceRLSOperation
#pragma weak InterruptHoldoffCount
#pragma weak InterruptPending
#pragma weak IsTransactionState
#pragma weak LogMemoryContextPending
#pragma weak MyBackendType
#pragma weak MyDatabaseId
#pragma weak MyProc
#pragma weak PG_exception_stack
#pragma weak ParallelWorkerNumber
#pragma weak ProcDiePending
#pragma weak ProcessInterrupts
#pragma weak ProcessUtility_hook
#pragma weak QueryCancelHoldoffCount
#pragma weak QueryCancelPending
#pragma weak RegisterResourceReleaseCallback
#pragma weak RegisterXactCallback
#pragma weak TopMemoryContext
#pragma weak TransactionTimeoutPending
#pragma weak WaitEventExtensionNew
#pragma weak XactLastRecEnd
#pragma weak XactReadOnly
#pragma weak am_db_walsender
#pragma weak cluster_name
#pragma weak copyObjectImpl
#pragma weak defGetBoolean
#pragma weak emit_log_hook
#pragma weak errcode
#pragma weak errfinish
#pragma weak errhint
#pragma weak errmsg_internal
#pragma weak errstart
#pragma weak find_option
#pragma weak hash_seq_init
#pragma weak hash_seq_search
#pragma weak lappend
#pragma weak my_wait_event_info
#pragma weak object_access_hook
#pragma weak pgWalUsage
#pragma weak pg_re_throw
#pragma weak pg_usleep
#pragma weak process_shared_preload_libraries_in_progress
#pragma weak smgrGetPendingDeletes
#pragma weak standard_ExecutorFinish
#pragma weak standard_ExecutorRun
#pragma weak standard_ProcessUtility

#define SECOND_NS INT64_C(1000000000)

static inline int64_t
now_ns(void)
{
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t) now.tv_sec * SECOND_NS + now.tv_nsec;
}

/* The file that the agent writes (LimitsLibrary.java). Zero means no limit. */
struct limits
{
    _Atomic int64_t storage_bytes;
    _Atomic int64_t wal_rate; /* bytes per second */
};

/* The file through which the agent slows writes (PaceFile.java). A rate is in bytes per second, and zero slows nothing. */
struct pace
{
    _Atomic int64_t large_rate;
    _Atomic int64_t small_rate;
    _Atomic int64_t until_ns;  /* when the rates end unless the agent renews them, on CLOCK_MONOTONIC */
    _Atomic int64_t waited_ns; /* the server's processes add to this */
    _Atomic uint64_t wal_end;  /* they set this when they write WAL to its file */
};

/* The file through which the agent divides the node's disk (DiskFile.java). A floor of zero holds nothing back. */
struct disk
{
    _Atomic int64_t floor_bytes;         /* the free space that statements must leave, */
    _Atomic int64_t credit_end;          /* while written_bytes is below this */
    _Atomic int64_t highest_floor_bytes; /* the floor after that */
    _Atomic int64_t patience_ns;         /* how long statements wait for room before they fail */
    _Atomic uint64_t snapshot_end;       /* later WAL raises the floor, */
    _Atomic int64_t most_for_wal_bytes;  /* by at most this much */
    _Atomic int64_t written_bytes;       /* the server's processes add to this what may have made its files grow */
    _Atomic int64_t short_ns;            /* they set this when a statement lacks room, on CLOCK_MONOTONIC */
    _Atomic uint64_t wal_start;          /* they set these to the end of the WAL at its first and its last write */
    _Atomic uint64_t wal_end;
};

/* The file through which the server reports the tenant's changes (ChangeFile.java). */
struct changes
{
    _Atomic int64_t mapped;     /* 1 once the server uses this file */
    _Atomic int64_t database;   /* the OID of the tenant's database, or zero before the tenant's first session */
    _Atomic int64_t last_ns;    /* when the last change has ended, on CLOCK_MONOTONIC, or zero */
    _Atomic int64_t unfinished; /* the transactions whose change may be durable, but is not in last_ns yet */
    _Atomic int64_t refusals;   /* the writes that the storage limit has refused */
};

/* The file to which all servers of a node add (LimitCounters.java). */
struct counters
{
    _Atomic int64_t refusals;
    _Atomic int64_t waited_ns;
    _Atomic int64_t paced_ns;
    _Atomic uint64_t committers[2]; /* the last two databases that have committed; see writeback.c */
};

struct pace_account
{
    _Atomic int64_t written; /* the bytes of WAL that were charged */
    _Atomic int64_t paid;    /* the bytes that the rate has allowed */
    _Atomic int64_t paid_ns; /* when paid was last raised */
};

/* The memory that the processes of one server share. */
struct accounts
{
    _Atomic bool measured;           /* uncounted_bytes is valid */
    _Atomic int64_t grown_bytes;     /* what files have grown by under a limit */
    _Atomic int64_t uncounted_bytes; /* the size at the last measurement, less grown_bytes at that time */
    _Atomic int64_t found_limit;     /* the storage limit for which found_bytes is valid, or zero */
    _Atomic int64_t found_bytes;     /* the size that the database had when the server began to apply that limit */
    _Atomic int64_t rate;            /* the rate for which paid_until_ns was computed */
    _Atomic int64_t paid_until_ns;   /* when all WAL so far would have been written at that rate */
    struct pace_account large;
    struct pace_account small;
    _Atomic int64_t free_bytes;             /* on the disk, at the last measurement */
    _Atomic int64_t written_at_measurement; /* written_bytes at that time */
    _Atomic int64_t measured_ns;
    _Atomic int64_t short_since_ns;         /* since when statements have lacked room, or zero */
};

/* What a process is doing. */
typedef enum
{
    ORDINARY,
    FREEING,    /* a statement that removes files or replaces them: TRUNCATE creates empty indexes */
    REFRESHING, /* a statement that replaces a file by a query's result, which may be smaller */
    CLEARING,   /* a statement that leads to free space, but whose own growth stays: ON DELETE SET NULL writes new rows */
    NESTED,     /* a statement that a trigger or a function runs within one of these, or within autovacuum */
} Activity;

/* A preloaded library comes first in every symbol lookup, so it must export only the calls that it intercepts. */
#pragma GCC visibility push(hidden)

/* spg99_limits.c */

/* NULL unless this process belongs to a server that has loaded the library as a module. */
extern const struct limits *limits;
extern struct pace *pace;
extern struct disk *disk;
extern struct changes *changes;
extern struct counters *counters;
extern struct accounts *accounts;

bool is_tenant(void);
bool is_limited_in_size(void);
Activity activity_of_extension(void);
bool extends_to_free(void);
bool is_limited_in_rate(void);
bool is_writing(void);
bool is_freeing(void);

/* changes.c */
void note_command_for_changes(const Node *statement);
void note_query_for_changes(const QueryDesc *execution);
void note_function_for_changes(Oid function);
void note_transaction_for_changes(XactEvent event);

/* disk.c */

void check_disk_for_extension(int64_t bytes);
void check_disk_for_write(int64_t bytes);
void check_disk_for_temporary_file(int64_t bytes);
void begin_commit_on_disk(void);
void check_disk_for_notifications(int64_t bytes);
void note_wal_on_disk(uint64_t end);
void check_disk_for_wal(void);
void wait_for_disk(void);
void end_transaction_on_disk(void);

/* exemptions.c */

Activity exemption_of_command(const Node *statement);
Activity exemption_of_query(const QueryDesc *execution);

/* pace.c */

bool is_large_transaction(void);
void end_paced_transaction(bool committed);
bool has_pace(void);
void charge_pace(int64_t bytes);
int64_t remaining_for_pace_ns(bool large);

/* storage.c */

void before_extension(int file, off_t end);
bool is_nearly_full(void);
void check_new_files(bool is_commit);
void end_transaction_for_storage(void);

/* vacuum.c */

VacuumStmt *plan_second_vacuum(const Node *statement);
void run_second_vacuum(VacuumStmt *second);

/* wal_rate.c */

void install_wal_rate(void);
void watch_wal_rate(void);
void request_wait(void);
bool may_wait_in_transaction(void);

/* writeback.c */

void note_commit(void);
void end_transaction_for_writeback(void);
void pace_writeback(int file, off_t offset, off_t bytes, bool temporary);

#pragma GCC visibility pop

#endif
