/*
 * Shows the platform's slots as active in pg_replication_slots.
 *
 * The platform moves these slots without holding them, so PostgreSQL calls them inactive. Cleanup scripts and alerts
 * take an inactive slot for a forgotten one. The process that is shown is the postmaster, which SQL cannot signal.
 */
#include "slots.h"
#include "spg99_builtins.h"

/* The columns of pg_get_replication_slots() that are the same in all versions. */
#define SLOT_NAME 1
#define ACTIVE 6
#define ACTIVE_PID 7

static PGFunction original;

static HeapTuple
as_shown(HeapTuple tuple, TupleDesc descriptor)
{
    const int changed[] = {ACTIVE, ACTIVE_PID, SLOT_INACTIVE_SINCE};
    const Datum changed_values[] = {true, (Datum) PostmasterPid, 0};
    const bool changed_nulls[] = {false, false, true};
    Datum values[SLOT_COLUMNS];
    bool nulls[SLOT_COLUMNS];

    heap_deform_tuple(tuple, descriptor, values, nulls);
    if (values[ACTIVE - 1] != 0 || !is_platform_slot((const char *) values[SLOT_NAME - 1]))
        return tuple;
    return heap_modify_tuple_by_cols(tuple, descriptor, sizeof(changed) / sizeof(changed[0]), changed, changed_values,
                                     changed_nulls);
}

static Datum
list_slots(FunctionCallInfo call)
{
    ReturnSetInfo *result = (ReturnSetInfo *) call->resultinfo;
    Tuplestorestate *real;
    TupleTableSlot *row;

    original(call);
    real = result->setResult;
    row = MakeSingleTupleTableSlot(result->setDesc, &TTSOpsMinimalTuple);
    /* This begins a second, empty result. */
    InitMaterializedSRF(call, 0);
    while (tuplestore_gettupleslot(real, true, false, row))
        tuplestore_puttuple(result->setResult, as_shown(ExecFetchSlotHeapTuple(row, false, NULL), result->setDesc));
    ExecDropSingleTupleTableSlot(row);
    tuplestore_end(real);
    return 0;
}

void
show_platform_slots_as_active(void)
{
    original = replace_builtin(F_PG_GET_REPLICATION_SLOTS, list_slots);
}
