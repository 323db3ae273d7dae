/*
 * What the owner of a database may do, beyond what PostgreSQL lets anybody do who is no superuser, and how he is told what he may not.
 *
 * Loaded by shared_preload_libraries into stock PostgreSQL 17, behind the guard.
 *
 *  1. Event triggers. The owner makes them, and they are his. No superuser ever runs one: their functions would be run with his
 *     rights. So they are off for each statement of a superuser, also for those within CREATE EXTENSION, and for his logins.
 *  2. Statements that are refused here name the way that works.
 *  3. Logins. The Gateway checks passwords, also while the database sleeps. When a role has changed the agent is told by a line
 *     of the log, and the session waits until the agent has taken it.
 *  4. No process of a PostgreSQL server logs in through a Unix socket: dblink and postgres_fdw run as the same user of the operating
 *     system as the agent does, which is all that those sockets ask for.
 *  5. An owner whom his own login trigger keeps out is written down: the agent disables it.
 */
#define _GNU_SOURCE
#include <fcntl.h>
#include <setjmp.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "spg99_postgres.h"

PG_MODULE_MAGIC;

#define UTILITY_PARAMETERS                                                                                             \
    PlannedStmt *planned, const char *text, bool read_only_tree, ProcessUtilityContext context,                        \
        ParamListInfo parameters, QueryEnvironment *environment, DestReceiver *destination, QueryCompletion *completion
#define UTILITY_ARGUMENTS planned, text, read_only_tree, context, parameters, environment, destination, completion

/* A statement as the kind of node that its tag says it is. */
#define AS(kind, statement) ((const kind *) (statement))

#define PLATFORM "spg99_"
#define AGENT "spg99_agent"

/* In the data directory, for the agent. */
#define LOGINS "spg99_logins."
#define REFUSED "spg99_login_refused"
#define REFUSED_BYTES 65536

/* How long a session waits for the agent to take its logins, in steps of so many microseconds. */
#define WAIT_STEPS 500
#define WAIT_STEP_US 2000

static ProcessUtility_hook_type next_utility;
static ClientAuthentication_hook_type next_authentication;
static emit_log_hook_type next_emit_log;
static bool logins_changed = false;

static void
refuse(const char *what, const char *hint)
{
    if (errstart(ERROR, NULL))
    {
        errcode(ERRCODE_INSUFFICIENT_PRIVILEGE);
        errmsg_internal("permission denied to %s", what);
        errhint("%s", hint);
        errfinish(__FILE__, __LINE__, __func__);
    }
}

static void
proceed(UTILITY_PARAMETERS)
{
    if (next_utility)
        next_utility(UTILITY_ARGUMENTS);
    else
        standard_ProcessUtility(UTILITY_ARGUMENTS);
}

static Oid
database_owner(void)
{
    HeapTuple tuple = SearchSysCache1(DATABASEOID, MyDatabaseId);
    Oid owner;

    if (tuple == NULL)
        return 0;
    owner = (Oid) SysCacheGetAttrNotNull(DATABASEOID, tuple, Anum_pg_database_datdba);
    ReleaseSysCache(tuple);
    return owner;
}

static bool
is_owner(void)
{
    Oid user;
    int context;

    GetUserIdAndSecContext(&user, &context);
    return has_privs_of_role(user, database_owner());
}

/*** Event triggers ***/

/* A superuser's statement: whatever it does, no function of somebody else runs with his rights. */
static void
proceed_without_event_triggers(UTILITY_PARAMETERS)
{
    sigjmp_buf *outer = PG_exception_stack;
    ErrorContextCallback *outer_context = error_context_stack;
    sigjmp_buf here;

    if (sigsetjmp(here, 0) == 0)
    {
        PG_exception_stack = &here;
        event_triggers = false;
        proceed(UTILITY_ARGUMENTS);
        PG_exception_stack = outer;
        error_context_stack = outer_context;
        event_triggers = true;
    }
    else
    {
        PG_exception_stack = outer;
        error_context_stack = outer_context;
        event_triggers = true;
        pg_re_throw();
    }
}

