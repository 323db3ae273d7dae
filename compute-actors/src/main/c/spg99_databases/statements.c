/*
 * Passes CREATE DATABASE, and each statement that names a sibling, to the platform.
 *
 * This file decides who may ask, and when. The platform checks the names and the options. A statement that changes a
 * sibling's own catalog, such as GRANT, travels as text and runs in that sibling. In a transaction it waits for the
 * commit: see transaction.c.
 */
#include "databases.h"

/* What a statement asks of the platform. */
typedef struct
{
    const char *kind;
    const char *database;
    /* Each element is a DefElem. */
    const List *options;
} Intent;

static const Intent LOCAL = {NULL, NULL, NULL};

static bool
is_local(const char *database)
{
    return database == NULL || get_database_oid(database, true) != 0;
}

static Intent
forwarded(const char *database)
{
    return is_local(database) ? LOCAL : (Intent){"run", database, NULL};
}

static Intent
forwarded_object(ObjectType type, const Node *name)
{
    return type == OBJECT_DATABASE ? forwarded(AS(String, name)->sval) : LOCAL;
}

static Intent
forwarded_setting(const char *database, const VariableSetStmt *setting)
{
    if (!is_local(database) && setting->kind == VAR_SET_CURRENT)
        fail(ERRCODE_FEATURE_NOT_SUPPORTED, "SET FROM CURRENT is not supported for another database",
             "Name the value.");
    return forwarded(database);
}

static Intent
forwarded_grant(const GrantStmt *grant)
{
    for (int i = 0; grant->objtype == OBJECT_DATABASE && i < length_of(grant->objects); i++)
    {
        Intent intent = forwarded_object(OBJECT_DATABASE, element_of(grant->objects, i));

        if (intent.kind != NULL && length_of(grant->objects) > 1)
            fail(ERRCODE_FEATURE_NOT_SUPPORTED, "privileges on several databases cannot be changed in one statement",
                 "Use one statement for each database.");
        if (intent.kind != NULL)
            return intent;
    }
    return LOCAL;
}

static Intent
intent_of(const Node *statement)
{
    switch (statement->type)
    {
        case T_CreatedbStmt:
            return (Intent){"create", AS(CreatedbStmt, statement)->dbname, AS(CreatedbStmt, statement)->options};
        case T_DropdbStmt:
            return (Intent){"drop", AS(DropdbStmt, statement)->dbname, AS(DropdbStmt, statement)->options};
        case T_RenameStmt:
            return AS(RenameStmt, statement)->renameType == OBJECT_DATABASE
                       ? (Intent){"rename", AS(RenameStmt, statement)->subname, NULL}
                       : LOCAL;
        case T_AlterDatabaseStmt:
        {
            const AlterDatabaseStmt *alter = AS(AlterDatabaseStmt, statement);

            return is_local(alter->dbname) ? LOCAL : (Intent){"alter", alter->dbname, alter->options};
        }
        case T_AlterDatabaseRefreshCollStmt:
            return forwarded(AS(AlterDatabaseRefreshCollStmt, statement)->dbname);
        case T_AlterDatabaseSetStmt:
            return forwarded_setting(AS(AlterDatabaseSetStmt, statement)->dbname,
                                     AS(AlterDatabaseSetStmt, statement)->setstmt);
        case T_AlterRoleSetStmt:
            return forwarded_setting(AS(AlterRoleSetStmt, statement)->database,
                                     AS(AlterRoleSetStmt, statement)->setstmt);
        case T_AlterOwnerStmt:
            return forwarded_object(AS(AlterOwnerStmt, statement)->objectType, AS(AlterOwnerStmt, statement)->object);
        case T_CommentStmt:
            return forwarded_object(AS(CommentStmt, statement)->objtype, AS(CommentStmt, statement)->object);
        case T_SecLabelStmt:
            return forwarded_object(AS(SecLabelStmt, statement)->objtype, AS(SecLabelStmt, statement)->object);
        case T_GrantStmt:
            return forwarded_grant(AS(GrantStmt, statement));
        default:
            return LOCAL;
    }
}

