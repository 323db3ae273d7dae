/* Converts between the paths of relation files and the keys of their entries. */
#include <stdio.h>
#include <string.h>

#include "readthrough.h"

static bool parse_number(const char **text, uint32_t *number)
{
    uint64_t value = 0;
    const char *p = *text;

    while (*p >= '0' && *p <= '9' && value <= UINT32_MAX)
        value = value * 10 + (uint64_t) (*p++ - '0');
    if (p == *text || value > UINT32_MAX)
        return false;
    *number = (uint32_t) value;
    *text = p;
    return true;
}

/* Parses base/<database> or global. The paths are relative, because PostgreSQL runs in its data directory. */
bool parse_directory(const char *path, uint32_t *database, const char **rest)
{
    if (strncmp(path, "base/", 5) == 0)
    {
        path += 5;
        if (!parse_number(&path, database))
            return false;
    }
    else if (strncmp(path, "global", 6) == 0)
    {
        path += 6;
        *database = 0;
    }
    else
        return false;
    *rest = path;
    return true;
}

/* <relfilenumber>[_fsm|_vm|_init][.<segment>]; temporary relations have other names. */
bool parse_relation(const char *path, struct entry *key)
{
    static const char *const forks[] = {"_fsm", "_vm", "_init"};
    uint32_t fork = 0;
    uint32_t segment = 0;

    if (!parse_directory(path, &key->database, &path) || *path++ != '/' || !parse_number(&path, &key->relation))
        return false;
    for (uint32_t i = 0; i < 3; i++)
    {
        size_t length = strlen(forks[i]);

        if (strncmp(path, forks[i], length) == 0)
        {
            fork = i + 1;
            path += length;
            break;
        }
    }
    if (*path == '.')
    {
        path++;
        if (!parse_number(&path, &segment) || segment >= 1u << 24)
            return false;
    }
    key->fork_segment = fork << 24 | segment;
    return *path == '\0';
}

/* Relative to the data directory. */
void name_of(const struct entry *entry, char *name)
{
    static const char *const forks[] = {"", "_fsm", "_vm", "_init"};
    int length;

    if (entry->database == 0)
        length = snprintf(name, NAME_BYTES, "global/%u", entry->relation);
    else
        length = snprintf(name, NAME_BYTES, "base/%u/%u", entry->database, entry->relation);
    length += snprintf(name + length, NAME_BYTES - (size_t) length, "%s", forks[entry->fork_segment >> 24 & 3]);
    if ((entry->fork_segment & 0xFFFFFF) != 0)
        snprintf(name + length, NAME_BYTES - (size_t) length, ".%u", entry->fork_segment & 0xFFFFFF);
}
