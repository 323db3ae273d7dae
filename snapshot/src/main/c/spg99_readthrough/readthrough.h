/* What the files of the library spg99_readthrough share. spg99_readthrough.c describes the library. */
#ifndef SPG99_READTHROUGH_H
#define SPG99_READTHROUGH_H

#include <dirent.h>
#include <stdbool.h>
#include <stddef.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <sys/un.h>

#include "presence_map.h"

#define EXPORT __attribute__((visibility("default")))
/* On 64-bit Linux, open64 and the like are the same functions. PostgreSQL's build decides which name it calls. */
#define ALIAS(name, function) __asm__(".globl " #name "\n.type " #name ", %function\n.set " #name ", " #function)

#define DIRECTORY_BYTES (sizeof(((struct sockaddr_un *) 0)->sun_path) - sizeof("/socket"))

/* Enough for the path of any relation file, relative to the data directory. */
#define NAME_BYTES 64

/* The C library's own versions of the intercepted functions. */
struct libc
{
    int (*open)(const char *, int, ...);
    int (*openat)(int, const char *, int, ...);
    int (*close)(int);
    int (*dup)(int);
    int (*dup2)(int, int);
    ssize_t (*read)(int, void *, size_t);
    ssize_t (*pread)(int, void *, size_t, off_t);
    ssize_t (*preadv)(int, const struct iovec *, int, off_t);
    ssize_t (*write)(int, const void *, size_t);
    ssize_t (*pwrite)(int, const void *, size_t, off_t);
    ssize_t (*pwritev)(int, const struct iovec *, int, off_t);
    int (*ftruncate)(int, off_t);
    int (*truncate)(const char *, off_t);
    int (*posix_fadvise)(int, off_t, off_t, int);
    int (*unlink)(const char *);
    int (*rename)(const char *, const char *);
    int (*access)(const char *, int);
    int (*mkdir)(const char *, mode_t);
    int (*rmdir)(const char *);
    DIR *(*opendir)(const char *);
    /* Before glibc 2.33, stat is an inline function that calls __xstat. Newer versions have both. */
    int (*stat)(const char *, struct stat *);
    int (*lstat)(const char *, struct stat *);
    int (*xstat)(int, const char *, struct stat *);
    int (*lxstat)(int, const char *, struct stat *);
};

/* The constructor of another library may call an intercepted function before this library's has run. */
#define LIBC(name) (__builtin_expect(libc.open == NULL, 0) ? find_libc() : (void) 0, libc.name)

/* A wait for something that another process normally finishes within microseconds. It begins as all zeros. */
struct backoff
{
    int64_t deadline_ms;
    long nap_us;
};

/* What a descriptor has read so far. */
struct scan
{
    uint32_t next;   /* block after the last one read */
    uint32_t run;    /* blocks read one after the other up to there */
    uint32_t read;   /* blocks that this scan has read, in all its runs */
    uint32_t hinted; /* end of what was asked for ahead of it */
};

struct range /* blocks first to end - 1 of one segment */
{
    uint32_t first;
    uint32_t end;
};

/* The arguments of a read or a write. */
struct io
{
    int fd;
    void *buffer; /* NULL if iov and iovcnt are used */
    const struct iovec *iov;
    int iovcnt;
    off_t offset;
    size_t length;
};

/* A preloaded library comes first in every symbol lookup, so it must export only the calls that it intercepts. */
#pragma GCC visibility push(hidden)

/* spg99_readthrough.c */

extern struct libc libc;

/* The directory with the map and the agent's socket. It is empty if the library is not in use. */
extern char agent_directory[DIRECTORY_BYTES];

/* MyBackendType, or NULL if this program is not PostgreSQL. */
extern const BackendType *backend_type;

/* Whether the library spg99_limits is preloaded too, which knows how much of the disk this server may take. */
extern bool is_disk_divided;

void find_libc(void);

/* waiting.c */

int64_t now_ms(void);
void nap(long microseconds);
int64_t limit_ms(void);
int wait_more(struct backoff *backoff);

/* interrupts.c */

/* How many watched descriptors this process has closed. */
extern uint32_t closed_files;

bool is_interrupted(void);
bool is_cancel_pending(void);
bool handle_interrupt(void);

/* paths.c */

bool parse_directory(const char *path, uint32_t *database, const char **rest);
bool parse_relation(const char *path, struct entry *key);
bool is_slru(uint32_t database);
bool parse_slru_directory(const char *path, uint32_t *database, const char **rest);
bool parse_slru_segment(const char *path, struct entry *key);
void name_of(const struct entry *entry, char *name);

/* files.c */

/* Both are NULL before attach_map. */
extern struct header *map;
extern struct entry *entries;

int attach_map(void);
uint32_t place_of(struct entry *entry);
struct entry *add_entry(const struct entry *key, struct entry **other);
int find_entry(const char *path, struct entry **entry);
int materialise(struct entry *entry);
int materialise_path(const char *path);
uint32_t entries_in(uint32_t database, uint32_t *end);
int forget_entry(struct entry *entry);

/* states.c */

struct range range_of(off_t offset, size_t length);
uint32_t *make_word_of(struct entry *entry, uint32_t block);
uint32_t state_of(struct entry *entry, uint32_t block);
bool change_state(struct entry *entry, uint32_t block, uint32_t from, uint32_t to);
void pad_states(struct entry *entry);
bool check_readable(struct entry *entry, uint32_t first, uint32_t end, uint32_t *obstacle);
bool any_missing(struct entry *entry, uint32_t first, uint32_t end);
int cut_blocks(struct entry *entry, uint32_t first);

/* agent.c */

/* A wait for blocks has this result if an interrupt has ended it. The read must return 0; see interrupts.c. */
#define POSTPONED (-2)

void send_hint(struct entry *entry, uint32_t first, uint32_t count);
int ensure_blocks(struct entry *entry, uint32_t first, uint32_t end);
int ensure_blocks_for_read(struct entry *entry, uint32_t first, uint32_t end);
int read_missing_block(struct entry *entry, uint32_t number, void *block);

/* read_ahead.c */

void look_ahead(struct scan *scan, struct entry *entry, struct range range, bool far, bool missing);

/* reads.c */

ssize_t read_blocks(struct entry *entry, const struct io *io, struct scan *scan);

/* writes.c */

ssize_t write_blocks(struct entry *entry, const struct io *io);
int before_truncate(struct entry *entry, off_t length);

/* wal_segment.c */

int begin_segment(int fd);
bool is_segment(int fd);
ssize_t write_segment(const void *block);
int end_segment(void);

/* temporary_files.c */

bool leaves_reserve(int fd, size_t length);

#pragma GCC visibility pop

static inline bool enabled(void)
{
    return agent_directory[0] != '\0';
}

#endif
