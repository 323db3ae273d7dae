/*
 * What a session holds, told by PostgreSQL itself.
 *
 * Loaded by shared_preload_libraries into stock PostgreSQL. A pooler that lends a server connection for a transaction has to know
 * what the transaction left behind in the session: settings, advisory locks, cursors, temporary objects. Words of statements do not
 * tell: functions, triggers and extensions change sessions too. The backend does know. In connections that were opened with
 * spg99.session_report = on, each ReadyForQuery outside of a transaction is preceded by a ParameterStatus named spg99.session,
 * if its value is another than the last one:
 *
 *   1 ask=N defaults=N sequence=N hidden=N load=N pid=N flags=LCB
 *   s3,2:foo42          a setting of the session: lengths in bytes, name, value as set_config takes it
 *   c6,1:my.foo7        the same of a parameter that no module has defined
 *   r6,0:my.foo         one of these that was set and is not any more: it is '', not absent
 *   d12,1:lock_timeout0 a default that ALTER ROLE or ALTER DATABASE ... SET has replaced, as it was before
 *
 * without line ends in between. The numbers count occasions to ask for what is not said here (ask), changed defaults, reads of currval or
 * lastval, things that nobody can be asked for, libraries loaded on demand, and calls of pg_backend_pid, if there were any.
 * The flags: session Locks, held Cursors, local Buffers or a temporary schema, changes are Tracked (see below), and the
 * settings eXceed their limit and are left out.
 *
 * The startup parameter spg99.session_kind says who uses the connection:
 *
 *   shared      several clients. The library tracks prepared statements, channels and sequence values, and sends each
 *               change by itself; session_changes.h has the format.
 *   dedicated   one client. Only changed defaults matter to the Gateway.
 *
 * A shared backend also reports its login; session_login.h describes that. session_signals.h describes how a backend
 * asks the Gateway about the process ID of a client, and session_notifications.h what it says about a listener.
 * session_ending.h ends a backend with its temporary login.
 *
 * A backend that is lent to another client is made to forget such names by spg99.forget = 'my.foo,my.bar', when they are reset.
 *
 * The library checks what it can of the declarations in spg99_postgres.h. If a check fails, it ends the server or the
 * session, because the pooler would otherwise give one client the state of another.
 */
#define _GNU_SOURCE
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "session_channels.h"
#include "session_ending.h"
#include "session_login.h"
#include "session_notifications.h"
#include "session_replica.h"
#include "session_sequences.h"
#include "session_signals.h"
#include "session_statements.h"
#include "session_text.h"
#include "session_triggers.h"
#include "spg99_postgres.h"
#include "spg99_tables.h"

PG_MODULE_MAGIC;

#define REPORT "spg99.session"
#define WANTED "spg99.session_report"
#define FORGET "spg99.forget"

/* So many names are reported, including WANTED and KIND. A session that defines more cannot be carried. */
#define MAX_CUSTOM 201

/* The same for the bytes of all settings. Each report repeats them, so this limits what one SET can cost. */
#define MAX_SETTINGS (64 << 10)


/* A longer default is not reported. Open sessions then get the new one. */
#define MAX_DEFAULT 4096

static PQcommMethods methods;
static const PQcommMethods *next_methods;
static object_access_hook_type next_object_access_hook;
static ProcessUtility_hook_type next_utility_hook;
static post_parse_analyze_hook_type next_analyze_hook;

static HTAB *parameters;
static HTAB *locks;
static HTAB *portals;
/* The list's head: its neighbours are the parameters that are not at their built-in default. */
static dlist_node *changed;

/* Of this backend; the first ReadyForQuery decides. */
static enum { UNDECIDED, SILENT, WATCHED } mode = UNDECIDED;
/* Both come from KIND, and are false unless the backend is watched. */
static bool tracked;
static bool dedicated;

/* The answer to the Gateway's order is in the send buffer. */
static bool order_answered;

/* What is told in the head of a report. */
typedef struct
{
    unsigned long asks;
    unsigned long defaults;
    unsigned long sequences;
    unsigned long hidden;
    unsigned long loads;
    unsigned long pids;
    unsigned long locks;
    unsigned long cursors;
    unsigned long buffers;
} Head;

