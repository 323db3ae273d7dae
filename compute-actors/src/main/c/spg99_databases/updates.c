/*
 * Runs UPDATE pg_database SET datistemplate = ... WHERE datname = ... as ALTER DATABASE. Test tools send it, because
 * they expect to be a superuser. Only the tenant's user may do this, and PostgreSQL refuses every other form.
 *
 * A parameter has no value while the query is analyzed. So the query first becomes an ALTER DATABASE without a name,
 * whose options hold the expressions, and that statement is completed when it runs.
 */
#include "databases.h"

/* No statement of a client has this name, because a name cannot be empty. */
#define NO_NAME ""

static Node *
parse(const char *sql)
{
    return AS(RawStmt, element_of(raw_parser(sql, RAW_PARSE_DEFAULT), 0))->stmt;
}

/* Returns 0 unless the node is a constant or a client's parameter. */
static Oid
type_of_value(const Node *node)
{
    if (node->type == T_Const)
        return AS(Const, node)->consttype;
    return node->type == T_Param && AS(Param, node)->paramkind == PARAM_EXTERN ? AS(Param, node)->paramtype : 0;
}

/* Returns NULL unless the condition is datname = value. */
static const Node *
wanted_name(const Node *condition)
{
    const Node *sides[2];

    for (int i = 0; condition != NULL && is_equality(condition, &sides[0], &sides[1]) && i < 2; i++)
    {
        Oid type = type_of_value(sides[1 - i]);

        if (sides[i]->type == T_Var && AS(Var, sides[i])->varattno == NAME_COLUMN &&
            (type == NAMEOID || type == TEXTOID || type == VARCHAROID))
            return sides[1 - i];
    }
    return NULL;
}

static bool
updates_only_pg_database(const Query *query)
{
    return query->commandType == CMD_UPDATE && length_of(query->rtable) == 1 &&
           AS(RangeTblEntry, element_of(query->rtable, 0))->relid == DatabaseRelationId && query->cteList == NULL &&
           query->returningList == NULL;
}

void
replace_update(Query *query)
{
    const Node *name = updates_only_pg_database(query) ? wanted_name(query->jointree->quals) : NULL;
    AlterDatabaseStmt *alter;
    List *options;

    if (name == NULL || superuser() || !is_tenant(GetUserId()))
        return;
    options = lappend(NULL, makeDefElem("datname", (Node *) name, -1));
    for (int i = 0; i < length_of(query->targetList); i++)
    {
        const TargetEntry *target = element_of(query->targetList, i);
        Node *value = (Node *) target->expr;

        if ((target->resno != TEMPLATE_COLUMN && target->resno != ALLOW_COLUMN) || type_of_value(value) != BOOLOID)
            return;
        options = lappend(
            options, makeDefElem(target->resno == TEMPLATE_COLUMN ? "is_template" : "allow_connections", value, -1));
    }
    alter = AS(AlterDatabaseStmt, parse("ALTER DATABASE any_name"));
    alter->dbname = NO_NAME;
    alter->options = options;
    query->commandType = CMD_UTILITY;
    query->utilityStmt = (Node *) alter;
}

bool
is_replaced_update(const Node *statement)
{
    return statement->type == T_AlterDatabaseStmt && strcmp(AS(AlterDatabaseStmt, statement)->dbname, NO_NAME) == 0;
}

/* Returns false for NULL. */
static bool
evaluate(const Node *value, ParamListInfo parameters, Datum *result)
{
    int number;

    if (value->type == T_Const)
    {
        *result = AS(Const, value)->constvalue;
        return !AS(Const, value)->constisnull;
    }
    number = AS(Param, value)->paramid;
    if (parameters == NULL || number > parameters->numParams)
        fail(ERRCODE_UNDEFINED_OBJECT, psprintf("no value found for parameter %d", number), NULL);
    *result = parameters->params[number - 1].value;
    return !parameters->params[number - 1].isnull;
}

/* Returns NULL if pg_database has no such row. */
static const char *
listed_name(const Node *value, ParamListInfo parameters)
{
    Datum given;
    const char *name;

    if (!evaluate(value, parameters, &given))
        return NULL;
    name = type_of_value(value) == NAMEOID ? (const char *) given : text_to_cstring((const text *) given);
    return strcmp(name, get_database_name(MyDatabaseId)) == 0 || sibling_named(name) != NULL ? name : NULL;
}

PlannedStmt *
complete_update(const PlannedStmt *planned, ParamListInfo parameters, bool top_level)
{
    const List *options = AS(AlterDatabaseStmt, planned->utilityStmt)->options;
    PlannedStmt *completed;
    const char *name;
    const char *sql;

    /* Another role may run a statement that the tenant's user has prepared. */
    if (!is_tenant(GetUserId()))
        fail(ERRCODE_INSUFFICIENT_PRIVILEGE, "permission denied for table pg_database", NULL);
    PreventCommandIfReadOnly("UPDATE");
    PreventInTransactionBlock(top_level, "UPDATE of pg_database");
    name = listed_name(AS(DefElem, element_of(options, 0))->arg, parameters);
    if (name == NULL)
        return NULL;
    sql = psprintf("ALTER DATABASE %s", quote_identifier(name));
    for (int i = 1; i < length_of(options); i++)
    {
        const DefElem *option = element_of(options, i);
        Datum flag;

        if (!evaluate(option->arg, parameters, &flag))
            fail(ERRCODE_NOT_NULL_VIOLATION, "null value in relation \"pg_database\" violates not-null constraint",
                 NULL);
        sql = psprintf("%s %s %s", sql, option->defname, flag != 0 ? "true" : "false");
    }
    completed = copyObjectImpl(planned);
    completed->utilityStmt = parse(sql);
    return completed;
}