/* The platform checks who owns the database. A role that is not shared and has no CREATEDB cannot own another one. */
static void
require_right(const Intent *intent)
{
    bool needs_createdb = strcmp(intent->kind, "create") == 0 || strcmp(intent->kind, "rename") == 0;

    if (is_tenant(GetUserId()) || have_createdb_privilege() ||
        (!needs_createdb && role_sharing() >= SHARES_SOME_ROLES))
        return;
    fail(ERRCODE_INSUFFICIENT_PRIVILEGE,
         psprintf("permission denied to %s database", strcmp(intent->kind, "run") == 0 ? "alter" : intent->kind),
         psprintf("Do this as the tenant's user \"%s\", or as a role with CREATEDB.",
                  GetUserNameFromId(tenant_user(), false)));
}

static bool
is_listed(const char *database)
{
    return is_local(database) || sibling_named(database) != NULL;
}

/* Returns NULL if the option is missing or DEFAULT. */
static const char *
option_of(const CreatedbStmt *create, const char *name)
{
    for (int i = 0; i < length_of(create->options); i++)
    {
        DefElem *option = element_of(create->options, i);

        if (strcmp(option->defname, name) == 0 && option->arg != NULL)
            return defGetString(option);
    }
    return NULL;
}

/*
 * The tenant's user may also name a role that only a dropped database of the same name has had. The platform looks for
 * that role last, but PostgreSQL reports an unknown owner before a taken name or an unknown template.
 */
static void
require_owner(const CreatedbStmt *create)
{
    const char *owner = option_of(create, "owner");

    if (owner == NULL)
        return;
    if (!is_tenant(GetUserId()))
        check_can_set_role(GetUserId(), get_role_oid(owner, false));
    else if (get_role_oid(owner, true) == 0 && (is_listed(create->dbname) || !is_listed(option_of(create, "template"))))
        get_role_oid(owner, false);
}

/*
 * OWNER TO and ALTER ROLE check their role before they look for the database. If that check fails, this server can run
 * the statement to raise the error. A role that is unknown here may still exist in a listed sibling.
 */
static bool
fails_on_its_role(const Node *statement, const char *database)
{
    const RoleSpec *role = statement->type == T_AlterOwnerStmt     ? AS(AlterOwnerStmt, statement)->newowner
                           : statement->type == T_AlterRoleSetStmt ? AS(AlterRoleSetStmt, statement)->role
                                                                   : NULL;
    Oid oid;

    if (role == NULL || role->roletype != ROLESPEC_CSTRING)
        return false;
    oid = get_role_oid(role->rolename, true);
    if (oid == 0)
        return is_former_name(role->rolename) || !is_listed(database);
    return statement->type == T_AlterRoleSetStmt && oid != GetUserId() &&
           !(has_createrole_privilege(GetUserId()) && is_admin_of_role(GetUserId(), oid));
}

static void
offer_role(Fields *request, const RoleSpec *role)
{
    if (role->roletype == ROLESPEC_CSTRING && get_role_oid(role->rolename, true) >= FirstNormalObjectId)
        add_option(request, psprintf("share %s", role->rolename), "");
}

/* Names the roles of this database to which the statement gives rights, so that the sibling can get them. */
static void
offer_roles(Fields *request, const Node *statement)
{
    if (statement->type == T_AlterOwnerStmt)
        offer_role(request, AS(AlterOwnerStmt, statement)->newowner);
    if (statement->type == T_GrantStmt && AS(GrantStmt, statement)->is_grant)
        for (int i = 0; i < length_of(AS(GrantStmt, statement)->grantees); i++)
            offer_role(request, element_of(AS(GrantStmt, statement)->grantees, i));
}

/*
 * The sibling does not see what the transaction has done to roles. A statement that shares its role finds the right one
 * after the commit, and so does any statement about a new role of postgres. Any other needs the committed name.
 */
static void
describe_role(Fields *check, const RoleSpec *role, bool shares)
{
    Oid oid = role != NULL && role->roletype == ROLESPEC_CSTRING ? get_role_oid(role->rolename, true) : 0;
    const char *committed = oid == 0 ? NULL : committed_name(oid);

    if (oid == 0 || shares || (committed != NULL && strcmp(committed, role->rolename) == 0))
        return;
    if (committed != NULL || role_sharing() != SHARES_ALL_ROLES)
        fail(ERRCODE_ACTIVE_SQL_TRANSACTION,
             psprintf("another database does not know role \"%s\" by this name yet", role->rolename), "Commit first.");
    offer_role(check, role);
}

