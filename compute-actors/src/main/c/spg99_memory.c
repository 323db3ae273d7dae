/*
 * Limits the memory of all processes of a server together, so that a statement that needs too much fails with 53200
 * and the kernel kills nothing.
 *
 * The library is loaded twice. LD_PRELOAD puts its malloc in front of glibc's, for PostgreSQL, its extensions and their
 * libraries. shared_preload_libraries then calls _PG_init in the postmaster, which reads spg99.memory_limit.
 *
 * Each child of the postmaster counts the bytes that it has allocated, and reserves them in steps from a total that all
 * share. So most calls touch no shared memory, and only a call that needs another step can fail. A process returns its
 * reservation when it exits. If one is killed, the whole server ends, and the total with it.
 *
 * RLIMIT_DATA would be simpler, but it limits each process by itself, and it also fails allocations in critical
 * sections, where PostgreSQL can only panic.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <limits.h>
#include <malloc.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/mman.h>

#include "spg99_postgres.h"

/* The programs that PostgreSQL starts inherit LD_PRELOAD, load this library too, and have none of these symbols. */
#pragma weak CritSectionCount
#pragma weak DefineCustomIntVariable
#pragma weak GetAuthenticatedUserId
#pragma weak GetCurrentStatementStartTimestamp
#pragma weak GetCurrentSubTransactionId
#pragma weak InterruptHoldoffCount
#pragma weak MyBackendType
#pragma weak MyProc
#pragma weak NBuffers
#pragma weak am_db_walsender
#pragma weak emit_log_hook
#pragma weak errcode
#pragma weak errfinish
#pragma weak errhint
#pragma weak errmsg_internal
#pragma weak errstart
#pragma weak process_shared_preload_libraries_in_progress

PG_MODULE_MAGIC;

#define EXPORT __attribute__((visibility("default")))

/* glibc's allocator under its other names. dlsym cannot look it up, because dlsym allocates. */
extern void *__libc_malloc(size_t size);
extern void *__libc_calloc(size_t count, size_t size);
extern void *__libc_realloc(void *pointer, size_t size);
extern void *__libc_memalign(size_t alignment, size_t size);
extern void __libc_free(void *pointer);

#define MIB (INT64_C(1) << 20)

/* A process reserves this much more than it needs at the moment. */
#define STEP (MIB / 4)

/* What a process costs without malloc: its stack, page tables, and copies of the postmaster's pages. */
#define PROCESS_OVERHEAD (MIB / 2)

/* Enough to log in and run simple statements. A session gets this however much the others have. */
#define SESSION_MINIMUM (3 * MIB)

/* PL/pgSQL copies an error before it frees the memory of the block that failed. */
#define ERROR_ALLOWANCE MIB

/* A process may always keep this much freed memory. An ordinary statement allocates less. */
#define ALWAYS_KEPT MIB

/* Set in the postmaster. */
static int limit_mib;
static int64_t budget;         /* the limit without shared_buffers */
static _Atomic int64_t *total; /* the reservations of all processes, in shared memory */
static emit_log_hook_type next_emit_log;

/* Of this process. Threads that an extension starts add to "used", and leave the rest to the main thread. */
static _Thread_local bool accountable __attribute__((tls_model("initial-exec")));
static _Atomic int64_t used;
static int64_t reserved;   /* at least the peak of "used" since free memory was last returned to the kernel */
static bool has_allowance; /* "reserved" includes ERROR_ALLOWANCE */

/* Where the last refusal happened. */
static TimestampTz refused_statement;
static SubTransactionId refused_subtransaction;

/*** The rules ***/

/*
 * Only statements and consumers fail, never a Safekeeper's WAL sender, the checkpointer or recovery. PostgreSQL cannot
 * handle an error in a critical section, or while it holds interrupts, as it does to complete a commit or an abort.
 */
static bool
can_fail(void)
{
    return (MyBackendType == B_BACKEND || MyBackendType == B_BG_WORKER || MyBackendType == B_AUTOVAC_WORKER ||
            am_db_walsender) &&
           CritSectionCount == 0 && InterruptHoldoffCount == 0;
}

/* The agent and autovacuum get more, but not everything: they also evaluate the tenant's index expressions. */
static int64_t
guaranteed(void)
{
    return GetAuthenticatedUserId() == BOOTSTRAP_SUPERUSERID ? budget / 4 : SESSION_MINIMUM;
}

/* The last eighth of the budget is for small processes, so the statement that has grown is the one that fails. */
static int64_t
ceiling(int64_t own)
{
    return own <= budget / 32 ? budget : budget - budget / 8;
}

/* Keeping freed memory saves the next statement its page faults, but only a server with much room can afford that. */
static int64_t
may_keep(int64_t own)
{
    int64_t least = *total < budget / 4 ? budget / 32 : ALWAYS_KEPT;

    /* malloc_trim visits every free chunk, so a large process must not call it for each megabyte. */
    return own / 8 > least ? own / 8 : least;
}

/*** The accounts ***/

static void
set_reserved(int64_t bytes)
{
    *total += bytes - reserved;
    reserved = bytes;
}

/* Raises the reservation, unless the rules forbid it. */
static bool
reserve(int64_t wanted)
{
    int64_t before = *total;

    do
    {
        if (before + wanted - reserved > ceiling(wanted) && can_fail() && wanted > guaranteed())
            return false;
    } while (!atomic_compare_exchange_weak(total, &before, before + wanted - reserved));
    reserved = wanted;
    return true;
}

