/*
 * Tells the WAL what a transaction has dropped, truncated, altered or changed in bulk, so that a database's history can
 * list that commit with names. The WAL's own records have only the numbers of files.
 *
 * Just before such a transaction commits or prepares, the library writes one transactional logical message. Redo
 * ignores it. NotableMessage.java describes and reads it. It holds names and counts, but no SQL text and no values.
 *
 * The library raises no error of its own, and it leaves out an object that a catalog no longer has.
 */
#include <stdio.h>
#include <string.h>

#include "spg99_notable/notable.h"

PG_MODULE_MAGIC;

#define PREFIX "spg99_notable"
#define VERSION "1"

/* Room for the version, a role's name and the number of omitted changes. */
#define HEAD_BYTES (NAMEDATALEN + 16)
#define MOST_OMITTED 999999999

/* The name of the system database and of its role. The platform deletes old rows there all the time. */
#define SYSTEM_NAME "spg99"

static const struct
{
    const char *kind;
    const char *object_type;
} WORDS[] = {
    [DROP_SCHEMA] = {"drop", "schema"},
    [DROP_EXTENSION] = {"drop", "extension"},
    [DROP_TABLE] = {"drop", "table"},
    [DROP_COLUMN] = {"drop", "column"},
    [DROP_MATERIALIZED_VIEW] = {"drop", "materialized view"},
    [DROP_SEQUENCE] = {"drop", "sequence"},
    [TRUNCATE] = {"truncate", "table"},
    [ALTER_COLUMN] = {"alter", "column"},
    [ALTER_TABLE] = {"alter", "table"},
    [DELETE] = {"delete", "table"},
    [UPDATE] = {"update", "table"},
};

static object_access_hook_type next_object_access;
static ExecutorEnd_hook_type next_executor_end;
static ProcessUtility_hook_type next_utility;

static bool
precedes(Change one, Change other)
{
    return one.kind != other.kind ? one.kind < other.kind : one.rows > other.rows;
}

void
add_change(Changes *changes, Change change)
{
    int at = changes->count;

    if (changes->count < MOST_CHANGES)
        changes->count++;
    else
        changes->omitted++;
    for (; at > 0 && precedes(change, changes->first[at - 1]); at--)
        if (at < MOST_CHANGES)
            changes->first[at] = changes->first[at - 1];
    if (at < MOST_CHANGES)
        changes->first[at] = change;
}

/* Returns false if the relation is temporary or no longer exists. */
bool
look_up_relation(Oid relation, RelationFacts *facts)
{
    HeapTuple row = SearchSysCache1(RELOID, relation);
    const char *schema = NULL;

    if (row == NULL)
        return false;
    if ((char) SysCacheGetAttrNotNull(RELOID, row, Anum_pg_class_relpersistence) != RELPERSISTENCE_TEMP)
        schema = get_namespace_name((Oid) SysCacheGetAttrNotNull(RELOID, row, Anum_pg_class_relnamespace));
    if (schema != NULL)
    {
        facts->kind = (char) SysCacheGetAttrNotNull(RELOID, row, Anum_pg_class_relkind);
        facts->is_partition = SysCacheGetAttrNotNull(RELOID, row, Anum_pg_class_relispartition) != 0;
        facts->name = quote_qualified_identifier(
            schema, (const char *) SysCacheGetAttrNotNull(RELOID, row, Anum_pg_class_relname));
    }
    ReleaseSysCache(row);
    return schema != NULL;
}

static void
write_message(const char *role, const Changes *changes)
{
    char body[MOST_BYTES - HEAD_BYTES];
    char message[MOST_BYTES];
    int body_length = 0;
    int head_length;
    int64_t omitted = changes->omitted + changes->count;

    for (int i = 0; i < changes->count; i++)
    {
        Change change = changes->first[i];
        int room = (int) sizeof(body) - body_length;
        /* With a precision of 0, the number 0 is printed as nothing. The terminating NUL ends the last field. */
        int length = 1 + snprintf(body + body_length, room, "%s%c%s%c%s%c%.0lld", WORDS[change.kind].kind, 0,
                                  WORDS[change.kind].object_type, 0, change.name, 0, (long long) change.rows);

        if (length > room)
            break;
        body_length += length;
        omitted--;
    }
    head_length = 1 + snprintf(message, HEAD_BYTES, VERSION "%c%.63s%c%d", 0, role, 0,
                               omitted < MOST_OMITTED ? (int) omitted : MOST_OMITTED);
    memcpy(message + head_length, body, body_length);
    LogLogicalMessage(PREFIX, message, head_length + body_length, true, false);
}

