/*
 * Lets the owner give the attributes BYPASSRLS and CREATEDB to the roles that it administers, and take them and
 * REPLICATION away. PostgreSQL allows that only to a role that has the attribute itself, and an owner with BYPASSRLS
 * would escape FORCE ROW LEVEL SECURITY.
 *
 * The owner gains nothing by it: it can already turn row security off on the tables of those roles, and it can create
 * databases itself.
 *
 * The statement runs as the user, without those options, so PostgreSQL makes all its other checks. Only a second
 * statement, which has nothing but those options, runs with a superuser's rights.
 */
#include "owner.h"

typedef struct
{
    const char *option;
    const char *keyword;
    int column;
    bool owner_gives;
    bool owner_takes;
} Attribute;

static const Attribute attributes[] = {{"superuser", "SUPERUSER", Anum_pg_authid_rolsuper, false, false},
                                       {"createdb", "CREATEDB", Anum_pg_authid_rolcreatedb, true, true},
                                       {"isreplication", "REPLICATION", Anum_pg_authid_rolreplication, false, true},
                                       {"bypassrls", "BYPASSRLS", Anum_pg_authid_rolbypassrls, true, true}};

/* Returns NULL for any other option. Also for one that is given twice, which PostgreSQL then refuses. */
static const Attribute *
attribute_of(const List *options, const DefElem *option)
{
    for (int i = 0; i < length_of(options); i++)
        if (element_of(options, i) != option &&
            strcmp(AS(DefElem, element_of(options, i))->defname, option->defname) == 0)
            return NULL;
    for (size_t i = 0; i < LENGTH(attributes); i++)
        if (strcmp(option->defname, attributes[i].option) == 0)
            return &attributes[i];
    return NULL;
}

/* A role that does not exist yet has no attribute. */
static bool
has_attribute(Oid role, const Attribute *attribute)
{
    HeapTuple tuple = SearchSysCache1(AUTHOID, role);
    bool has;

    if (tuple == NULL)
        return false;
    has = SysCacheGetAttrNotNull(AUTHOID, tuple, attribute->column) != 0;
    ReleaseSysCache(tuple);
    return has;
}

/*
 * Removes the options that the owner may set, and returns them as SQL. It also removes a NOSUPERUSER or the like that
 * changes nothing, as pg_dumpall writes them for every role.
 */
static const char *
take_options(List **options, Oid role)
{
    const char *taken = "";
    List *kept = NULL;

    for (int i = 0; i < length_of(*options); i++)
    {
        DefElem *option = element_of(*options, i);
        const Attribute *attribute = attribute_of(*options, option);
        bool wanted = attribute != NULL && AS(Boolean, option->arg)->boolval;

        if (attribute != NULL && !wanted && !has_attribute(role, attribute))
            continue;
        if (attribute != NULL && is_owner() && (wanted ? attribute->owner_gives : attribute->owner_takes))
            taken = psprintf("%s %s%s", taken, wanted ? "" : "NO", attribute->keyword);
        else
            kept = lappend(kept, option);
    }
    *options = kept;
    return taken;
}

static void
set_attributes(Oid role, const char *options)
{
    const char *command;
    Identity caller;

    if (options[0] == '\0')
        return;
    command = psprintf("ALTER ROLE %s%s", quote_identifier(GetUserNameFromId(role, false)), options);
    caller = become_superuser();
    SPI_connect();
    SPI_execute(command, false, 0);
    SPI_finish();
    resume(caller);
}

static void
create_role(Utility *utility)
{
    CreateRoleStmt *statement = AS(CreateRoleStmt, writable_statement(utility));
    const char *options = take_options(&statement->options, 0);

    proceed(utility);
    CommandCounterIncrement();
    set_attributes(get_role_oid(statement->role, false), options);
}

/* No role administers itself, so the owner's own attributes stay the platform's. */
static void
alter_role(Utility *utility)
{
    AlterRoleStmt *statement = AS(AlterRoleStmt, writable_statement(utility));
    Oid role = get_rolespec_oid(statement->role, false);
    bool administers = has_createrole_privilege(GetUserId()) && is_admin_of_role(GetUserId(), role);
    const char *options = administers ? take_options(&statement->options, role) : "";

    proceed(utility);
    CommandCounterIncrement();
    set_attributes(role, options);
}

bool
run_role_statement(Utility *utility)
{
    NodeTag type = utility->planned->utilityStmt->type;

    if (XactReadOnly || IsInParallelMode())
        return false; /* PostgreSQL refuses these statements then. */
    if (type == T_CreateRoleStmt)
        create_role(utility);
    else if (type == T_AlterRoleStmt)
        alter_role(utility);
    return type == T_CreateRoleStmt || type == T_AlterRoleStmt;
}
