/*
 * Lets the agent cancel or end one client's work, and never that of the next client of the same backend.
 *
 * pg_cancel_backend and pg_terminate_backend hit whatever a backend does when their signal arrives. By then a pooled
 * backend may serve another client. So the agent's signal carries a moment at which the work was seen, and the backend
 * decides itself. It obeys only if it has not reported since that it is outside a transaction, because only after that
 * report does the Gateway lend it to another client. StatementInterrupts.java gives the order by setting a parameter:
 *
 *     spg99.interrupt = '<process id> <microseconds since 1970> <1 to end the session, 0 to cancel its statement>'
 *
 * The library is loaded by shared_preload_libraries.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>

#include "spg99_postgres.h"

PG_MODULE_MAGIC;

/* A client's backend has no other use for this signal, and ignores it until it has logged in. */
#define ORDER_SIGNAL SIGUSR2

/* PostgreSQL counts its microseconds from the year 2000. */
#define POSTGRES_EPOCH_US INT64_C(946684800000000)

static ClientAuthentication_hook_type next_authentication;
static const PQcommMethods *next_methods;
static PQcommMethods methods;

/* When the last statement began after which this backend was outside a transaction. */
static volatile TimestampTz last_finished;

static volatile sig_atomic_t ending;

/* The signal's value has the moment in its upper bits, and in its lowest one whether the session must end. */
static void
on_order(int number, siginfo_t *info, void *context)
{
    const int64_t order = (int64_t) (intptr_t) info->si_value.sival_ptr;
    const int saved_errno = errno;

    (void) number;
    (void) context;
    if (info->si_code == SI_QUEUE && last_finished < order >> 1)
    {
        ending |= order & 1;
        kill(MyProcPid, ending ? SIGTERM : SIGINT);
    }
    errno = saved_errno;
}

/* A backend that is about to end must not report that it is ready. PostgreSQL itself forgets a late cancel request. */
static int
put_message(char type, const char *bytes, size_t length)
{
    if (type == 'Z' && length == 1 && bytes[0] == 'I')
    {
        last_finished = GetCurrentStatementStartTimestamp();
        if (ending)
            ProcessInterrupts();
    }
    return next_methods->putmessage(type, bytes, length);
}

static void
accept_orders(Port *port, int status)
{
    struct sigaction action = {.sa_sigaction = on_order, .sa_flags = SA_SIGINFO | SA_RESTART};

    if (next_authentication)
        next_authentication(port, status);
    if (MyBackendType == B_BACKEND)
        sigaction(ORDER_SIGNAL, &action, NULL);
}

/* Runs in the agent's backend. */
static bool
send_order(char **value, void **extra, GucSource source)
{
    int process;
    int64_t moment;
    int ends;

    (void) extra;
    if (source == PGC_S_SESSION && *value != NULL && sscanf(*value, "%d %" SCNd64 " %d", &process, &moment, &ends) == 3 &&
        moment > POSTGRES_EPOCH_US && superuser() && BackendPidGetProc(process) != NULL)
    {
        const uint64_t order = (uint64_t) (moment - POSTGRES_EPOCH_US) << 1 | (ends != 0);

        sigqueue(process, ORDER_SIGNAL, (union sigval){.sival_ptr = (void *) (uintptr_t) order});
    }
    return true;
}

void
_PG_init(void)
{
    static char *unused;

    if (!process_shared_preload_libraries_in_progress)
        return;
    DefineCustomStringVariable("spg99.interrupt", "Cancels or ends what a backend was doing at some moment.", NULL, &unused,
                               "", PGC_SUSET, GUC_NO_SHOW_ALL, send_order, NULL, NULL);
    next_authentication = ClientAuthentication_hook;
    ClientAuthentication_hook = accept_orders;
    next_methods = PqCommMethods;
    methods = *next_methods;
    methods.putmessage = put_message;
    PqCommMethods = &methods;
}
