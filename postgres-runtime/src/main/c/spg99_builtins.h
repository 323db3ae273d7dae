/*
 * Replaces a built-in function of PostgreSQL.
 *
 * No hook sees the arguments of such a function, and PostgreSQL finds it without reading pg_proc. So the postmaster
 * replaces its entry in the table of built-in functions. That covers every way in which SQL can call it.
 */
#ifndef SPG99_BUILTINS_H
#define SPG99_BUILTINS_H

#include <sys/mman.h>
#include <unistd.h>

#include "spg99_postgres.h"

static inline bool
protect_page_of(const void *address, int protection)
{
    uintptr_t size = (uintptr_t) sysconf(_SC_PAGESIZE);

    return mprotect((void *) ((uintptr_t) address & -size), size, protection) == 0;
}

/* Returns the function that was there. */
static inline PGFunction
replace_builtin(Oid oid, PGFunction replacement)
{
    /* The pointer is volatile, because a compiler may drop a write to an object that it knows to be constant. */
    FmgrBuiltin *volatile entry = (FmgrBuiltin *) &fmgr_builtins[fmgr_builtin_oid_index[oid]];
    PGFunction original = entry->func;
    bool replaced = entry->foid == oid && protect_page_of(&entry->func, PROT_READ | PROT_WRITE);

    if (replaced)
    {
        entry->func = replacement;
        replaced = protect_page_of(&entry->func, PROT_READ);
    }
    if (!replaced && errstart(ERROR, NULL))
    {
        errmsg_internal("cannot replace the built-in function with OID %u", oid);
        errfinish(__FILE__, __LINE__, __func__);
    }
    return original;
}

#endif
