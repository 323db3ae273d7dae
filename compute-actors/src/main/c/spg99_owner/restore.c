/*
 * Statements of pg_dump and pg_dumpall files that PostgreSQL allows only to a superuser, although they give the owner
 * no new rights.
 *
 * No statement runs with a superuser's rights. Each function here either removes a clause that has no effect, or checks
 * the user's rights and makes the one change that needs a superuser. PostgreSQL then runs the statement as the user:
 * it fires event triggers, makes its other checks, and finds that change done. An error rolls both back.
 */
#include "owner.h"

/*** Roles ***/

static bool
denies_privileged_attribute(const DefElem *option)
{
    static const char *const attributes[] = {"superuser", "createdb", "isreplication", "bypassrls"};

    /* A role that has this attribute can take it away, too. */
    if (strcmp(option->defname, "isreplication") == 0 && has_rolreplication(GetUserId()))
        return false;
    for (size_t i = 0; i < LENGTH(attributes); i++)
        if (strcmp(option->defname, attributes[i]) == 0)
            return !AS(Boolean, option->arg)->boolval;
    return false;
}

/* NOSUPERUSER and the like change nothing: no role that a tenant administers has these attributes. */
static void
omit_denied_attributes(Utility *utility)
{
    AlterRoleStmt *statement = AS(AlterRoleStmt, writable_statement(utility));
    List *kept = NULL;
    Oid role;

    for (int i = 0; i < length_of(statement->options); i++)
        if (!denies_privileged_attribute(element_of(statement->options, i)))
            kept = lappend(kept, element_of(statement->options, i));
    if (length_of(kept) == length_of(statement->options))
        return;
    role = get_rolespec_oid(statement->role, false);
    if (has_createrole_privilege(GetUserId()) && is_admin_of_role(GetUserId(), role))
        statement->options = kept;
}

static bool
can_be_grantor(const GrantRoleStmt *statement)
{
    Oid grantor = get_rolespec_oid(statement->grantor, true);

    if (grantor == 0 || !has_privs_of_role(GetUserId(), grantor))
        return false;
    for (int i = 0; i < length_of(statement->granted_roles); i++)
    {
        const char *name = AS(AccessPriv, element_of(statement->granted_roles, i))->priv_name;

        if (name != NULL && select_best_admin(grantor, get_role_oid(name, false)) != grantor)
            return false;
    }
    return true;
}

/* pg_dumpall names the other server's superuser as the grantor. Without the clause, the user needs the ADMIN option. */
static void
omit_foreign_grantor(Utility *utility)
{
    const GrantRoleStmt *statement = AS(GrantRoleStmt, utility->planned->utilityStmt);

    if (!statement->is_grant || statement->grantor == NULL || !is_owner() || can_be_grantor(statement))
        return;
    AS(GrantRoleStmt, writable_statement(utility))->grantor = NULL;
    if (errstart(NOTICE, NULL))
    {
        errmsg_internal("GRANTED BY is ignored, because that role cannot make this grant here");
        errfinish(__FILE__, __LINE__, __func__);
    }
}

/*** Triggers ***/

/*
 * ENABLE and DISABLE TRIGGER ALL include the triggers of foreign keys. A user who may set session_replication_role can
 * bypass those anyway.
 */
static void
switch_all_triggers(Utility *utility, int index)
{
    AlterTableStmt *statement = AS(AlterTableStmt, writable_statement(utility));
    AlterTableCmd *command = element_of(statement->cmds, index);
    bool enable = command->subtype == AT_EnableTrigAll;
    LOCKMODE lock = AlterTableGetLockLevel(statement->cmds);
    Oid oid = AlterTableLookupRelation(statement, lock); /* checks that the user owns the table */
    Relation table;
    Identity caller;

    if (oid == 0)
        return;
    table = relation_open(oid, NoLock);
    caller = become_superuser();
    EnableDisableTrigger(table, NULL, 0, enable ? TRIGGER_FIRES_ON_ORIGIN : TRIGGER_DISABLED, false,
                         statement->relation->inh, lock);
    resume(caller);
    relation_close(table, NoLock);
    command->subtype = enable ? AT_EnableTrigUser : AT_DisableTrigUser;
}

/*** Owners ***/

/*
 * PostgreSQL wants the new owner to have the privilege to create the object, and a dump grants that last, if at all.
 * This tells whether the user could grant it, change the owner and revoke it again.
 */
static bool
could_lend_privilege(const ObjectAddress *object, Oid new_owner)
{
    Oid schema = get_object_namespace(object);

    if (schema == 0)
        return is_owner(); /* a publication or a foreign server */
    return object_aclcheck(NamespaceRelationId, schema, new_owner, ACL_CREATE) != ACLCHECK_OK &&
           object_ownercheck(NamespaceRelationId, schema, GetUserId());
}

static bool
may_change_owner(const ObjectAddress *object, Oid new_owner)
{
    Oid user = GetUserId();

    return could_lend_privilege(object, new_owner) && object_ownercheck(object->classId, object->objectId, user) &&
           member_can_set_role(user, new_owner) && has_privs_of_role(user, new_owner);
}