static Head now;
static Head told;

/*
 * Something has run that can change a parameter: a utility statement, set_config, a function that is none of PostgreSQL's own. The
 * parameters are looked at after these only, as most transactions are none of them.
 */
static bool touched = true;
static bool customs_left_out;
/* A function that creates a replication slot has run since the last report. */
static bool slot_created;
/* From then on the session's settings are hidden: nothing is said of them. */
static bool too_much;
static Text defaults;
static Text entries;
static Text report;
static Text last_report;

static char *custom[MAX_CUSTOM];
static int customs;
static long known_parameters;

/* ---- finding what PostgreSQL keeps to itself */

static void
refuse_structures(const char *what)
{
    if (errstart_cold(FATAL, NULL))
    {
        errmsg_internal("spg99_session: this PostgreSQL does not keep its %s as stock PostgreSQL does, so use another build",
                        what);
        errfinish(__FILE__, __LINE__, __func__);
    }
}

static MemoryContextData *
find_context(const char *name)
{
    MemoryContextData *child = TopMemoryContext->firstchild;

    while (child != NULL && strcmp(child->name, name) != 0)
        child = child->nextchild;
    return child;
}

#define record_of(node) ((struct config_generic *) ((char *) (node) -offsetof(struct config_generic, nondef_link)))

/* The one node of the circle that is part of no parameter. */
static dlist_node *
find_changed(void)
{
    int count;
    struct config_generic **all = get_guc_variables(&count);
    dlist_node *start = NULL;
    dlist_node *head = NULL;
    int others = 0;

    for (int i = 0; i < count && start == NULL; i++)
        if (all[i]->source != PGC_S_DEFAULT)
            start = &all[i]->nondef_link;
    for (dlist_node *node = start == NULL ? NULL : start->next; node != start; node = node->next)
    {
        bool parameter = false;

        for (int i = 0; i < count && !parameter; i++)
            parameter = node == &all[i]->nondef_link;
        others += parameter ? 0 : 1;
        head = parameter ? head : node;
    }
    pfree(all);
    return others == 1 ? head : NULL;
}

/* ---- parameters that no module has defined */

static int
custom_index(const char *name)
{
    for (int i = 0; i < customs; i++)
        if (strcmp(custom[i], name) == 0)
            return i;
    return -1;
}

/* PostgreSQL never removes one, so their number tells whether there is a new one. */
static void
look_for_customs(void)
{
    HASH_SEQ_STATUS walk;
    GUCHashEntry *entry;

    if (hash_get_num_entries(parameters) == known_parameters)
        return;
    known_parameters = hash_get_num_entries(parameters);
    hash_seq_init(&walk, parameters);
    while ((entry = hash_seq_search(&walk)) != NULL)
    {
        if ((entry->gucvar->flags & GUC_CUSTOM_PLACEHOLDER) != 0 && custom_index(entry->gucname) < 0)
        {
            char *name = customs < MAX_CUSTOM ? strdup(entry->gucname) : NULL;

            if (name != NULL)
                custom[customs++] = name;
            customs_left_out |= name == NULL;
        }
    }
}

static struct config_generic *
placeholder(const char *name)
{
    struct config_generic *record = find_option(name, false, true, 0);

    return record != NULL && (record->flags & GUC_CUSTOM_PLACEHOLDER) != 0 ? record : NULL;
}

/* Makes one absent, as it is in a new session. Only if it is reset, and no transaction is open that might set it back. */
static void
forget(const char *name)
{
    struct config_generic *record = placeholder(name);
    int index = custom_index(name);

    if (record != NULL && record->source == PGC_S_DEFAULT && record->stack == NULL)
    {
        struct config_string *string = (struct config_string *) record;

        hash_search(parameters, &record->name, HASH_REMOVE, NULL);
        if (*string->variable != NULL && *string->variable != string->reset_val)
            guc_free(*string->variable);
        if (string->reset_val != NULL)
            guc_free(string->reset_val);
        guc_free((void *) record->name);
        guc_free(record);
        known_parameters = hash_get_num_entries(parameters);
    }
    if (index >= 0 && (record == NULL || placeholder(name) == NULL))
    {
        free(custom[index]);
        custom[index] = custom[--customs];
    }
}

