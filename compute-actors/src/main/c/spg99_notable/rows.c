/*
 * Finds the tables in which a transaction has deleted or updated many rows, or all of them.
 *
 * The counts are those that PostgreSQL keeps for pg_stat_xact_user_tables. So they cost a statement nothing, they cover
 * MERGE, CTEs, functions and cascading foreign keys, and they leave out subtransactions that were rolled back. The
 * executor's hook only marks the tables of the few statements about which the counts do not tell enough.
 */
#include <stdlib.h>

#include "notable.h"

#define MANY_ROWS 100
#define MOST_MARKS 1024

#define DELETED_ALL 1
#define UPDATED_ALL 2
#define MOVED 4 /* an update may have moved rows to another partition, which counts as a delete and an insert */

typedef struct
{
    Oid table;
    int flags;
    SubTransactionId subtransaction;
} Mark;

/* What the transaction did to a table with all its partitions. */
typedef struct
{
    Oid table;
    int flags;
    int64_t inserted;
    int64_t updated;
    int64_t deleted;
} Counts;

static Mark marks[MOST_MARKS];
static int mark_count;

static int
flags_of(Oid table)
{
    int flags = 0;

    for (int i = 0; i < mark_count; i++)
        if (marks[i].table == table)
            flags |= marks[i].flags;
    return flags;
}

/* Whether a plan has no condition on the rows that it returns, as for a statement without a WHERE clause. */
static bool
is_unfiltered(const Plan *plan)
{
    if (plan == NULL || plan->qual != NULL)
        return false;
    switch (plan->type)
    {
        case T_SeqScan:
            return true;
        case T_Result:
        case T_Material:
            return is_unfiltered(plan->lefttree);
        case T_NestLoop:
            return ((const Join *) plan)->joinqual == NULL && is_unfiltered(plan->lefttree) &&
                   is_unfiltered(plan->righttree);
        case T_Append:
        {
            const List *parts = ((const Append *) plan)->appendplans;

            for (int i = 0; i < length_of(parts); i++)
                if (!is_unfiltered(parts->elements[i].ptr_value))
                    return false;
            return true;
        }
        default:
            return false;
    }
}

static void
mark_tables(const EState *executor, const ModifyTableState *state)
{
    const ModifyTable *plan = (const ModifyTable *) state->ps.plan;
    int flags = plan->partColsUpdated ? MOVED : 0;

    if ((plan->operation == CMD_DELETE || plan->operation == CMD_UPDATE) && is_unfiltered(plan->plan.lefttree))
        flags |= plan->operation == CMD_DELETE ? DELETED_ALL : UPDATED_ALL;
    /* EXPLAIN ends a plan that it has not run. */
    if (flags == 0 || !state->mt_done)
        return;
    for (int i = 0; i < length_of(plan->resultRelations) && mark_count < MOST_MARKS; i++)
    {
        Relation table = executor->es_relations[plan->resultRelations->elements[i].int_value - 1];

        if (table != NULL && (flags_of(table->rd_id) & flags) != flags)
            marks[mark_count++] = (Mark) {table->rd_id, flags, GetCurrentSubTransactionId()};
    }
}

void
rows_note(const QueryDesc *execution)
{
    const EState *executor = execution->estate;
    const List *ctes = executor->es_auxmodifytables;

    if (execution->planstate->type == T_ModifyTableState && executor->es_processed > 0)
        mark_tables(executor, (const ModifyTableState *) execution->planstate);
    for (int i = 0; i < length_of(ctes); i++)
        mark_tables(executor, ctes->elements[i].ptr_value);
}

void
rows_forget(SubTransactionId from)
{
    while (mark_count > 0 && marks[mark_count - 1].subtransaction >= from)
        mark_count--;
}

static int
by_table(const void *one, const void *other)
{
    Oid first = ((const Counts *) one)->table;
    Oid second = ((const Counts *) other)->table;

    return (first > second) - (first < second);
}

/* pg_largeobject_metadata has one row for each large object, and those are the user's data. */
static bool
has_user_data(Oid table)
{
    return table >= FirstNormalObjectId || table == LargeObjectMetadataRelationId;
}

/* Fills "all" with the counts of the user's tables, those of a partition under its root, and returns their number. */
static int
collect(const PgStat_TableXactStatus *first, Counts *all)
{
    int count = 0;

    for (const PgStat_TableXactStatus *each = first; each != NULL; each = each->next)
    {
        Oid table = each->parent->id;
        RelationFacts facts;
        List *ancestors;

        if (!has_user_data(table) || !look_up_relation(table, &facts) || facts.kind != RELKIND_RELATION)
            continue;
        ancestors = facts.is_partition ? get_partition_ancestors(table) : NULL;
        all[count++] = (Counts) {ancestors == NULL ? table : ancestors->elements[ancestors->length - 1].oid_value,
                                 flags_of(table), each->tuples_inserted, each->tuples_updated, each->tuples_deleted};
    }
    qsort(all, count, sizeof(Counts), by_table);
    return count;
}

static void
report(Changes *changes, Kind kind, Oid table, int64_t rows, bool all_rows)
{
    RelationFacts facts;

    if (rows >= (all_rows ? 1 : MANY_ROWS) && look_up_relation(table, &facts))
        add_change(changes, (Change) {kind, facts.name, rows});
}

static void
report_table(Changes *changes, Counts sum)
{
    int64_t moved = (sum.flags & MOVED) == 0 ? 0 : sum.deleted < sum.inserted ? sum.deleted : sum.inserted;

    report(changes, DELETE, sum.table, sum.deleted - moved, sum.flags & DELETED_ALL);
    report(changes, UPDATE, sum.table, sum.updated + moved, sum.flags & UPDATED_ALL);
}

void
rows_report(Changes *changes)
{
    const PgStat_TableXactStatus *first = pgstat_get_xact_stack_level(1)->first;
    int64_t rows = 0;
    int count = 0;
    Counts *all;

    for (const PgStat_TableXactStatus *each = first; each != NULL; each = each->next, count++)
        if (has_user_data(each->parent->id))
            rows += each->tuples_updated + each->tuples_deleted;
    /* An ordinary transaction returns here, and has read no catalog. */
    if (rows < (mark_count == 0 ? MANY_ROWS : 1))
        return;
    all = palloc(count * sizeof(Counts));
    count = collect(first, all);
    for (int i = 0; i < count;)
    {
        Counts sum = {.table = all[i].table};

        for (; i < count && all[i].table == sum.table; i++)
        {
            sum.flags |= all[i].flags;
            sum.inserted += all[i].inserted;
            sum.updated += all[i].updated;
            sum.deleted += all[i].deleted;
        }
        report_table(changes, sum);
    }
}