/* Returns whether this process may allocate so many more bytes. */
static bool
admit(size_t size)
{
    int64_t needed;

    /* Until a process has a PGPROC it may end by _exit, which would leave its reservation behind. */
    if (!accountable || MyProc == NULL)
        return true;
    /* glibc refuses such a size, and the sums here would overflow. */
    if (size > INT64_MAX / 2)
        return true;
    needed = PROCESS_OVERHEAD + used + (int64_t) size;
    if (needed <= reserved || reserve(needed + STEP))
        return true;
    if (!has_allowance)
        set_reserved(reserved + ERROR_ALLOWANCE);
    has_allowance = true;
    refused_statement = GetCurrentStatementStartTimestamp();
    refused_subtransaction = GetCurrentSubTransactionId();
    errno = ENOMEM;
    return false;
}

/* glibc keeps freed memory, so a reservation shrinks only together with a call that returns that memory. */
static void
release_surplus(void)
{
    int64_t needed = PROCESS_OVERHEAD + used;

    if (accountable && reserved - needed > ALWAYS_KEPT && reserved - needed > may_keep(needed))
    {
        int saved = errno;

        malloc_trim(0);
        set_reserved(needed + STEP);
        has_allowance = false;
        errno = saved;
    }
}

static void *
count(void *allocated)
{
    used += (int64_t) malloc_usable_size(allocated);
    return allocated;
}

static void
close_accounts(void)
{
    if (accountable)
        set_reserved(0);
    accountable = false;
}

/* A child of the postmaster starts with empty accounts. A child of a backend keeps none. */
static void
open_accounts(void)
{
    accountable = MyProc == NULL && atexit(close_accounts) == 0;
    used = 0;
    reserved = 0;
}

/*** The allocator ***/

EXPORT void *
malloc(size_t size)
{
    return admit(size) ? count(__libc_malloc(size)) : NULL;
}

EXPORT void *
calloc(size_t elements, size_t size)
{
    size_t bytes;

    /* glibc reports the overflow. */
    if (__builtin_mul_overflow(elements, size, &bytes))
        bytes = 0;
    return admit(bytes) ? count(__libc_calloc(elements, size)) : NULL;
}

EXPORT void *
realloc(void *pointer, size_t size)
{
    size_t before = malloc_usable_size(pointer);
    void *moved;

    if (size > before && !admit(size - before))
        return NULL;
    moved = __libc_realloc(pointer, size);
    if (moved == NULL && size > 0)
        return NULL;
    used -= (int64_t) before;
    count(moved);
    release_surplus();
    return moved;
}

EXPORT void *
memalign(size_t alignment, size_t size)
{
    return admit(size) ? count(__libc_memalign(alignment, size)) : NULL;
}

EXPORT void *
aligned_alloc(size_t alignment, size_t size)
{
    return memalign(alignment, size);
}

EXPORT int
posix_memalign(void **result, size_t alignment, size_t size)
{
    void *allocated;

    if (alignment < sizeof(void *) || (alignment & (alignment - 1)) != 0)
        return EINVAL;
    allocated = memalign(alignment, size);
    if (allocated == NULL)
        return ENOMEM;
    *result = allocated;
    return 0;
}

EXPORT void
free(void *pointer)
{
    used -= (int64_t) malloc_usable_size(pointer);
    __libc_free(pointer);
    release_surplus();
}

/*** PostgreSQL ***/

/*
 * A library may report a refusal as something else: libxml calls the document invalid. If the subtransaction has ended,
 * though, an exception block has handled the refusal, and an error with another code has another cause.
 */
static bool
follows_refusal(const ErrorData *error)
{
    return refused_statement != 0 && refused_statement == GetCurrentStatementStartTimestamp() &&
           (error->sqlerrcode == ERRCODE_OUT_OF_MEMORY || refused_subtransaction == GetCurrentSubTransactionId());
}

/* The hook runs before the error goes to the client, or from a parallel worker to its leader. */
static void
explain_refusal(ErrorData *error)
{
    if (error->elevel >= ERROR && follows_refusal(error))
    {
        errcode(ERRCODE_OUT_OF_MEMORY);
        errhint("The database's profile allows %d MiB of memory for all sessions together. Lower work_mem or "
                "maintenance_work_mem, process less data at a time, or choose a larger size.",
                limit_mib);
        refused_statement = 0;
    }
    if (next_emit_log)
        next_emit_log(error);
}

void
_PG_init(void)
{
    if (!process_shared_preload_libraries_in_progress)
        return;
    DefineCustomIntVariable("spg99.memory_limit", "The memory of the database's profile, for all processes together.",
                            NULL, &limit_mib, INT_MAX, 1, INT_MAX, PGC_POSTMASTER, GUC_UNIT_MB, NULL, NULL, NULL);
    budget = limit_mib * MIB - (int64_t) NBuffers * BLCKSZ;
    total = mmap(NULL, sizeof(*total), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if ((total == MAP_FAILED || pthread_atfork(NULL, NULL, open_accounts) != 0) && errstart(FATAL, NULL))
    {
        errmsg_internal("spg99_memory: out of memory");
        errfinish(__FILE__, __LINE__, __func__);
    }
    /* Programs that PostgreSQL starts run without this library. */
    unsetenv("LD_PRELOAD");
    next_emit_log = emit_log_hook;
    emit_log_hook = explain_refusal;
}
