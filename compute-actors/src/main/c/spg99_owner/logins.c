/*
 * Tells the agent which logins a transaction has changed. The Gateway checks passwords against a copy of them, because
 * it must do so while the database sleeps.
 *
 * PostgreSQL reports each change of a row of pg_authid to object_access_hook, whatever statement made it. At the commit
 * the session writes the names of those roles to a file, logs a line that the agent waits for, and waits until the
 * agent has deleted the file. The agent reads the committed rows itself, so a name too many does no harm, and a
 * subtransaction that is rolled back needs no care.
 *
 * The file has each name followed by a zero byte. An empty file means that any role may have changed. LoginReader is
 * the other side. If the database shares roles, every statement about a role leaves a file, because the agent then
 * also compares attributes, memberships and defaults.
 */
#include <stdlib.h>

#include "owner.h"

/* So many logins fit into one message between nodes. After more changes the agent compares all logins. */
#define MAX_NAMES 256

/* The platform's catalog, which all databases share, has a row for each login. */
#define MAX_ROLES 50000

/* Each new database that shares these roles creates them all at its first start. */
#define MAX_SHARED_ROLES 5000

/* A usual verifier has 133 bytes. A client can make a longer one by choosing a long salt. */
#define MAX_VERIFIER_BYTES 512

typedef enum
{
    NO_LOGIN, /* NOLOGIN, no password, or no such role */
    UNUSABLE_PASSWORD,
    LOGIN
} Access;

typedef struct
{
    Access access;
    char name[NAMEDATALEN];
} Role;

/* The changes of the current transaction. */
static char names[MAX_NAMES * NAMEDATALEN];
static size_t names_bytes;
static int names_count;
static bool any_role_changed;
static bool ran_role_statement;

/* The catalog keeps the owner's name also for a database that shares nothing. */
static bool changed_owner;

/* The number of roles, or 0 until the current transaction creates one. It is too high after a drop or a rollback. */
static int roles;

/* The role that the current statement has created or altered, or 0. Its new row is visible after the statement. */
static Oid changed_role;
static bool was_created;
static Role before_change;

static bool role_cache_invalidated;

/* The agent changes only roles without a password, and it would wait for itself. */
static bool
is_agent(void)
{
    return MyProcPort != NULL && strcmp(MyProcPort->user_name, AGENT) == 0;
}

static Role
read_role(Oid oid)
{
    HeapTuple tuple = SearchSysCache1(AUTHOID, oid);
    Role role = {NO_LOGIN, ""};
    bool no_password;
    Datum password;

    if (tuple == NULL)
        return role;
    memcpy(role.name, (const char *) SysCacheGetAttrNotNull(AUTHOID, tuple, Anum_pg_authid_rolname), NAMEDATALEN);
    password = SysCacheGetAttr(AUTHOID, tuple, Anum_pg_authid_rolpassword, &no_password);
    if (!no_password && SysCacheGetAttrNotNull(AUTHOID, tuple, Anum_pg_authid_rolcanlogin) != 0)
    {
        char *verifier = text_to_cstring((const text *) password);
        bool usable = begins_with(verifier, "SCRAM-SHA-256$") && strlen(verifier) <= MAX_VERIFIER_BYTES;

        role.access = usable ? LOGIN : UNUSABLE_PASSWORD;
        pfree(verifier);
    }
    ReleaseSysCache(tuple);
    return role;
}

static void
note_name(const char *name)
{
    size_t bytes = strlen(name) + 1;

    for (size_t at = 0; at < names_bytes; at += strlen(names + at) + 1)
        if (strcmp(names + at, name) == 0)
            return;
    if (names_count == MAX_NAMES)
        any_role_changed = true;
    else
    {
        memcpy(names + names_bytes, name, bytes);
        names_bytes += bytes;
        names_count++;
    }
}

/* The catalog still shows the row as it was before the change. */
void
on_role_access(ObjectAccessType access, Oid oid)
{
    Role before = {NO_LOGIN, ""};

    if (is_agent())
        return;
    if (access != OAT_POST_CREATE)
        before = read_role(oid);
    /* DROP ROLE has not locked the role yet, so another session may still make it a login. */
    if (before.access == LOGIN || access == OAT_DROP)
        note_name(before.name);
    /* attributes.c changes a role a second time within one statement. */
    if (access != OAT_DROP && oid != changed_role)
    {
        changed_role = oid;
        was_created = access == OAT_POST_CREATE;
        before_change = before;
    }
}

