/*
 * Replaces a built-in function of PostgreSQL.
 *
 * No hook sees the arguments of such a function, and PostgreSQL finds it without reading pg_proc. So the postmaster
 * replaces its entry in the table of built-in functions.
 *
 * Code that the JIT compiler makes would call the original by its symbol. It uses the table only for a function that
 * needs_fmgr_hook claims, so that hook claims the replaced ones. Other calls of a built-in function never ask it.
 */
#ifndef SPG99_BUILTINS_H
#define SPG99_BUILTINS_H

#include <sys/mman.h>
#include <unistd.h>

#include "spg99_postgres.h"

#define MOST_REPLACED_BUILTINS 32

/* Each source file that includes this one has a list and a hook of its own. */
static struct
{
    Oid oids[MOST_REPLACED_BUILTINS];
    int count;
    needs_fmgr_hook_type next_hook;
} replaced_builtins __attribute__((unused));

static inline bool
is_replaced_builtin(Oid function)
{
    for (int i = 0; i < replaced_builtins.count; i++)
        if (replaced_builtins.oids[i] == function)
            return true;
    return replaced_builtins.next_hook != NULL && replaced_builtins.next_hook(function);
}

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
    bool replaced = entry->foid == oid && replaced_builtins.count < MOST_REPLACED_BUILTINS &&
                    protect_page_of(&entry->func, PROT_READ | PROT_WRITE);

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
    if (replaced_builtins.count == 0)
    {
        replaced_builtins.next_hook = needs_fmgr_hook;
        needs_fmgr_hook = is_replaced_builtin;
    }
    replaced_builtins.oids[replaced_builtins.count++] = oid;
    return original;
}

#endif
