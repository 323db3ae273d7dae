/*
 * Tells the agent when the tenant has last changed the database.
 *
 * The WAL cannot tell that, because a query that removes dead rows writes some, and so do VACUUM and the agent. Every
 * change of a row or a catalog takes a transaction ID. Only the next value of a sequence and the end of a prepared
 * transaction need none.
 *
 * The time is taken when others can see the change, and before the client gets its answer.
 */

#include "limits.h"

/* Whether the transaction is counted in changes->unfinished. */
static bool is_counted;

static void
note_time(void)
{
    int64_t now = now_ns();
    int64_t last = changes->last_ns;

    while (last < now && !atomic_compare_exchange_weak(&changes->last_ns, &last, now))
        continue;
}

/* If the server is killed before the transaction has ended, the agent knows that the time is not the last one. */
static void
count_transaction(void)
{
    if (!is_counted)
        changes->unfinished++;
    is_counted = true;
}

void
begin_change(void)
{
    /* The leader of a parallel worker has prepared the same expressions. */
    if (is_tenant() && ParallelWorkerNumber < 0)
        count_transaction();
}

/* The worker of a subscription ends a prepared transaction without a statement, so all of its WAL counts. */
static bool
has_written(void)
{
    return GetTopTransactionIdIfAny() != 0 || (MyBackendType == B_BG_WORKER && XactLastRecEnd != 0);
}

/* A rollback counts too, because the values that it has taken from sequences stay taken. */
void
note_transaction_for_changes(XactEvent event)
{
    if (MyDatabaseId == 0 || !is_tenant() || ParallelWorkerNumber >= 0)
        return;
    if (changes->database == 0)
        changes->database = MyDatabaseId;
    if (has_written())
        count_transaction();
    if (is_counted && (event == XACT_EVENT_COMMIT || event == XACT_EVENT_ABORT || event == XACT_EVENT_PREPARE))
    {
        note_time();
        changes->unfinished--;
        is_counted = false;
    }
}
