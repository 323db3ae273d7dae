/* Reads blocks of a tracked file, and fetches those that are missing. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>

#include "readthrough.h"

#define HITS_BATCH 256

/* Hits that are not yet added to the count in the map. */
static uint64_t hits;
static bool adds_hits_at_exit;

static void add_hits(void)
{
    __atomic_fetch_add(&map->hits, hits, __ATOMIC_RELAXED);
    hits = 0;
}

static void count_hits(uint32_t blocks)
{
    if (!adds_hits_at_exit)
        adds_hits_at_exit = atexit(add_hits) == 0;
    hits += blocks;
    if (hits >= HITS_BATCH)
        add_hits();
}

static ssize_t do_read(const struct io *io)
{
    return io->buffer != NULL ? LIBC(pread)(io->fd, io->buffer, io->length, io->offset)
                              : LIBC(preadv)(io->fd, io->iov, io->iovcnt, io->offset);
}

/*
 * Reads from the base image's file if all blocks are IN_IMAGE. This copies nothing and does not involve the agent. A
 * concurrent write goes to the server's own file, and counts as later than this read. If the read fails, the caller
 * fetches the blocks through the agent.
 */
static bool read_image(struct entry *entry, struct range range, const struct io *io)
{
    char path[sizeof(agent_directory) + sizeof("/image/") + NAME_BYTES];
    struct io there = *io;
    ssize_t got;

    for (uint32_t block = range.first; block < range.end; block++)
    {
        if (state_of(entry, block) != IN_IMAGE)
            return false;
    }
    name_of(entry, path + snprintf(path, sizeof(path), "%s/image/", agent_directory));
    there.fd = LIBC(open)(path, O_RDONLY | O_CLOEXEC);
    if (there.fd < 0)
        return false;
    got = do_read(&there);
    LIBC(close)(there.fd);
    return got == (ssize_t) io->length;
}

ssize_t read_blocks(struct entry *entry, const struct io *io, struct scan *scan)
{
    struct range range = range_of(io->offset, io->length);
    bool far = __atomic_load_n(&map->far, __ATOMIC_RELAXED) != 0;
    bool hit = true;
    bool missing;

    if (range.first == range.end)
        return do_read(io);
    missing = state_of(entry, range.first) == MISSING;
    /* A far source answers the hint and the read in the same round trip. A near one would do the hint's work first. */
    if (far)
        look_ahead(scan, entry, range, far, missing);
    else if (missing && io->buffer != NULL && io->length == BLOCK && io->offset % BLOCK == 0)
    {
        int sent = read_missing_block(entry, range.first, io->buffer);

        if (sent < 0)
            return sent == POSTPONED ? 0 : -1;
        if (sent > 0)
        {
            look_ahead(scan, entry, range, far, missing);
            return BLOCK;
        }
        hit = false;
    }
    for (;;)
    {
        uint32_t evictions = __atomic_load_n(&entry->evictions, __ATOMIC_ACQUIRE);
        uint32_t obstacle;
        ssize_t got;

        if (!check_readable(entry, range.first, range.end, &obstacle))
        {
            int result;

            if (read_image(entry, range, io))
                return (ssize_t) io->length;
            hit = false;
            result = ensure_blocks_for_read(entry, range.first, range.end);
            if (result != 0)
                return result == POSTPONED ? 0 : -1;
            continue;
        }
        got = do_read(io);
        /* The agent increments the count before it punches a hole. If it is unchanged, the read saw no hole. */
        __atomic_thread_fence(__ATOMIC_ACQUIRE);
        if (__atomic_load_n(&entry->evictions, __ATOMIC_ACQUIRE) != evictions)
            continue;
        /* The segment was removed after it was opened. PostgreSQL would take its holes for running transactions. */
        if (is_slru(entry->database) && range.first < entry->blocks &&
            (state_of(entry, range.first) & (READABLE | CUT)) == (READABLE | CUT))
        {
            errno = EIO;
            return -1;
        }
        if (hit)
            count_hits(range.end - range.first);
        if (!far)
            look_ahead(scan, entry, range, far, missing);
        return got;
    }
}
