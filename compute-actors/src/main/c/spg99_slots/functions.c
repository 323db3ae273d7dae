/* Checks the SQL functions that change slots. */
#include "slots.h"
#include "spg99_builtins.h"

typedef Datum (*Wrapper)(FunctionCallInfo call, PGFunction original);

static const char *
name_at(FunctionCallInfo call, int index)
{
    return (const char *) call->args[index].value;
}

static Datum
physical(FunctionCallInfo call, PGFunction original)
{
    (void) call;
    (void) original;
    refuse_physical();
    return 0;
}

/* The plugin has the checks. The agent stores the new position later, as it does for a consumer that streams. */
static Datum
consume(FunctionCallInfo call, PGFunction original)
{
    return original(call);
}

static Datum
change(FunctionCallInfo call, PGFunction original)
{
    Datum result;

    check_slot_name(name_at(call, 0));
    result = original(call);
    await_stored();
    return result;
}

static Datum
create(FunctionCallInfo call, PGFunction original)
{
    check_plugin(name_at(call, 1));
    check_number_of_slots(1);
    return change(call, original);
}

static Datum
change_with_wal(FunctionCallInfo call, PGFunction original)
{
    const ReplicationSlot *slot;

    check_slot_name(name_at(call, 0));
    slot = SearchNamedReplicationSlot(name_at(call, 0), true);
    for (int round = 0; slot != NULL && !has_wal_from(slot->data.restart_lsn); round++)
        pause_round(round);
    return change(call, original);
}

/* Advancing reads WAL without a plugin, so nothing else keeps the slot from passing the quorum position. */
static Datum
advance(FunctionCallInfo call, PGFunction original)
{
    XLogRecPtr wanted = call->args[1].value;
    XLogRecPtr flushed = GetFlushRecPtr(NULL);
    Datum result;

    call->args[1].value = wanted < flushed ? wanted : flushed;
    await_quorum(call->args[1].value);
    result = change_with_wal(call, original);
    /* The executor passes a constant argument only once for all rows. */
    call->args[1].value = wanted;
    return result;
}

/* The agent needs the source's snapshot file to store the copy. That file comes with the older WAL. */
static Datum
copy(FunctionCallInfo call, PGFunction original)
{
    check_slot_name(name_at(call, 1));
    check_number_of_slots(1);
    return change_with_wal(call, original);
}

static Datum
copy_with_plugin(FunctionCallInfo call, PGFunction original)
{
    check_plugin(name_at(call, 3));
    return copy(call, original);
}

static struct
{
    Oid oid;
    Wrapper wrapper;
    PGFunction original;
} functions[] = {{F_PG_CREATE_PHYSICAL_REPLICATION_SLOT, physical, NULL},
                 {F_PG_COPY_PHYSICAL_REPLICATION_SLOT_NAME_NAME, physical, NULL},
                 {F_PG_COPY_PHYSICAL_REPLICATION_SLOT_NAME_NAME_BOOL, physical, NULL},
                 {F_PG_CREATE_LOGICAL_REPLICATION_SLOT, create, NULL},
                 {F_PG_COPY_LOGICAL_REPLICATION_SLOT_NAME_NAME, copy, NULL},
                 {F_PG_COPY_LOGICAL_REPLICATION_SLOT_NAME_NAME_BOOL, copy, NULL},
                 {F_PG_COPY_LOGICAL_REPLICATION_SLOT_NAME_NAME_BOOL_NAME, copy_with_plugin, NULL},
                 {F_PG_REPLICATION_SLOT_ADVANCE, advance, NULL},
                 {F_PG_DROP_REPLICATION_SLOT, change, NULL},
                 {F_PG_LOGICAL_SLOT_GET_CHANGES, consume, NULL},
                 {F_PG_LOGICAL_SLOT_GET_BINARY_CHANGES, consume, NULL}};

#define FUNCTIONS (sizeof(functions) / sizeof(functions[0]))

static Datum
call_checked(FunctionCallInfo call)
{
    for (size_t i = 0; i < FUNCTIONS; i++)
    {
        if (functions[i].oid != call->flinfo->fn_oid)
            continue;
        /* The agent would wait for itself. Autovacuum has the same login, but evaluates expressions as a table's owner. */
        if (GetAuthenticatedUserId() == BOOTSTRAP_SUPERUSERID && superuser())
            return functions[i].original(call);
        CheckSlotPermissions();
        /* PostgreSQL allows it, but a session that was promised to be read-only must not lose a consumer's changes. */
        PreventCommandIfReadOnly(psprintf("%s()", get_func_name(functions[i].oid)));
        return functions[i].wrapper(call, functions[i].original);
    }
    fail("a slot function was called under another name");
    return 0;
}

void
check_functions(void)
{
    for (size_t i = 0; i < FUNCTIONS; i++)
        functions[i].original = replace_builtin(functions[i].oid, call_checked);
}
