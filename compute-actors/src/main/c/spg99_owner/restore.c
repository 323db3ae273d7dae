/*
 * Statements of dumps and schema files that PostgreSQL would refuse, although they give the owner no new rights.
 *
 * No statement runs with a superuser's rights. Each function here either removes a clause that has no effect, or checks
 * the user's rights and makes the one change that needs a superuser. PostgreSQL then runs the statement as the user:
 * it fires event triggers, makes its other checks, and finds that change done. An error rolls both back.
 */
#include "owner.h"

/*** Roles ***/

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

/*** The extension and the schema spg99 ***/

/*
 * Rails and similar tools write every extension and schema that they find into their schema files. An older base image
 * lacks both, and a tenant may then have objects of its own with this name.
 */
#define PLATFORM_EXTENSION "spg99"

static bool
is_in_base_image(Oid object)
{
    return object != 0 && object < FirstNormalObjectId;
}

static bool
is_platform_extension(const char *name)
{
    return strcmp(name, PLATFORM_EXTENSION) == 0 && is_in_base_image(get_extension_oid(name, true));
}

/* CREATE SCHEMA AUTHORIZATION has no name. */
static bool
is_platform_schema(const char *name)
{
    return name != NULL && strcmp(name, PLATFORM_EXTENSION) == 0 && is_in_base_image(get_namespace_oid(name, true));
}

/* Such a file may begin with DROP SCHEMA IF EXISTS, so that it can be loaded twice. */
static void
keep_platform_schema(DropStmt *statement)
{
    List *others = NULL;

    for (int i = 0; i < length_of(statement->objects); i++)
    {
        String *name = element_of(statement->objects, i);

        if (!is_platform_schema(name->sval))
            others = lappend(others, name);
        else if (errstart(NOTICE, NULL))
        {
            errmsg_internal("schema \"%s\" belongs to the platform, skipping", name->sval);
            errfinish(__FILE__, __LINE__, __func__);
        }
    }
    statement->objects = others;
}

bool
prepare_for_owner(Utility *utility)
{
    const Node *statement = utility->planned->utilityStmt;

    if (XactReadOnly || IsInParallelMode())
        return false; /* PostgreSQL refuses all of these statements then. */
    switch (statement->type)
    {
        case T_CreateExtensionStmt:
            if (is_platform_extension(AS(CreateExtensionStmt, statement)->extname))
                AS(CreateExtensionStmt, writable_statement(utility))->if_not_exists = true;
            return false;
        case T_CreateSchemaStmt:
            if (is_platform_schema(AS(CreateSchemaStmt, statement)->schemaname) &&
                AS(CreateSchemaStmt, statement)->schemaElts == NULL)
                AS(CreateSchemaStmt, writable_statement(utility))->if_not_exists = true;
            return false;
        case T_DropStmt:
            if (AS(DropStmt, statement)->removeType == OBJECT_SCHEMA && AS(DropStmt, statement)->missing_ok)
                keep_platform_schema(AS(DropStmt, writable_statement(utility)));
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
