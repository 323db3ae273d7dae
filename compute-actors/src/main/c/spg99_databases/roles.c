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

/* A role with a security label of this provider becomes the database's own. LocalRoles.java reads and removes it. */
#define PROVIDER "spg99"

/* Raises the platform's error, if it refuses. */
static void
ask_about_role(const char *action, Oid role, const char *new_name)
{
    const char *name = committed_name(role);
    Fields request;

    if (name == NULL)
        return;
    request = new_request("role", "");
    add_option(&request, "action", action);
    add_option(&request, "name", name);
    add_option(&request, "to", new_name);
    ask_platform(request);
}

/* The database's owner may have put functions and operators into the session's search path. */
static void
execute(const char *command)
{
    int level = NewGUCNestLevel();

    RestrictSearchPath();
    SPI_connect();
    SPI_execute(command, false, 0);
    SPI_finish();
    AtEOXact_GUC(true, level);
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

/* Returns the ALTER ROLE that gives the role the options of the CREATE ROLE. */
static PlannedStmt *
reset_role(const PlannedStmt *planned, Oid oid)
{
    PlannedStmt *altered = copyObjectImpl(planned);
    const CreateRoleStmt *create = AS(CreateRoleStmt, altered->utilityStmt);
    const char *role = quote_identifier(create->role);
    RawStmt *parsed = element_of(raw_parser(psprintf("ALTER ROLE %s", role), RAW_PARSE_DEFAULT), 0);
    AlterRoleStmt *alter = AS(AlterRoleStmt, parsed->stmt);

    execute(psprintf(RESET_ROLE, role, create->stmt_type == ROLESTMT_USER ? "LOGIN" : "NOLOGIN", role, oid, oid));
    for (int i = 0; i < length_of(create->options); i++)
        if (!run_as_grant(element_of(create->options, i), role))
            alter->options = lappend(alter->options, element_of(create->options, i));
    altered->utilityStmt = parsed->stmt;
    return altered;
}

static bool
has_password(const CreateRoleStmt *create)
{
    for (int i = 0; i < length_of(create->options); i++)
    {
        const DefElem *option = element_of(create->options, i);

        if (strcmp(option->defname, "password") == 0)
            return option->arg != NULL;
    }
    return false;
}

/*
 * CREATE ROLE with a password makes a role that the database has only received its own. The label is part of the
 * transaction, so the agent sees it exactly if it sees the new password.
 *
 * A function that may catch duplicate_object means to create only a missing role, so PostgreSQL raises that error.
 */
static PlannedStmt *
create_existing_role(PlannedStmt *planned, bool top_level)
{
    const CreateRoleStmt *create = AS(CreateRoleStmt, planned->utilityStmt);
    ObjectAddress role = {AuthIdRelationId, get_role_oid(create->role, false), 0};
    bool may_be_caught = !top_level && GetCurrentTransactionNestLevel() > 1;

    if (may_be_caught || committed_name(role.objectId) == NULL || GetSecurityLabel(&role, PROVIDER) != NULL)
        return planned;
    ask_about_role(has_password(create) ? "replace" : "reuse", role.objectId, "");
    if (!has_password(create))
        return NULL;
    SetSecurityLabel(&role, PROVIDER, "own");
    return reset_role(planned, role.objectId);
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
            ask_about_role("reassign", role, "");
    }
}

/* The statements that wait for the commit name their roles. */
static void
before_name_ends(const char *action, const char *name, const char *new_name)
{
    if (!administers(name))
        return;
    if (has_waiting_statements())
        fail(ERRCODE_ACTIVE_SQL_TRANSACTION,
             psprintf("cannot %s a role after a statement about another database in the same transaction", action),
             "Commit first.");
    if (role_sharing() >= SHARES_SOME_ROLES)
    {
        ask_about_role(action, get_role_oid(name, false), new_name);
        keep_committed_name(get_role_oid(name, false));
    }
}

