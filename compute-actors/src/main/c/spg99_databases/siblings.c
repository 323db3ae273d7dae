/* Keeps the list of siblings for the length of one statement, which may look at each of them several times. */
#include <stdio.h>
#include <stdlib.h>

#include "databases.h"

#define FIELDS_OF_SIBLING 6

/* What the JSON adds to the text of each row. */
#define OWNER_BYTES sizeof(",{\"datdba\":4294967295,")

/* The list begins like this if this database is a template. */
#define OWN_TEMPLATE "[{\"datistemplate\":true"

/* One allocation holds the array and, after it, the texts. It is NULL before the first list. */
static Sibling *siblings;
static int count;
static const char *as_json;
static TimestampTz statement_start;
static Oid listed_for;

/* A query looks at the siblings in their order, so each search begins where the last one ended. */
static int last_found;

bool
is_tenant(Oid role)
{
    return role != 0 && role == tenant_user();
}

static int
count_fields(Fields fields)
{
    int found = 0;

    for (size_t i = 0; i < fields.length; i++)
        found += fields.bytes[i] == '\0';
    return found;
}

/* The sibling's own OID stands for an owner that this database lacks. pg_get_userbyid and a join with pg_roles find it. */
static Oid
owner_of(const Sibling *sibling)
{
    Oid role = sibling->owner[0] == '\0' ? tenant_user() : get_role_oid(sibling->owner, true);

    return role != 0 ? role : sibling->oid;
}

static void
keep(Fields answer)
{
    int listed = count_fields(answer) / FIELDS_OF_SIBLING;
    size_t json_bytes = answer.length + (listed + 1) * OWNER_BYTES;
    Sibling *kept = MemoryContextAlloc(TopMemoryContext, listed * sizeof(Sibling) + answer.length + json_bytes);
    Fields fields = {memcpy(kept + listed, answer.bytes, answer.length), answer.length};
    char *json = fields.bytes + answer.length;

    if (siblings != NULL)
        pfree(siblings);
    siblings = kept;
    count = listed;
    last_found = 0;
    as_json = json;
    json += sprintf(json, "[%s", next_field(&fields));
    for (int i = 0; i < count; i++)
    {
        siblings[i].oid = (Oid) strtoul(next_field(&fields), NULL, 10);
        siblings[i].name = next_field(&fields);
        siblings[i].bytes = strtoll(next_field(&fields), NULL, 10);
        siblings[i].managed = strcmp(next_field(&fields), "true") == 0;
        siblings[i].owner = next_field(&fields);
        json += sprintf(json, ",{\"datdba\":%u,%s", owner_of(&siblings[i]), next_field(&fields));
    }
    strcpy(json, "]");
}

/* Returns false if the current user has no siblings to see. */
static bool
load(void)
{
    if (!is_tenant(GetUserId()) && role_sharing() < SHARES_SOME_ROLES)
        return false;
    if (listed_for != GetUserId() || statement_start != GetCurrentStatementStartTimestamp())
    {
        listed_for = 0;
        keep(ask_platform(new_request("list", "")));
        listed_for = GetUserId();
        statement_start = GetCurrentStatementStartTimestamp();
    }
    return true;
}

static const Sibling *
find(Oid oid, const char *name)
{
    if (!load())
        return NULL;
    for (int i = 0; i < count; i++)
    {
        int at = (last_found + i) % count;

        if (name != NULL ? strcmp(siblings[at].name, name) == 0 : siblings[at].oid == oid)
            return &siblings[last_found = at];
    }
    return NULL;
}

const Sibling *
sibling_named(const char *name)
{
    return get_database_oid(name, true) != 0 ? NULL : find(0, name);
}

const Sibling *
sibling_with_oid(Oid oid)
{
    return oid < FIRST_SIBLING_OID ? NULL : find(oid, NULL);
}

bool
is_own_database_template(void)
{
    return load() && strncmp(as_json, OWN_TEMPLATE, strlen(OWN_TEMPLATE)) == 0;
}

/* The empty object stands for this database, with the values of its own row. */
static const char *
show_list(void)
{
    return load() ? as_json : "[{}]";
}

void
define_list_parameter(void)
{
    static char *unused;

    DefineCustomStringVariable(LIST_PARAMETER, "Lists the other databases of the tenant.", NULL, &unused, "",
                               PGC_INTERNAL, GUC_NO_SHOW_ALL, NULL, NULL, show_list);
}
