/* The refusals that replication commands and SQL functions share. */
#include "slots.h"

#define PLATFORM "spg99"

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

void
check_slot_name(const char *name)
{
    if (strncmp(name, PLATFORM, strlen(PLATFORM)) == 0)
        refuse("use a slot whose name begins with \"" PLATFORM "\"", "These slots are the platform's.");
}

/* SlotLibrary.java gives this library the same names. Any other name, such as a path, would bypass plugin.c. */
void
check_plugin(const char *name)
{
    if (strcmp(name, "pgoutput") != 0 && strcmp(name, "test_decoding") != 0)
        refuse("use this output plugin", "The available plugins are pgoutput and test_decoding.");
}
