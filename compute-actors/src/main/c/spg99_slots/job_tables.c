/*
 * Keeps two tables of our pg_cron out of publications.
 *
 * The real pg_cron lacks them, so a stock server could not subscribe to all tables. They cannot be unlogged, because they
 * say which due times have run. PostgreSQL has no other way to leave a table out.
 */
#include "slots.h"
#include "spg99_builtins.h"

/* A column of pg_get_publication_tables(). */
#define RELID 2

static PGFunction original;

bool
is_private_job_table(Oid table)
{
    char *name = get_rel_name(table);
    bool has_name;
    Oid extension;

    if (name == NULL)
        return false;
    has_name = strcmp(name, "job_plan") == 0 || strcmp(name, "job_change") == 0;
    /* A plugin asks for each change of a transaction. */
    pfree(name);
    extension = has_name ? getExtensionOfObject(RelationRelationId, table) : 0;
    return extension != 0 && extension == get_extension_oid("pg_cron", true);
}

/* Each call of the original returns one row, or 0 after the last one. */
static Datum
next_published_table(FunctionCallInfo call)
{
    Datum row;
    bool is_null;

    do
        row = original(call);
    while (row != 0 && is_private_job_table((Oid) GetAttributeByNum((HeapTupleHeader) row, RELID, &is_null)));
    return row;
}

void
hide_private_job_tables(void)
{
    original = replace_builtin(F_PG_GET_PUBLICATION_TABLES, next_published_table);
}
