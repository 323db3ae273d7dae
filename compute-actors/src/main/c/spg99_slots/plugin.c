/*
 * Wraps the output plugins. PostgreSQL finds this library under their names, first in dynamic_library_path.
 *
 * PostgreSQL decodes all WAL on the local disk, but a crash loses what the quorum lacks. So the wrapper ends each page
 * of WAL at the quorum position. No later change is decoded, and no later position is reported in a keepalive.
 */
#include <strings.h>

#include "slots.h"

/* A WAL sender returns to its main loop after so many rounds of a wait, which take about 10 ms. */
#define STREAMING_ROUNDS 10

/* A process has one decoding context at a time. */
static OutputPluginCallbacks plugin;
static XLogPageReadCB read_page;
static bool was_two_phase;

/*
 * A WAL sender takes a failed read without a message to mean that there is no record yet. It then sends its pending
 * output, answers keepalives, and reads again. Other callers would take it for an error, so they wait here.
 */
static bool
keep_waiting(int round)
{
    pause_round(round);
    return !is_streaming() || round < STREAMING_ROUNDS;
}

static int
read_up_to_quorum(XLogReaderState *reader, XLogRecPtr page, int needed, XLogRecPtr record, char *buffer)
{
    XLogRecPtr durable;
    int length;

    /* If a crash undid this change, the consumer would get its prepared transactions a second time at their commit. */
    if (MyReplicationSlot->data.two_phase != was_two_phase)
    {
        await_stored();
        was_two_phase = MyReplicationSlot->data.two_phase;
    }
    for (int round = 0; !has_wal_from(MyReplicationSlot->data.restart_lsn); round++)
        if (!keep_waiting(round))
            return XLREAD_FAIL;
    length = read_page(reader, page, needed, record, buffer);
    if (length < 0)
        return length;
    for (int round = 0; (durable = quorum_position()) < page + needed; round++)
        if (!keep_waiting(round))
            return XLREAD_FAIL;
    return durable < page + length ? (int) (durable - page) : length;
}

static bool
is_safekeeper(const char *name)
{
    return strcasecmp(name, "sk1") == 0 || strcasecmp(name, "sk2") == 0 || strcasecmp(name, "sk3") == 0;
}

static void
start(LogicalDecodingContext *context, OutputPluginOptions *options, bool creates_slot)
{
    if (am_db_walsender && is_safekeeper(GetConfigOption("application_name", false, false)))
        refuse("replicate under the name of a Safekeeper", "Choose another application_name or subscription name.");
    if (creates_slot)
        check_number_of_slots(0);
    was_two_phase = MyReplicationSlot->data.two_phase;
    read_page = context->reader->routine.page_read;
    context->reader->routine.page_read = read_up_to_quorum;
    plugin.startup_cb(context, options, creates_slot);
}

/* The platform writes logical messages at a handoff and for notable commits. They are not the tenant's data. */
static bool
is_for_consumers(const char *prefix)
{
    return strcmp(prefix, "spg99") != 0 && strcmp(prefix, "spg99_notable") != 0;
}

static void
message(LogicalDecodingContext *context, ReorderBufferTXN *transaction, XLogRecPtr position, bool transactional,
        const char *prefix, size_t size, const char *content)
{
    if (is_for_consumers(prefix))
        plugin.message_cb(context, transaction, position, transactional, prefix, size, content);
}

static void
stream_message(LogicalDecodingContext *context, ReorderBufferTXN *transaction, XLogRecPtr position, bool transactional,
               const char *prefix, size_t size, const char *content)
{
    if (is_for_consumers(prefix))
        plugin.stream_message_cb(context, transaction, position, transactional, prefix, size, content);
}

static void
row_change(LogicalDecodingContext *context, ReorderBufferTXN *transaction, Relation table, ReorderBufferChange *change)
{
    if (!is_private_job_table(table->rd_id))
        plugin.change_cb(context, transaction, table, change);
}

static void
stream_row_change(LogicalDecodingContext *context, ReorderBufferTXN *transaction, Relation table,
                  ReorderBufferChange *change)
{
    if (!is_private_job_table(table->rd_id))
        plugin.stream_change_cb(context, transaction, table, change);
}

/* PostgreSQL closes the tables of its array afterwards, so the plugin gets a copy. */
static void
pass_truncation(LogicalDecodeTruncateCB callback, LogicalDecodingContext *context, ReorderBufferTXN *transaction,
                int count, Relation *tables, ReorderBufferChange *change)
{
    Relation *shown = palloc(count * sizeof(Relation));
    int shown_count = 0;

    for (int i = 0; i < count; i++)
        if (!is_private_job_table(tables[i]->rd_id))
            shown[shown_count++] = tables[i];
    if (shown_count > 0)
        callback(context, transaction, shown_count, shown, change);
    pfree(shown);
}

static void
truncation(LogicalDecodingContext *context, ReorderBufferTXN *transaction, int count, Relation *tables,
           ReorderBufferChange *change)
{
    pass_truncation(plugin.truncate_cb, context, transaction, count, tables, change);
}

static void
stream_truncation(LogicalDecodingContext *context, ReorderBufferTXN *transaction, int count, Relation *tables,
                  ReorderBufferChange *change)
{
    pass_truncation(plugin.stream_truncate_cb, context, transaction, count, tables, change);
}

void
_PG_output_plugin_init(OutputPluginCallbacks *callbacks)
{
    /* PostgreSQL 18 ignores the prefix $libdir, and would find this library again. */
    const char *library = psprintf("%s/%s", pkglib_path, MyReplicationSlot->data.plugin.data);

    ((LogicalOutputPluginInit) load_external_function(library, __func__, true, NULL))(callbacks);
    plugin = *callbacks;
    callbacks->startup_cb = start;
    callbacks->message_cb = message;
    callbacks->change_cb = row_change;
    if (plugin.truncate_cb != NULL)
        callbacks->truncate_cb = truncation;
    /* With any such callback, PostgreSQL would stream large transactions, which wal2json cannot do. */
    if (plugin.stream_message_cb != NULL)
        callbacks->stream_message_cb = stream_message;
    if (plugin.stream_change_cb != NULL)
        callbacks->stream_change_cb = stream_row_change;
    if (plugin.stream_truncate_cb != NULL)
        callbacks->stream_truncate_cb = stream_truncation;
}
