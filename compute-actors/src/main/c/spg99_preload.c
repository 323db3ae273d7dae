/*
 * The rules for the libraries in a database's preload_libraries. Only a server with such libraries loads this one,
 * directly after them.
 *
 *  1. A library with a WAL resource manager ends the start, because redo workers replay the WAL without any library.
 *  2. Their background workers never start. Those would be superusers, and would miss their work during a sleep.
 *  3. A stored default cannot set their superuser's parameters. The owner could have stored it as a parameter of its
 *     own, before the library was installed.
 *  4. A superuser calls no function of the tenant. TimescaleDB becomes a superuser to alter the tenant's tables.
 *  5. A superuser's statements get no hints. The owner writes pg_hint_plan's table, and a hint can set any parameter.
 *  6. Beside pgaudit, a read-only session gets no hints either, because one could turn its audit off during planning.
 */
#include "spg99_support.h"

PG_MODULE_MAGIC;

#define OWN_WORKER "ApplyLauncherMain"

static needs_fmgr_hook_type next_needs_hook;
static fmgr_hook_type next_fmgr_hook;
static post_parse_analyze_hook_type next_analyze;
static planner_hook_type next_planner;

/* The variable of pg_hint_plan.enable_hint. */
static bool *hints_enabled;

static bool has_audit;

/*** The start ***/

static void
refuse_resource_managers(void)
{
    for (int id = RM_MIN_CUSTOM_ID; id <= RM_MAX_CUSTOM_ID; id++)
        if (RmgrTable[id].rm_name != NULL && errstart(FATAL, NULL))
        {
            errmsg_internal("a library writes its own kind of WAL (resource manager \"%s\"), which the platform cannot "
                            "replay: take it off preload_libraries",
                            RmgrTable[id].rm_name);
            errfinish(__FILE__, __LINE__, __func__);
        }
}

/* PostgreSQL has registered its own worker before it loaded any library. */
static void
remove_workers(void)
{
    BackgroundWorker removed;
    const char *function;

    while ((function = last_registered_worker()) != NULL && strcmp(function, OWN_WORKER) != 0)
        take_registered_worker(function, &removed);
}

/* LibraryParameters.java grants these. */
static bool
is_for_owner(const char *name)
{
    return strncmp(name, "pgaudit.", strlen("pgaudit.")) == 0 ||
           strncmp(name, "auto_explain.", strlen("auto_explain.")) == 0;
}

/* A value from this source has priority over those of databases and roles. */
static void
fix_superuser_parameters(void)
{
    int count;
    struct config_generic **all = get_guc_variables(&count);

    for (int i = 0; i < count; i++)
    {
        const char *name = all[i]->name;

        if ((all[i]->context == PGC_SUSET || all[i]->context == PGC_SU_BACKEND) && strchr(name, '.') != NULL &&
            !is_for_owner(name))
            SetConfigOption(name, pstrdup(GetConfigOption(name, false, false)), PGC_POSTMASTER, PGC_S_OVERRIDE);
    }
    pfree(all);
}

/* Every API key of the tenant can read the log, so plans have no bind parameters unless the owner asks for them. */
static void
hide_bind_parameters(void)
{
    const char *name = "auto_explain.log_parameter_max_length";

    if (GetConfigOption(name, true, false) != NULL)
        SetConfigOption(name, "0", PGC_POSTMASTER, PGC_S_DEFAULT);
}

/*** Functions ***/

static bool
would_gain_rights(Oid function)
{
    return superuser() && !superuser_arg(function_owner(function));
}

/* This also keeps the planner from inlining an SQL function. */
static bool
needs_hook(Oid function)
{
    return would_gain_rights(function) || (next_needs_hook != NULL && next_needs_hook(function));
}

/* A SECURITY DEFINER function has its owner's rights by now, so it may run. */
static void
around_call(FmgrHookEventType event, FmgrInfo *function, Datum *state)
{
    if (event == FHET_START && would_gain_rights(function->fn_oid) && errstart(ERROR, NULL))
    {
        errcode(ERRCODE_INSUFFICIENT_PRIVILEGE);
        errmsg_internal("an extension would run the function %s with the platform's rights",
                        get_func_name(function->fn_oid));
        errhint("Declare the function SECURITY DEFINER.");
        errfinish(__FILE__, __LINE__, __func__);
    }
    if (next_fmgr_hook)
        next_fmgr_hook(event, function, state);
}

/*** Hints ***/

static bool
is_audited_and_read_only(void)
{
    const char *read_only = has_audit ? GetConfigOption("spg99.read_only", true, false) : NULL;

    return read_only != NULL && strcmp(read_only, "on") == 0;
}

/* Returns 0, or the level for restore_hints. After an error, PostgreSQL restores the parameter itself. */
static int
suspend_hints(void)
{
    int level;

    if (!*hints_enabled || !IsTransactionState() || !(superuser() || is_audited_and_read_only()))
        return 0;
    level = NewGUCNestLevel();
    set_config_option("pg_hint_plan.enable_hint", "off", PGC_USERSET, PGC_S_SESSION, GUC_ACTION_SAVE, true, 0, false);
    return level;
}

static void
restore_hints(int level)
{
    if (level != 0)
        AtEOXact_GUC(true, level);
}

static void
analyze_without_hints(ParseState *parser, Query *query, JumbleState *jumble)
{
    int level = suspend_hints();

    if (next_analyze)
        next_analyze(parser, query, jumble);
    restore_hints(level);
}

static PlannedStmt *
plan_without_hints(Query *query, const char *source, int options, ParamListInfo parameters)
{
    int level = suspend_hints();
    PlannedStmt *plan = (next_planner ? next_planner : standard_planner)(query, source, options, parameters);

    restore_hints(level);
    return plan;
}

static void
watch_hints(void)
{
    const struct config_generic *parameter = find_option("pg_hint_plan.enable_hint", false, true, 0);

    if (parameter == NULL || (parameter->flags & GUC_CUSTOM_PLACEHOLDER) != 0)
        return;
    hints_enabled = ((const struct config_bool *) parameter)->variable;
    has_audit = find_option("pgaudit.log", false, true, 0) != NULL;
    next_analyze = post_parse_analyze_hook;
    post_parse_analyze_hook = analyze_without_hints;
    next_planner = planner_hook;
    planner_hook = plan_without_hints;
}

void
_PG_init(void)
{
    if (!process_shared_preload_libraries_in_progress)
        return;
    refuse_resource_managers();
    remove_workers();
    fix_superuser_parameters();
    hide_bind_parameters();
    watch_hints();
    next_needs_hook = needs_fmgr_hook;
    needs_fmgr_hook = needs_hook;
    next_fmgr_hook = fmgr_hook;
    fmgr_hook = around_call;
}