/* The pooler's order was a setting like others. */
static void
obey(struct config_generic *order)
{
    char *names = ShowGUCOption(order, false);

    SetConfigOption(FORGET, NULL, PGC_USERSET, PGC_S_SESSION);
    for (char *name = names; name != NULL;)
    {
        char *comma = strchr(name, ',');

        if (comma != NULL)
            *comma = '\0';
        forget(name);
        name = comma == NULL ? NULL : comma + 1;
    }
    pfree(names);
}

/* ---- the report */

static void
add_settings(void)
{
    for (dlist_node *node = changed->next; node != changed; node = node->next)
    {
        struct config_generic *record = record_of(node);
        char *value;

        if (record->source != PGC_S_SESSION || belongs_to_transaction(record->name))
            continue;
        value = ShowGUCOption(record, false);
        /* SET ROLE NONE is a change only if the login has another role as its default. */
        if (strcmp(record->name, "role") == 0 && strcmp(value, "none") == 0 &&
            strcmp(GetConfigOptionResetString("role"), "none") == 0)
            continue;
        add_entry(&entries, (record->flags & GUC_CUSTOM_PLACEHOLDER) != 0 ? 'c' : 's', record->name, value);
        pfree(value);
    }
    for (int i = 0; i < customs; i++)
    {
        struct config_generic *record = placeholder(custom[i]);

        if (record != NULL && record->source == PGC_S_DEFAULT && strcmp(custom[i], FORGET) != 0)
            add_entry(&entries, 'r', custom[i], NULL);
    }
}

static struct config_generic *
find_order(void)
{
    for (dlist_node *node = changed->next; node != changed; node = node->next)
        if (record_of(node)->source == PGC_S_SESSION && strcmp(record_of(node)->name, FORGET) == 0)
            return record_of(node);
    return NULL;
}

static void
collect_settings(void)
{
    struct config_generic *order = find_order();

    look_for_customs();
    if (order != NULL)
        obey(order);
    entries.length = 0;
    add_settings();
    if (customs_left_out || entries.broken || entries.length > MAX_SETTINGS)
    {
        too_much = true;
        now.hidden++;
        free(entries.bytes);
        entries = (Text){0};
    }
}

static void
write_report(void)
{
    char head[240];
    char pids[32] = "";
    int length;

    if (!too_much && !dedicated)
        collect_settings();
    if (now.pids > 0)
        snprintf(pids, sizeof(pids), "pid=%lu ", now.pids);
    report.length = 0;
    add_bytes(&report, REPORT, sizeof(REPORT));
    length = snprintf(
        head, sizeof(head), "1 ask=%lu defaults=%lu sequence=%lu hidden=%lu load=%lu %sflags=%s%s%s%s%s ",
        now.asks, now.defaults, now.sequences, now.hidden, now.loads, pids, now.locks > 0 ? "L" : "",
        now.cursors > 0 ? "C" : "", now.buffers > 0 ? "B" : "", tracked ? "T" : "", too_much ? "X" : "");
    add_bytes(&report, head, (size_t) length);
    add_bytes(&report, entries.bytes, entries.length);
    add_bytes(&report, defaults.bytes, defaults.length);
    add_bytes(&report, "", 1);
}

static bool
is_set_to(const char *name, const char *expected)
{
    const char *value = GetConfigOption(name, true, false);

    return value != NULL && strcmp(value, expected) == 0;
}

static void
decide(void)
{
    mode = SILENT;
    /* This comes first, because a client or a login trigger can turn WANTED off in a dedicated backend. */
    take_first_login();
    if (!is_set_to(WANTED, "on"))
        return;
    locks = find_table(TopMemoryContext, "LOCALLOCK hash");
    portals = find_table(TopMemoryContext, "Portal hash");
    if (locks == NULL || portals == NULL)
        refuse_structures("locks and cursors");
    mode = WATCHED;
    signals_possible = true;
    dedicated = is_set_to(KIND, "dedicated");
    /* A server that was built with assertions would stop at the states that session_sequences.h gives to entries. */
    tracked = is_set_to(KIND, "shared") && is_set_to("debug_assertions", "off");
    if (tracked)
    {
        /* What a login trigger has taken belongs to none of the clients. */
        empty_sequence_table();
        RegisterXactCallback(channels_transaction, NULL);
        RegisterSubXactCallback(channels_subtransaction, NULL);
    }
}

