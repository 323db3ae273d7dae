/*
 * The owner's rights for logical replication. While the database has logical_replication on, the owner can publish all
 * tables or whole schemas. It also has the attribute REPLICATION and can pass it on, and the library spg99_slots limits
 * what that attribute allows.
 *
 * A role keeps the attribute in a branch, in a replica, and when the setting is turned off. Those servers lack
 * spg99_slots, so this file refuses every use of the attribute there.
 */
#include "owner.h"

bool
is_logical(void)
{
    return wal_level == WAL_LEVEL_LOGICAL;
}

/*** Servers without logical replication ***/

void
check_replication_login(void)
{
    if (am_db_walsender && !is_logical() && errstart(FATAL, NULL))
    {
        errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE);
        errmsg_internal("this server runs without logical replication");
        errhint("%s", TURN_ON_LOGICAL);
        errfinish(__FILE__, __LINE__, __func__);
    }
}

/* PostgreSQL itself refuses the other slot functions, because they need wal_level = logical. */
void
check_slot_function(Oid function)
{
    switch (function)
    {
        case F_PG_CREATE_PHYSICAL_REPLICATION_SLOT:
        case F_PG_COPY_PHYSICAL_REPLICATION_SLOT_NAME_NAME:
        case F_PG_COPY_PHYSICAL_REPLICATION_SLOT_NAME_NAME_BOOL:
        case F_PG_REPLICATION_SLOT_ADVANCE:
        case F_PG_DROP_REPLICATION_SLOT:
            if (!is_logical() && !superuser())
                refuse("use replication slots", TURN_ON_LOGICAL " pg_dump and COPY need no slot.");
            break;
        default:
            break;
    }
}

/*** Publications ***/

static bool
names_schema(const List *objects)
{
    for (int i = 0; i < length_of(objects); i++)
        if (AS(PublicationObjSpec, element_of(objects, i))->pubobjtype != PUBLICATIONOBJ_TABLE)
            return true;
    return false;
}

/* The statement runs with a superuser's rights. A row filter could run the user's code, so tables must come apart. */
static void
check_only_schemas(const List *objects)
{
    for (int i = 0; i < length_of(objects); i++)
        if (AS(PublicationObjSpec, element_of(objects, i))->pubobjtype != PUBLICATIONOBJ_TABLES_IN_SCHEMA)
            refuse("publish schemas together with tables, or CURRENT_SCHEMA",
                   "Give the schemas by name, and add the tables with ALTER PUBLICATION ... ADD TABLE.");
}

static bool
create_publication(Utility *utility)
{
    const CreatePublicationStmt *statement = AS(CreatePublicationStmt, utility->planned->utilityStmt);
    Identity caller;

    if (!statement->for_all_tables && !names_schema(statement->pubobjects))
        return false;
    check_only_schemas(statement->pubobjects);
    caller = become_superuser();
    run_for_superuser(utility);
    CommandCounterIncrement();
    AlterPublicationOwner_oid(get_publication_oid(statement->pubname, false), caller.user);
    resume(caller);
    return true;
}

static bool
alter_publication(Utility *utility)
{
    const AlterPublicationStmt *statement = AS(AlterPublicationStmt, utility->planned->utilityStmt);
    Identity caller;

    if (statement->action == AP_DropObjects || !names_schema(statement->pubobjects) ||
        !object_ownercheck(PublicationRelationId, get_publication_oid(statement->pubname, false), GetUserId()))
        return false;
    check_only_schemas(statement->pubobjects);
    caller = become_superuser();
    run_for_superuser(utility);
    resume(caller);
    return true;
}

bool
publish_for_owner(Utility *utility)
{
    NodeTag type = utility->planned->utilityStmt->type;

    if ((type != T_CreatePublicationStmt && type != T_AlterPublicationStmt) || !is_logical() || !is_owner())
        return false;
    return type == T_CreatePublicationStmt ? create_publication(utility) : alter_publication(utility);
}