static void
change_owner(const ObjectAddress *object, const RoleSpec *role)
{
    Oid new_owner = get_rolespec_oid(role, false);
    Identity caller;

    if (object->objectId == 0 || !may_change_owner(object, new_owner))
        return;
    caller = become_superuser();
    if (object->classId == RelationRelationId)
        ATExecChangeOwner(object->objectId, new_owner, false, AccessExclusiveLock);
    else if (object->classId == TypeRelationId)
        AlterTypeOwner_oid(object->objectId, new_owner, true);
    else if (object->classId == PublicationRelationId)
        AlterPublicationOwner_oid(object->objectId, new_owner);
    else if (object->classId == ForeignServerRelationId)
        AlterForeignServerOwner_oid(object->objectId, new_owner);
    else
        AlterObjectOwner_internal(object->classId, object->objectId, new_owner);
    resume(caller);
}

static void
change_owner_of_object(const AlterOwnerStmt *statement)
{
    Node *name = statement->object;
    ObjectAddress object;
    Relation none;

    switch (statement->objectType)
    {
        case OBJECT_DOMAIN:
        case OBJECT_TYPE:
            name = AS(Node, makeTypeNameFromNameList(AS(List, name)));
            break;
        case OBJECT_AGGREGATE:
        case OBJECT_COLLATION:
        case OBJECT_CONVERSION:
        case OBJECT_FOREIGN_SERVER:
        case OBJECT_FUNCTION:
        case OBJECT_OPERATOR:
        case OBJECT_PROCEDURE:
        case OBJECT_PUBLICATION:
        case OBJECT_ROUTINE:
        case OBJECT_STATISTIC_EXT:
        case OBJECT_TSCONFIGURATION:
        case OBJECT_TSDICTIONARY:
            break;
        default:
            return;
    }
    object = get_object_address(statement->objectType, name, &none, AccessExclusiveLock, false);
    change_owner(&object, statement->newowner);
}

static void
prepare_alter_table(Utility *utility)
{
    AlterTableStmt *statement = AS(AlterTableStmt, utility->planned->utilityStmt);

    for (int i = 0; i < length_of(statement->cmds); i++)
    {
        const AlterTableCmd *command = element_of(statement->cmds, i);

        if ((command->subtype == AT_EnableTrigAll || command->subtype == AT_DisableTrigAll) &&
            pg_parameter_aclcheck("session_replication_role", GetUserId(), ACL_SET) == ACLCHECK_OK)
            switch_all_triggers(utility, i);
        else if (command->subtype == AT_ChangeOwner && length_of(statement->cmds) == 1)
        {
            ObjectAddress table = {RelationRelationId, AlterTableLookupRelation(statement, AccessExclusiveLock), 0};

            change_owner(&table, command->newowner);
        }
    }
}

/*** Extensions ***/

/* A superuser owns the members of a trusted extension. The owner could have created it in the other schema. */
static void
move_extension(const AlterObjectSchemaStmt *statement)
{
    const char *name = AS(String, statement->object)->sval;
    Identity caller;

    if (!object_ownercheck(ExtensionRelationId, get_extension_oid(name, false), GetUserId()))
        return;
    LookupCreationNamespace(statement->newschema); /* checks that the user has CREATE on the schema */
    caller = become_superuser();
    AlterExtensionNamespace(name, statement->newschema, NULL);
    resume(caller);
}

/* Older dumps comment on plpgsql, which belongs to the platform. PostgreSQL would refuse that, so it is not asked. */
static bool
comment_on_extension(const CommentStmt *statement)
{
    Relation none;
    ObjectAddress extension =
        get_object_address(OBJECT_EXTENSION, statement->object, &none, ShareUpdateExclusiveLock, false);

    if (object_ownercheck(ExtensionRelationId, extension.objectId, GetUserId()))
        return false;
    CreateComments(extension.objectId, ExtensionRelationId, 0, statement->comment);
    CommandCounterIncrement();
    return true;
}

bool
prepare_for_owner(Utility *utility)
{
    const Node *statement = utility->planned->utilityStmt;

    if (XactReadOnly || IsInParallelMode())
        return false; /* PostgreSQL refuses all of these statements then. */
    switch (statement->type)
    {
        case T_AlterRoleStmt:
            omit_denied_attributes(utility);
            return false;
        case T_GrantRoleStmt:
            omit_foreign_grantor(utility);
            return false;
        case T_AlterTableStmt:
            prepare_alter_table(utility);
            return false;
        case T_AlterOwnerStmt:
            change_owner_of_object(AS(AlterOwnerStmt, statement));
            return false;
        case T_AlterObjectSchemaStmt:
            if (AS(AlterObjectSchemaStmt, statement)->objectType == OBJECT_EXTENSION && is_owner())
                move_extension(AS(AlterObjectSchemaStmt, statement));
            return false;
        case T_CommentStmt:
            return AS(CommentStmt, statement)->objtype == OBJECT_EXTENSION && is_owner() &&
                   comment_on_extension(AS(CommentStmt, statement));
        default:
            return false;
    }
}