/* Between transactions, a backend holds only its temporary slots. */
static bool
holds_slot(void)
{
    for (int i = 0; i < max_replication_slots; i++)
        if (ReplicationSlotCtl->replication_slots[i].in_use &&
            ReplicationSlotCtl->replication_slots[i].active_pid == MyProcPid)
            return true;
    return false;
}

/* A backend keeps this schema until it ends, also after DISCARD ALL. */
static bool
has_temporary_schema(void)
{
    Oid schema;
    Oid toast_schema;

    GetTempNamespaceState(&schema, &toast_schema);
    return schema != 0;
}

static bool
has_news(void)
{
    /* DISCARD ALL keeps a temporary slot, so the backend must end with its client. */
    if (slot_created && holds_slot())
        now.hidden++;
    slot_created = false;
    now.locks = hash_get_num_entries(locks) > 0;
    now.cursors = hash_get_num_entries(portals) > 0;
    now.buffers = NLocBuffer > 0 || has_temporary_schema();
    return touched || memcmp(&now, &told, sizeof(now)) != 0;
}

static int
session_putmessage(char type, const char *bytes, size_t length)
{
    /* EmptyQueryResponse, or an error if a cancel request has hit the order: it must be obeyed in both cases. */
    if (tracked && (type == 'I' || type == 'E'))
        order_answered = take_sequence_order(debug_query_string);
    if (order_answered && type == 'I' && !IsTransactionBlock())
        uncount_transaction(true);
    if (type == 'I')
    {
        take_login_order(debug_query_string);
        report_notifications("");
    }
    else if (type == 'E' && starts_with(bytes, "SFATAL"))
    {
        report_last_notifications();
        if (login_ended)
        {
            send_login_end("ended");
            return 0;
        }
    }
    /* ReadyForQuery, outside of a transaction. */
    if (type == 'Z' && mode != SILENT && length == 1 && bytes[0] == 'I')
    {
        if (mode == UNDECIDED)
            decide();
        if (tracked)
            report_sequences();
        if (mode == WATCHED && !dedicated)
            report_login();
        if (mode == WATCHED && has_news())
        {
            write_report();
            touched = false;
            told = now;
            if ((report.broken || defaults.broken) && errstart(FATAL, NULL))
            {
                errcode(ERRCODE_OUT_OF_MEMORY);
                errmsg_internal("out of memory");
                errfinish(__FILE__, __LINE__, __func__);
            }
            if (report.length != last_report.length || memcmp(report.bytes, last_report.bytes, report.length) != 0)
            {
                Text sent = report;

                report = last_report;
                last_report = sent;
                next_methods->putmessage('S', sent.bytes, sent.length);
            }
        }
    }
    if (type == 'Z')
        keep_checking_login();
    return next_methods->putmessage(type, bytes, length);
}

/* The client's request follows the order, so one write can carry both answers. */
static int
session_flush(void)
{
    bool later = order_answered && pq_buffer_remaining_data() > 0;

    order_answered = false;
    return later ? 0 : next_methods->flush();
}

/* ---- what happens in between */

/* The session reads what it took from sequences in transactions before: the pooler leaves it this backend. */
static bool keeps_sequences;
/* In the transaction of this number nextval was called. */
static LocalTransactionId taking_transaction;

/*
 * currval or lastval is about to run in a shared backend whose values are not tracked. They may be another client's, so
 * only those of this transaction are kept. The first read of an older one fails, and the Gateway then pins the session.
 */
static void
on_sequence_read(void)
{
    HTAB *table = sequence_table();
    bool fresh = taking_transaction == MyProc->vxid.lxid;

    if (keeps_sequences || dedicated)
        return;
    if (table != NULL)
    {
        HASH_SEQ_STATUS walk;
        SeqTableData *sequence;

        hash_seq_init(&walk, table);
        while ((sequence = hash_seq_search(&walk)) != NULL)
        {
            if (sequence->lxid == MyProc->vxid.lxid)
                fresh = true;
            else
            {
                sequence->last_valid = false;
                sequence->last = 0;
                sequence->cached = 0;
            }
        }
        if (!fresh)
            ResetSequenceCaches();
    }
    if (!fresh && !IsTransactionBlock())
    {
        keeps_sequences = true;
        now.sequences++;
    }
}