/* Made with a superuser's rights, then given to the owner. After an error PostgreSQL itself goes back to the user there was. */
static void
create_event_trigger(UTILITY_PARAMETERS)
{
    const char *name = AS(CreateEventTrigStmt, planned->utilityStmt)->trigname;
    char command[192];
    Oid user;
    int rights;
    Oid trigger;

    GetUserIdAndSecContext(&user, &rights);
    SetUserIdAndSecContext(BOOTSTRAP_SUPERUSERID, rights | SECURITY_LOCAL_USERID_CHANGE);
    proceed(UTILITY_ARGUMENTS);
    CommandCounterIncrement();
    trigger = get_event_trigger_oid(name, false);
    /* Nothing here is found by the search path, which is the owner's. */
    snprintf(command, sizeof(command),
             "UPDATE pg_catalog.pg_event_trigger SET evtowner = '%u' WHERE oid OPERATOR(pg_catalog.=) '%u'::pg_catalog.oid", user,
             trigger);
    SPI_connect();
    SPI_execute(command, false, 0);
    SPI_finish();
    changeDependencyOnOwner(EventTriggerRelationId, trigger, user);
    CommandCounterIncrement();
    SetUserIdAndSecContext(user, rights);
}

/*** What is refused ***/

_Static_assert(offsetof(CreateRoleStmt, options) == offsetof(AlterRoleStmt, options), "option reads both alike");

/* Finds an option of CREATE ROLE or ALTER ROLE. */
static DefElem *
option(const Node *statement, const char *name)
{
    const List *options = AS(CreateRoleStmt, statement)->options;

    for (int i = 0; options != NULL && i < options->length; i++)
    {
        DefElem *element = options->elements[i].ptr_value;

        if (strcmp(element->defname, name) == 0)
            return element;
    }
    return NULL;
}

static bool
asks_for(const Node *statement, const char *name)
{
    DefElem *element = option(statement, name);

    return element != NULL && element->arg != NULL && ((Boolean *) element->arg)->boolval;
}

static void
check_attributes(const Node *statement)
{
    if (asks_for(statement, "superuser"))
        refuse("make a superuser", "Grant the role pg_read_all_data, pg_write_all_data or pg_monitor instead.");
    if (asks_for(statement, "isreplication"))
        refuse("make a role for replication",
               "The platform copies the WAL itself. Use pg_dump or COPY to take data elsewhere.");
    if (asks_for(statement, "createdb"))
        refuse("make a role that creates databases",
               "Databases are created through the API: POST /v2/tenants/{tenant}/dbs.");
    if (asks_for(statement, "bypassrls"))
        refuse("make a role that bypasses row security", "Add a policy for the role: CREATE POLICY ... TO role USING (true).");
}

/* Its files would be looked for, and where is nobody's business. */
static void
check_extension(const char *name)
{
    static const char *const never[] = {"file_fdw",    "pageinspect",      "pg_surgery",     "pg_walinspect",
                                        "plperlu",     "plpython3u",       "pltclu",         "bool_plperlu",
                                        "jsonb_plperlu", "hstore_plperlu", "hstore_plpython3u", "jsonb_plpython3u",
                                        "ltree_plpython3u"};
    static const char hint[] = "SELECT DISTINCT name FROM pg_available_extension_versions WHERE trusted shows what can be created.";
    char share[MAXPGPATH];
    char control[2 * MAXPGPATH];

    for (size_t i = 0; i < sizeof(never) / sizeof(never[0]); i++)
        if (strcmp(name, never[i]) == 0)
            refuse("create an extension that reaches the server's own files or processes", hint);
    get_share_path(my_exec_path, share);
    if (strchr(name, '/') == NULL &&
        snprintf(control, sizeof(control), "%s/extension/%s.control", share, name) < (int) sizeof(control) &&
        access(control, F_OK) != 0 && errstart(ERROR, NULL))
    {
        errcode(ERRCODE_UNDEFINED_FILE);
        errmsg_internal("extension \"%s\" is not available", name);
        errhint("%s", hint);
        errfinish(__FILE__, __LINE__, __func__);
    }
}

