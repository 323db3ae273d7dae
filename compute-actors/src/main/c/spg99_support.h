/* Small helpers for PostgreSQL's nodes, lists and catalogs that several libraries use. */
#ifndef SPG99_SUPPORT_H
#define SPG99_SUPPORT_H

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "spg99_postgres.h"

/* A node as the kind that its tag says it is. */
#define AS(kind, node) ((kind *) (node))

#define LENGTH(array) (sizeof(array) / sizeof((array)[0]))

/*
 * Whether the platform has opened this session with a tenant's role. PlatformSessions.java has the same names. Any client
 * can take such a name, so it may only decide on a label.
 */
static inline bool
is_platform_session(void)
{
    static const char prefix[] = "SPG99 platform: ";

    return application_name != NULL &&
           (strncmp(application_name, prefix, sizeof(prefix) - 1) == 0 || strcmp(application_name, "pg_cron scheduler") == 0);
}

/* An empty list is NULL. */
static inline int
length_of(const List *list)
{
    return list == NULL ? 0 : list->length;
}

static inline void *
element_of(const List *list, int index)
{
    return list->elements[index].ptr_value;
}

/* Whether the next check for interrupts will end the statement. Every wait that cannot make that check must ask. */
static inline bool
is_cancelled(void)
{
    return QueryCancelPending || ProcDiePending || TransactionTimeoutPending || ClientConnectionLost;
}

static inline Oid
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

static inline Oid
function_owner(Oid function)
{
    HeapTuple tuple = SearchSysCache1(PROCOID, function);
    Oid owner = 0;

    if (tuple != NULL)
    {
        owner = (Oid) SysCacheGetAttrNotNull(PROCOID, tuple, Anum_pg_proc_proowner);
        ReleaseSysCache(tuple);
    }
    return owner;
}

/* Returns the tenant's user, which need not own the database. The agent makes it the only role that may subscribe. */
static inline Oid
tenant_user(void)
{
    static Oid found;

    if (found == 0)
    {
        Relation catalog = table_open(AuthMemRelationId, AccessShareLock);
        Datum values[Natts_pg_auth_members];
        bool nulls[Natts_pg_auth_members];
        ScanKeyData key;
        SysScanDesc scan;
        HeapTuple tuple;

        ScanKeyInit(&key, Anum_pg_auth_members_roleid, BTEqualStrategyNumber, F_OIDEQ, ROLE_PG_CREATE_SUBSCRIPTION);
        scan = systable_beginscan(catalog, AuthMemRoleMemIndexId, MyDatabaseId != 0, NULL, 1, &key);
        tuple = systable_getnext(scan);
        if (tuple != NULL)
        {
            heap_deform_tuple(tuple, catalog->rd_att, values, nulls);
            found = (Oid) values[Anum_pg_auth_members_member - 1];
        }
        systable_endscan(scan);
        table_close(catalog, AccessShareLock);
    }
    return found != 0 ? found : database_owner();
}

/* These are the constants of SharingLevel.java, which describes them. */
typedef enum
{
    SHARES_NOTHING,
    REPORTS_ROLES,
    SHARES_SOME_ROLES,
    SHARES_ALL_ROLES
} Sharing;

/* The agent keeps the answer in a file of the data directory, as one digit. */
static inline Sharing
role_sharing(void)
{
    int file = open("spg99_sharing", O_RDONLY);
    char digit = '0';

    if (file >= 0)
    {
        if (read(file, &digit, 1) != 1)
            digit = '0' + REPORTS_ROLES;
        close(file);
    }
    return (Sharing) (digit - '0');
}

#endif
