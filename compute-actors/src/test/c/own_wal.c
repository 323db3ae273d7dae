/* A library that registers a WAL resource manager, as ParadeDB's pg_search does. */
#include "spg99_postgres.h"

PG_MODULE_MAGIC;

extern void RegisterCustomRmgr(uint8_t id, const RmgrData *manager);

static const RmgrData manager = {.rm_name = "own_wal"};

void
_PG_init(void)
{
    RegisterCustomRmgr(RM_MAX_CUSTOM_ID, &manager);
}
