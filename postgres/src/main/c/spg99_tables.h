/* Finds the hash tables that PostgreSQL keeps in static variables. */
#ifndef SPG99_TABLES_H
#define SPG99_TABLES_H

#include <string.h>

#include "spg99_postgres.h"

/* A private hash table has a memory context of its own. The context points to the name, which follows the table. */
static inline HTAB *
find_table(const MemoryContextData *parent, const char *name)
{
    for (MemoryContextData *child = parent->firstchild; child != NULL; child = child->nextchild)
    {
        if (strcmp(child->name, "dynahash") == 0 && child->ident != NULL && strcmp(child->ident, name) == 0)
        {
            HTAB *table = (HTAB *) (child->ident - sizeof(HTAB));

            return table->tabname == child->ident && table->hcxt == child ? table : NULL;
        }
    }
    return NULL;
}

/* Its entries are SeqTableData. It is null until the backend has used a sequence. */
static inline HTAB *
sequence_table(void)
{
    return find_table(TopMemoryContext, "Sequence values");
}

#endif
