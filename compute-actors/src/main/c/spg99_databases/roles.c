/*
 * Asks the platform before a statement creates, renames or drops a role, or reassigns its objects, if the database has
 * shared roles. Only the platform knows which roles those are, and which databases they own. The agent passes the
 * committed changes on.
 */
#include "databases.h"

/* Makes a role what CREATE ROLE without options would make. It keeps what it owns, and its privileges. */
#define RESET_ROLE                                                                                                     \
    "ALTER ROLE %s %s INHERIT NOCREATEDB NOCREATEROLE NOBYPASSRLS CONNECTION LIMIT -1 PASSWORD NULL;"                  \
    "ALTER ROLE %s RESET ALL;"                                                                                         \
    "DO $$DECLARE command text; BEGIN FOR command IN "                                                                 \
    "SELECT format('REVOKE %%s FROM %%s GRANTED BY %%s CASCADE', roleid::regrole, member::regrole, grantor::regrole) " \
    "FROM pg_catalog.pg_auth_members WHERE member = %u UNION ALL "                                                     \
    "SELECT format('ALTER ROLE %%I VALID UNTIL %%L', rolname, 'infinity') "                                            \
    "FROM pg_catalog.pg_roles WHERE oid = %u AND rolvaliduntil IS NOT NULL "                                           \
    "LOOP EXECUTE command; END LOOP; END$$"

/* Raises the platform's error, if it refuses. */
static void
ask_about_role(const char *action, const char *name, const char *new_name)
{
    Fields request = new_request("role", "");

    add_option(&request, "action", action);
    add_option(&request, "name", name);
    add_option(&request, "to", new_name);
    ask_platform(request);
}

static void
execute(const char *command)
{
    SPI_connect();
    SPI_execute(command, false, 0);
    SPI_finish();
    CommandCounterIncrement();
}

/* Runs an option that ALTER ROLE lacks as GRANT. Returns false for any other option. */
static bool
run_as_grant(const DefElem *option, const char *role)
{
    bool joins = strcmp(option->defname, "addroleto") == 0;

    if (!joins && strcmp(option->defname, "adminmembers") != 0)
        return strcmp(option->defname, "sysid") == 0; /* PostgreSQL ignores it too. */
    for (int i = 0; i < length_of(AS(List, option->arg)); i++)
    {
        const char *other = quote_identifier(get_rolespec_name(element_of(AS(List, option->arg), i)));

        execute(joins ? psprintf("GRANT %s TO %s", other, role)
                      : psprintf("GRANT %s TO %s WITH ADMIN OPTION", role, other));
    }
    return true;
}

/* CREATE ROLE of a role that the database has only received makes it the database's own, by ALTER ROLE. */
static PlannedStmt *
keep_received_role(const PlannedStmt *planned, Oid oid)
{
    PlannedStmt *altered = copyObjectImpl(planned);
    const CreateRoleStmt *create = AS(CreateRoleStmt, altered->utilityStmt);
    const char *role = quote_identifier(create->role);
    RawStmt *parsed = element_of(raw_parser(psprintf("ALTER ROLE %s", role), RAW_PARSE_DEFAULT), 0);
    AlterRoleStmt *alter = AS(AlterRoleStmt, parsed->stmt);

    ask_about_role("create", create->role, "");
    execute(psprintf(RESET_ROLE, role, create->stmt_type == ROLESTMT_USER ? "LOGIN" : "NOLOGIN", role, oid, oid));
    for (int i = 0; i < length_of(create->options); i++)
        if (!run_as_grant(element_of(create->options, i), role))
            alter->options = lappend(alter->options, element_of(create->options, i));
    altered->utilityStmt = parsed->stmt;
    return altered;
}

/* PostgreSQL refuses the statement itself if the user may not change the role. */
static bool
administers(const char *name)
{
    Oid role = get_role_oid(name, true);

    return role >= FirstNormalObjectId && has_createrole_privilege(GetUserId()) && is_admin_of_role(GetUserId(), role);
}

static void
name_databases_that_stay(const ReassignOwnedStmt *reassign)
{
    for (int i = 0; i < length_of(reassign->roles); i++)
    {
        Oid role = get_rolespec_oid(element_of(reassign->roles, i), true);

        if (role >= FirstNormalObjectId && has_privs_of_role(GetUserId(), role))
            ask_about_role("reassign", GetUserNameFromId(role, false), "");
    }
}

PlannedStmt *
check_role_statement(PlannedStmt *planned)
{
    const Node *statement = planned->utilityStmt;
    bool renames = statement->type == T_RenameStmt && AS(RenameStmt, statement)->renameType == OBJECT_ROLE;
    bool reassigns = statement->type == T_ReassignOwnedStmt;

    if ((statement->type != T_CreateRoleStmt && statement->type != T_DropRoleStmt && !renames && !reassigns) ||
        superuser() || XactReadOnly || IsInParallelMode() || role_sharing() < SHARES_SOME_ROLES)
        return planned;
    if (reassigns)
        name_databases_that_stay(AS(ReassignOwnedStmt, statement));
    if (renames && administers(AS(RenameStmt, statement)->subname))
        ask_about_role("rename", AS(RenameStmt, statement)->subname, AS(RenameStmt, statement)->newname);
    for (int i = 0; statement->type == T_DropRoleStmt && i < length_of(AS(DropRoleStmt, statement)->roles); i++)
    {
        const RoleSpec *role = element_of(AS(DropRoleStmt, statement)->roles, i);

        if (role->roletype == ROLESPEC_CSTRING && administers(role->rolename))
            ask_about_role("drop", role->rolename, "");
    }
    if (statement->type == T_CreateRoleStmt && is_tenant(GetUserId()) &&
        administers(AS(CreateRoleStmt, statement)->role))
        return keep_received_role(planned, get_role_oid(AS(CreateRoleStmt, statement)->role, false));
    return planned;
}

/*** pg_dumpall ***/

/* That program reads the roles in one database, and expects the grants of all others to name only those. */
bool
is_dumpall(void)
{
    return application_name != NULL && strcmp(application_name, "pg_dumpall") == 0;
}

static const char *
show_roles(void)
{
    Fields answer;

    if (!is_tenant(GetUserId()))
        return "[]";
    answer = ask_platform(new_request("list_roles", ""));
    return next_field(&answer);
}

void
define_roles_parameter(void)
{
    static char *unused;

    DefineCustomStringVariable(ROLES_PARAMETER, "Lists the roles of the tenant's other databases.", NULL, &unused, "",
                               PGC_INTERNAL, GUC_NO_SHOW_ALL, NULL, NULL, show_roles);
}
