/*
 * Leaves holes in the first WAL segment of a TLI.
 *
 * PostgreSQL begins a TLI with a copy of the used part of its parent's last segment. It fills the rest of the file by
 * writing the same block repeatedly, which takes half of the time of a promotion. A block that repeats the one before
 * it becomes a hole instead. PostgreSQL takes neither for WAL, because a page of WAL contains its own position. Its
 * other new segments have holes as well (wal_init_zero = off).
 */
#include <string.h>
#include <unistd.h>

#include "readthrough.h"

_Static_assert(XLOG_BLCKSZ == BLOCK, "write_segment takes a block of WAL for a block of a relation");

static struct
{
    int fd; /* of the segment that this process is writing, or -1 */
    bool any; /* last holds the block that was written last */
    off_t hole; /* bytes at its end that were skipped instead of written */
    char last[BLOCK];
} segment = {.fd = -1};

/* Returns fd, which is -1 if the file could not be opened. */
int begin_segment(int fd)
{
    segment.fd = fd;
    segment.any = false;
    segment.hole = 0;
    return fd;
}

bool is_segment(int fd)
{
    return fd >= 0 && fd == segment.fd;
}

ssize_t write_segment(const void *block)
{
    ssize_t written;

    if (segment.any && memcmp(segment.last, block, BLOCK) == 0)
    {
        segment.hole += BLOCK;
        return BLOCK;
    }
    if (segment.hole > 0 && lseek(segment.fd, segment.hole, SEEK_CUR) < 0)
        return -1;
    segment.hole = 0;
    written = LIBC(write)(segment.fd, block, BLOCK);
    segment.any = written == BLOCK;
    memcpy(segment.last, block, BLOCK);
    return written;
}

/* Extends the file over a hole at its end, before it is closed. */
int end_segment(void)
{
    int fd = segment.fd;

    segment.fd = -1;
    return segment.hole > 0 ? LIBC(ftruncate)(fd, lseek(fd, segment.hole, SEEK_CUR)) : 0;
}
