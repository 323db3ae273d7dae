/*
 * Keeps a tenant's code from running with a superuser's rights during a major upgrade.
 *
 * Only the private servers of an upgrade load it. There a superuser creates the tenant's objects again, and PostgreSQL
 * evaluates their constants, partition bounds and statistics. That reaches the tenant's code in two ways:
 *
 *  - It calls the tenant's functions. Each of them runs as its owner, under the restrictions of an index build. In
 *    pg_upgrade's server they cannot write, because the superuser would check new rows against the tenant's constraints.
 *  - It checks values against the constraints of domains, which can call any built-in function. So pg_upgrade's server
 *    hides each of those constraints as soon as it exists. UpgradeStatements.java makes them visible again.
 */
#define _POSIX_C_SOURCE 200809L

#include "spg99_support.h"

PG_MODULE_MAGIC;

#define HIDE_DOMAIN_CHECKS \
    "UPDATE pg_catalog.pg_constraint SET contype = 'h' " \
    "WHERE contypid OPERATOR(pg_catalog.>=) '16384' AND contype OPERATOR(pg_catalog.=) 'c'"

static ProcessUtility_hook_type next_utility;
static needs_fmgr_hook_type next_needs_hook;

/* The code of the function that PostgreSQL is about to call. */
static PGFunction called;

/* This also keeps the planner from inlining an SQL function. */
static bool
needs_hook(Oid function)
{
    return !superuser_arg(function_owner(function)) || (next_needs_hook != NULL && next_needs_hook(function));
}

/* After an error, the end of the transaction or subtransaction restores the user and the settings. */
static Datum
call_as_owner(FunctionCallInfo call)
{
    PGFunction function = called;
    const bool read_only = XactReadOnly;
    bool restricted;
    Oid user;
    int context;
    int level;
    Datum result;

    GetUserIdAndSecContext(&user, &context);
    restricted = (context & SECURITY_RESTRICTED_OPERATION) != 0 && !superuser();
    if (restricted && (read_only || !IsBinaryUpgrade))
        return function(call);
    SetUserIdAndSecContext(restricted ? user : function_owner(call->flinfo->fn_oid),
                           context | SECURITY_LOCAL_USERID_CHANGE | SECURITY_RESTRICTED_OPERATION);
    /* A setting that outlasted the call could change the meaning of the superuser's later statements. */
    level = NewGUCNestLevel();
    XactReadOnly = read_only || IsBinaryUpgrade;
    result = function(call);
    AtEOXact_GUC(false, level);
    XactReadOnly = read_only;
    SetUserIdAndSecContext(user, context);
    return result;
}

/* The event at the end would come too late to undo settings, so this wraps the call itself. */
static void
before_call(FmgrHookEventType event, FmgrInfo *function, Datum *original)
{
    if (event != FHET_START)
        return;
    if (*original == 0)
    {
        *original = (Datum) function->fn_addr;
        if (!superuser_arg(function_owner(function->fn_oid)))
            function->fn_addr = call_as_owner;
    }
    called = (PGFunction) *original;
}

static void
upgrade_utility(PlannedStmt *planned, const char *query, bool read_only_tree, ProcessUtilityContext context,
                ParamListInfo parameters, QueryEnvironment *environment, DestReceiver *destination,
                QueryCompletion *completion)
{
    ProcessUtility_hook_type next = next_utility ? next_utility : standard_ProcessUtility;
    NodeTag type = planned->utilityStmt->type;

    next(planned, query, read_only_tree, context, parameters, environment, destination, completion);
    if (IsBinaryUpgrade && (type == T_CreateDomainStmt || type == T_AlterDomainStmt))
    {
        SPI_connect();
        SPI_execute(HIDE_DOMAIN_CHECKS, false, 0);
        SPI_finish();
    }
}

void
_PG_init(void)
{
    next_utility = ProcessUtility_hook;
    ProcessUtility_hook = upgrade_utility;
    next_needs_hook = needs_fmgr_hook;
    needs_fmgr_hook = needs_hook;
    fmgr_hook = before_call;
}
