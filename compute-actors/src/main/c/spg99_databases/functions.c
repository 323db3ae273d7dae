/* Lets the built-in functions that tools apply to the rows of pg_database accept a sibling. */
#include "databases.h"
#include "spg99_builtins.h"

typedef struct Function Function;

typedef enum
{
    NO_ROLE,
    ROLE_NAME,
    ROLE_OID
} RoleArgument;

typedef enum
{
    AS_OID,
    AS_NAME,
    AS_TEXT
} DatabaseArgument;

struct Function
{
    Oid oid;
    Datum (*for_sibling)(const Function *function, FunctionCallInfo call, const Sibling *sibling);
    RoleArgument role;
    DatabaseArgument database;
    PGFunction original;
};

/* The database follows the role, if there is one. */
static int
database_index(const Function *function)
{
    return function->role == NO_ROLE ? 0 : 1;
}

static Datum *
database_argument(const Function *function, FunctionCallInfo call)
{
    return &call->args[database_index(function)].value;
}

static Datum
size(const Function *function, FunctionCallInfo call, const Sibling *sibling)
{
    (void) function;
    (void) call;
    return (Datum) sibling->bytes;
}

/* The sibling's row has no version either, so no tool takes its collation for outdated. */
static Datum
collation_version(const Function *function, FunctionCallInfo call, const Sibling *sibling)
{
    (void) function;
    (void) sibling;
    call->isnull = true;
    return 0;
}

static Datum
terminate(const Function *function, FunctionCallInfo call, const Sibling *sibling)
{
    (void) function;
    (void) call;
    if (sibling->managed)
        end_sessions_of(sibling->name);
    /* An error would stop a script that goes on to copy the database, which works while it has clients. */
    else if (errstart(WARNING, NULL))
    {
        errmsg_internal("the sessions of database \"%s\" were not ended", sibling->name);
        errhint("SQL ends them only for the database's owner, and if its setting sql_managed is on.");
        errfinish(__FILE__, __LINE__, __func__);
    }
    return sibling->managed;
}

static Datum
owner_name(const Function *function, FunctionCallInfo call, const Sibling *sibling)
{
    NameData *name;

    if (sibling->owner[0] == '\0')
        return function->original(call);
    name = memset(palloc(sizeof(NameData)), 0, sizeof(NameData));
    strncpy(name->data, sibling->owner, NAMEDATALEN - 1);
    return (Datum) name;
}

/* Wakes the sibling. An OID that is no role has the privileges of PUBLIC, as in PostgreSQL. */
static bool
ask_sibling(const Sibling *sibling, Oid role, const text *privileges)
{
    const char *name = GetUserNameFromId(role, true);
    Fields request = new_request("role", sibling->name);
    Fields answer;

    add_option(&request, "action", "privilege");
    add_option(&request, "name", name != NULL ? name : "public");
    add_option(&request, "privileges", text_to_cstring(privileges));
    answer = ask_platform(request);
    pfree(request.bytes);
    return strcmp(next_field(&answer), "true") == 0;
}

/*
 * The tenant's user has the same rights in each sibling as in this database, and the current role has all rights in one
 * that it manages. Only the sibling knows any others. But tools such as psql ask about the current role for each row of
 * pg_database, which must not wake them all, so that result is unknown.
 */
static Datum
privilege(const Function *function, FunctionCallInfo call, const Sibling *sibling)
{
    Datum *database = database_argument(function, call);
    Datum given = *database;
    Datum named = call->args[0].value;
    Datum granted;
    Oid role;

    *database = function->database == AS_OID ? MyDatabaseId : (Datum) cstring_to_text(get_database_name(MyDatabaseId));
    granted = function->original(call);
    /* The executor passes a constant argument only once for all rows. */
    *database = given;
    role = function->role == NO_ROLE    ? GetUserId()
           : function->role == ROLE_OID ? (Oid) named
                                        : get_role_oid((const char *) named, true);
    if (is_tenant(role))
        return granted;
    if (role == GetUserId() && sibling->managed)
        return true;
    call->isnull = role == GetUserId() && !get_fn_expr_arg_stable(call->flinfo, database_index(function));
    return !call->isnull && ask_sibling(sibling, role, (const text *) call->args[database_index(function) + 1].value);
}

static Function functions[] = {{F_PG_DATABASE_SIZE_OID, size, NO_ROLE, AS_OID, NULL},
                               {F_PG_DATABASE_SIZE_NAME, size, NO_ROLE, AS_NAME, NULL},
                               {F_PG_DATABASE_COLLATION_ACTUAL_VERSION, collation_version, NO_ROLE, AS_OID, NULL},
                               {F_PG_GET_USERBYID, owner_name, NO_ROLE, AS_OID, NULL},
                               {F_PG_TERMINATE_BACKEND, terminate, NO_ROLE, AS_OID, NULL},
                               {F_HAS_DATABASE_PRIVILEGE_OID_TEXT, privilege, NO_ROLE, AS_OID, NULL},
                               {F_HAS_DATABASE_PRIVILEGE_TEXT_TEXT, privilege, NO_ROLE, AS_TEXT, NULL},
                               {F_HAS_DATABASE_PRIVILEGE_NAME_OID_TEXT, privilege, ROLE_NAME, AS_OID, NULL},
                               {F_HAS_DATABASE_PRIVILEGE_NAME_TEXT_TEXT, privilege, ROLE_NAME, AS_TEXT, NULL},
                               {F_HAS_DATABASE_PRIVILEGE_OID_OID_TEXT, privilege, ROLE_OID, AS_OID, NULL},
                               {F_HAS_DATABASE_PRIVILEGE_OID_TEXT_TEXT, privilege, ROLE_OID, AS_TEXT, NULL}};

static const Sibling *
sibling_in(const Function *function, FunctionCallInfo call)
{
    Datum value = *database_argument(function, call);

    /* A real role can have a high OID too. */
    if (function->oid == F_PG_GET_USERBYID && ((Oid) value < FIRST_SIBLING_OID || GetUserNameFromId((Oid) value, true)))
        return NULL;
    if (function->database == AS_OID)
        return sibling_with_oid((Oid) value);
    return sibling_named(function->database == AS_NAME ? (const char *) value : text_to_cstring((const text *) value));
}

static Datum
call_wrapped(FunctionCallInfo call)
{
    for (size_t i = 0; i < LENGTH(functions); i++)
    {
        if (functions[i].oid == call->flinfo->fn_oid)
        {
            const Sibling *sibling = sibling_in(&functions[i], call);

            return sibling == NULL ? functions[i].original(call) : functions[i].for_sibling(&functions[i], call, sibling);
        }
    }
    fail(ERRCODE_FEATURE_NOT_SUPPORTED, "a built-in function was called under another name", NULL);
    return 0;
}

void
wrap_functions(void)
{
    for (size_t i = 0; i < LENGTH(functions); i++)
        functions[i].original = replace_builtin(functions[i].oid, call_wrapped);
}