PlannedStmt *
check_role_statement(PlannedStmt *planned, bool top_level)
{
    const Node *statement = planned->utilityStmt;
    bool renames = statement->type == T_RenameStmt && AS(RenameStmt, statement)->renameType == OBJECT_ROLE;
    bool reassigns = statement->type == T_ReassignOwnedStmt;

    if ((statement->type != T_CreateRoleStmt && statement->type != T_DropRoleStmt && !renames && !reassigns) ||
        superuser() || XactReadOnly || IsInParallelMode())
        return planned;
    if (renames)
        before_name_ends("rename", AS(RenameStmt, statement)->subname, AS(RenameStmt, statement)->newname);
    for (int i = 0; statement->type == T_DropRoleStmt && i < length_of(AS(DropRoleStmt, statement)->roles); i++)
    {
        const RoleSpec *role = element_of(AS(DropRoleStmt, statement)->roles, i);

        if (role->roletype == ROLESPEC_CSTRING)
            before_name_ends("drop", role->rolename, "");
    }
    if (role_sharing() < SHARES_SOME_ROLES)
        return planned;
    if (reassigns)
        name_databases_that_stay(AS(ReassignOwnedStmt, statement));
    if (statement->type == T_CreateRoleStmt && role_sharing() == SHARES_ALL_ROLES &&
        get_role_oid(AS(CreateRoleStmt, statement)->role, true) == 0)
        note_new_role(AS(CreateRoleStmt, statement)->role);
    if (statement->type == T_CreateRoleStmt && is_tenant(GetUserId()) &&
        administers(AS(CreateRoleStmt, statement)->role))
        return create_existing_role(planned, top_level);
    return planned;
}

/*** REVOKE of a membership ***/

bool
is_plain_revoke(const Node *statement)
{
    return statement->type == T_GrantRoleStmt && !AS(GrantRoleStmt, statement)->is_grant &&
           AS(GrantRoleStmt, statement)->grantor == NULL && !superuser() && role_sharing() >= SHARES_SOME_ROLES;
}

/* Returns the column of the option that the statement revokes, or 0 if it ends the whole membership. */
static int
revoked_column(const GrantRoleStmt *revoke)
{
    const char *option = revoke->opt == NULL ? "" : AS(DefElem, element_of(revoke->opt, 0))->defname;

    return strcmp(option, "admin") == 0     ? Anum_pg_auth_members_admin_option
           : strcmp(option, "inherit") == 0 ? Anum_pg_auth_members_inherit_option
           : strcmp(option, "set") == 0     ? Anum_pg_auth_members_set_option
                                            : 0;
}

/* Returns 0 if there is none. The grant that PostgreSQL makes to a role's creator does not count. */
static Oid
remaining_grantor(Oid group, Oid member, int option)
{
    Relation catalog = table_open(AuthMemRelationId, AccessShareLock);
    Datum values[Natts_pg_auth_members];
    bool nulls[Natts_pg_auth_members];
    Oid found = 0;
    ScanKeyData key;
    SysScanDesc scan;
    HeapTuple tuple;

    ScanKeyInit(&key, Anum_pg_auth_members_roleid, BTEqualStrategyNumber, F_OIDEQ, group);
    scan = systable_beginscan(catalog, AuthMemRoleMemIndexId, true, NULL, 1, &key);
    while ((tuple = systable_getnext(scan)) != NULL)
    {
        heap_deform_tuple(tuple, catalog->rd_att, values, nulls);
        if ((Oid) values[Anum_pg_auth_members_member - 1] == member && (option == 0 || values[option - 1] != 0) &&
            (Oid) values[Anum_pg_auth_members_grantor - 1] != BOOTSTRAP_SUPERUSERID)
            found = (Oid) values[Anum_pg_auth_members_grantor - 1];
    }
    systable_endscan(scan);
    table_close(catalog, AccessShareLock);
    return found;
}

/*
 * REVOKE ends only the grants of one grantor, and the agent copies a membership with the tenant's user as its grantor.
 * So a statement that would end a membership on one server could leave it in place here, with at most a warning.
 */
void
require_revoked(const GrantRoleStmt *revoke)
{
    CommandCounterIncrement();
    for (int i = 0; i < length_of(revoke->granted_roles); i++)
    {
        const char *group = AS(AccessPriv, element_of(revoke->granted_roles, i))->priv_name;

        for (int k = 0; k < length_of(revoke->grantee_roles); k++)
        {
            Oid member = get_rolespec_oid(element_of(revoke->grantee_roles, k), false);
            Oid grantor = remaining_grantor(get_role_oid(group, false), member, revoked_column(revoke));

            if (grantor != 0)
                fail(ERRCODE_INSUFFICIENT_PRIVILEGE,
                     psprintf("role \"%s\" would keep a grant of role \"%s\" by another grantor",
                              GetUserNameFromId(member, false), group),
                     psprintf("First run the statement with GRANTED BY %s, as the tenant's user.",
                              quote_identifier(GetUserNameFromId(grantor, false))));
        }
    }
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