/* The next client of this backend would get a connection of dblink, and the indexes that hypopg has added or hidden. */
static bool
leaves_hidden_state(Oid function)
{
    char *name = get_func_name(function);
    bool leaves = name != NULL && (starts_with(name, "dblink_connect") || strcmp(name, "hypopg_create_index") == 0 ||
                                   strcmp(name, "hypopg_hide_index") == 0);

    if (name != NULL)
        pfree(name);
    return leaves;
}

static bool
sets_sequence(Oid function)
{
    return function == F_SETVAL_REGCLASS_INT8 || function == F_SETVAL_REGCLASS_INT8_BOOL;
}

static bool
creates_slot(Oid function)
{
    return function == F_PG_CREATE_LOGICAL_REPLICATION_SLOT || function == F_PG_COPY_LOGICAL_REPLICATION_SLOT_NAME_NAME ||
           function == F_PG_COPY_LOGICAL_REPLICATION_SLOT_NAME_NAME_BOOL ||
           function == F_PG_COPY_LOGICAL_REPLICATION_SLOT_NAME_NAME_BOOL_NAME;
}

static void
session_object_access(ObjectAccessType access, Oid class, Oid object, int part, void *argument)
{
    if (next_object_access_hook)
        next_object_access_hook(access, class, object, part, argument);
    if (mode != WATCHED)
        return;
    if (access == OAT_FUNCTION_EXECUTE)
    {
        touched |= object == F_SET_CONFIG || object >= FirstNormalObjectId;
        slot_created |= creates_slot(object);
        if (object >= FirstNormalObjectId && leaves_hidden_state(object))
            now.hidden++;
        else if (object == F_NEXTVAL)
            taking_transaction = MyProc->vxid.lxid;
        else if (tracked && object == F_CURRVAL)
            restore_currval();
        else if (tracked && (object == F_LASTVAL || sets_sequence(object)))
            restore_lastval();
        else if (object == F_CURRVAL || object == F_LASTVAL)
            on_sequence_read();
        else if (object == F_SETSEED)
            now.hidden++;
        /* An audit trigger asks in every transaction. If it counted, clients could no longer share connections. */
        else if (object == F_PG_BACKEND_PID && !dedicated && pg_trigger_depth(NULL) == 0)
            now.pids++;
    }
    /* This may be the first of the temporary objects, or the last. */
    else if ((access == OAT_POST_CREATE || access == OAT_DROP) && has_temporary_schema())
        now.asks++;
}

/* For sessions that have not used a backend yet. The values are this session's, so they say nothing about another role. */
static void
remember_default(struct config_generic *record)
{
    if (record != NULL && (record->flags & (GUC_SUPERUSER_ONLY | GUC_CUSTOM_PLACEHOLDER)) == 0)
    {
        const char *value = GetConfigOptionResetString(record->name);

        if (value != NULL && strlen(value) <= MAX_DEFAULT)
            add_entry(&defaults, 'd', record->name, value);
    }
}

static void
remember_defaults(const VariableSetStmt *set)
{
    now.defaults++;
    defaults.length = 0;
    if (set->name != NULL)
    {
        remember_default(find_option(set->name, false, true, 0));
        return;
    }
    for (dlist_node *node = changed->next; node != changed; node = node->next)
        if (record_of(node)->reset_source >= PGC_S_GLOBAL && record_of(node)->reset_source <= PGC_S_DATABASE_USER)
            remember_default(record_of(node));
}

static void
note_utility(const Node *node)
{
    touched |= node->type != T_TransactionStmt;
    switch (node->type)
    {
        case T_ListenStmt:
        case T_UnlistenStmt:
        case T_PrepareStmt:
        case T_DeallocateStmt:
            now.asks += tracked ? 0 : 1;
            break;
        case T_DiscardStmt:
            now.asks++;
            if (((const DiscardStmt *) node)->target == DISCARD_ALL || ((const DiscardStmt *) node)->target == DISCARD_SEQUENCES)
                keeps_sequences = false;
            break;
        case T_LoadStmt:
            now.loads++;
            break;
        case T_AlterRoleSetStmt:
            remember_defaults(((const AlterRoleSetStmt *) node)->setstmt);
            break;
        case T_AlterDatabaseSetStmt:
            remember_defaults(((const AlterDatabaseSetStmt *) node)->setstmt);
            break;
        default:
            break;
    }
}

