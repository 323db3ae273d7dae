/*
 * Adds the siblings to queries, by replacing a relation with a subquery as PostgreSQL does for a view.
 *
 *  - pg_database has this database and its siblings, without the agent's database.
 *  - In a query that calls pg_terminate_backend and looks at datname, pg_stat_activity has one more row for each
 *    sibling. Test tools end a database's sessions in this way before they copy or drop it.
 *
 * A query that cannot match a sibling stays as it is, so that it works without the control plane. So do PostgreSQL's
 * own views, and queries that read a system column, which a subquery does not have.
 */
#include "databases.h"

/* The columns that the list leaves out get the values of this database's row. Each name is qualified. */
#define DATABASES                                                                                                      \
    "SELECT listed.* FROM pg_catalog.pg_database own, pg_catalog.json_populate_recordset(own, "                        \
    "pg_catalog.current_setting('" LIST_PARAMETER "')::pg_catalog.json) listed "                                       \
    "WHERE own.oid OPERATOR(pg_catalog.=) '%u'"

#define SESSIONS                                                                                                       \
    "SELECT * FROM pg_catalog.pg_stat_activity UNION ALL "                                                             \
    "SELECT * FROM pg_catalog.json_populate_recordset(NULL::pg_catalog.pg_stat_activity, "                             \
    "pg_catalog.current_setting('" LIST_PARAMETER "')::pg_catalog.json) WHERE pid IS NOT NULL"

/* Both relations have the database's OID and its name in these columns. */
#define OID_COLUMN 1
#define NAME_COLUMN 2

/* This is a column of pg_database. */
#define TEMPLATE_COLUMN 6

/* These are columns of pg_stat_activity. */
#define PID_COLUMN 3
#define BACKEND_TYPE_COLUMN 22

/* One use of a relation: its query, and its position in that query's range table. */
typedef struct
{
    const Query *query;
    int index;
} Use;

/*** Conditions that no sibling can meet ***/

static const Node *
without_casts(const Node *node)
{
    if (node->type == T_RelabelType)
        return without_casts((const Node *) AS(RelabelType, node)->arg);
    if (node->type == T_FuncExpr &&
        (AS(FuncExpr, node)->funcid == F_TEXT_NAME || AS(FuncExpr, node)->funcid == F_NAME_TEXT))
        return without_casts(element_of(AS(FuncExpr, node)->args, 0));
    return node;
}

static bool
is_column(const Node *node, Use use, int column)
{
    const Var *var = AS(Var, node);

    return node->type == T_Var && var->varlevelsup == 0 && var->varno == use.index && var->varattno == column;
}

/* Returns NULL if the node is no constant name or text. */
static const char *
constant_name(const Node *node)
{
    const Const *constant = AS(Const, node);

    if (node->type != T_Const || constant->constisnull)
        return NULL;
    if (constant->consttype == TEXTOID)
        return text_to_cstring((const text *) constant->constvalue);
    return constant->consttype == NAMEOID ? (const char *) constant->constvalue : NULL;
}

static bool
is_own_name(const Node *node)
{
    const char *name = constant_name(node);

    if (node->type == T_FuncExpr)
        return AS(FuncExpr, node)->funcid == F_CURRENT_DATABASE;
    if (node->type == T_SQLValueFunction)
        return AS(SQLValueFunction, node)->op == SVFOP_CURRENT_CATALOG;
    return name != NULL && strcmp(name, get_database_name(MyDatabaseId)) == 0;
}

static bool
is_built_in(const RangeTblEntry *entry)
{
    return entry->relid != 0 && entry->relid < FirstNormalObjectId;
}

/* PostgreSQL's other catalogs and views, such as pg_locks, know only the databases of this server. */
static bool
is_local_oid(const Node *node, Use use)
{
    const RangeTblEntry *entry;

    if (node->type != T_Var || AS(Var, node)->varlevelsup != 0)
        return false;
    entry = element_of(use.query->rtable, AS(Var, node)->varno - 1);
    return is_built_in(entry) && entry->relid != DatabaseRelationId;
}

/* Tests one equality that all rows of a query's result meet. */
typedef bool (*Equality)(const Node *left, const Node *right, Use use);

static bool
excludes_siblings(const Node *left, const Node *right, Use use)
{
    return (is_column(left, use, NAME_COLUMN) && is_own_name(right)) ||
           (is_column(left, use, OID_COLUMN) && is_local_oid(right, use));
}

static bool
names_sibling(const Node *left, const Node *right, Use use)
{
    const char *name = constant_name(right);

    return is_column(left, use, NAME_COLUMN) && name != NULL && sibling_named(name) != NULL;
}

static bool
condition_has(Equality wanted, const Node *condition, Use use)
{
    if (condition != NULL && condition->type == T_BoolExpr && AS(BoolExpr, condition)->boolop == AND_EXPR)
    {
        for (int i = 0; i < length_of(AS(BoolExpr, condition)->args); i++)
            if (condition_has(wanted, element_of(AS(BoolExpr, condition)->args, i), use))
                return true;
    }
    else if (condition != NULL && condition->type == T_OpExpr)
    {
        const OpExpr *comparison = AS(OpExpr, condition);
        Oid function = comparison->opfuncid;

        if (function == F_NAMEEQ || function == F_NAMEEQTEXT || function == F_TEXTEQNAME || function == F_TEXTEQ ||
            function == F_OIDEQ)
        {
            const Node *first = without_casts(element_of(comparison->args, 0));
            const Node *second = without_casts(element_of(comparison->args, 1));

            return wanted(first, second, use) || wanted(second, first, use);
        }
    }
    return false;
}

