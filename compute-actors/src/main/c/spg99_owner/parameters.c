/*
 * An application's own parameters, such as app.region, in ALTER DATABASE, ALTER ROLE and the SET clause of a function.
 *
 * Any role may SET such a placeholder, but PostgreSQL lets only a superuser store one: a library that is loaded later
 * might define the name as a superuser's parameter, and stored defaults are applied without a check. This file makes
 * the placeholder look like an ordinary parameter while it is stored, so all other checks of PostgreSQL still apply.
 * The missing check is made where the value is used: distrust_stored_parameters does that for databases and roles, and
 * PostgreSQL does it for functions.
 */
#include <stdio.h>
#include <strings.h>
#include <unistd.h>

#include "owner.h"

/* The Gateway and the libraries use these placeholders. */
#define PLATFORM_PARAMETERS "spg99."

/* A change of a function's list of parameters. */
typedef struct
{
    ArrayType *list;
    VariableSetStmt *set;
} Change;

/* The VariableSetStmts that wait until the current statement has stored its function. */
static List *function_parameters;

static bool
is_own_parameter(const char *name)
{
    const struct config_generic *known;

    if (name == NULL || strchr(name, '.') == NULL ||
        strncasecmp(name, PLATFORM_PARAMETERS, strlen(PLATFORM_PARAMETERS)) == 0)
        return false;
    known = find_option(name, false, true, 0);
    return known == NULL || (known->flags & GUC_CUSTOM_PLACEHOLDER) != 0;
}

static void
mark_as_placeholder(void *parameter)
{
    ((struct config_generic *) parameter)->flags |= GUC_CUSTOM_PLACEHOLDER;
}

/* The action must not load a library, which could not define the name then. */
static void
as_ordinary_parameter(const char *name, Action action, void *argument)
{
    struct config_generic *parameter;

    if (!is_own_parameter(name))
    {
        action(argument);
        return;
    }
    parameter = find_option(name, true, false, ERROR);
    parameter->flags &= ~GUC_CUSTOM_PLACEHOLDER;
    with_cleanup(action, argument, mark_as_placeholder, parameter);
}

/*** Databases and roles ***/

/* Any owner can load these libraries by using them. A dump sets their parameters before it has done so. */
static bool
is_loadable(const char *module)
{
    return strcmp(module, "plpgsql") == 0 || strcmp(module, "pg_trgm") == 0 || strcmp(module, "postgres_fdw") == 0;
}

/* If the name belongs to a module of the server, only that module can say who may set it. */
static void
check_module(const char *name)
{
    char *module = downcase_identifier(name, (int) strcspn(name, "."), false, true);
    char library[2 * MAXPGPATH];
    bool has_library;

    snprintf(library, sizeof(library), "%s/%s.so", pkglib_path, module);
    has_library = strchr(module, '/') == NULL && access(library, F_OK) == 0;
    if (has_library && is_loadable(module))
        load_file(library, false);
    else if (has_library || is_available(module))
        refuse("store a parameter of a module that is not loaded",
               "Call a function of the extension first, in the same transaction. For a parameter of your own, choose "
               "a prefix that is not the name of an extension.");
}

/* PostgreSQL has checked the statement, and has left the placeholders in place. */
static void
reset_own_parameters(const Node *statement, VariableSetStmt *reset_all)
{
    const AlterRoleSetStmt *of_role = statement->type == T_AlterRoleSetStmt ? AS(AlterRoleSetStmt, statement) : NULL;
    const char *database = of_role != NULL ? of_role->database : AS(AlterDatabaseSetStmt, statement)->dbname;
    Oid database_oid = database == NULL ? 0 : get_database_oid(database, false);
    Oid role = of_role == NULL || of_role->role == NULL ? 0 : get_rolespec_oid(of_role->role, false);
    Identity caller = become_superuser();

    AlterSetting(database_oid, role, reset_all);
    resume(caller);
}

/* Runs ALTER DATABASE or ALTER ROLE with SET or RESET for the owner. No event trigger fires for them. */
void
alter_defaults(Utility *utility)
{
    const Node *statement = utility->planned->utilityStmt;
    VariableSetStmt *set = statement->type == T_AlterRoleSetStmt ? AS(AlterRoleSetStmt, statement)->setstmt
                                                                 : AS(AlterDatabaseSetStmt, statement)->setstmt;

    if (is_own_parameter(set->name) && (set->kind == VAR_SET_VALUE || set->kind == VAR_SET_CURRENT))
        check_module(set->name);
    as_ordinary_parameter(set->name, proceed, utility);
    if (set->kind == VAR_RESET_ALL)
        reset_own_parameters(statement, set);
}

