/*
 * What SQL lacks to change the LC_CTYPE of a database and to make anew, in the same transaction, what depends on it: indexes would
 * otherwise disagree with what is looked for in them, for a while or, after a crash, for good.
 *
 * An extension's library: PostgreSQL loads it from $libdir when one of these functions is called. ctype.sql declares them, for
 * superusers only.
 */
#define _GNU_SOURCE
#include <locale.h>
#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <unistd.h>

#include "spg99_postgres.h"

PG_MODULE_MAGIC;

/* Of the transaction that runs. */
static bool changed = false;

static void
fail(int code, const char *message, const char *hint)
{
    if (errstart(ERROR, NULL))
    {
        errcode(code);
        errmsg_internal("%s", message);
        errhint("%s", hint);
        errfinish(__FILE__, __LINE__, __func__);
    }
}

static void
at_end_of_transaction(XactEvent event, void *argument)
{
    (void) argument;
    if (!changed)
        return;
    if (event == XACT_EVENT_PRE_PREPARE)
        fail(ERRCODE_ACTIVE_SQL_TRANSACTION,
             "a transaction that has changed the database's LC_CTYPE cannot be prepared", "Commit it.");
    /* What this process has read with the new LC_CTYPE is wrong now, and nobody can be asked to forget it while a transaction fails. */
    if (event == XACT_EVENT_ABORT)
        kill(getpid(), SIGTERM);
    if (event <= XACT_EVENT_ABORT)
        changed = false;
}

/*
 * Until this transaction ends nobody else is in the database, or gets in: sessions keep the LC_CTYPE that they have found when they
 * began. This one has the new one from here on.
 */
PG_FUNCTION_INFO_V1(spg99_ctype_begin);
Datum
spg99_ctype_begin(FunctionCallInfo call)
{
    static bool registered = false;
    int backends;
    int prepared;

    (void) call;
    if (GetCurrentTransactionNestLevel() != 1)
        fail(ERRCODE_ACTIVE_SQL_TRANSACTION, "the database's LC_CTYPE cannot be changed after a savepoint",
             "Call the function by itself.");
    if (!registered)
        RegisterXactCallback(at_end_of_transaction, NULL);
    registered = true;
    /* Each new session takes a weaker lock before it reads what its database is like. */
    LockSharedObject(DatabaseRelationId, MyDatabaseId, 0, AccessExclusiveLock);
    TerminateOtherDBBackends(MyDatabaseId);
    if (CountOtherDBBackends(MyDatabaseId, &backends, &prepared))
        fail(ERRCODE_OBJECT_IN_USE, "other sessions of this database did not end in time", "Try again.");
    changed = true;
    pg_perm_setlocale(LC_CTYPE, "C.UTF-8");
    database_ctype_is_c = false;
    InvalidateSystemCaches();
    return 0;
}

/* Executes a statement (cstring) with the rights of a role (oid), and no way back to the caller's. */
PG_FUNCTION_INFO_V1(spg99_ctype_execute_as);
Datum
spg99_ctype_execute_as(FunctionCallInfo call)
{
    Oid user;
    int context;

    GetUserIdAndSecContext(&user, &context);
    SPI_connect();
    SetUserIdAndSecContext((Oid) call->args[0].value,
                           context | SECURITY_LOCAL_USERID_CHANGE | SECURITY_RESTRICTED_OPERATION);
    SPI_execute((const char *) call->args[1].value, false, 0);
    SetUserIdAndSecContext(user, context);
    SPI_finish();
    return 0;
}
