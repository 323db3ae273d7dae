/*
 * Part of spg99_session.c: lets pg_cancel_backend and pg_terminate_backend take the process ID of a pooled client.
 *
 * Such a client gets its ID from its Gateway, and only that Gateway knows which backend the client uses. So a backend
 * that was opened with spg99.signals = on asks its own Gateway, with a ParameterStatus named spg99.signal:
 *
 *   TOKEN find|cancel|cancel_reader|terminate ID
 *
 * The answer cannot use the same connection, where it would come behind the client's next requests. The Gateway sends
 * it in a login of its own, which ends after the authentication. The options of that login are
 *
 *   spg99.answer TOKEN OUTCOME NUMBER ROLE
 *
 * After "find", NUMBER is the OID of the client's role, or 0 if ROLE names it. After "terminate", it is the backend
 * that the caller must end, or 0. No client sees the token, so no client can answer.
 */
#ifndef SESSION_SIGNALS_H
#define SESSION_SIGNALS_H

#include <inttypes.h>
#include <stdatomic.h>

#include "session_changes.h"
#include "session_ending.h"
#include "spg99_builtins.h"

#define SIGNAL "spg99.signal"
#define ANSWER "spg99.answer "

/* CancelKeys.java gives out these IDs. Linux has lower ones, and spg99_databases uses higher ones. */
#define FIRST_CLIENT_ID (1 << 22)
#define LAST_CLIENT_ID ((1 << 30) - 1)

/* The Gateway's own limits for finding a client are shorter. */
#define ANSWER_WAIT_SECONDS 40
#define ANSWER_POLL_MICROSECONDS 500

/* This bit tells a token from an answer. */
#define TOKEN_BIT (UINT64_C(1) << 63)

/* SignalQuestion.java has the same numbers. */
typedef enum
{
    GATEWAY_SILENT,
    CLIENT_UNKNOWN,
    CLIENT_FOUND
} Outcome;

typedef struct
{
    Outcome outcome;
    uint32_t number;
} Answer;

/* One word of shared memory for each backend. It holds the token of a question until the answer replaces it. */
static _Atomic uint64_t *answer_slots;

static bool signals_wanted;
/* The Gateway reads no question before the login has ended. */
static bool signals_possible;

static PGFunction next_cancel;
static PGFunction next_terminate;
static ClientAuthentication_hook_type next_authentication;
static shmem_request_hook_type next_memory_request;
static shmem_startup_hook_type next_memory_startup;

/* ---- in the process that gets the answer */

static void
store_answer(const char *text)
{
    uint64_t token;
    unsigned int outcome;
    uint32_t number;
    int role;

    if (sscanf(text, "%" SCNu64 " %u %" SCNu32 "%n", &token, &outcome, &number, &role) != 3 ||
        (token & TOKEN_BIT) == 0 || outcome > CLIENT_FOUND)
        return;
    if (number == 0 && text[role] == ' ' && text[role + 1] != '\0')
        number = get_role_oid(text + role + 1, true);
    for (int i = 0; i < MaxBackends; i++)
    {
        uint64_t expected = token;

        atomic_compare_exchange_strong(&answer_slots[i], &expected, (uint64_t) outcome << 32 | number);
    }
}

/* This runs before PostgreSQL checks the connection limits of roles and databases, so they do not block an answer. */
static void
take_answer(Port *port, int status)
{
    /* An error that PostgreSQL raised would also appear in the database's log. */
    static const char done[] = "SFATAL\0VFATAL\0C08004\0Mthese options are reserved for the Gateway\0";

    if (next_authentication)
        next_authentication(port, status);
    if (status != STATUS_OK || port->cmdline_options == NULL || !starts_with(port->cmdline_options, ANSWER))
        return;
    store_answer(port->cmdline_options + strlen(ANSWER));
    PqCommMethods->putmessage('E', done, sizeof(done));
    PqCommMethods->flush();
    proc_exit(0);
}

