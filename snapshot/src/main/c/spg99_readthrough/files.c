/* Finds and adds the entries of the presence map, and creates their sparse files. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "readthrough.h"

struct header *map;
struct entry *entries;

/*
 * A write to a hole of a mapped file gets SIGBUS if the disk is full, and on a tmpfs a read does too. So the first
 * process allocates all that precedes the pages of states. make_word_of allocates each of those.
 */
static bool allocate_map(int fd, const struct header *head)
{
    struct stat status;

    if (STAT_AT(fd, "", &status, AT_EMPTY_PATH) == 0 && (uint64_t) status.st_blocks * 512 >= head->states)
        return true;
    return fallocate(fd, 0, 0, (off_t) head->states) == 0 || (errno != ENOSPC && errno != EDQUOT);
}

/* Maps the presence map. A spare server starts before the map exists, so this happens at the first tracked file. */
int attach_map(void)
{
    char path[sizeof(agent_directory) + sizeof("/map")];
    struct header head;
    void *mapped;
    int fd;

    if (map != NULL)
        return 0;
    snprintf(path, sizeof(path), "%s/map", agent_directory);
    fd = LIBC(open)(path, O_RDWR | O_CLOEXEC);
    if (fd < 0)
    {
        fprintf(stderr, "spg99_readthrough: presence map cannot be opened: %s: %m\n", path);
        errno = EIO;
        return -1;
    }
    if (LIBC(pread)(fd, &head, sizeof(head), 0) != (ssize_t) sizeof(head) ||
        memcmp(head.magic, MAP_MAGIC, sizeof(head.magic)) != 0)
    {
        fprintf(stderr, "spg99_readthrough: not a presence map of this version: %s\n", path);
        LIBC(close)(fd);
        errno = EIO;
        return -1;
    }
    mapped = allocate_map(fd, &head) ? mmap(NULL, head.length, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0) : MAP_FAILED;
    LIBC(close)(fd);
    if (mapped == MAP_FAILED)
        return -1;
    /* Most of the map is a hole. The kernel's read-ahead would make the first access to a page take milliseconds. */
    madvise(mapped, head.length, MADV_RANDOM);
    entries = (struct entry *) ((char *) mapped + sizeof(struct header));
    map = mapped;
    return 0;
}

static int compare(const struct entry *a, const struct entry *b)
{
    if (a->database != b->database)
        return a->database < b->database ? -1 : 1;
    if (a->relation != b->relation)
        return a->relation < b->relation ? -1 : 1;
    if (a->fork_segment != b->fork_segment)
        return a->fork_segment < b->fork_segment ? -1 : 1;
    return 0;
}

