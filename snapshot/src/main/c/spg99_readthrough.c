/*
 * Read-through: relation files of which only some blocks are on the local disk.
 *
 * The library is preloaded (LD_PRELOAD) into the unmodified postgres. Each relation file that the presence map lists is
 * a sparse file of the right size, which is created at its first use. A read of a missing block waits until the agent
 * has written that block into the file. A write of a whole block needs no fetch. New relation files are added to the
 * map, so that the agent can evict their blocks once a snapshot has them. The map also lists segments of pg_xact and
 * pg_multixact (SLRUs), but new ones are not added. All other calls go to the C library.
 * docs/internals/storage.md describes the design.
 *
 * PostgreSQL's processes have one thread each, and their signal handlers do no file I/O. So the library's variables
 * need no locks, and fork copies them together with the descriptors. State that processes share is in the map, and
 * changes only by atomic operations.
 *
 * This file loads the library. The other parts are in the directory spg99_readthrough:
 *
 *    descriptor_calls.c  intercepts open, and the calls that take a descriptor
 *    path_calls.c        intercepts the other calls that take the path of a file or a directory
 *    reads.c             reads blocks of a tracked file
 *    read_ahead.c        recognizes scans, and asks for the blocks ahead of them
 *    writes.c            writes blocks of a tracked file
 *    agent.c             asks the agent for blocks
 *    presence_map.h      the format of the map
 *    files.c             finds and adds entries of the map, and creates their sparse files
 *    states.c            reads and changes the states of blocks
 *    paths.c             converts between paths and entries
 *    waiting.c           waits for other processes, with a time limit
 *    interrupts.c        ends a waiting read when its statement is cancelled
 *    wal_segment.c       leaves holes in a new WAL segment
 *    temporary_files.c   keeps temporary files from filling the disk
 */
#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "spg99_readthrough/readthrough.h"

struct libc libc;
char agent_directory[DIRECTORY_BYTES];
const BackendType *backend_type;
bool is_disk_divided;

#define FIND(name, symbol) (*(void **) &(name) = dlsym(RTLD_NEXT, symbol))

void find_libc(void)
{
    FIND(libc.openat, "openat");
    FIND(libc.close, "close");
    FIND(libc.dup, "dup");
    FIND(libc.dup2, "dup2");
    FIND(libc.read, "read");
    FIND(libc.pread, "pread");
    FIND(libc.preadv, "preadv");
    FIND(libc.write, "write");
    FIND(libc.pwrite, "pwrite");
    FIND(libc.pwritev, "pwritev");
    FIND(libc.ftruncate, "ftruncate");
    FIND(libc.truncate, "truncate");
    FIND(libc.posix_fadvise, "posix_fadvise");
    FIND(libc.unlink, "unlink");
    FIND(libc.rename, "rename");
    FIND(libc.access, "access");
    FIND(libc.mkdir, "mkdir");
    FIND(libc.rmdir, "rmdir");
    FIND(libc.opendir, "opendir");
    FIND(libc.stat, "stat");
    FIND(libc.lstat, "lstat");
    FIND(libc.xstat, "__xstat");
    FIND(libc.lxstat, "__lxstat");
    /* This one is last, because LIBC takes it as the sign that all are found. */
    FIND(libc.open, "open");
}

/*
 * PostgreSQL overwrites its environment with the process title, so the directory is copied here. The variables are then
 * removed, so that programs that PostgreSQL starts run without the library.
 */
__attribute__((constructor)) static void prepare(void)
{
    const char *given = getenv("SPG99_READTHROUGH");

    if (libc.open == NULL)
        find_libc();
    backend_type = dlsym(RTLD_DEFAULT, "MyBackendType");
    is_disk_divided = dlsym(RTLD_DEFAULT, "spg99_limits_checks_disk") != NULL;
    if (given == NULL || given[0] == '\0')
        return;
    if (strlen(given) >= sizeof(agent_directory))
    {
        fprintf(stderr, "spg99_readthrough: path too long for a Unix socket: %s\n", given);
        _exit(1);
    }
    strcpy(agent_directory, given);
    unsetenv("SPG99_READTHROUGH");
    unsetenv("LD_PRELOAD");
}
