/*
 * Lets whatever ends a statement also end a read that waits for storage.
 *
 * The error is raised inside pread. PostgreSQL cleans up as after a failed read: the buffer stays invalid, and the next
 * process that needs it reads it again. The waiting process has claimed no block and has read nothing yet.
 *
 * If ProcessInterrupts returns, it may have handled a barrier, which closes the file that is being read. So while a
 * barrier is pending, it is called only when it is certain not to return.
 *
 * Since version 18, PostgreSQL reads into its buffers in a critical section, where an error would be a PANIC. Such a
 * read returns without a block instead. PostgreSQL then handles the interrupt itself, and reads again if the statement
 * goes on.
 */
#include <dlfcn.h>

#include "readthrough.h"

/* PostgreSQL's own variables. They are looked up, because the library is also loaded into other programs. */
static volatile int *interrupt_pending;
static volatile int *cancel_pending;
static const volatile int *die_pending;
static const volatile int *client_lost;
static const volatile int *timeout_pending;
static const int *transaction_timeout;
static const volatile int *barrier_pending;
static const volatile int *memory_report_pending;
static uint32_t *const *wait_event;
static volatile uint32_t *holdoff;
static const volatile uint32_t *cancel_holdoff;
static const volatile uint32_t *critical_sections;
static const char *const *statement;
static void (*process_interrupts)(void);

uint32_t closed_files;

#define FIND(name, symbol) ((*(void **) &(name) = dlsym(RTLD_DEFAULT, symbol)) != NULL)

static bool find_postgres(void)
{
    return process_interrupts != NULL ||
           (FIND(cancel_pending, "QueryCancelPending") && FIND(die_pending, "ProcDiePending") &&
            FIND(interrupt_pending, "InterruptPending") && FIND(client_lost, "ClientConnectionLost") &&
            FIND(timeout_pending, "TransactionTimeoutPending") && FIND(transaction_timeout, "TransactionTimeout") &&
            FIND(barrier_pending, "ProcSignalBarrierPending") &&
            FIND(memory_report_pending, "LogMemoryContextPending") && FIND(wait_event, "my_wait_event_info") &&
            FIND(holdoff, "InterruptHoldoffCount") && FIND(cancel_holdoff, "QueryCancelHoldoffCount") &&
            FIND(critical_sections, "CritSectionCount") && FIND(statement, "debug_query_string") &&
            FIND(process_interrupts, "ProcessInterrupts"));
}

/* Recovery and the other auxiliary processes are never interrupted, because an error there ends the server. */
static bool runs_transactions(void)
{
    return backend_type != NULL &&
           (*backend_type == B_BACKEND || *backend_type == B_AUTOVAC_WORKER || *backend_type == B_BG_WORKER);
}

bool is_interrupted(void)
{
    if (!runs_transactions() || !find_postgres())
        return false;
    /* PostgreSQL holds interrupts while it has a lightweight lock, and during a commit or an abort. */
    if (*holdoff != holdoffs_of_read(**wait_event) || *critical_sections != (can_repeat_read() ? 1 : 0))
        return false;
    if (*die_pending || *client_lost || (*timeout_pending && *transaction_timeout > 0))
        return true;
    /* A session ignores a cancel request between its statements. */
    if (*cancel_holdoff != 0 || (*backend_type == B_BACKEND && *statement == NULL))
        return false;
    /*
     * Only PostgreSQL can tell whether a recovery conflict, a check of the client or a worker's message ends the
     * statement. The library spg99_limits waits in the memory report, which it must not do in the middle of a read.
     */
    return *cancel_pending || (*interrupt_pending && !*barrier_pending && !*memory_report_pending);
}

/* The next two functions must be called only after is_interrupted has returned true. */

bool is_cancel_pending(void)
{
    return *cancel_pending;
}

/* Returns true if the read can go on, and false if it must return 0 now. Otherwise it raises the interrupt's error. */
bool handle_interrupt(void)
{
    uint32_t closed_before = closed_files;
    uint32_t event = **wait_event;
    uint32_t held = *holdoff;

    if (can_repeat_read())
    {
        repeat_read();
        *interrupt_pending = true;
        return false;
    }
    *holdoff = 0;
    process_interrupts();
    /* A barrier has arrived just after the check. The caller's descriptor may be gone, so the statement must end. */
    if (closed_files != closed_before)
    {
        *cancel_pending = true;
        process_interrupts();
    }
    *holdoff = held;
    **wait_event = event;
    return true;
}