static bool
is_stored(GucSource source)
{
    return source >= PGC_S_GLOBAL && source <= PGC_S_DATABASE_USER;
}

/*
 * Runs when a session begins. It marks the stored placeholders as set by the owner. A library that defines one of them
 * as a superuser's parameter then ignores the value with a warning, as it does after SET.
 */
void
distrust_stored_parameters(void)
{
    int count;
    struct config_generic **all = get_guc_variables(&count);

    for (int i = 0; i < count; i++)
    {
        struct config_generic *parameter = all[i];

        if ((parameter->flags & GUC_CUSTOM_PLACEHOLDER) != 0 && is_stored(parameter->reset_source))
        {
            parameter->scontext = parameter->reset_scontext = PGC_USERSET;
            parameter->srole = parameter->reset_srole = tenant_user();
        }
    }
    pfree(all);
}

/*** Functions ***/

static List **
options_of(Node *statement)
{
    return statement->type == T_CreateFunctionStmt ? &AS(CreateFunctionStmt, statement)->options
                                                   : &AS(AlterFunctionStmt, statement)->actions;
}

/* Removes the application's own parameters from the statement, and returns them. */
static List *
take_own_parameters(Utility *utility)
{
    List **options = options_of(writable_statement(utility));
    List *own = NULL;
    List *others = NULL;

    for (int i = 0; i < length_of(*options); i++)
    {
        DefElem *option = element_of(*options, i);
        VariableSetStmt *set = strcmp(option->defname, "set") == 0 ? AS(VariableSetStmt, option->arg) : NULL;

        if (set != NULL && is_own_parameter(set->name))
            own = lappend(own, set);
        else
            others = lappend(others, option);
        if (set != NULL && set->kind == VAR_RESET_ALL)
            own = NULL;
    }
    *options = others;
    return own;
}

static void
set_function_parameters(void *parameters)
{
    function_parameters = parameters;
}

/*
 * Runs any utility statement. CREATE FUNCTION and ALTER FUNCTION load libraries and fire event triggers, so they run
 * without the application's own parameters, which on_function_stored adds. A nested statement must not get them.
 */
void
with_function_parameters(Utility *utility, Action run)
{
    NodeTag type = utility->planned->utilityStmt->type;
    bool of_function = (type == T_CreateFunctionStmt || type == T_AlterFunctionStmt) && !superuser();
    List *outer = function_parameters;

    function_parameters = of_function ? take_own_parameters(utility) : NULL;
    if (outer == NULL && function_parameters == NULL)
        run(utility);
    else
        with_cleanup(run, utility, set_function_parameters, outer);
}

static void
apply_change(void *argument)
{
    Change *change = argument;
    const char *value = ExtractSetVariableArgs(change->set);

    change->list = value == NULL ? GUCArrayDelete(change->list, change->set->name)
                                 : GUCArrayAdd(change->list, change->set->name, value);
}

/* PostgreSQL has checked that the user may create or alter this function. */
void
on_function_stored(Oid function)
{
    const List *parameters = function_parameters;
    const int column = Anum_pg_proc_proconfig;
    Relation catalog;
    HeapTuple stored;
    HeapTuple changed;
    Change change;
    Datum list;
    bool empty;

    if (parameters == NULL)
        return;
    function_parameters = NULL;
    CommandCounterIncrement();
    catalog = table_open(ProcedureRelationId, RowExclusiveLock);
    stored = SearchSysCache1(PROCOID, function);
    list = SysCacheGetAttr(PROCOID, stored, column, &empty);
    change.list = empty ? NULL : (ArrayType *) pg_detoast_datum((struct varlena *) list);
    for (int i = 0; i < length_of(parameters); i++)
    {
        change.set = element_of(parameters, i);
        as_ordinary_parameter(change.set->name, apply_change, &change);
    }
    list = (Datum) change.list;
    empty = change.list == NULL;
    changed = heap_modify_tuple_by_cols(stored, catalog->rd_att, 1, &column, &list, &empty);
    CatalogTupleUpdate(catalog, &changed->t_self, changed);
    ReleaseSysCache(stored);
    table_close(catalog, RowExclusiveLock);
}
