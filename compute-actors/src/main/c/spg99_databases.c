/*
 * Lets SQL reach the tenant's other databases, its siblings. Each of them has a server of its own, so this server knows
 * nothing about them and asks the platform.
 *
 * Loaded by shared_preload_libraries into stock PostgreSQL, after spg99_owner and before spg99_read_only. The parts
 * are in the directory spg99_databases:
 *
 *    statements.c  passes CREATE DATABASE, and each statement that names a sibling, to the platform
 *    roles.c       asks the platform before a statement creates, renames or drops a role that may be shared
 *    transaction.c keeps the statements that wait for the commit, and the roles' names from before the transaction
 *    queries.c     adds the siblings to queries of pg_database, and to those that end sessions
 *    updates.c     runs an UPDATE of a flag in pg_database as ALTER DATABASE
 *    functions.c   lets built-in functions accept a sibling's name or OID
 *    siblings.c    keeps the list of siblings for the length of a statement
 *    clients.c     lists the clients of this database, which only the platform knows
 *    agent.c       sends a request and waits for its answer
 */
#include "spg99_databases/databases.h"

PG_MODULE_MAGIC;

static ProcessUtility_hook_type next_utility;
static planner_hook_type next_planner;
static post_parse_analyze_hook_type next_analyze;
static ClientAuthentication_hook_type next_authentication;

static void
databases_utility(PlannedStmt *planned, const char *text, bool read_only_tree, ProcessUtilityContext context,
                  ParamListInfo parameters, QueryEnvironment *environment, DestReceiver *destination,
                  QueryCompletion *completion)
{
    bool revokes;

    if (is_replaced_update(planned->utilityStmt))
    {
        PlannedStmt *alter = complete_update(planned, parameters, context == PROCESS_UTILITY_TOPLEVEL);

        if (alter != NULL)
            databases_utility(alter, text, false, context, parameters, environment, destination, completion);
        if (completion != NULL)
            *completion = (QueryCompletion){GetCommandTagEnum("UPDATE"), alter != NULL};
        return;
    }
    if (run_on_platform(planned, text, context))
        return;
    planned = check_role_statement(planned, context == PROCESS_UTILITY_TOPLEVEL);
    if (planned == NULL)
        return;
    revokes = is_plain_revoke(planned->utilityStmt);
    next_utility(planned, text, read_only_tree, context, parameters, environment, destination, completion);
    if (revokes)
        require_revoked(AS(GrantRoleStmt, planned->utilityStmt));
}

static void
databases_analyzed(ParseState *parser, Query *query, JumbleState *jumble)
{
    if (next_analyze != NULL)
        next_analyze(parser, query, jumble);
    replace_update(query);
}

/* The planner is the last step that sees a query, so a view's stored definition stays as its author wrote it. */
static PlannedStmt *
databases_planner(Query *query, const char *text, int options, ParamListInfo parameters)
{
    /* Only a query that reads pg_database has locked it. A superuser manages this server, and needs its real rows. */
    if ((CheckRelationOidLockedByMe(DatabaseRelationId, AccessShareLock, false) || is_dumpall()) && !superuser())
        add_siblings(query);
    return next_planner(query, text, options, parameters);
}

/* ClosedRoles.java writes this label. */
static void
databases_authentication(Port *port, int status)
{
    ObjectAddress role = {AuthIdRelationId, get_role_oid(port->user_name, true), 0};

    if (next_authentication)
        next_authentication(port, status);
    if (role.objectId >= FirstNormalObjectId && GetSecurityLabel(&role, "spg99_closed") != NULL && errstart(FATAL, NULL))
    {
        errcode(ERRCODE_INVALID_AUTHORIZATION_SPECIFICATION);
        errmsg_internal("role \"%s\" cannot log in to this database yet", port->user_name);
        errhint("The database may lack a change of its shared roles. An open or prepared transaction has locked a role, "
                "or the control plane has not answered.");
        errfinish(__FILE__, __LINE__, __func__);
    }
}

void
_PG_init(void)
{
    if (!process_shared_preload_libraries_in_progress)
        return;
    define_list_parameter();
    define_roles_parameter();
    define_clients_parameter();
    wrap_functions();
    watch_transactions();
    next_utility = ProcessUtility_hook ? ProcessUtility_hook : standard_ProcessUtility;
    ProcessUtility_hook = databases_utility;
    next_planner = planner_hook ? planner_hook : standard_planner;
    planner_hook = databases_planner;
    next_analyze = post_parse_analyze_hook;
    post_parse_analyze_hook = databases_analyzed;
    next_authentication = ClientAuthentication_hook;
    ClientAuthentication_hook = databases_authentication;
}
