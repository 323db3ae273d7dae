/* Writes and truncates a tracked file. A block is claimed while it is written, and dirty afterwards. */
#include <errno.h>

#include "readthrough.h"

#define MAX_WRITE 4096 /* blocks in one call; PostgreSQL writes 32 at most */

static ssize_t do_write(const struct io *io)
{
    return io->buffer != NULL ? LIBC(pwrite)(io->fd, io->buffer, io->length, io->offset)
                              : LIBC(pwritev)(io->fd, io->iov, io->iovcnt, io->offset);
}

/* Claims a block for a write, and sets *old to its former state. A block that is written in part is fetched first. */
static int claim(struct entry *entry, uint32_t block, bool whole, uint32_t *old)
{
    struct backoff backoff = {0};

    if (make_word_of(entry, block) == NULL)
    {
        *old = UNTRACKED;
        return 0;
    }
    for (;;)
    {
        *old = state_of(entry, block);
        if ((*old & READABLE) != 0 || (*old == MISSING && whole))
        {
            if (change_state(entry, block, *old, WRITING))
                return 0;
        }
        else if (*old == IN_IMAGE)
            change_state(entry, block, IN_IMAGE, MISSING);
        else if (*old == MISSING)
        {
            if (ensure_blocks(entry, block, block + 1) != 0)
                return -1;
        }
        else if (wait_more(&backoff) != 0)
            return -1;
    }
}

ssize_t write_blocks(struct entry *entry, const struct io *io)
{
    struct range range = range_of(io->offset, io->length);
    uint64_t end = (uint64_t) io->offset + io->length;
    uint8_t old[MAX_WRITE];
    uint32_t claimed;
    uint32_t added = 0;
    ssize_t written;
    int error;

    if (range.first == range.end)
        return do_write(io);
    if (range.end - range.first > MAX_WRITE)
    {
        errno = EINVAL;
        return -1;
    }
    written = 0;
    for (claimed = range.first; claimed < range.end; claimed++)
    {
        bool whole = (uint64_t) claimed * BLOCK >= (uint64_t) io->offset && (uint64_t) (claimed + 1) * BLOCK <= end;
        uint32_t state;

        if (claim(entry, claimed, whole, &state) != 0)
        {
            written = -1;
            break;
        }
        old[claimed - range.first] = (uint8_t) state;
    }
    if (written == 0)
        written = do_write(io);
    error = errno;
    for (uint32_t block = range.first; block < claimed; block++)
    {
        bool done = written > 0 && (uint64_t) (block + 1) * BLOCK <= (uint64_t) io->offset + (uint64_t) written;
        uint32_t before = old[block - range.first];

        if (before == UNTRACKED)
            continue;
        /* A missing block that was not fully written stays missing. A local block may have changed, so it is dirty. */
        change_state(entry, block, WRITING,
                     done || (written > 0 && before != MISSING) ? READABLE | DIRTY | USED : before);
        added += done && (before == MISSING || (before & CUT) != 0);
    }
    if (added > 0)
        __atomic_fetch_add(&map->written, added, __ATOMIC_RELEASE);
    errno = error;
    return written;
}

/* Prepares a truncation to this length. Blocks beyond it must never be fetched again. */
int before_truncate(struct entry *entry, off_t length)
{
    uint64_t first = ((uint64_t) length + BLOCK - 1) / BLOCK;

    if (length < 0 || first > SEGMENT_BLOCKS)
        return 0;
    if (length % BLOCK != 0 && ensure_blocks(entry, (uint32_t) first - 1, (uint32_t) first) != 0)
        return -1;
    return cut_blocks(entry, (uint32_t) first);
}
