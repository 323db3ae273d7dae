/*
 * Part of spg99_session.c: the parameters of sessions that read from replicas.
 *
 * Setting spg99.min_lsn on a replica waits until that position is replayed. The Gateway sets a session's parameters on
 * each server connection that the session gets, so the wait also happens after a move to another replica.
 */
#ifndef SESSION_REPLICA_H
#define SESSION_REPLICA_H

#include "spg99_postgres.h"

/* This is less than the Gateway's time limit for a login, during which the parameter can be set too. */
#define REPLAY_WAIT_SECONDS 10
#define REPLAY_POLL_MICROSECONDS 1000

static char *min_lsn;
static char *read_from;

static void
wait_for_replay(XLogRecPtr wanted, const char *text)
{
    const int64_t deadline = GetCurrentTimestamp() + REPLAY_WAIT_SECONDS * 1000000L;

    while (RecoveryInProgress() && GetXLogReplayRecPtr(NULL) < wanted)
    {
        if (GetCurrentTimestamp() > deadline && errstart(ERROR, NULL))
        {
            errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE);
            errmsg_internal("the replica has not replayed LSN %s within %d s", text, REPLAY_WAIT_SECONDS);
            errhint("Try again, or use the writer. An LSN from another database, or from before a restore, may never "
                    "be reached.");
            errfinish(__FILE__, __LINE__, __func__);
        }
        /* Replay may have to wait for this backend's snapshots. */
        InvalidateCatalogSnapshot();
        pg_usleep(REPLAY_POLL_MICROSECONDS);
        if (InterruptPending)
            ProcessInterrupts();
    }
}

static bool
check_min_lsn(char **value, void **extra, GucSource source)
{
    bool invalid = false;
    XLogRecPtr wanted;

    (void) extra;
    if (**value == '\0')
        return true;
    wanted = pg_lsn_in_internal(*value, &invalid);
    if (invalid)
    {
        GUC_check_errhint_string = "Use a result of pg_current_wal_lsn(), such as 0/16B3748.";
        return false;
    }
    /* A default of a role or a database must not delay the agent's logins. */
    if (source >= PGC_S_CLIENT)
        wait_for_replay(wanted, *value);
    return true;
}

static void
define_replica_parameters(void)
{
    DefineCustomStringVariable("spg99.min_lsn", "The WAL position that a replica must have replayed for this session.",
                               NULL, &min_lsn, "", PGC_USERSET, 0, check_min_lsn, NULL, NULL);
    /* Only the Gateway reads this one. It is defined so that a SET fails, instead of having no effect. */
    DefineCustomStringVariable("spg99.read", "Chooses a replica or the writer when a client connects.", NULL,
                               &read_from, "", PGC_BACKEND, 0, NULL, NULL, NULL);
}

#endif