static bool
is_system_name(const char *name)
{
    return name != NULL && strcmp(name, SYSTEM_NAME) == 0;
}

static void
before_end(void)
{
    Changes changes;
    const char *role;

    changes.count = 0;
    changes.omitted = 0;
    objects_report(&changes);
    rows_report(&changes);
    if (changes.count == 0)
        return;
    role = GetUserNameFromId(GetSessionUserId(), true);
    if (!is_system_name(role) || !is_system_name(get_database_name(MyDatabaseId)))
        write_message(role == NULL ? "" : role, &changes);
}

static void
forget(SubTransactionId from)
{
    objects_forget(from);
    rows_forget(from);
}

/* A parallel worker has events of its own, so only the leader writes the message. */
static void
notable_transaction(XactEvent event, void *argument)
{
    (void) argument;
    if (event <= XACT_EVENT_PREPARE)
        forget(0);
    /* A transaction without an ID has changed nothing. That includes all transactions of a standby. */
    else if ((event == XACT_EVENT_PRE_COMMIT || event == XACT_EVENT_PRE_PREPARE) && GetTopTransactionIdIfAny() != 0)
    {
        /* The caller's memory context may outlive many commits, as in a procedure with a loop. */
        MemoryContext callers = CurrentMemoryContext;

        CurrentMemoryContext = TopTransactionContext;
        before_end();
        CurrentMemoryContext = callers;
    }
}

/* The IDs of subtransactions rise, so the aborted one and those inside it have the highest. */
static void
notable_subtransaction(SubXactEvent event, SubTransactionId own, SubTransactionId parent, void *argument)
{
    (void) parent;
    (void) argument;
    if (event == SUBXACT_EVENT_ABORT_SUB)
        forget(own);
}

static void
notable_object_access(ObjectAccessType access, Oid catalog, Oid object, int column, void *argument)
{
    if (next_object_access != NULL)
        next_object_access(access, catalog, object, column, argument);
    if (access == OAT_DROP || access == OAT_TRUNCATE)
        objects_note(access, catalog, object, column, argument);
}

static void
notable_executor_end(QueryDesc *execution)
{
    rows_note(execution);
    next_executor_end(execution);
}

static void
notable_utility(PlannedStmt *planned, const char *text, bool read_only_tree, ProcessUtilityContext context,
                ParamListInfo parameters, QueryEnvironment *environment, DestReceiver *destination,
                QueryCompletion *completion)
{
    const AlterTableStmt *statement = (const AlterTableStmt *) planned->utilityStmt;
    Alteration *alteration = planned->utilityStmt->type == T_AlterTableStmt ? alterations_begin(statement) : NULL;

    /* With a read-only tree, PostgreSQL works on a copy, so the commands are unchanged afterwards. */
    next_utility(planned, text, read_only_tree || alteration != NULL, context, parameters, environment, destination,
                 completion);
    if (alteration != NULL)
        alterations_end(statement, alteration);
}

void
_PG_init(void)
{
    next_utility = ProcessUtility_hook != NULL ? ProcessUtility_hook : standard_ProcessUtility;
    ProcessUtility_hook = notable_utility;
    next_object_access = object_access_hook;
    object_access_hook = notable_object_access;
    next_executor_end = ExecutorEnd_hook != NULL ? ExecutorEnd_hook : standard_ExecutorEnd;
    ExecutorEnd_hook = notable_executor_end;
    RegisterXactCallback(notable_transaction, NULL);
    RegisterSubXactCallback(notable_subtransaction, NULL);
}