/* ---- in the backend that asks */

static Answer
ask_gateway(const char *action, int id)
{
    const TimestampTz deadline = GetCurrentTimestamp() + ANSWER_WAIT_SECONDS * 1000000L;
    _Atomic uint64_t *const slot = &answer_slots[MyProc->vxid.procNumber];
    char message[sizeof(SIGNAL) + 64] = SIGNAL;
    uint64_t token;
    uint64_t answer;
    int length;

    if (!pg_strong_random(&token, sizeof(token)))
        return (Answer){GATEWAY_SILENT, 0};
    token |= TOKEN_BIT;
    atomic_store(slot, token);
    length = sprintf(message + sizeof(SIGNAL), "%" PRIu64 " %s %d", token, action, id);
    PqCommMethods->putmessage('S', message, sizeof(SIGNAL) + (size_t) length + 1);
    PqCommMethods->flush();
    while ((answer = atomic_load(slot)) == token)
    {
        if (GetCurrentTimestamp() > deadline)
            return (Answer){GATEWAY_SILENT, 0};
        pg_usleep(ANSWER_POLL_MICROSECONDS);
        if (InterruptPending)
            ProcessInterrupts();
    }
    return (Answer){(Outcome) (answer >> 32), (uint32_t) answer};
}

/* PostgreSQL has the same rule for its own processes. */
static void
require_right_to_signal(Oid role, bool terminates)
{
    const bool allowed = superuser_arg(role) ? superuser()
                                             : has_privs_of_role(GetUserId(), role) ||
                                                   has_privs_of_role(GetUserId(), ROLE_PG_SIGNAL_BACKEND);

    if (!allowed && errstart(ERROR, NULL))
    {
        errcode(ERRCODE_INSUFFICIENT_PRIVILEGE);
        errmsg_internal("permission denied to %s", terminates ? "terminate process" : "cancel query");
        errdetail_internal("This needs the privileges of the role as which that session has logged in.");
        errfinish(__FILE__, __LINE__, __func__);
    }
}

static bool
names_client(int id)
{
    if (!signals_wanted || id < FIRST_CLIENT_ID || id > LAST_CLIENT_ID)
        return false;
    if (ParallelWorkerNumber >= 0 && errstart(ERROR, NULL))
    {
        errcode(ERRCODE_FEATURE_NOT_SUPPORTED);
        errmsg_internal("a parallel worker cannot signal the client with process ID %d", id);
        errhint("Set max_parallel_workers_per_gather to 0 for this statement.");
        errfinish(__FILE__, __LINE__, __func__);
    }
    return signals_possible;
}

/* PostgreSQL's own function ends the backend, so the client gets the usual error, and the timeout applies. */
static Datum
terminate_backend(FunctionCallInfo call, int backend)
{
    const Datum given = call->args[0].value;
    Datum result;

    call->args[0].value = (Datum) backend;
    result = next_terminate(call);
    /* The executor passes a constant argument only once for all rows. */
    call->args[0].value = given;
    return result;
}

static Datum
signal_client(FunctionCallInfo call, bool terminates)
{
    const PGFunction next = terminates ? next_terminate : next_cancel;
    const int id = (int) call->args[0].value;
    Answer answer;

    /* PostgreSQL refuses a negative timeout before it looks at the process. */
    if (!names_client(id) || (terminates && (int64_t) call->args[1].value < 0))
        return next(call);
    answer = ask_gateway("find", id);
    if (answer.outcome == CLIENT_FOUND)
    {
        require_right_to_signal(answer.number, terminates);
        answer = ask_gateway(terminates ? "terminate" : "cancel", id);
    }
    /* No process has this ID, so PostgreSQL gives its warning. */
    if (answer.outcome == CLIENT_UNKNOWN)
        return next(call);
    if (answer.outcome == GATEWAY_SILENT)
    {
        if (errstart(WARNING, NULL))
        {
            errmsg_internal("could not send signal to process %d: its Gateway did not answer", id);
            errfinish(__FILE__, __LINE__, __func__);
        }
        return false;
    }
    if (terminates && answer.number != 0 && BackendPidGetProc((int) answer.number) != NULL)
        return terminate_backend(call, (int) answer.number);
    return true;
}