static void
describe_roles(Fields *check, const Node *statement)
{
    const GrantStmt *grant = AS(GrantStmt, statement);

    if (statement->type == T_AlterOwnerStmt)
        describe_role(check, AS(AlterOwnerStmt, statement)->newowner, true);
    if (statement->type == T_AlterRoleSetStmt)
        describe_role(check, AS(AlterRoleSetStmt, statement)->role, false);
    for (int i = 0; statement->type == T_GrantStmt && i < length_of(grant->grantees); i++)
        describe_role(check, element_of(grant->grantees, i), grant->is_grant);
}

/* The sibling still has a role that the transaction has dropped or renamed. */
static void
refuse_former_grantees(const GrantStmt *grant)
{
    for (int i = 0; i < length_of(grant->grantees); i++)
    {
        const RoleSpec *role = element_of(grant->grantees, i);

        if (role->roletype == ROLESPEC_CSTRING && is_former_name(role->rolename))
            get_role_oid(role->rolename, false);
    }
}

/* The checks have PostgreSQL's order. The platform refuses a rename, because only it knows whether the name is taken. */
static void
refuse_own_database(const Node *statement, const char *database)
{
    if (statement->type == T_CreatedbStmt || get_database_oid(database, true) != MyDatabaseId)
        return;
    if (!object_ownercheck(DatabaseRelationId, MyDatabaseId, GetUserId()))
        fail(ERRCODE_INSUFFICIENT_PRIVILEGE, psprintf("must be owner of database %s", database), NULL);
    if (statement->type == T_DropdbStmt && is_own_database_template())
        fail(ERRCODE_WRONG_OBJECT_TYPE, "cannot drop a template database", NULL);
    if (statement->type == T_DropdbStmt)
        fail(ERRCODE_OBJECT_IN_USE, "cannot drop the currently open database",
             "Connect to another database of the tenant, such as \"postgres\".");
}

/* The platform's work cannot be rolled back with a transaction of this server. */
static void
require_own_transaction(const Node *statement, const Intent *intent, bool top_level)
{
    const char *command = GetCommandTagName(CreateCommandTag((Node *) statement));

    PreventCommandIfReadOnly(command);
    if (statement->type != T_CreatedbStmt && statement->type != T_DropdbStmt && IsInTransactionBlock(top_level))
        fail(ERRCODE_ACTIVE_SQL_TRANSACTION,
             psprintf("%s for database \"%s\" cannot run inside a transaction block or a function", command,
                      intent->database),
             "Commit first, and send the statement as a query of its own.");
    PreventInTransactionBlock(top_level, command);
}

static void
add_options(Fields *request, const List *options)
{
    for (int i = 0; i < length_of(options); i++)
    {
        DefElem *option = element_of(options, i);

        for (int earlier = 0; earlier < i; earlier++)
            if (strcmp(AS(DefElem, element_of(options, earlier))->defname, option->defname) == 0)
                fail(ERRCODE_SYNTAX_ERROR, "conflicting or redundant options", NULL);
        /* FORCE has no value, and neither has an option that is set to DEFAULT. */
        add_option(request, option->defname, option->arg == NULL ? "" : defGetString(option));
    }
}

/* The text may hold several statements. A length of 0 means the rest of it. */
static const char *
text_of(const PlannedStmt *planned, const char *text)
{
    const char *start = planned->stmt_location < 0 ? text : text + planned->stmt_location;

    return planned->stmt_len > 0 ? pnstrdup(start, (size_t) planned->stmt_len) : start;
}

/*
 * What a backslash in '...' means depends on standard_conforming_strings, which can differ in the sibling. So each such
 * string is written again as E'...', with the value that it has in this session.
 */
static const char *
with_unambiguous_strings(const char *sql)
{
    core_yy_extra_type state;
    core_yyscan_t scanner;
    core_YYSTYPE token;
    const char *result = "";
    int copied = 0;
    int location;

    if (strchr(sql, '\\') == NULL)
        return sql;
    scanner = scanner_init(sql, &state, &ScanKeywords, ScanKeywordTokens);
    state.escape_string_warning = false;
    while (core_yylex(&token, &location, scanner) != 0)
    {
        if (sql[location] == '\'')
        {
            result = psprintf("%s%.*s %s", result, location - copied, sql + copied, quote_literal_cstr(token.str));
            /* The scanner has put a zero byte behind the token. */
            copied = location + (int) strlen(state.scanbuf + location);
        }
    }
    scanner_finish(scanner);
    return psprintf("%s%s", result, sql + copied);
}