/* The condition of an outer join removes only rows of its optional side. */
static bool
filters(const JoinExpr *join, Use use)
{
    return join->jointype == JOIN_INNER || (join->jointype == JOIN_LEFT && join->rarg->type == T_RangeTblRef &&
                                            AS(RangeTblRef, join->rarg)->rtindex == use.index);
}

static bool
from_has(Equality wanted, const Node *from, Use use)
{
    if (from->type == T_FromExpr)
    {
        for (int i = 0; i < length_of(AS(FromExpr, from)->fromlist); i++)
            if (from_has(wanted, element_of(AS(FromExpr, from)->fromlist, i), use))
                return true;
        return condition_has(wanted, AS(FromExpr, from)->quals, use);
    }
    if (from->type == T_JoinExpr)
    {
        const JoinExpr *join = AS(JoinExpr, from);

        return from_has(wanted, join->larg, use) || from_has(wanted, join->rarg, use) ||
               (filters(join, use) && condition_has(wanted, join->quals, use));
    }
    return false;
}

/*** The replacement ***/

static const RTEPermissionInfo *
access_of(const RangeTblEntry *entry, Use use)
{
    return element_of(use.query->rteperminfos, (int) entry->perminfoindex - 1);
}

/* The set of columns counts from the lowest system column. */
static bool
reads_only_ordinary_columns(const RangeTblEntry *entry, Use use)
{
    const RTEPermissionInfo *access = access_of(entry, use);
    int first = bms_next_member(access->selectedCols, -1);

    return access->requiredPerms == ACL_SELECT && (first < 0 || first >= -FirstLowInvalidHeapAttributeNumber);
}

static bool
reads(const RangeTblEntry *entry, Use use, int column)
{
    return bms_is_member(column - FirstLowInvalidHeapAttributeNumber, access_of(entry, use)->selectedCols);
}

static bool
lists_databases(const RangeTblEntry *entry, Use use)
{
    return entry->rtekind == RTE_RELATION && entry->relid == DatabaseRelationId && entry->perminfoindex != 0 &&
           entry->tablesample == NULL && reads_only_ordinary_columns(entry, use);
}

static bool
selects_sessions_by_database(const RangeTblEntry *entry, Use use)
{
    return entry->rtekind == RTE_SUBQUERY && is_built_in(entry) && entry->perminfoindex != 0 &&
           strcmp(get_rel_name(entry->relid), "pg_stat_activity") == 0 && reads(entry, use, NAME_COLUMN);
}

/* Finds a column, such as state, in which the sessions of one database differ. */
static bool
tests_single_sessions(Node *node, void *context)
{
    const Use *use = context;

    if (node != NULL && node->type == T_Var)
        return AS(Var, node)->varlevelsup == 0 && AS(Var, node)->varno == use->index &&
               AS(Var, node)->varattno > PID_COLUMN && AS(Var, node)->varattno != BACKEND_TYPE_COLUMN;
    return expression_tree_walker_impl(node, tests_single_sessions, context);
}

/* The entry keeps its relation's OID, as that of a view does, so PostgreSQL still checks the privileges on it. */
static void
replace(RangeTblEntry *entry, const char *sql)
{
    RawStmt *parsed = element_of(raw_parser(sql, RAW_PARSE_DEFAULT), 0);
    ParseState *parser = make_parsestate(NULL);

    parser->p_sourcetext = sql;
    entry->subquery = element_of(QueryRewrite(transformTopLevelStmt(parser, parsed)), 0);
    entry->rtekind = RTE_SUBQUERY;
    entry->inh = false;
}

/* The platform keeps IS_TEMPLATE, also that of this database, because a sibling can change it. */
static void
add_databases(RangeTblEntry *entry, Use use)
{
    if (reads(entry, use, TEMPLATE_COLUMN) || !from_has(excludes_siblings, (const Node *) use.query->jointree, use))
        replace(entry, psprintf(DATABASES, MyDatabaseId));
}

/* A sibling's row stands for all of its sessions, so a query that picks some of them must not get it. */
static void
add_sessions(RangeTblEntry *entry, Use use)
{
    Node *from = (Node *) use.query->jointree;

    if (from_has(excludes_siblings, from, use))
        return;
    if (!tests_single_sessions(from, &use))
        replace(entry, SESSIONS);
    else if (from_has(names_sibling, from, use))
        fail(ERRCODE_FEATURE_NOT_SUPPORTED, "the sessions of another database can only be ended all at once",
             "Filter only by datname and pid, or connect to that database.");
}

static bool
terminates(Node *node, void *unused)
{
    if (node == NULL)
        return false;
    if (node->type == T_FuncExpr && AS(FuncExpr, node)->funcid == F_PG_TERMINATE_BACKEND)
        return true;
    return node->type == T_Query ? query_tree_walker_impl(AS(Query, node), terminates, unused, 0)
                                 : expression_tree_walker_impl(node, terminates, unused);
}

static bool
visit(Node *node, void *ends_sessions)
{
    Query *query = AS(Query, node);

    if (node == NULL || node->type != T_Query)
        return expression_tree_walker_impl(node, visit, ends_sessions);
    for (int i = 0; i < length_of(query->rtable); i++)
    {
        RangeTblEntry *entry = element_of(query->rtable, i);
        Use use = {query, i + 1};

        if (lists_databases(entry, use))
            add_databases(entry, use);
        else if (*(bool *) ends_sessions && selects_sessions_by_database(entry, use))
            add_sessions(entry, use);
        else if (entry->rtekind == RTE_SUBQUERY && !is_built_in(entry))
            visit((Node *) entry->subquery, ends_sessions);
    }
    return query_tree_walker_impl(query, visit, ends_sessions, QTW_IGNORE_RT_SUBQUERIES);
}

void
add_siblings(Query *query)
{
    bool ends_sessions = terminates((Node *) query, NULL);

    visit((Node *) query, &ends_sessions);
}