/* Raises an error, or lets the statement go on. */
static void
check(const Node *statement)
{
    switch (statement->type)
    {
        case T_CreatedbStmt:
            refuse("create database",
                   "Databases are created through the API: POST /v2/tenants/{tenant}/dbs with {\"name\": \"...\"}. "
                   "They have the same user and password.");
            break;
        case T_DropdbStmt:
            if (get_database_oid(AS(DropdbStmt, statement)->dbname, true) != 0)
                refuse("drop database", "Databases are deleted through the API: DELETE /v2/tenants/{tenant}/dbs/{database}.");
            break;
        case T_RenameStmt:
            if (AS(RenameStmt, statement)->renameType == OBJECT_DATABASE)
                refuse("rename database", "Its name is part of the address that clients have. Create another one through the API: "
                                          "POST /v2/tenants/{tenant}/dbs.");
            break;
        case T_AlterSystemStmt:
            refuse("alter the server's configuration",
                   "ALTER DATABASE ... SET and ALTER ROLE ... SET keep settings. Memory and connections come with the size: "
                   "POST /v2/tenants/{tenant}/dbs/{database}/scale.");
            break;
        case T_CreateTableSpaceStmt:
            refuse("create tablespace", "Storage grows by itself, and there is one kind of it.");
            break;
        case T_CreateSubscriptionStmt:
            refuse("create subscription", "Logical replication is not offered. postgres_fdw and dblink read from other servers.");
            break;
        case T_CreateExtensionStmt:
            check_extension(AS(CreateExtensionStmt, statement)->extname);
            break;
        case T_CreateRoleStmt:
            if (strncmp(AS(CreateRoleStmt, statement)->role, PLATFORM, strlen(PLATFORM)) == 0)
                refuse("create a role whose name begins with \"" PLATFORM "\"", "Choose another name.");
            check_attributes(statement);
            break;
        case T_AlterRoleStmt:
            check_attributes(statement);
            if (option(statement, "password") != NULL &&
                get_rolespec_oid(AS(AlterRoleStmt, statement)->role, true) == database_owner())
                refuse("change the password of the database's owner",
                       "It is the tenant's, for all of its databases, and the API gives a new one: "
                       "POST /v2/tenants/{tenant}/credentials/rotate.");
            break;
        default:
            break;
    }
}

/*** Logins ***/

static void
tell_agent(void)
{
    char name[sizeof(LOGINS) + 12];
    int file;

    snprintf(name, sizeof(name), LOGINS "%d", (int) getpid());
    file = open(name, O_WRONLY | O_CREAT, 0600);
    if (file >= 0)
        close(file);
    if (errstart(LOG, NULL))
    {
        errmsg_internal("spg99_owner: logins have changed");
        errfinish(__FILE__, __LINE__, __func__);
    }
    for (int i = 0; i < WAIT_STEPS && access(name, F_OK) == 0; i++)
        usleep(WAIT_STEP_US);
    unlink(name);
}

static void
at_end_of_transaction(XactEvent event, void *argument)
{
    bool tell = logins_changed && event == XACT_EVENT_COMMIT;

    (void) argument;
    if (event <= XACT_EVENT_PREPARE) /* commit, abort, prepare: not what comes before them */
        logins_changed = false;
    if (tell)
        tell_agent();
}

static bool
changes_logins(const Node *statement)
{
    return (statement->type == T_CreateRoleStmt && asks_for(statement, "canlogin")) || statement->type == T_AlterRoleStmt ||
           statement->type == T_DropRoleStmt ||
           (statement->type == T_RenameStmt && AS(RenameStmt, statement)->renameType == OBJECT_ROLE);
}

