/*
 * Tells the agent when the tenant has last changed the database.
 *
 * The WAL cannot tell that, because a query that removes dead rows writes some, and so do VACUUM and the agent. Every
 * change of a row or a catalog takes a transaction ID. Only a change of a sequence's value and the end of a prepared
 * transaction need none.
 *
 * The time is taken when others can see the change, and before the client gets its answer.
 */

#include "limits.h"
#include "spg99_tables.h"

/* Whether the transaction is counted in changes->unfinished. */
static bool is_counted;

/* The number of this transaction if it has run a statement that can fill an identity column, or else zero. */
static LocalTransactionId filling;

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

static void
begin_change(void)
{
    /* The leader of a parallel worker has prepared the same expressions. */
    if (is_tenant() && ParallelWorkerNumber < 0)
        count_transaction();
}

/*
 * No hook sees an identity column take a value, and its row may never be written. Reads use sequences too, so only the
 * use by a transaction with such a statement counts.
 */
static bool
may_have_taken_identity(void)
{
    HTAB *table = filling == 0 ? NULL : sequence_table();
    HASH_SEQ_STATUS walk;
    const SeqTableData *sequence;
    bool used = false;

    if (table == NULL)
        return false;
    hash_seq_init(&walk, table);
    while ((sequence = hash_seq_search(&walk)) != NULL)
        used |= sequence->lxid == filling;
    return used;
}

void
note_command_for_changes(const Node *statement)
{
    if (statement->type == T_CopyStmt && ((const CopyStmt *) statement)->is_from)
        filling = MyProc->vxid.lxid;
    /* DISCARD can remove the traces of an identity value before the transaction ends. */
    if ((statement->type == T_DiscardStmt && may_have_taken_identity()) ||
        (statement->type == T_TransactionStmt &&
         ((const TransactionStmt *) statement)->kind == TRANS_STMT_COMMIT_PREPARED))
        begin_change();
}

void
note_query_for_changes(const QueryDesc *execution)
{
    if (execution->operation != CMD_SELECT || execution->plannedstmt->hasModifyingCTE)
        filling = MyProc->vxid.lxid;
}

/* PostgreSQL reports a function when it prepares the expression. setval takes a transaction ID only if it writes WAL. */
void
note_function_for_changes(Oid function)
{
    if (function == F_NEXTVAL || function == F_SETVAL_REGCLASS_INT8 || function == F_SETVAL_REGCLASS_INT8_BOOL)
        begin_change();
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
    if (!is_counted && (has_written() || may_have_taken_identity()))
        count_transaction();
    if (event != XACT_EVENT_COMMIT && event != XACT_EVENT_ABORT && event != XACT_EVENT_PREPARE)
        return;
    filling = 0;
    if (is_counted)
    {
        note_time();
        changes->unfinished--;
        is_counted = false;
    }
}