/*
 * spg99_read_only leaves this function to us. A driver cancels its query on the read DSN from another such connection, so
 * the Gateway allows that. A read-only session must disturb no other session.
 */
static Datum
cancel_reader(int id)
{
    Answer answer = names_client(id) ? ask_gateway("find", id) : (Answer){CLIENT_UNKNOWN, 0};

    if (answer.outcome == CLIENT_FOUND)
    {
        require_right_to_signal(answer.number, false);
        answer = ask_gateway("cancel_reader", id);
    }
    if (answer.outcome != CLIENT_FOUND && errstart(ERROR, NULL))
    {
        errcode(ERRCODE_READ_ONLY_SQL_TRANSACTION);
        errmsg_internal("cannot execute pg_cancel_backend() in a read-only session");
        errhint("A client of the read DSN can cancel only another such client that is in transaction mode.");
        errfinish(__FILE__, __LINE__, __func__);
    }
    return true;
}

static Datum
cancel_client(FunctionCallInfo call)
{
    const char *read_only = GetConfigOption("spg99.read_only", true, false);

    if (read_only != NULL && strcmp(read_only, "on") == 0)
        return cancel_reader((int) call->args[0].value);
    return signal_client(call, false);
}

/* The ended backend's own line names nobody. LogRows.java adds who holds the login at the end of this one. */
static void
log_termination(int id)
{
    /* A session that has ended itself must not end here already. */
    InterruptHoldoffCount++;
    if (errstart(LOG_SERVER_ONLY, NULL))
    {
        errcode(ERRCODE_ADMIN_SHUTDOWN);
        errmsg_internal("the session of process %d was ended with pg_terminate_backend by the role \"%s\"%s%s", id,
                        MyProcPort->user_name, has_login ? ", using the temporary login " : "", show_login_id());
        errfinish(__FILE__, __LINE__, __func__);
    }
    InterruptHoldoffCount--;
}

/* The agent is a superuser. It ends the pooled backends before each sleep, which no client notices. */
static Datum
terminate_client(FunctionCallInfo call)
{
    const Datum ended = signal_client(call, true);

    if (ended && MyProcPort != NULL && !superuser())
        log_termination((int) call->args[0].value);
    return ended;
}

/* ---- in the postmaster */

static void
request_answer_slots(void)
{
    if (next_memory_request)
        next_memory_request();
    RequestAddinShmemSpace(MaxBackends * sizeof(*answer_slots));
}

static void
create_answer_slots(void)
{
    bool found;

    if (next_memory_startup)
        next_memory_startup();
    answer_slots = ShmemInitStruct(SIGNAL, MaxBackends * sizeof(*answer_slots), &found);
    for (int i = 0; !found && i < MaxBackends; i++)
        atomic_init(&answer_slots[i], 0);
}

static void
install_signals(void)
{
    DefineCustomBoolVariable("spg99.signals", "Makes a backend ask the Gateway for the process IDs of clients.", NULL,
                             &signals_wanted, false, PGC_BACKEND, GUC_NO_SHOW_ALL, NULL, NULL, NULL);
    next_cancel = replace_builtin(F_PG_CANCEL_BACKEND, cancel_client);
    next_terminate = replace_builtin(F_PG_TERMINATE_BACKEND, terminate_client);
    next_authentication = ClientAuthentication_hook;
    ClientAuthentication_hook = take_answer;
    next_memory_request = shmem_request_hook;
    shmem_request_hook = request_answer_slots;
    next_memory_startup = shmem_startup_hook;
    shmem_startup_hook = create_answer_slots;
}

#endif
