/* Converts between the paths of relation files or SLRU segments and the keys of their entries. */
#include <stdio.h>
#include <string.h>

#include "readthrough.h"

/* Each directory counts as a database, with the OIDs of io.spg99.snapshot.readthrough.Slru. */
static const char *const slrus[] = {"pg_multixact/offsets", "pg_xact", "pg_multixact/members"};

#define FIRST_SLRU 9000u
#define SLRUS (sizeof(slrus) / sizeof(slrus[0]))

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

bool is_slru(uint32_t database)
{
    return database - FIRST_SLRU < SLRUS;
}

bool parse_slru_directory(const char *path, uint32_t *database, const char **rest)
{
    for (uint32_t i = 0; i < SLRUS; i++)
    {
        size_t length = strlen(slrus[i]);

        if (strncmp(path, slrus[i], length) == 0)
        {
            *database = FIRST_SLRU + i;
            *rest = path + length;
            return true;
        }
    }
    return false;
}

/* A segment's name is its number in four hexadecimal digits, or in up to six if it needs them. */
bool parse_slru_segment(const char *path, struct entry *key)
{
    size_t digits;

    if (!parse_slru_directory(path, &key->database, &path) || *path++ != '/')
        return false;
    digits = strspn(path, "0123456789ABCDEF");
    if (path[digits] != '\0' || digits < 4 || digits > 6 || (digits > 4 && path[0] == '0'))
        return false;
    key->fork_segment = 0;
    for (key->relation = 0; *path != '\0'; path++)
        key->relation = key->relation * 16 + (uint32_t) (*path <= '9' ? *path - '0' : *path - 'A' + 10);
    return true;
}

/* Relative to the data directory. */
void name_of(const struct entry *entry, char *name)
{
    static const char *const forks[] = {"", "_fsm", "_vm", "_init"};
    int length;

    if (is_slru(entry->database))
        length = snprintf(name, NAME_BYTES, "%s/%04X", slrus[entry->database - FIRST_SLRU], entry->relation);
    else if (entry->database == 0)
        length = snprintf(name, NAME_BYTES, "global/%u", entry->relation);
    else
        length = snprintf(name, NAME_BYTES, "base/%u/%u", entry->database, entry->relation);
    length += snprintf(name + length, NAME_BYTES - (size_t) length, "%s", forks[entry->fork_segment >> 24 & 3]);
    if ((entry->fork_segment & 0xFFFFFF) != 0)
        snprintf(name + length, NAME_BYTES - (size_t) length, ".%u", entry->fork_segment & 0xFFFFFF);
}
