/*
 * The format of the presence map, which docs/internals/storage.md describes. The agent reads and writes the same
 * file through io.spg99.snapshot.readthrough.PresenceMap.
 */
#ifndef SPG99_PRESENCE_MAP_H
#define SPG99_PRESENCE_MAP_H

#include <stdint.h>
#include <sys/types.h>

#include "spg99_postgres.h"

_Static_assert(sizeof(off_t) == 8 && sizeof(void *) == 8, "64-bit only");
_Static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__, "the map is little-endian");

#define BLOCK BLCKSZ

#define MAP_MAGIC "SPG99RT4"

struct header
{
    char magic[8];
    uint64_t length;   /* of the map file, in bytes */
    uint32_t files;    /* number of listed entries, which follow the header */
    uint32_t limit_ms; /* how long a read waits for a block before it fails */
    uint64_t hits;     /* blocks that reads found local; added to in batches */
    uint32_t room;     /* capacity for added entries, which follow the listed ones */
    uint32_t added;    /* added entries in use; may exceed room */
    uint32_t pages;    /* capacity for pages with the states of added blocks */
    uint32_t taken;    /* pages in use */
    uint64_t slots;    /* offset of PAGES_OF_FILE u32 for each entry: 0, or 1 + the number of a page */
    uint64_t index;    /* offset of a hash table of 2 * room u32: 0, or 1 + the number of an added entry */
    uint64_t states;   /* offset of the pages */
    uint32_t window;   /* a scan asks for at most this many blocks ahead; the agent may change it at any time */
    uint32_t far;      /* 1 while the agent finds the source far, else 0 */
    uint64_t written;  /* blocks that writes have made local */
};

struct entry /* listed entries are sorted by their first three fields, as unsigned numbers */
{
    uint32_t database;     /* OID; 0 for global/; paths.c has those of SLRUs */
    uint32_t relation;     /* relfilenumber, or the number of an SLRU's segment */
    uint32_t fork_segment; /* fork number << 24 | segment number */
    uint32_t blocks;       /* blocks of this file in the snapshot; 0 for an added file */
    uint32_t place;        /* PLACE_* */
    uint32_t evictions;    /* incremented before blocks of this file are punched out */
    uint32_t states;       /* offset of the states of the snapshot's blocks; a multiple of 4 */
    uint32_t touched;      /* bit n is set before the first change of a state in the nth PAGE_BLOCKS blocks */
};

/*
 * Blocks beyond a file's size in the snapshot have their states in pages. A page covers PAGE_BLOCKS blocks of one file,
 * and is allocated when the first of them is written. A block without a page is CUT, and so are the blocks of a new
 * page. When no page is left, further blocks are not tracked.
 */
#define PAGE_BYTES 4096
#define PAGE_BLOCKS (PAGE_BYTES * 2)
#define SEGMENT_BLOCKS RELSEG_SIZE /* no relation file has more */
#define PAGES_OF_FILE (SEGMENT_BLOCKS / PAGE_BLOCKS)

_Static_assert(sizeof(struct header) == 88 && sizeof(struct entry) == 32, "as in PresenceMap");

enum
{
    PLACE_ABSENT = 0,   /* not created yet */
    PLACE_CREATING = 1, /* a process is creating it, or checks whether it exists */
    PLACE_HERE = 2,     /* a file in the data directory */
    PLACE_GONE = 3      /* removed; a later file with this name is not tracked */
};

/* A block's state has four bits. A 32-bit word holds eight states, the lowest bits first. */
enum
{
    MISSING = 0,
    FILLING = 1, /* the agent is writing it into the file, or punching it out */
    WRITING = 2, /* a process is overwriting it */
    CHECKING = 3, /* dirty, and the agent is comparing it with the source */
    IN_IMAGE = 4, /* missing, and read from the same position of the same file in the base image */
    USED = 1,    /* with READABLE: read or written since the agent last looked */
    CUT = 2,     /* with READABLE: truncated away once; local and never fetched again */
    DIRTY = 4,   /* with READABLE: newer than the snapshot */
    READABLE = 8
};

#define PER_WORD 8
#define EACH(state) (0x11111111u * (state))
#define UNTRACKED 16 /* the block has no state, because no page was left for it */

#endif
