/*
 * Makes one VACUUM enough for a table to take rows again at the storage limit.
 *
 * VACUUM deletes the empty pages of a B-tree or GiST index, but a running scan may still visit them. So PostgreSQL
 * reuses them only after a later transaction has ended and another VACUUM has seen them. Until then an index on an
 * ascending key must grow for new rows, which the limit refuses. In a database that is nearly full, a VACUUM is therefore
 * followed by such a transaction and a second VACUUM, which skips the pages of the table that the first has cleaned.
 */
#include <string.h>

#include "limits.h"

/* These options ask for work or output that the first VACUUM has delivered. */
static bool
is_needed_once(const char *option)
{
    return strcmp(option, "analyze") == 0 || strcmp(option, "disable_page_skipping") == 0 ||
           strcmp(option, "freeze") == 0 || strcmp(option, "verbose") == 0;
}

/*
 * Returns NULL if the statement needs no second VACUUM. Call this before the statement runs: afterwards, the current
 * memory context is that of a transaction, which the second VACUUM ends.
 */
VacuumStmt *
plan_second_vacuum(const Node *statement)
{
    VacuumStmt *second;
    const List *options;

    if (statement->type != T_VacuumStmt || !((const VacuumStmt *) statement)->is_vacuumcmd ||
        limits->storage_bytes == 0)
        return NULL;
    second = copyObjectImpl(statement);
    options = second->options;
    second->options = NULL;
    for (int i = 0; options != NULL && i < options->length; i++)
    {
        DefElem *option = options->elements[i].ptr_value;

        /* VACUUM FULL builds new indexes. */
        if (strcmp(option->defname, "full") == 0 && defGetBoolean(option))
            return NULL;
        if (!is_needed_once(option->defname))
            second->options = lappend(second->options, option);
    }
    /* PostgreSQL accepts a list of columns only with ANALYZE. */
    for (int i = 0; second->rels != NULL && i < second->rels->length; i++)
        ((VacuumRelation *) second->rels->elements[i].ptr_value)->va_cols = NULL;
    return second;
}

void
run_second_vacuum(VacuumStmt *second)
{
    if (second == NULL || !is_nearly_full())
        return;
    /* Only a transaction with an ID counts as a later one. VACUUM begins by committing it. */
    GetTopTransactionId();
    ExecVacuum(NULL, second, true);
}
