/*
 * Lets a cancel request, a timeout or pg_terminate_backend end a read that waits for storage.
 *
 * The error is raised inside pread. PostgreSQL cleans up as after a failed read: the buffer stays invalid, and the next
 * process that needs it reads it again. The waiting process has claimed no block and has read nothing yet.
 *
 * ProcessInterrupts is called only when it is certain not to return. Otherwise it could handle a barrier, which closes
 * the file that is being read.
 */
#include <dlfcn.h>

#include "readthrough.h"

/* PostgreSQL's own variables. They are looked up, because the library is also loaded into other programs. */
static const volatile int *cancel_pending;
static const volatile int *die_pending;
static const volatile uint32_t *holdoff;
static const volatile uint32_t *cancel_holdoff;
static const volatile uint32_t *critical_sections;
static const char *const *statement;
static void (*process_interrupts)(void);

#define FIND(name, symbol) ((*(void **) &(name) = dlsym(RTLD_DEFAULT, symbol)) != NULL)

static bool find_postgres(void)
{
    return process_interrupts != NULL ||
           (FIND(cancel_pending, "QueryCancelPending") && FIND(die_pending, "ProcDiePending") &&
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
    /* PostgreSQL holds interrupts while it has a lightweight lock, and during a commit or an abort. */
    if (!runs_transactions() || !find_postgres() || *holdoff != 0 || *critical_sections != 0)
        return false;
    if (*die_pending)
        return true;
    /* A session ignores a cancel request between its statements. */
    return *cancel_pending && *cancel_holdoff == 0 && (*backend_type != B_BACKEND || *statement != NULL);
}

/* Must be called only after is_interrupted has returned true. */
void raise_interrupt(void)
{
    process_interrupts();
}
