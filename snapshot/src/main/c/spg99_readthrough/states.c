/* Reads and changes the states of blocks. docs/internals/storage.md lists the transitions. */
#include <errno.h>
#include <sys/mman.h>
#include <unistd.h>

#include "readthrough.h"

#ifndef MADV_POPULATE_WRITE
#define MADV_POPULATE_WRITE 23
#endif

/* Returns the blocks that a range of bytes overlaps. */
struct range range_of(off_t offset, size_t length)
{
    uint64_t first = (uint64_t) offset / BLOCK;
    uint64_t end = ((uint64_t) offset + length + BLOCK - 1) / BLOCK;
    struct range range = {0, 0};

    if (offset < 0 || length == 0 || first >= SEGMENT_BLOCKS)
        return range;
    range.first = (uint32_t) first;
    range.end = end < SEGMENT_BLOCKS ? (uint32_t) end : SEGMENT_BLOCKS;
    return range;
}

/* The number of blocks whose states are in the entry's own words: its size, rounded up to a whole word. */
static uint32_t packed(const struct entry *entry)
{
    return (entry->blocks + PER_WORD - 1) / PER_WORD * PER_WORD;
}

static uint32_t *slot_of(struct entry *entry, uint32_t block)
{
    uint32_t *slots = (uint32_t *) ((char *) map + map->slots);

    return &slots[(size_t) (entry - entries) * PAGES_OF_FILE + block / PAGE_BLOCKS];
}

static uint32_t *page(uint32_t number)
{
    return (uint32_t *) ((char *) map + map->states + (uint64_t) number * PAGE_BYTES);
}

/* Must be called before a state first changes, because the agent reads only the states of touched ranges. */
static void touch(struct entry *entry, uint32_t block)
{
    uint32_t bit = 1u << (block / PAGE_BLOCKS);

    if ((__atomic_load_n(&entry->touched, __ATOMIC_ACQUIRE) & bit) == 0)
        __atomic_fetch_or(&entry->touched, bit, __ATOMIC_SEQ_CST);
}

/* Returns the word with the block's state, or NULL if the block has no page and is therefore CUT. */
static uint32_t *word_of(struct entry *entry, uint32_t block)
{
    uint32_t slot;

    if (block < packed(entry))
        return (uint32_t *) ((char *) map + entry->states) + block / PER_WORD;
    slot = __atomic_load_n(slot_of(entry, block), __ATOMIC_ACQUIRE);
    return slot == 0 ? NULL : page(slot - 1) + block % PAGE_BLOCKS / PER_WORD;
}

/* Returns false if a write to the page would get SIGBUS, as on a full disk. Linux cannot tell that before 5.14. */
static bool has_space_for(uint32_t number)
{
    size_t into_memory_page = (uintptr_t) page(number) % (uintptr_t) getpagesize();

    return madvise((char *) page(number) - into_memory_page, into_memory_page + PAGE_BYTES, MADV_POPULATE_WRITE) == 0 ||
           errno != EFAULT;
}

/* Like word_of, but allocates a page if needed. Returns NULL if none is left or the disk is full. No page is freed. */
uint32_t *make_word_of(struct entry *entry, uint32_t block)
{
    uint32_t *word = word_of(entry, block);
    uint32_t none = 0;
    uint32_t number;

    if (word != NULL)
        return word;
    number = __atomic_load_n(&map->taken, __ATOMIC_RELAXED);
    do
    {
        if (number >= map->pages || !has_space_for(number))
            return word_of(entry, block);
    } while (!__atomic_compare_exchange_n(&map->taken, &number, number + 1, false, __ATOMIC_RELAXED, __ATOMIC_RELAXED));
    for (uint32_t i = 0; i < PAGE_BLOCKS / PER_WORD; i++)
        page(number)[i] = EACH(READABLE | CUT);
    touch(entry, block);
    /* If another process has installed a page meanwhile, that page is used and this one is wasted. */
    __atomic_compare_exchange_n(slot_of(entry, block), &none, number + 1, false, __ATOMIC_ACQ_REL, __ATOMIC_ACQUIRE);
    return word_of(entry, block);
}

