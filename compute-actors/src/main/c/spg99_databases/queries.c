/*
 * Adds the siblings to queries, by replacing a relation with a subquery as PostgreSQL does for a view.
 *
 *  - pg_database has this database and its siblings, without the agent's database.
 *  - In a query that calls pg_terminate_backend and looks at datname, pg_stat_activity has one more row for each
 *    sibling. Test tools end a database's sessions in this way before they copy or drop it.
 *  - For pg_dumpall, pg_roles also has the roles that only the siblings have.
 *  - Joined to the owners in pg_database, it has those that this database lacks.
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

#define ROLES_WITH(parameter)                                                                                          \
    "SELECT * FROM pg_catalog.pg_roles UNION ALL "                                                                     \
    "SELECT * FROM pg_catalog.json_populate_recordset(NULL::pg_catalog.pg_roles, "                                     \
    "pg_catalog.current_setting('" parameter "')::pg_catalog.json) other "                                             \
    "WHERE rolname IS NOT NULL "                                                                                       \
    "AND NOT EXISTS (SELECT FROM pg_catalog.pg_roles WHERE rolname OPERATOR(pg_catalog.=) other.rolname)"

/* These are columns of pg_roles. */
#define LOGIN_COLUMN 6
#define ROLE_OID_COLUMN 13

/* These are columns of pg_stat_activity. */
#define PID_COLUMN 3
#define BACKEND_TYPE_COLUMN 22

/* This is PostgreSQL's number for a reference to all columns. */
#define WHOLE_ROW 0
#define NO_COLUMN (-1)

/* A query, and the queries that enclose it. */
typedef struct Level
{
    const Query *query;
    const struct Level *outer;
} Level;