/* The platform keeps IS_TEMPLATE, also that of this database, because it decides whether a sibling may drop it. */
static void
report_own_template_flag(const AlterDatabaseStmt *alter, bool top_level)
{
    for (int i = 0; get_database_oid(alter->dbname, true) == MyDatabaseId && i < length_of(alter->options); i++)
    {
        DefElem *option = element_of(alter->options, i);

        if (strcmp(option->defname, "is_template") == 0 && option->arg != NULL)
        {
            Fields request = new_request("alter", alter->dbname);

            PreventCommandIfReadOnly("ALTER DATABASE");
            PreventInTransactionBlock(top_level, "ALTER DATABASE ... IS_TEMPLATE");
            add_option(&request, option->defname, defGetString(option));
            ask_platform(request);
        }
    }
}

/* Runs the statement in the sibling and rolls it back there, so that an error still fails this transaction. */
static void
run_after_commit(const PlannedStmt *planned, const char *text, const char *database)
{
    const Node *statement = planned->utilityStmt;
    const char *command = GetCommandTagName(CreateCommandTag((Node *) statement));
    const char *sql = with_unambiguous_strings(text_of(planned, text));
    Fields check = new_request("run", database);
    Fields request = new_request("run", database);

    PreventCommandIfReadOnly(command);
    if (!is_tenant(GetUserId()) && will_change_owner(database))
        fail(ERRCODE_ACTIVE_SQL_TRANSACTION, psprintf("the owner of database \"%s\" is about to change", database),
             "Commit first.");
    describe_roles(&check, statement);
    offer_roles(&check, statement);
    add_option(&check, "command", psprintf("check of %s", command));
    add_option(&check, "check", sql);
    ask_platform(check);
    if (statement->type == T_GrantStmt)
        refuse_former_grantees(AS(GrantStmt, statement));
    /* The check takes the user for an administrator of each role that the sibling lacks. */
    if (statement->type == T_AlterOwnerStmt && !is_tenant(GetUserId()))
        check_can_set_role(GetUserId(), get_rolespec_oid(AS(AlterOwnerStmt, statement)->newowner, false));
    offer_roles(&request, statement);
    add_option(&request, "command", command);
    add_option(&request, "sql", sql);
    send_after_commit(with_caller(request), command, database, statement->type == T_AlterOwnerStmt);
    pfree(check.bytes);
    pfree(request.bytes);
}

bool
run_on_platform(const PlannedStmt *planned, const char *text, ProcessUtilityContext context)
{
    const bool top_level = context == PROCESS_UTILITY_TOPLEVEL;
    const Node *statement = planned->utilityStmt;
    Intent intent = intent_of(statement);
    Fields request;

    if (statement->type == T_AlterDatabaseStmt && !superuser() &&
        object_ownercheck(DatabaseRelationId, MyDatabaseId, GetUserId()))
        report_own_template_flag(AS(AlterDatabaseStmt, statement), top_level);
    if (intent.kind == NULL || superuser())
        return false;
    require_right(&intent);
    if (!XactReadOnly && fails_on_its_role(statement, intent.database))
        return false;
    /* A part of CREATE SCHEMA has the text of the whole statement, which must not run in the sibling. */
    if (strcmp(intent.kind, "run") == 0 && IsInTransactionBlock(top_level) && context != PROCESS_UTILITY_SUBCOMMAND)
    {
        run_after_commit(planned, text, intent.database);
        return true;
    }
    require_own_transaction(statement, &intent, top_level);
    refuse_own_database(statement, intent.database);
    if (statement->type == T_CreatedbStmt)
        require_owner(AS(CreatedbStmt, statement));
    request = new_request(intent.kind, intent.database);
    add_options(&request, intent.options);
    if (statement->type == T_DropdbStmt && AS(DropdbStmt, statement)->missing_ok)
        add_option(&request, "if_exists", "");
    if (statement->type == T_RenameStmt)
        add_option(&request, "to", AS(RenameStmt, statement)->newname);
    if (strcmp(intent.kind, "run") == 0)
    {
        offer_roles(&request, statement);
        add_option(&request, "command", GetCommandTagName(CreateCommandTag((Node *) statement)));
        add_option(&request, "sql", with_unambiguous_strings(text_of(planned, text)));
    }
    ask_platform(request);
    return true;
}

void
end_sessions_of(const char *database)
{
    PreventCommandIfReadOnly("pg_terminate_backend() for another database");
    ask_platform(new_request("disconnect", database));
}
