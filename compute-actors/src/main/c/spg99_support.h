/* Small helpers for PostgreSQL's nodes, lists and catalogs that several libraries use. */
#ifndef SPG99_SUPPORT_H
#define SPG99_SUPPORT_H

#include "spg99_postgres.h"

/* A node as the kind that its tag says it is. */
#define AS(kind, node) ((kind *) (node))

#define LENGTH(array) (sizeof(array) / sizeof((array)[0]))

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

#endif
