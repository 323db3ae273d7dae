/*
 * Makes a PostgreSQL that was built without lz4 accept that compression method. It sends a notice and uses pglz.
 * Without this library, restoring a dump would lose each table that has an lz4 column.
 *
 * Nothing pretends to be lz4 afterwards: the catalogs, SHOW and pg_column_compression all say pglz. In a server that
 * has lz4 the library does nothing. It is loaded by shared_preload_libraries.
 */
#define _GNU_SOURCE
#include <string.h>

#include "spg99_postgres.h"

PG_MODULE_MAGIC;

#define LZ4 "lz4"
#define PGLZ "pglz"

/* The values of default_toast_compression. lz4 is hidden, so pg_settings does not offer it. */
static const struct config_enum_entry methods[] = {
    {PGLZ, TOAST_PGLZ_COMPRESSION, false}, {LZ4, TOAST_LZ4_COMPRESSION, true}, {NULL, 0, false}};

static ProcessUtility_hook_type next_utility;

static void
send_notice(const char *kind, const char *name)
{
    if (errstart(NOTICE, NULL))
    {
        errmsg_internal("%s \"%s\" uses pglz, because this server was built without lz4", kind, name);
        errfinish(__FILE__, __LINE__, __func__);
    }
}

/* PostgreSQL calls this for every source of the setting. Each login applies a stored default, without a notice. */
static bool
check_default_method(int *method, void **extra, GucSource source)
{
    (void) extra;
    if (*method == TOAST_LZ4_COMPRESSION)
    {
        *method = TOAST_PGLZ_COMPRESSION;
        if (source >= PGC_S_INTERACTIVE)
            send_notice("parameter", "default_toast_compression");
    }
    return true;
}

/* The method that one element of CREATE TABLE or ALTER TABLE names. The place is NULL if it names no lz4. */
typedef struct
{
    const char *column;
    char **place;
} Lz4Clause;

static Lz4Clause
find_clause(Node *element)
{
    Lz4Clause clause = {NULL, NULL};

    if (element->type == T_ColumnDef)
        clause = (Lz4Clause) {((ColumnDef *) element)->colname, &((ColumnDef *) element)->compression};
    else if (element->type == T_AlterTableCmd)
    {
        AlterTableCmd *command = (AlterTableCmd *) element;

        if (command->subtype == AT_AddColumn)
            return find_clause(command->def);
        if (command->subtype == AT_SetCompression)
            clause = (Lz4Clause) {command->name, &((String *) command->def)->sval};
    }
    if (clause.place != NULL && (*clause.place == NULL || strcmp(*clause.place, LZ4) != 0))
        clause.place = NULL;
    return clause;
}

/*
 * Returns the columns and constraints of CREATE TABLE, or the commands of ALTER TABLE and ALTER MATERIALIZED VIEW. The
 * statements inside CREATE SCHEMA, functions and extension scripts reach the hook one by one.
 */
static const List *
elements_of(const Node *statement)
{
    switch (statement->type)
    {
        case T_CreateStmt:
        case T_CreateForeignTableStmt: /* begins with a CreateStmt */
            return ((const CreateStmt *) statement)->tableElts;
        case T_AlterTableStmt:
            return ((const AlterTableStmt *) statement)->cmds;
        default:
            return NULL;
    }
}

static bool
names_lz4(const List *elements)
{
    for (int i = 0; elements != NULL && i < elements->length; i++)
        if (find_clause(elements->elements[i].ptr_value).place != NULL)
            return true;
    return false;
}

static void
replace_lz4(const List *elements)
{
    for (int i = 0; i < elements->length; i++)
    {
        Lz4Clause clause = find_clause(elements->elements[i].ptr_value);

        if (clause.place != NULL)
        {
            *clause.place = pstrdup(PGLZ);
            send_notice("column", clause.column);
        }
    }
}

static void
lz4_utility(PlannedStmt *planned, const char *text, bool read_only_tree, ProcessUtilityContext context,
            ParamListInfo parameters, QueryEnvironment *environment, DestReceiver *destination,
            QueryCompletion *completion)
{
    if (names_lz4(elements_of(planned->utilityStmt)))
    {
        /* A read-only tree belongs to a cached plan, which is executed again. */
        if (read_only_tree)
            planned = copyObjectImpl(planned);
        read_only_tree = false;
        replace_lz4(elements_of(planned->utilityStmt));
    }
    next_utility(planned, text, read_only_tree, context, parameters, environment, destination, completion);
}

void
_PG_init(void)
{
    struct config_enum *setting;

    if (!process_shared_preload_libraries_in_progress)
        return;
    setting = (struct config_enum *) find_option("default_toast_compression", false, false, ERROR);
    for (const struct config_enum_entry *method = setting->options; method->name != NULL; method++)
        if (strcmp(method->name, LZ4) == 0)
            return;
    setting->options = methods;
    setting->check_hook = check_default_method;
    next_utility = ProcessUtility_hook != NULL ? ProcessUtility_hook : standard_ProcessUtility;
    ProcessUtility_hook = lz4_utility;
}