/* One use of a relation: its query, its position in that query's range table, and the enclosing query. */
typedef struct
{
    const Query *query;
    int index;
    const Level *outer;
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

bool
is_equality(const Node *condition, const Node **first, const Node **second)
{
    Oid function = condition->type == T_OpExpr ? AS(OpExpr, condition)->opfuncid : 0;

    if (function != F_NAMEEQ && function != F_NAMEEQTEXT && function != F_TEXTEQNAME && function != F_TEXTEQ &&
        function != F_OIDEQ)
        return false;
    *first = without_casts(element_of(AS(OpExpr, condition)->args, 0));
    *second = without_casts(element_of(AS(OpExpr, condition)->args, 1));
    return true;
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

static bool
is_view(const RangeTblEntry *entry, const char *name)
{
    return entry->rtekind == RTE_SUBQUERY && is_built_in(entry) && strcmp(get_rel_name(entry->relid), name) == 0;
}

static bool
is_activity(const RangeTblEntry *entry)
{
    return is_view(entry, "pg_stat_activity");
}

static const Level *
enclosing(const Level *level, unsigned int steps)
{
    return steps == 0 ? level : enclosing(level->outer, steps - 1);
}

/* Returns the subquery, view or WITH query that an entry stands for. Its query is NULL for any other entry. */
static Level
source_of(const RangeTblEntry *entry, const Level *level)
{
    if (entry->rtekind == RTE_CTE)
    {
        const Level *owner = enclosing(level, entry->ctelevelsup);

        for (int i = 0; i < length_of(owner->query->cteList); i++)
        {
            const CommonTableExpr *with = element_of(owner->query->cteList, i);

            if (strcmp(with->ctename, entry->ctename) == 0)
                return (Level){AS(Query, with->ctequery), owner};
        }
    }
    return (Level){entry->rtekind == RTE_SUBQUERY && !is_built_in(entry) ? entry->subquery : NULL, level};
}

/* Follows a column through the queries that pass it on unchanged, and returns its number in pg_stat_activity. */
static int
activity_column(const Node *node, const Level *level)
{
    const Var *var = AS(Var, node);
    const RangeTblEntry *entry;
    const Node *grouped;
    Level source;

    if (node->type != T_Var)
        return NO_COLUMN;
    level = enclosing(level, var->varlevelsup);
    entry = element_of(level->query->rtable, var->varno - 1);
    if (var->varattno == WHOLE_ROW || is_activity(entry))
        return var->varattno;
    grouped = grouped_expression(entry, var->varattno);
    if (grouped != NULL)
        return activity_column(grouped, level);
    source = source_of(entry, level);
    if (source.query == NULL || source.query->commandType != CMD_SELECT)
        return NO_COLUMN;
    node = element_of(source.query->targetList, var->varattno - 1);
    return activity_column((const Node *) AS(TargetEntry, node)->expr, &source);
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

    return name != NULL && activity_column(left, &(Level){use.query, use.outer}) == NAME_COLUMN &&
           sibling_named(name) != NULL;
}

static bool
condition_has(Equality wanted, const Node *condition, Use use)
{
    const Node *first;
    const Node *second;

    if (condition != NULL && condition->type == T_BoolExpr && AS(BoolExpr, condition)->boolop == AND_EXPR)
    {
        for (int i = 0; i < length_of(AS(BoolExpr, condition)->args); i++)
            if (condition_has(wanted, element_of(AS(BoolExpr, condition)->args, i), use))
                return true;
    }
    return condition != NULL && is_equality(condition, &first, &second) &&
           (wanted(first, second, use) || wanted(second, first, use));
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

/*** Statements that pick single sessions ***/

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

typedef struct
{
    Level level;
    /* Whether activity_column sees each use of the query's columns. It does not for a UNION, or for IN (SELECT ...). */
    bool followed;
} Search;

static bool query_picks_sessions(Level level, bool followed);

/* Such a column decides nothing in its own query. */
static bool
is_only_output(const TargetEntry *target, const Search *search)
{
    const Query *query = search->level.query;
    Node *value = (Node *) target->expr;
    bool listed = false;

    /* The arguments of an aggregate are nodes of the same type. */
    for (int i = 0; i < length_of(query->targetList); i++)
        listed |= element_of(query->targetList, i) == target;
    if (!listed || !search->followed || target->ressortgroupref != 0)
        return false;
    return search->level.outer == NULL ? !terminates(value, NULL) : value->type == T_Var;
}

/* Finds a column, such as state, in which the sessions of one database differ. */
static bool
picks_sessions(Node *node, void *context)
{
    const Search *search = context;

    if (node == NULL || (node->type == T_TargetEntry && is_only_output(AS(TargetEntry, node), search)))
        return false;
    if (node->type == T_Query)
        return query_picks_sessions((Level){AS(Query, node), &search->level}, false);
    if (node->type == T_Var)
    {
        int column = activity_column(node, &search->level);

        return column == WHOLE_ROW || (column > PID_COLUMN && column != BACKEND_TYPE_COLUMN);
    }
    return expression_tree_walker_impl(node, picks_sessions, context);
}

static bool
query_picks_sessions(Level level, bool followed)
{
    const Query *query = level.query;
    Search search = {level, followed && query->commandType == CMD_SELECT};

    for (int i = 0; i < length_of(query->cteList); i++)
    {
        const CommonTableExpr *with = element_of(query->cteList, i);

        if (query_picks_sessions((Level){AS(Query, with->ctequery), &level}, true))
            return true;
    }
    for (int i = 0; i < length_of(query->rtable); i++)
    {
        const RangeTblEntry *entry = element_of(query->rtable, i);

        if (entry->rtekind == RTE_SUBQUERY && !is_built_in(entry) &&
            query_picks_sessions((Level){entry->subquery, &level}, query->setOperations == NULL))
            return true;
    }
    return query_tree_walker_impl((Query *) query, picks_sessions, &search,
                                  QTW_IGNORE_RT_SUBQUERIES | QTW_IGNORE_CTE_SUBQUERIES | QTW_IGNORE_JOINALIASES);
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
    return is_activity(entry) && entry->perminfoindex != 0 && reads(entry, use, NAME_COLUMN);
}

/* Only one query of pg_dumpall reads the attributes. */
static bool
dumps_roles(const RangeTblEntry *entry, Use use)
{
    return is_dumpall() && is_view(entry, "pg_roles") && entry->perminfoindex != 0 && reads(entry, use, LOGIN_COLUMN);
}

/* Finds the owner in a use of pg_database that has got the siblings. */
static bool
is_listed_owner(const Node *node, const Level *level)
{
    const Var *var = AS(Var, node);
    const RangeTblEntry *entry;
    const Node *grouped;

    if (node->type != T_Var)
        return false;
    level = enclosing(level, var->varlevelsup);
    entry = element_of(level->query->rtable, var->varno - 1);
    grouped = grouped_expression(entry, var->varattno);
    if (grouped != NULL)
        return is_listed_owner(grouped, level);
    return var->varattno == OWNER_COLUMN && entry->relid == DatabaseRelationId && entry->rtekind == RTE_SUBQUERY;
}

static bool
names_owner(const Node *left, const Node *right, Use use)
{
    return is_column(left, use, ROLE_OID_COLUMN) && is_listed_owner(right, &(Level){use.query, use.outer});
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

/* A sibling's row stands for all of its sessions, so a statement that picks some of them must not get it. */
static void
add_sessions(RangeTblEntry *entry, Use use, bool picks)
{
    if (from_has(excludes_siblings, (const Node *) use.query->jointree, use))
        return;
    if (!picks)
        replace(entry, SESSIONS);
    for (const Level *level = &(Level){use.query, use.outer}; picks && level != NULL; level = level->outer)
        if (from_has(names_sibling, (const Node *) level->query->jointree, (Use){level->query, 0, level->outer}))
            fail(ERRCODE_FEATURE_NOT_SUPPORTED, "the sessions of another database can only be ended all at once",
                 "Filter only by datname and pid, or connect to that database.");
}

typedef struct
{
    /* These two describe the whole statement. */
    bool ends_sessions;
    bool picks_sessions;
    const Level *outer;
} Visit;

static bool
visit(Node *node, void *context)
{
    const Visit *around = context;
    Query *query = AS(Query, node);
    Level level = {query, around->outer};
    Visit inside = {around->ends_sessions, around->picks_sessions, &level};

    if (node == NULL || node->type != T_Query)
        return expression_tree_walker_impl(node, visit, context);
    for (int i = 0; i < length_of(query->rtable); i++)
    {
        RangeTblEntry *entry = element_of(query->rtable, i);
        Use use = {query, i + 1, around->outer};

        if (lists_databases(entry, use))
            add_databases(entry, use);
        else if (around->ends_sessions && selects_sessions_by_database(entry, use))
            add_sessions(entry, use, around->picks_sessions);
        else if (dumps_roles(entry, use))
            replace(entry, ROLES_WITH(ROLES_PARAMETER));
        else if (entry->rtekind == RTE_SUBQUERY && !is_built_in(entry))
            visit((Node *) entry->subquery, &inside);
    }
    for (int i = 0; i < length_of(query->rtable); i++)
        if (is_view(element_of(query->rtable, i), "pg_roles") &&
            from_has(names_owner, (const Node *) query->jointree, (Use){query, i + 1, around->outer}))
            replace(element_of(query->rtable, i), ROLES_WITH(LIST_PARAMETER));
    return query_tree_walker_impl(query, visit, &inside, QTW_IGNORE_RT_SUBQUERIES);
}

void
add_siblings(Query *query)
{
    bool ends_sessions = terminates((Node *) query, NULL);
    Visit statement = {ends_sessions, ends_sessions && query_picks_sessions((Level){query, NULL}, true), NULL};

    visit((Node *) query, &statement);
}
