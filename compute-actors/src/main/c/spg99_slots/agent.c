/* The SQL functions with which the agent stores and restores slots. slots.sql declares and describes them. */
#include "slots.h"

#define KEEPER "spg99_keeper"
#define LSN_PARTS(position) (unsigned) ((position) >> 32), (unsigned) (position)

PG_FUNCTION_INFO_V1(spg99_restore_slot);
PG_FUNCTION_INFO_V1(spg99_mark_restored);
PG_FUNCTION_INFO_V1(spg99_quorum_position);
PG_FUNCTION_INFO_V1(spg99_unstored_change);
PG_FUNCTION_INFO_V1(spg99_mark_stored);
PG_FUNCTION_INFO_V1(spg99_capture_slots);
PG_FUNCTION_INFO_V1(spg99_move_keeper);
PG_FUNCTION_INFO_V1(spg99_use_older_wal);

/*** Slots in shared memory ***/

static void
lock_slot(ReplicationSlot *slot)
{
    s_lock(&slot->mutex, __FILE__, __LINE__, __func__);
}

static void
unlock_slot(ReplicationSlot *slot)
{
    __sync_lock_release(&slot->mutex);
}

static void
set_horizons(ReplicationSlot *slot, XLogRecPtr restart, TransactionId catalog_xmin)
{
    lock_slot(slot);
    set_restart_position(slot, restart);
    slot->data.catalog_xmin = catalog_xmin;
    slot->effective_catalog_xmin = catalog_xmin;
    unlock_slot(slot);
}

static void
publish_horizons(void)
{
    ReplicationSlotsComputeRequiredXmin(false);
    ReplicationSlotsComputeRequiredLSN();
}

static ReplicationSlot *
find_keeper(void)
{
    ReplicationSlot *keeper = SearchNamedReplicationSlot(KEEPER, true);

    if (keeper == NULL)
        fail("the slot " KEEPER " is missing");
    return keeper;
}

/* PostgreSQL holds this lock in shared mode while it computes what the slots keep. */
static LWLock *
find_control_lock(void)
{
    for (uint16_t i = 1; i < NUM_INDIVIDUAL_LWLOCKS; i++)
    {
        const char *name = GetLWLockIdentifier(PG_WAIT_LWLOCK, i);

        if (name != NULL && strcmp(name, "ReplicationSlotControl") == 0)
            return &MainLWLockArray[i].lock;
    }
    fail("the lock ReplicationSlotControl is missing");
    return NULL;
}

/*** Restoring ***/

Datum
spg99_restore_slot(FunctionCallInfo call)
{
    const NullableDatum *argument = call->args;
    ReplicationSlot *slot;

    ReplicationSlotCreate((const char *) argument[0].value, true, RS_EPHEMERAL, argument[3].value != 0,
                          argument[5].value != 0, false);
    slot = MyReplicationSlot;
    lock_slot(slot);
    slot->data.plugin = *(const NameData *) argument[1].value;
    slot->data.database = (Oid) argument[2].value;
    slot->data.two_phase_at = argument[4].value;
    slot->data.confirmed_flush = argument[7].value;
    unlock_slot(slot);
    set_horizons(slot, argument[6].value, (TransactionId) argument[8].value);
    publish_horizons();
    ReplicationSlotPersist();
    ReplicationSlotRelease();
    return 0;
}

Datum
spg99_mark_restored(FunctionCallInfo call)
{
    (void) call;
    shared->restored_at = GetFlushRecPtr(NULL);
    return 0;
}

/* Recovery has deleted the mappings of catalog rewrites, because it had no logical slot. Their records make them anew. */
static void
rebuild_mappings(XLogRecPtr from, XLogRecPtr to)
{
    XLogReaderRoutine routine = {read_local_xlog_page, wal_segment_open, wal_segment_close};
    XLogReaderState *reader = XLogReaderAllocate(wal_segment_size, NULL, &routine, NULL);

    if (reader == NULL)
        fail("cannot allocate a WAL reader");
    XLogBeginRead(reader, from);
    while (reader->EndRecPtr < to)
    {
        char *problem;
        const XLogRecord *record = XLogReadRecord(reader, &problem);

        if (record == NULL)
            fail(problem != NULL ? problem : "the older WAL cannot be read");
        else if (record->xl_rmid == RM_HEAP2_ID && (record->xl_info & XLOG_HEAP_OPMASK) == XLOG_HEAP2_REWRITE)
            heap_xlog_logical_rewrite(reader);
        if (InterruptPending)
            ProcessInterrupts();
    }
    XLogReaderFree(reader);
}

