/*
 * Intercepts the calls that take a path, apart from open. PostgreSQL must find every listed file, although most are not
 * created yet. DROP DATABASE, pg_database_size and CREATE DATABASE ... STRATEGY = FILE_COPY read whole directories.
 */
#include <dirent.h>
#include <stdio.h>
#include <unistd.h>

#include "readthrough.h"

/* This process has created the directory of a database. */
static bool made_directory;

EXPORT int truncate(const char *path, off_t length)
{
    struct entry *entry;

    if (find_entry(path, &entry) != 0)
        return -1;
    if (entry != NULL && (materialise(entry) != 0 || before_truncate(entry, length) != 0))
        return -1;
    return LIBC(truncate)(path, length);
}
ALIAS(truncate64, truncate);

EXPORT int unlink(const char *path)
{
    struct entry *entry;

    if (find_entry(path, &entry) != 0)
        return -1;
    if (entry != NULL)
    {
        uint32_t absent = PLACE_ABSENT;

        if (cut_blocks(entry, 0) != 0)
            return -1;
        if (__atomic_compare_exchange_n(&entry->place, &absent, PLACE_GONE, false, __ATOMIC_ACQ_REL,
                                        __ATOMIC_ACQUIRE))
            return 0;
        if (materialise(entry) != 0) /* waits if another process is creating it */
            return -1;
    }
    if (LIBC(unlink)(path) != 0)
        return -1;
    return entry == NULL ? 0 : forget_entry(entry);
}

/* PostgreSQL does not rename relation files. If an extension does, the whole file is fetched first. */
EXPORT int rename(const char *from, const char *to)
{
    struct entry *source;
    struct entry *target;

    if (find_entry(from, &source) != 0 || find_entry(to, &target) != 0)
        return -1;
    if (source != NULL && (materialise(source) != 0 || ensure_blocks(source, 0, SEGMENT_BLOCKS) != 0))
        return -1;
    if ((source != NULL && forget_entry(source) != 0) || (target != NULL && forget_entry(target) != 0))
        return -1;
    return LIBC(rename)(from, to);
}

EXPORT int access(const char *path, int mode)
{
    return materialise_path(path) != 0 ? -1 : LIBC(access)(path, mode);
}

EXPORT int stat(const char *path, struct stat *result)
{
    return materialise_path(path) != 0 ? -1 : LIBC(stat)(path, result);
}
ALIAS(stat64, stat);

EXPORT int lstat(const char *path, struct stat *result)
{
    return materialise_path(path) != 0 ? -1 : LIBC(lstat)(path, result);
}
ALIAS(lstat64, lstat);

EXPORT int __xstat(int version, const char *path, struct stat *result);
EXPORT int __xstat(int version, const char *path, struct stat *result)
{
    return materialise_path(path) != 0 ? -1 : LIBC(xstat)(version, path, result);
}
ALIAS(__xstat64, __xstat);

EXPORT int __lxstat(int version, const char *path, struct stat *result);
EXPORT int __lxstat(int version, const char *path, struct stat *result)
{
    return materialise_path(path) != 0 ? -1 : LIBC(lxstat)(version, path, result);
}
ALIAS(__lxstat64, __lxstat);

/* Whether this is a directory of relations or of SLRU segments. */
static bool is_directory(const char *path, uint32_t *database)
{
    const char *rest;

    return enabled() && path != NULL &&
           (parse_directory(path, database, &rest) || parse_slru_directory(path, database, &rest)) &&
           (rest[0] == '\0' || (rest[0] == '/' && rest[1] == '\0'));
}

EXPORT int mkdir(const char *path, mode_t mode)
{
    uint32_t database;

    if (is_directory(path, &database))
        made_directory = true;
    return LIBC(mkdir)(path, mode);
}

/*
 * Creates all listed files of a directory before it is read, except in two processes, where that would make a start
 * slow. The postmaster only looks for leftover temporary relations. The startup process only looks for the init forks
 * of unlogged relations, which are on disk from the beginning. It does need the files when it replays a CREATE DATABASE
 * that copies them, and then it has created a directory first. An SLRU's directory is read only to truncate it.
 */
EXPORT DIR *opendir(const char *path)
{
    uint32_t database;
    bool looks_only = backend_type != NULL &&
                      (*backend_type == B_INVALID || (*backend_type == B_STARTUP && !made_directory));

    if (is_directory(path, &database) && (!looks_only || is_slru(database)))
    {
        uint32_t end;

        if (attach_map() != 0)
            return NULL;
        for (uint32_t i = entries_in(database, &end); i < end; i++)
        {
            if (materialise(&entries[i]) != 0)
                return NULL;
        }
    }
    return LIBC(opendir)(path);
}

EXPORT int rmdir(const char *path)
{
    uint32_t database;

    if (LIBC(rmdir)(path) != 0)
        return -1;
    if (is_directory(path, &database) && attach_map() == 0)
    {
        uint32_t end;

        for (uint32_t i = entries_in(database, &end); i < end; i++)
        {
            if (forget_entry(&entries[i]) != 0)
                return -1;
        }
        end = __atomic_load_n(&map->added, __ATOMIC_RELAXED);
        end = map->files + (end < map->room ? end : map->room);
        for (uint32_t i = map->files; i < end; i++)
        {
            if (place_of(&entries[i]) == PLACE_HERE && entries[i].database == database &&
                forget_entry(&entries[i]) != 0)
                return -1;
        }
    }
    return 0;
}
