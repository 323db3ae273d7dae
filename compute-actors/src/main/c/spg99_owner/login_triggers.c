/*
 * Tells the agent when a login trigger keeps the owner out, so that the agent can disable it. A file in the data
 * directory exists if the triggers have refused the owner's last login. OwnerLibrary is the other side.
 *
 * PostgreSQL runs the triggers in a session's second transaction, before the first statement. An error there is FATAL.
 */
#include <fcntl.h>
#include <time.h>
#include <unistd.h>

#include "owner.h"

#define REFUSED "spg99_login_refused"

/* A trigger that is interrupted after so many seconds counts as one that never ends. */
#define HANG_SECONDS 5

/* The class of a SQLSTATE is its first two characters, of six bits each. */
#define CLASS_OF(sqlstate) ((sqlstate) & 0xFFF)

static bool owner_in_triggers;
static time_t began;

static time_t
seconds(void)
{
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec;
}

/* The Gateway logs in to the candidate of a handoff in advance. A trigger that writes fails on such a standby. */
void
before_login_triggers(void)
{
    owner_in_triggers =
        MyDatabaseHasLoginEventTriggers && !RecoveryInProgress() && GetSessionUserId() == tenant_user();
    began = seconds();
}

void
after_login_triggers(void)
{
    if (owner_in_triggers)
        unlink(REFUSED);
    owner_in_triggers = false;
}

/* A stop, a cancel, a timeout, a lost connection, a deadlock or a lack of resources is not the trigger's decision. */
static bool
is_interruption(const ErrorData *error)
{
    int class = CLASS_OF(error->sqlerrcode);

    return strcmp(error->funcname == NULL ? "" : error->funcname, "exec_stmt_raise") != 0 &&
           (class == ERRCODE_OPERATOR_INTERVENTION || class == ERRCODE_CONNECTION_EXCEPTION ||
            class == ERRCODE_TRANSACTION_ROLLBACK || class == ERRCODE_INSUFFICIENT_RESOURCES ||
            error->sqlerrcode == ERRCODE_LOCK_NOT_AVAILABLE || error->sqlerrcode == ERRCODE_TRANSACTION_TIMEOUT);
}

/* A trigger that writes also fails for a client that has asked for a read-only session. Other clients get in. */
static bool
is_read_only_client(const ErrorData *error)
{
    return error->sqlerrcode == ERRCODE_READ_ONLY_SQL_TRANSACTION &&
           find_option("default_transaction_read_only", false, true, 0)->source == PGC_S_CLIENT;
}

void
on_fatal_error(const ErrorData *error)
{
    if (owner_in_triggers && !is_read_only_client(error) &&
        (!is_interruption(error) || seconds() - began >= HANG_SECONDS))
    {
        int file = open(REFUSED, O_WRONLY | O_CREAT, 0600);

        if (file >= 0)
            close(file);
    }
    owner_in_triggers = false;
}
