/* The refusals that replication commands and SQL functions share. */
#include <unistd.h>

#include "slots.h"

#define PLATFORM "spg99_"
#define PLUGINS "output_plugin_libraries"

/* The rest of max_replication_slots stays free for the platform. Without it, a Safekeeper could not connect again. */
#define MAX_SLOTS 16

void
fail(const char *reason)
{
    if (errstart(ERROR, NULL))
    {
        errmsg_internal("spg99_slots: %s", reason);
        errfinish(__FILE__, __LINE__, __func__);
    }
}

void
refuse(const char *what, const char *hint)
{
    if (errstart(ERROR, NULL))
    {
        errcode(ERRCODE_INSUFFICIENT_PRIVILEGE);
        errmsg_internal("permission denied to %s", what);
        errhint("%s", hint);
        errfinish(__FILE__, __LINE__, __func__);
    }
}

void
refuse_physical(void)
{
    refuse("use physical replication", "Use a logical slot, a read replica or pg_dump.");
}

/* A Safekeeper can stream only while it holds a temporary slot with its ID, or with its ID and a suffix. */
static bool
is_of_safekeeper(const char *name)
{
    return strncmp(name, "sk", 2) == 0 && name[2] >= '1' && name[2] <= '3' && (name[3] == '\0' || name[3] == '_');
}

bool
is_platform_slot(const char *name)
{
    return strncmp(name, PLATFORM, strlen(PLATFORM)) == 0 || is_of_safekeeper(name);
}

void
check_slot_name(const char *name)
{
    if (is_platform_slot(name))
        refuse("use this slot name",
               "The names sk1, sk2 and sk3 are the platform's, and so are the prefixes sk1_, sk2_, sk3_ and " PLATFORM ".");
}

void
check_number_of_slots(int coming)
{
    int slots;
    int active;

    ReplicationSlotsCountDBSlots(MyDatabaseId, &slots, &active);
    if (slots + coming > MAX_SLOTS && errstart(ERROR, NULL))
    {
        errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED);
        errmsg_internal("a database can have at most %d logical replication slots", MAX_SLOTS);
        errhint("Drop a slot that is not used any more.");
        errfinish(__FILE__, __LINE__, __func__);
    }
}

/* SlotLibrary.java gives this library the same names. Any other name, such as a path, would bypass plugin.c. */
void
check_plugin(const char *name)
{
    if (strcmp(name, "pgoutput") != 0 && strcmp(name, "test_decoding") != 0 &&
        (strcmp(name, "wal2json") != 0 || access(psprintf("%s/wal2json.so", pkglib_path), F_OK) != 0))
        refuse("use this output plugin",
               "The available plugins are pgoutput, test_decoding, and wal2json if the operator has installed it.");
}

/* Only newer minor releases have this parameter, so postgresql.conf cannot set it. */
void
allow_plugins(void)
{
    if (GetConfigOption(PLUGINS, true, false) != NULL)
        SetConfigOption(PLUGINS, "pgoutput, test_decoding, wal2json", PGC_POSTMASTER, PGC_S_OVERRIDE);
}
