/*
 * Before version 0.8.2, pgvector overflows a buffer when it builds an HNSW index with parallel workers (CVE-2026-3172).
 * It asks the planner how many workers it may use, so this file makes the answer zero. No parameter could do that,
 * because every user can change max_parallel_maintenance_workers. Pgvector.java reports the same rule to operators.
 */
#include <stdio.h>

#include "owner.h"

static get_relation_info_hook_type next_relation_info;

/* The control file has the version of the library. The extension in a database can be older. */
static bool
is_pgvector_fixed(void)
{
    char path[MAXPGPATH];
    char line[1024];
    int major = 0;
    int minor = 0;
    int patch = 0;
    FILE *control = control_file_of("vector", path) ? fopen(path, "re") : NULL;

    if (control == NULL)
        return false;
    while (fgets(line, sizeof(line), control) != NULL)
        if (sscanf(line, " default_version = '%4d.%4d.%4d", &major, &minor, &patch) > 0)
            break;
    fclose(control);
    return major > 0 || minor > 8 || (minor == 8 && patch >= 2);
}

/* The list includes an index that is being built. */
static bool
has_hnsw_index(Oid relation)
{
    Oid hnsw = get_am_oid("hnsw", true);
    Relation table;
    List *indexes;

    if (hnsw == 0)
        return false;
    table = relation_open(relation, NoLock);
    indexes = RelationGetIndexList(table);
    relation_close(table, NoLock);
    for (int i = 0; i < length_of(indexes); i++)
        if (get_rel_relam(indexes->elements[i].oid_value) == hnsw)
            return true;
    return false;
}

/*
 * PostgreSQL builds each index as a restricted operation, and plans its workers as if the table were a parent. It does
 * not say which index it builds, so the table's other indexes get no workers either.
 */
static void
limit_workers(PlannerInfo *root, Oid relation, bool is_parent, RelOptInfo *info)
{
    Oid user;
    int context;

    if (next_relation_info)
        next_relation_info(root, relation, is_parent, info);
    GetUserIdAndSecContext(&user, &context);
    if (is_parent && (context & SECURITY_RESTRICTED_OPERATION) != 0 && has_hnsw_index(relation) && !is_pgvector_fixed())
        info->rel_parallel_workers = 0;
}

void
watch_index_builds(void)
{
    next_relation_info = get_relation_info_hook;
    get_relation_info_hook = limit_workers;
}
