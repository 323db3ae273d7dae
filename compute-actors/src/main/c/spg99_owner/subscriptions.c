/*
 * Runs the owner's subscriptions.
 *
 *  - PostgreSQL's launcher of subscription workers would be one more process in every server. It starts only when the
 *    agent has found an enabled subscription (Subscriptions.java).
 *  - A worker confirms a transaction to its source after its own commit has returned. The guard makes that commit wait
 *    for the quorum, whatever the subscription's synchronous_commit is. Only the postmaster's death ends the wait
 *    early, and the worker then exits.
 *  - The log gets no connection string.
 *
 * sources.c limits where subscriptions connect to.
 */
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "owner.h"

#define START_LAUNCHER "spg99.start_launcher"
#define PROMOTED "database system is ready to accept connections"

static BackgroundWorker launcher;

/* Shared by all processes of the server. NULL if the launcher starts with the server. */
static bool *launcher_started;

/* Whether the current transaction has created, altered or dropped a subscription. */
static bool changed;

/*** The launcher ***/

void
postpone_launcher(void)
{
    void *shared = mmap(NULL, sizeof(bool), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

    if (shared != MAP_FAILED && take_registered_worker("ApplyLauncherMain", &launcher))
        launcher_started = shared;
}

static void
start_launcher(void)
{
    if (launcher_started == NULL || __atomic_exchange_n(launcher_started, true, __ATOMIC_SEQ_CST) ||
        RegisterDynamicBackgroundWorker(&launcher, NULL))
        return;
    __atomic_store_n(launcher_started, false, __ATOMIC_SEQ_CST);
    if (errstart(ERROR, NULL))
    {
        errcode(ERRCODE_INSUFFICIENT_RESOURCES);
        errmsg_internal("spg99_owner: all background workers are in use, so the launcher cannot start");
        errfinish(__FILE__, __LINE__, __func__);
    }
}

/*** Statements and transactions ***/

void
before_subscription_statement(const Node *statement)
{
    if (statement->type == T_CreateSubscriptionStmt || statement->type == T_AlterSubscriptionStmt ||
        statement->type == T_DropSubscriptionStmt)
    {
        load_file("libpqwalreceiver", false);
        check_sources();
        changed = true;
    }
    else if (statement->type == T_VariableSetStmt && AS(VariableSetStmt, statement)->name != NULL &&
             strcmp(AS(VariableSetStmt, statement)->name, START_LAUNCHER) == 0 && superuser())
        start_launcher();
}

/* A worker loads libpqwalreceiver, reads its subscription in a transaction, and only then connects. */
static void
after_worker_transaction(void)
{
    static bool prepared;

    if (!prepared)
    {
        check_sources();
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        prepared = true;
    }
    if (!PostmasterIsAliveInternal())
        _exit(2);
}

void
on_subscription_transaction(XactEvent event)
{
    /* A seal could not detach a subscription that a prepared transaction holds. */
    if (event == XACT_EVENT_PRE_PREPARE && changed)
        refuse("prepare a transaction that has changed a subscription", "Commit it without PREPARE TRANSACTION.");
    if (event > XACT_EVENT_PREPARE)
        return;
    if (MyBackendType == B_BG_WORKER && WalReceiverFunctions != NULL)
        after_worker_transaction();
    /* The agent looks for enabled subscriptions whenever it reads the logins. */
    if (changed)
        note_any_role_changed();
    changed = false;
}

/*** The log ***/

/* Returns where the constant after CONNECTION begins, or NULL if the text has no such statement. */
static char *
connection_string(const char *text)
{
    const char *subscription = text == NULL ? NULL : strcasestr(text, "subscription");
    const char *connection = subscription == NULL ? NULL : strcasestr(subscription, "connection");

    return connection == NULL ? NULL : strpbrk(connection, "'$");
}

void
on_subscription_log(ErrorData *error)
{
    char *secret = NULL;

    if (error->message == NULL)
        return;
    /* A candidate polls for WAL every second. The launcher would restart a failing worker just as often. */
    if (MyBackendType == B_INVALID && strcmp(error->message, PROMOTED) == 0)
        SetConfigOption("wal_retrieve_retry_interval", "5s", PGC_POSTMASTER, PGC_S_OVERRIDE);
    else if (error->elevel == LOG && begins_with(error->message, "duration: "))
        secret = connection_string(error->message);
    else if (error->sqlerrcode == ERRCODE_SYNTAX_ERROR && connection_string(debug_query_string) != NULL)
        secret = strstr(error->message, " at or near ");
    if (secret != NULL)
        *secret = '\0';
    /* With disable_on_error, a worker has just committed that change, and the database may now sleep. */
    if (error->elevel == LOG && error->funcname != NULL && strcmp(error->funcname, "DisableSubscriptionAndExit") == 0)
    {
        note_any_role_changed();
        publish_logins(true);
    }
}