static int
count_roles(void)
{
    Relation catalog = table_open(AuthIdRelationId, AccessShareLock);
    SysScanDesc scan = systable_beginscan(catalog, 0, false, NULL, 0, NULL);
    int count = 0;

    while (systable_getnext(scan) != NULL)
        count++;
    systable_endscan(scan);
    table_close(catalog, AccessShareLock);
    return count;
}

/* A transaction that creates many roles counts them once, and again only at the limit. */
static void
check_number_of_roles(void)
{
    bool all_shared = role_sharing() == SHARES_ALL_ROLES;
    int most = all_shared ? MAX_SHARED_ROLES : MAX_ROLES;

    if (roles == 0 || ++roles > most)
        roles = count_roles();
    if (roles > most && errstart(ERROR, NULL))
    {
        errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED);
        errmsg_internal("%s can have at most %d roles", all_shared ? "the database \"postgres\"" : "a database", most);
        errhint("Drop roles that are not used any more, or spread the logins over several databases.");
        errfinish(__FILE__, __LINE__, __func__);
    }
}

static void
explain_login(const Role *role)
{
    bool as_before = role->access == before_change.access && strcmp(role->name, before_change.name) == 0;
    const char *owner = role->access == LOGIN && !as_before ? GetUserNameFromId(tenant_user(), true) : NULL;

    if (owner != NULL && errstart(NOTICE, NULL))
    {
        errmsg_internal("role \"%s\" logs in as user \"%s.%s\", or as \"%s\" unless another tenant uses that name",
                        role->name, role->name, owner, role->name);
        errfinish(__FILE__, __LINE__, __func__);
    }
    if (role->access == UNUSABLE_PASSWORD && errstart(WARNING, NULL))
    {
        errmsg_internal("role \"%s\" cannot log in: its password is not stored as a usual SCRAM-SHA-256 verifier",
                        role->name);
        errhint("Set the password again with password_encryption = 'scram-sha-256', which is the default.");
        errfinish(__FILE__, __LINE__, __func__);
    }
}

/* Runs after each utility statement. */
void
note_changed_role(void)
{
    Oid oid = changed_role;
    Role role;

    if (oid == 0)
        return;
    changed_role = 0;
    CommandCounterIncrement();
    role = read_role(oid);
    if (was_created)
        check_number_of_roles();
    if (role.access == LOGIN)
        note_name(role.name);
    explain_login(&role);
}

void
note_role_statement(void)
{
    ran_role_statement |= !is_agent();
}

void
note_new_owner(void)
{
    changed_owner = true;
}

/*** Prepared transactions ***/

static void
on_role_cache_invalidated(Datum argument, int cache, uint32_t hash)
{
    (void) argument;
    (void) cache;
    (void) hash;
    role_cache_invalidated = true;
}

void
watch_role_cache(void)
{
    CacheRegisterSyscacheCallback(AUTHOID, on_role_cache_invalidated, 0);
    CacheRegisterSyscacheCallback(AUTHMEMROLEMEM, on_role_cache_invalidated, 0);
}

/*
 * Another session has made the changes, perhaps in an earlier generation. Their only trace is the cache invalidations
 * that PostgreSQL has stored with the transaction, and those do not name the roles.
 */
void
commit_prepared(Utility *utility)
{
    role_cache_invalidated = false;
    proceed(utility);
    AcceptInvalidationMessages();
    any_role_changed |= role_cache_invalidated && !is_agent();
}

void
note_any_role_changed(void)
{
    any_role_changed |= !is_agent();
}

/*** The end of the transaction ***/

/* Must not raise an error, because the transaction has ended. */
void
publish_logins(bool committed)
{
    /* No role has this name, so the file asks for nothing but that comparison. */
    if (committed && (changed_owner || (ran_role_statement && role_sharing() != SHARES_NOTHING)))
        note_name("");
    if (committed && (any_role_changed || names_count > 0) && getenv(NO_AGENT) == NULL)
    {
        bool stored = wait_for_agent("spg99_logins", names, any_role_changed ? 0 : names_bytes,
                                     "spg99_owner: logins have changed");

        if (!stored && errstart(WARNING, NULL))
        {
            errmsg_internal("the transaction is committed, but its changes of logins are not in effect yet");
            errhint("They take effect as soon as the platform has stored them, or when the database next starts.");
            errfinish(__FILE__, __LINE__, __func__);
        }
    }
    names_bytes = 0;
    names_count = 0;
    any_role_changed = false;
    ran_role_statement = false;
    changed_owner = false;
    roles = 0;
    changed_role = 0;
}
