/*
 * Keeps temporary files from filling the disk, in a server without spg99_limits such as that of a prepare script. A sort
 * or a hash gets ENOSPC when less than the reserve is free, so that there is still room for WAL.
 */
#include <errno.h>
#include <sys/vfs.h>

#include "readthrough.h"

#define RESERVE (1ULL << 30) /* bytes */
#define RESERVE_PART 10 /* the reserve of a small disk is at most a tenth of it */
#define LOOK_AFTER (1U << 20) /* the free space is checked whenever this process has written so many bytes */

bool leaves_reserve(int fd, size_t length)
{
    static size_t written = LOOK_AFTER;
    struct statfs disk;
    uint64_t unit;

    written += length;
    if (written < LOOK_AFTER)
        return true;
    if (fstatfs(fd, &disk) == 0)
    {
        unit = (uint64_t) DISK_BLOCK_BYTES(disk);
        /* The size leaves out the free blocks that the file system keeps for others, as in DiskSize.java. */
        if (disk.f_bavail * unit < RESERVE &&
            disk.f_bavail < (disk.f_blocks - disk.f_bfree + disk.f_bavail) / RESERVE_PART)
        {
            errno = ENOSPC;
            return false;
        }
    }
    written = 0;
    return true;
}