/* Mask of the states of blocks first to end - 1 in the word that has block first; *next is the block after them. */
static uint32_t mask_of(uint32_t first, uint32_t end, uint32_t *next)
{
    uint32_t low = first % PER_WORD;
    uint32_t count = PER_WORD - low < end - first ? PER_WORD - low : end - first;

    *next = first + count;
    return (count == PER_WORD ? ~0u : (1u << (4 * count)) - 1) << (4 * low);
}

uint32_t state_of(struct entry *entry, uint32_t block)
{
    uint32_t *word = word_of(entry, block);

    return word == NULL ? READABLE | CUT : __atomic_load_n(word, __ATOMIC_ACQUIRE) >> (4 * (block % PER_WORD)) & 15;
}

bool change_state(struct entry *entry, uint32_t block, uint32_t from, uint32_t to)
{
    uint32_t *word = word_of(entry, block);
    uint32_t shift = 4 * (block % PER_WORD);
    uint32_t old;

    if (word == NULL)
        return false;
    old = __atomic_load_n(word, __ATOMIC_ACQUIRE);
    while ((old >> shift & 15) == from)
    {
        touch(entry, block);
        if (__atomic_compare_exchange_n(word, &old, (old & ~(15u << shift)) | to << shift, false, __ATOMIC_ACQ_REL,
                                        __ATOMIC_ACQUIRE))
            return true;
    }
    return false;
}

/* Marks the unused states in the last word of a new file as CUT, so that these blocks are never fetched. */
void pad_states(struct entry *entry)
{
    for (uint32_t block = entry->blocks; block < packed(entry); block++)
        change_state(entry, block, MISSING, READABLE | CUT);
}

/*
 * Returns whether blocks first to end - 1 are readable, and marks them as used. Otherwise sets *obstacle to the first
 * one that is not.
 */
bool check_readable(struct entry *entry, uint32_t first, uint32_t end, uint32_t *obstacle)
{
    while (first < end)
    {
        uint32_t next;
        uint32_t mask = mask_of(first, end, &next);
        uint32_t *word = word_of(entry, first);
        uint32_t old = word == NULL ? 0 : __atomic_load_n(word, __ATOMIC_ACQUIRE);

        while (word != NULL)
        {
            uint32_t lacking = ~old & mask & EACH(READABLE);

            if (lacking != 0)
            {
                *obstacle = first - first % PER_WORD + (uint32_t) __builtin_ctz(lacking) / 4;
                return false;
            }
            if ((old & mask & EACH(USED)) == (mask & EACH(USED)) ||
                __atomic_compare_exchange_n(word, &old, old | (mask & EACH(USED)), false, __ATOMIC_ACQ_REL,
                                            __ATOMIC_ACQUIRE))
                break;
        }
        first = next;
    }
    return true;
}

bool any_missing(struct entry *entry, uint32_t first, uint32_t end)
{
    while (first < end)
    {
        uint32_t next;
        uint32_t mask = mask_of(first, end, &next);
        uint32_t *states = word_of(entry, first);
        uint32_t word = states == NULL ? EACH(READABLE) : __atomic_load_n(states, __ATOMIC_RELAXED);

        if ((~(word | word >> 1 | word >> 2 | word >> 3) & EACH(1) & mask) != 0)
            return true;
        first = next;
    }
    return false;
}

/* Marks all blocks from first on as CUT before a truncation, so that they are never fetched. Waits for their claims. */
int cut_blocks(struct entry *entry, uint32_t first)
{
    struct backoff backoff = {0};

    while (first < SEGMENT_BLOCKS)
    {
        uint32_t next;
        uint32_t mask = mask_of(first, SEGMENT_BLOCKS, &next);
        uint32_t *word = word_of(entry, first);
        uint32_t old;
        uint32_t busy;

        if (word == NULL)
        {
            first = (first / PAGE_BLOCKS + 1) * PAGE_BLOCKS;
            continue;
        }
        touch(entry, first);
        old = __atomic_load_n(word, __ATOMIC_ACQUIRE);
        busy = (old | old >> 1) & ~(old >> 3) & EACH(1) & mask;
        if (busy != 0)
        {
            if (wait_more(&backoff) != 0)
                return -1;
        }
        else if (__atomic_compare_exchange_n(word, &old, (old & ~mask) | (EACH(READABLE | CUT) & mask), false,
                                             __ATOMIC_ACQ_REL, __ATOMIC_ACQUIRE))
            first = next;
    }
    return 0;
}
