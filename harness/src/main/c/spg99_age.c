/*
 * Uses up transaction IDs and multixacts faster than SQL can, for benchmarks and tests. No node has this library.
 * io.spg99.harness.TransactionAge calls it. Each argument is a bigint.
 */
#include "spg99_postgres.h"

PG_MODULE_MAGIC;

/* Gives this transaction the ID. PostgreSQL creates a page of pg_xact or pg_subtrans only for the first ID on it. */
PG_FUNCTION_INFO_V1(skip_to_transaction);
Datum skip_to_transaction(FunctionCallInfo call)
{
    AdvanceNextFullTransactionIdPastXid((TransactionId) call->args[0].value - 1);
    GetTopTransactionId();
    return 0;
}

/* Sets the next multixact and the position of its first member. */
PG_FUNCTION_INFO_V1(skip_to_multixact);
Datum skip_to_multixact(FunctionCallInfo call)
{
    MultiXactAdvanceNextMXact((MultiXactId) call->args[0].value, (MultiXactOffset) call->args[1].value);
    return 0;
}

/* Creates so many multixacts of two lockers. They differ, because PostgreSQL would reuse one of its last 256. */
PG_FUNCTION_INFO_V1(create_multixacts);
Datum create_multixacts(FunctionCallInfo call)
{
    TransactionId own = GetTopTransactionId();

    MultiXactIdSetOldestMember();
    for (uint32_t left = (uint32_t) call->args[0].value; left > 0; left--)
        MultiXactIdCreate(own, MultiXactStatusForKeyShare, own - 1 - left % 512, MultiXactStatusForKeyShare);
    return 0;
}
