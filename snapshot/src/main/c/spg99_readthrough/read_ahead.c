/* Recognizes sequential reads, and asks the agent for the blocks ahead of them. */
#include "readthrough.h"

#define AHEAD_AFTER 8 /* blocks that a scan must read before read-ahead begins */
#define AHEAD_MIN 32
#define AHEAD_STEP 256    /* a large window is filled up whenever this many blocks of it have been read */
#define GROWTH_NEAR 2     /* the window is this many times what the scan has read */
#define GROWTH_FAR 4      /* each step of its growth costs a round trip */
#define SKIP_PER_READ 8   /* a scan may skip this many blocks for each one that it has just read */
#define REQUEST_BLOCKS 64 /* ReadThrough.MOST_BLOCKS */

static uint32_t least(uint32_t a, uint32_t b)
{
    return a < b ? a : b;
}

/*
 * A scan moves forward, but may skip blocks: PostgreSQL does not read those that it has in its buffers, and a parallel
 * worker skips the chunks of the other workers. A chunk is 1/2048 of the table, so it is often only a few blocks.
 */
static bool continues(const struct scan *scan, uint32_t first)
{
    return first >= scan->next &&
           (first - scan->next <= scan->run * SKIP_PER_READ || (scan->run >= AHEAD_AFTER && first < scan->hinted));
}

static uint32_t window_of(const struct scan *scan, uint32_t growth)
{
    uint32_t window = scan->read * growth;

    return least(window < AHEAD_MIN ? AHEAD_MIN : window, __atomic_load_n(&map->window, __ATOMIC_RELAXED));
}

/*
 * Sends a hint for the blocks that a scan will read next. missing says that the first block was neither local nor being
 * fetched when the read began.
 */
void look_ahead(struct scan *scan, struct entry *entry, struct range range, bool far, bool missing)
{
    uint32_t growth = far ? GROWTH_FAR : GROWTH_NEAR;
    uint32_t window;
    uint32_t from;
    uint32_t to;

    /* PostgreSQL opens a segment again for each page, so no scan shows. One request brings the whole segment. */
    if (is_slru(entry->database))
    {
        if (far && missing)
            send_hint(entry, 0, entry->blocks);
        return;
    }
    if (!continues(scan, range.first))
        *scan = (struct scan) {0};
    else if (missing && range.first < scan->hinted)
    {
        /* The hint was dropped, or its blocks were evicted or are still queued. Ask again, for half as much. */
        scan->read = window_of(scan, growth) / growth / 2;
        scan->hinted = 0;
    }
    scan->run = (range.first == scan->next ? scan->run : 0) + range.end - range.first;
    scan->read += range.end - range.first;
    scan->next = range.end;
    if (scan->read < AHEAD_AFTER)
        return;
    window = window_of(scan, growth);
    to = range.end + window;
    if (scan->hinted + least(window / 2, AHEAD_STEP) >= to)
        return;
    /* Aligned, the hints of parallel workers add up to whole requests. */
    if (window >= 2 * REQUEST_BLOCKS)
        to -= to % REQUEST_BLOCKS;
    from = scan->hinted > range.end ? scan->hinted : range.end;
    scan->hinted = to;
    to = least(to, SEGMENT_BLOCKS);
    if (from < to && any_missing(entry, from, to))
        send_hint(entry, from, to - from);
}