Datum
spg99_use_older_wal(FunctionCallInfo call)
{
    /* A second rebuild would truncate files that consumers are reading. */
    if (!shared->older_wal_present)
        rebuild_mappings(call->args[0].value, call->args[1].value);
    /* A reader that gives up a wait inside a record cannot go back to the segment of an earlier TLI. */
    await_quorum(shared->restored_at);
    shared->older_wal_present = true;
    return 0;
}

/*** Storing ***/

Datum
spg99_quorum_position(FunctionCallInfo call)
{
    (void) call;
    await_quorum(shared->restored_at);
    return quorum_position();
}

Datum
spg99_unstored_change(FunctionCallInfo call)
{
    uint64_t change = shared->last_change;

    (void) call;
    return change > shared->last_stored_change ? change : 0;
}

Datum
spg99_mark_stored(FunctionCallInfo call)
{
    shared->last_stored_change = call->args[0].value;
    return 0;
}

/* Zero means that the keeper keeps nothing. */
static void
lower_keeper(ReplicationSlot *keeper, const ReplicationSlotPersistentData *slot)
{
    XLogRecPtr restart = keeper->data.restart_lsn;
    TransactionId xmin = keeper->data.catalog_xmin;

    set_horizons(keeper, restart == 0 || slot->restart_lsn < restart ? slot->restart_lsn : restart,
                 xmin == 0 || TransactionIdPrecedes(slot->catalog_xmin, xmin) ? slot->catalog_xmin : xmin);
}

/* The names of slots and of the accepted plugins need no escapes. */
static char *
as_json(const ReplicationSlot *slot)
{
    const ReplicationSlotPersistentData *data = &slot->data;

    return psprintf("{\"name\":\"%s\",\"plugin\":\"%s\",\"two_phase\":%d,\"two_phase_at\":\"%X/%X\",\"failover\":%d,"
                    "\"restart_lsn\":\"%X/%X\",\"confirmed_flush\":\"%X/%X\",\"catalog_xmin\":%u,"
                    "\"persistent\":%d,\"active\":%d}",
                    data->name.data, data->plugin.data, data->two_phase, LSN_PARTS(data->two_phase_at), data->failover,
                    LSN_PARTS(data->restart_lsn), LSN_PARTS(data->confirmed_flush), data->catalog_xmin,
                    data->persistency == RS_PERSISTENT, slot->active_pid != 0);
}

Datum
spg99_capture_slots(FunctionCallInfo call)
{
    ReplicationSlot *keeper = find_keeper();
    ReplicationSlot *slots = ReplicationSlotCtl->replication_slots;
    LWLock *control = find_control_lock();
    const char *list = "";

    (void) call;
    LWLockAcquire(control, LW_EXCLUSIVE);
    for (ReplicationSlot *slot = slots; slot < slots + max_replication_slots; slot++)
    {
        ReplicationSlot copy;

        lock_slot(slot);
        copy = *slot;
        unlock_slot(slot);
        if (!copy.in_use || copy.data.database == 0 || copy.data.restart_lsn == 0 || copy.data.catalog_xmin == 0)
            continue;
        lower_keeper(keeper, &copy.data);
        list = psprintf("%s%s%s", list, list[0] == '\0' ? "" : ",", as_json(&copy));
    }
    LWLockRelease(control);
    return (Datum) cstring_to_text(psprintf("[%s]", list));
}

Datum
spg99_move_keeper(FunctionCallInfo call)
{
    set_horizons(find_keeper(), call->args[0].value, (TransactionId) call->args[1].value);
    publish_horizons();
    return 0;
}