/* The first entry that is not before the key. */
static uint32_t lower_bound(const struct entry *key)
{
    uint32_t low = 0;
    uint32_t high = map->files;

    while (low < high)
    {
        uint32_t middle = low + (high - low) / 2;

        if (compare(&entries[middle], key) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

uint32_t place_of(struct entry *entry)
{
    return __atomic_load_n(&entry->place, __ATOMIC_ACQUIRE);
}

static uint32_t hash(const struct entry *key)
{
    uint64_t mixed = ((uint64_t) key->database << 32 | key->relation) * 0x9E3779B97F4A7C15u;

    mixed = (mixed ^ key->fork_segment) * 0x9E3779B97F4A7C15u;
    return (uint32_t) (mixed >> 32);
}

/* Returns the position in the hash table that this key has or would get. Sets *found to its entry, or to NULL. */
static uint32_t *look_up(const struct entry *key, struct entry **found)
{
    uint32_t *index = (uint32_t *) ((char *) map + map->index);
    uint32_t size = 2 * map->room;

    *found = NULL;
    for (uint32_t i = 0; i < size; i++)
    {
        uint32_t *place = &index[(hash(key) + i) % size];
        uint32_t number = __atomic_load_n(place, __ATOMIC_ACQUIRE);

        if (number == 0)
            return place;
        if (compare(&entries[map->files + number - 1], key) == 0)
        {
            *found = &entries[map->files + number - 1];
            return place;
        }
    }
    return NULL;
}

/*
 * Adds an entry for a file that is about to be created. Its place is CREATING, so other processes wait until it is
 * known whether the file existed. Returns NULL if the map is full or has the file already. *other is then the file's
 * added entry, if there is one.
 */
struct entry *add_entry(const struct entry *key, struct entry **other)
{
    struct entry *added;
    uint32_t number = lower_bound(key);

    *other = NULL;
    if (number < map->files && compare(&entries[number], key) == 0)
        return NULL; /* a listed file that was removed; its name is never tracked again */
    look_up(key, other);
    if (*other != NULL || __atomic_load_n(&map->added, __ATOMIC_RELAXED) >= map->room)
        return NULL;
    number = __atomic_fetch_add(&map->added, 1, __ATOMIC_RELAXED);
    if (number >= map->room)
        return NULL;
    added = &entries[map->files + number];
    added->database = key->database;
    added->relation = key->relation;
    added->fork_segment = key->fork_segment;
    __atomic_store_n(&added->place, PLACE_CREATING, __ATOMIC_RELEASE);
    for (;;)
    {
        uint32_t *place = look_up(key, other); /* never NULL, because the table is at most half full */
        uint32_t none = 0;

        if (*other != NULL)
        {
            __atomic_store_n(&added->place, PLACE_GONE, __ATOMIC_RELEASE);
            return NULL;
        }
        if (__atomic_compare_exchange_n(place, &none, number + 1, false, __ATOMIC_ACQ_REL, __ATOMIC_ACQUIRE))
            return added;
    }
}

/* Sets *entry to a tracked file's entry, and to NULL for any other path. Returns -1 if the map cannot be opened. */
int find_entry(const char *path, struct entry **entry)
{
    struct entry key;
    uint32_t index;

    *entry = NULL;
    if (!enabled() || path == NULL || !(parse_relation(path, &key) || parse_slru_segment(path, &key)))
        return 0;
    if (attach_map() != 0)
        return -1;
    index = lower_bound(&key);
    if (index < map->files && compare(&entries[index], &key) == 0)
        *entry = &entries[index];
    else
        look_up(&key, entry);
    if (*entry != NULL && place_of(*entry) == PLACE_GONE)
        *entry = NULL;
    return 0;
}

/* Creates the sparse file unless it exists. Waits if another process is creating it. */
int materialise(struct entry *entry)
{
    struct backoff backoff = {0};
    char path[NAME_BYTES];
    int fd;
    int error;

    for (;;)
    {
        uint32_t place = place_of(entry);

        if (place == PLACE_HERE || place == PLACE_GONE)
            return 0;
        if (place == PLACE_ABSENT && __atomic_compare_exchange_n(&entry->place, &place, PLACE_CREATING, false,
                                                                 __ATOMIC_ACQ_REL, __ATOMIC_ACQUIRE))
            break;
        if (wait_more(&backoff) != 0)
            return -1;
    }
    name_of(entry, path);
    fd = LIBC(open)(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    error = fd < 0 || LIBC(ftruncate)(fd, (off_t) entry->blocks * BLOCK) != 0 ? errno : 0;
    if (fd >= 0)
        LIBC(close)(fd);
    if (error == 0)
        pad_states(entry);
    __atomic_store_n(&entry->place, error == 0 ? PLACE_HERE : PLACE_ABSENT, __ATOMIC_RELEASE);
    errno = error;
    return error == 0 ? 0 : -1;
}

/* Creates the file if it is tracked, so that stat and access find it. */
int materialise_path(const char *path)
{
    struct entry *entry;

    if (find_entry(path, &entry) != 0)
        return -1;
    return entry == NULL ? 0 : materialise(entry);
}

/* Returns the index of the first listed entry of a database, and sets *end to the index after its last. */
uint32_t entries_in(uint32_t database, uint32_t *end)
{
    struct entry low = {.database = database};
    struct entry high = {.database = database, .relation = UINT32_MAX, .fork_segment = UINT32_MAX};

    *end = lower_bound(&high);
    return lower_bound(&low);
}

/* Stops tracking the file. */
int forget_entry(struct entry *entry)
{
    if (cut_blocks(entry, 0) != 0)
        return -1;
    __atomic_store_n(&entry->place, PLACE_GONE, __ATOMIC_RELEASE);
    return 0;
}