static void
say_how_to_log_in(const Node *statement)
{
    char *owner = GetUserNameFromId(database_owner(), true);

    if (owner != NULL && asks_for(statement, "canlogin") && option(statement, "password") != NULL &&
        errstart(NOTICE, NULL))
    {
        const char *role = AS(CreateRoleStmt, statement)->role;

        errmsg_internal("role \"%s\" logs in as user \"%s.%s\"", role, role, owner);
        errfinish(__FILE__, __LINE__, __func__);
    }
}

/*** What PostgreSQL calls ***/

static void
owner_utility(UTILITY_PARAMETERS)
{
    Node *statement = planned->utilityStmt;

    /* ROLLBACK comes also when nothing can be looked up any more. */
    if (statement->type == T_TransactionStmt || (superuser() && !event_triggers))
    {
        proceed(UTILITY_ARGUMENTS);
        return;
    }
    if (superuser())
    {
        proceed_without_event_triggers(UTILITY_ARGUMENTS);
        return;
    }
    check(statement);
    if (statement->type == T_CreateEventTrigStmt && is_owner())
        create_event_trigger(UTILITY_ARGUMENTS);
    else
        proceed(UTILITY_ARGUMENTS);
    if (changes_logins(statement))
        logins_changed = true;
    if (statement->type == T_CreateRoleStmt)
        say_how_to_log_in(statement);
}

static bool
is_postgres(const char *process)
{
    char program[MAXPGPATH];
    ssize_t length = readlink(process, program, sizeof(program) - 1);
    const char *name;

    if (length < 0)
        return false;
    program[length] = '\0';
    name = strrchr(program, '/');
    return name != NULL && strncmp(name, "/postgres", strlen("/postgres")) == 0;
}

static void
owner_authentication(Port *port, int status)
{
    struct ucred peer = {0};
    socklen_t size = sizeof(peer);
    char process[32];

    if (next_authentication)
        next_authentication(port, status);
    if (getsockopt(port->sock, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 && peer.pid > 0 && peer.uid == geteuid())
    {
        snprintf(process, sizeof(process), "/proc/%d/exe", (int) peer.pid);
        if (is_postgres(process) && errstart(FATAL, NULL))
        {
            errcode(ERRCODE_INSUFFICIENT_PRIVILEGE);
            errmsg_internal("a server's own processes cannot log in here");
            errhint("Use the host, port, user and password that clients use.");
            errfinish(__FILE__, __LINE__, __func__);
        }
    }
    if (strcmp(port->user_name, AGENT) == 0)
        SetConfigOption("event_triggers", "off", PGC_POSTMASTER, PGC_S_OVERRIDE);
}

static void
owner_emit_log(ErrorData *edata)
{
    /* Nobody catches errors yet: login triggers are the last that happens before a session takes its first statement. */
    if (edata->elevel == FATAL && PG_exception_stack == NULL && MyDatabaseHasLoginEventTriggers && MyProcPort != NULL)
    {
        int file = open(REFUSED, O_WRONLY | O_CREAT | O_APPEND, 0600);

        if (file >= 0)
        {
            if (lseek(file, 0, SEEK_END) < REFUSED_BYTES)
                dprintf(file, "%s\n", MyProcPort->user_name);
            close(file);
        }
    }
    if (next_emit_log)
        next_emit_log(edata);
}

void
_PG_init(void)
{
    if (!process_shared_preload_libraries_in_progress)
        return;
    next_utility = ProcessUtility_hook;
    ProcessUtility_hook = owner_utility;
    next_authentication = ClientAuthentication_hook;
    ClientAuthentication_hook = owner_authentication;
    next_emit_log = emit_log_hook;
    emit_log_hook = owner_emit_log;
    RegisterXactCallback(at_end_of_transaction, NULL);
}