/* The Gateway follows the protocol's prepared statements by itself, so a DEALLOCATE of one is not reported. */
static bool
changes_tracked_state(const Node *node)
{
    if (node->type == T_DeallocateStmt)
    {
        const char *name = ((const DeallocateStmt *) node)->name;

        return name == NULL || sql_statement(name) != NULL;
    }
    return node->type == T_PrepareStmt || node->type == T_ListenStmt || node->type == T_UnlistenStmt ||
           node->type == T_DiscardStmt;
}

static void
report_discarded(DiscardMode target)
{
    if (target == DISCARD_ALL)
    {
        send_change('D', "", "", 0);
        note_channel('N', NULL);
    }
    if (target == DISCARD_ALL || target == DISCARD_SEQUENCES)
        report_sequences_discarded();
}

/* The statement has succeeded. */
static void
report_utility(const PlannedStmt *statement, const char *query)
{
    const Node *node = statement->utilityStmt;

    if (node->type == T_PrepareStmt)
        report_prepared(statement, query);
    else if (node->type == T_ListenStmt)
        note_channel('L', ((const ListenStmt *) node)->conditionname);
    else if (node->type == T_UnlistenStmt)
        note_channel('N', ((const UnlistenStmt *) node)->conditionname);
    else if (node->type == T_DiscardStmt)
        report_discarded(((const DiscardStmt *) node)->target);
    else
    {
        const char *name = ((const DeallocateStmt *) node)->name;

        send_change('D', name == NULL ? "" : name, "", 0);
    }
}

static void
session_utility(
    PlannedStmt *statement, const char *query, bool read_only, ProcessUtilityContext context, ParamListInfo parameters_,
    QueryEnvironment *environment, DestReceiver *destination, QueryCompletion *completion)
{
    const Node *node = statement->utilityStmt;
    const bool reported = tracked && changes_tracked_state(node);

    if (mode == WATCHED)
        note_utility(node);
    if (tracked)
        resolve_deferred_late(node);
    if (tracked && node->type == T_PrepareStmt && starts_with(query, DEFERRED))
        prepare_deferred((const PrepareStmt *) node, query);
    else if (next_utility_hook)
        next_utility_hook(statement, query, read_only, context, parameters_, environment, destination, completion);
    else
        standard_ProcessUtility(statement, query, read_only, context, parameters_, environment, destination, completion);
    if (node->type == T_PrepareStmt)
        forget_other_text(statement, query);
    if (reported)
        report_utility(statement, query);
}

/* Runs before PostgreSQL looks up the columns of an EXECUTE. */
static void
session_analyzed(ParseState *state, Query *query, JumbleState *jumble)
{
    if (next_analyze_hook)
        next_analyze_hook(state, query, jumble);
    if (tracked)
        resolve_deferred(query->utilityStmt);
}

void
_PG_init(void)
{
    MemoryContextData *context = find_context("GUCMemoryContext");

    if (!process_shared_preload_libraries_in_progress)
        return;
    define_replica_parameters();
    define_login_parameter();
    define_trigger_parameter();
    define_role_parameter();
    parameters = context == NULL ? NULL : find_table(context, "GUC hash table");
    changed = parameters == NULL ? NULL : find_changed();
    if (changed == NULL)
        refuse_structures("parameters");
    install_signals();
    install_notifications();
    install_ending();
    next_methods = PqCommMethods;
    methods = *next_methods;
    methods.putmessage = session_putmessage;
    methods.flush = session_flush;
    PqCommMethods = &methods;
    next_analyze_hook = post_parse_analyze_hook;
    post_parse_analyze_hook = session_analyzed;
    next_object_access_hook = object_access_hook;
    object_access_hook = session_object_access;
    next_utility_hook = ProcessUtility_hook;
    ProcessUtility_hook = session_utility;
}
