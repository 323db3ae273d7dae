/* Intercepts open and the calls that take a descriptor, and remembers which descriptors belong to tracked files. */
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "readthrough.h"

#define MAX_FD 65536
#define NOT_WATCHED 0

#define TEMPORARY "base/pgsql_tmp/"
#define NEW_SEGMENT "pg_wal/xlogtemp."

static struct
{
    uint32_t watched; /* index of the entry + 1 */
    struct scan scan;
    bool temporary; /* a temporary file of a sort or a hash */
} fds[MAX_FD];

/* Returns the entry of a tracked file, and NULL for any other descriptor. */
static struct entry *watched(int fd)
{
    if (fd < 0 || fd >= MAX_FD || fds[fd].watched == NOT_WATCHED)
        return NULL;
    return &entries[fds[fd].watched - 1];
}

/* Records a new descriptor, and returns it. entry is NULL if its file is not tracked. */
static int opened(int fd, struct entry *entry)
{
    if (fd < 0)
        return fd;
    if (fd >= MAX_FD)
    {
        if (entry == NULL)
            return fd;
        LIBC(close)(fd);
        errno = EMFILE;
        return -1;
    }
    fds[fd].watched = entry == NULL ? NOT_WATCHED : (uint32_t) (entry - entries) + 1;
    fds[fd].scan = (struct scan) {0};
    fds[fd].temporary = false;
    return fd;
}

static bool may_write(int fd, size_t length)
{
    return fd < 0 || fd >= MAX_FD || !fds[fd].temporary || leaves_reserve(fd, length);
}

static size_t iov_length(const struct iovec *iov, int iovcnt)
{
    size_t length = 0;

    for (int i = 0; i < iovcnt; i++)
        length += iov[i].iov_len;
    return length;
}

/* Creates a tracked file before it is opened, and marks its blocks as CUT if the open truncates it. */
static int before_open(const char *path, int flags, struct entry **entry)
{
    if (find_entry(path, entry) != 0)
        return -1;
    if (*entry == NULL)
        return 0;
    if (materialise(*entry) != 0)
        return -1;
    if (place_of(*entry) == PLACE_GONE)
    {
        *entry = NULL;
        return 0;
    }
    return (flags & O_TRUNC) != 0 ? cut_blocks(*entry, 0) : 0;
}

/*
 * Opens a file with O_CREAT that the map does not have. A relation file is added to the map before it exists, and stays
 * tracked only if this call creates it. So no process can have it open without checking its states.
 */
static int create(const char *path, int flags, mode_t mode)
{
    struct entry key;
    struct entry *entry;
    struct entry *other;
    int fd;
    int error;

    if (!parse_relation(path, &key))
        return opened(LIBC(open)(path, flags, mode), NULL);
    entry = add_entry(&key, &other);
    if (entry == NULL)
    {
        if (other != NULL && materialise(other) != 0)
            return -1;
        return opened(LIBC(open)(path, flags, mode),
                      other != NULL && place_of(other) != PLACE_GONE ? other : NULL);
    }
    fd = LIBC(open)(path, flags | O_EXCL, mode);
    error = errno;
    __atomic_store_n(&entry->place, fd >= 0 ? PLACE_HERE : PLACE_GONE, __ATOMIC_RELEASE);
    if (fd < 0 && error == EEXIST && (flags & O_EXCL) == 0)
        return opened(LIBC(open)(path, flags, mode), NULL);
    errno = error;
    return opened(fd, entry);
}

static mode_t mode_argument(int flags, va_list arguments)
{
    return (flags & (O_CREAT | __O_TMPFILE)) != 0 ? va_arg(arguments, mode_t) : 0;
}

EXPORT int open(const char *path, int flags, ...)
{
    struct entry *entry;
    va_list arguments;
    mode_t mode;

    va_start(arguments, flags);
    mode = mode_argument(flags, arguments);
    va_end(arguments);
    if (strncmp(path, TEMPORARY, strlen(TEMPORARY)) == 0)
    {
        int fd = opened(LIBC(open)(path, flags, mode), NULL);

        if (fd >= 0 && fd < MAX_FD)
            fds[fd].temporary = !is_disk_divided;
        return fd;
    }
    if (before_open(path, flags, &entry) != 0)
        return -1;
    if (entry == NULL && (flags & O_CREAT) != 0 && enabled() && strncmp(path, NEW_SEGMENT, strlen(NEW_SEGMENT)) == 0)
        return begin_segment(opened(LIBC(open)(path, flags, mode), NULL));
    if (entry == NULL && map != NULL && (flags & O_CREAT) != 0)
        return create(path, flags, mode);
    return opened(LIBC(open)(path, flags, mode), entry);
}
ALIAS(open64, open);

EXPORT int openat(int at, const char *path, int flags, ...)
{
    struct entry *entry = NULL;
    va_list arguments;
    mode_t mode;

    va_start(arguments, flags);
    mode = mode_argument(flags, arguments);
    va_end(arguments);
    if (at == AT_FDCWD && before_open(path, flags, &entry) != 0)
        return -1;
    return opened(LIBC(openat)(at, path, flags, mode), entry);
}
ALIAS(openat64, openat);

EXPORT int close(int fd)
{
    int cut_off = is_segment(fd) ? end_segment() : 0;
    int error = errno;

    if (fd >= 0 && fd < MAX_FD)
    {
        closed_files += fds[fd].watched != NOT_WATCHED;
        fds[fd].watched = NOT_WATCHED;
    }
    if (LIBC(close)(fd) != 0)
        return -1;
    errno = error;
    return cut_off;
}

EXPORT int dup(int fd)
{
    return opened(LIBC(dup)(fd), watched(fd));
}

EXPORT int dup2(int fd, int other)
{
    return fd == other ? LIBC(dup2)(fd, other) : opened(LIBC(dup2)(fd, other), watched(fd));
}

EXPORT ssize_t pread(int fd, void *buffer, size_t length, off_t offset)
{
    struct entry *entry = watched(fd);
    struct io io = {fd, buffer, NULL, 0, offset, length};

    if (entry == NULL || buffer == NULL)
        return LIBC(pread)(fd, buffer, length, offset);
    return read_blocks(entry, &io, &fds[fd].scan);
}
ALIAS(pread64, pread);

EXPORT ssize_t preadv(int fd, const struct iovec *iov, int iovcnt, off_t offset)
{
    struct entry *entry = watched(fd);
    struct io io = {fd, NULL, iov, iovcnt, offset, entry == NULL ? 0 : iov_length(iov, iovcnt)};

    return entry == NULL ? LIBC(preadv)(fd, iov, iovcnt, offset) : read_blocks(entry, &io, &fds[fd].scan);
}
ALIAS(preadv64, preadv);

EXPORT ssize_t read(int fd, void *buffer, size_t length)
{
    struct entry *entry = watched(fd);
    off_t offset;
    ssize_t got;

    if (entry == NULL || buffer == NULL)
        return LIBC(read)(fd, buffer, length);
    offset = lseek(fd, 0, SEEK_CUR);
    got = read_blocks(entry, &(struct io){fd, buffer, NULL, 0, offset, length}, &fds[fd].scan);
    if (got > 0)
        lseek(fd, offset + got, SEEK_SET);
    return got;
}

/* Fortified builds call this one. */
EXPORT ssize_t __read_chk(int fd, void *buffer, size_t length, size_t room);
EXPORT ssize_t __read_chk(int fd, void *buffer, size_t length, size_t room)
{
    if (length > room)
        abort();
    return read(fd, buffer, length);
}

EXPORT ssize_t pwrite(int fd, const void *buffer, size_t length, off_t offset)
{
    struct entry *entry = watched(fd);
    struct io io = {fd, (void *) (uintptr_t) buffer, NULL, 0, offset, length};

    if (!may_write(fd, length))
        return -1;
    return entry == NULL || buffer == NULL ? LIBC(pwrite)(fd, buffer, length, offset) : write_blocks(entry, &io);
}
ALIAS(pwrite64, pwrite);

EXPORT ssize_t pwritev(int fd, const struct iovec *iov, int iovcnt, off_t offset)
{
    struct entry *entry = watched(fd);
    struct io io = {fd, NULL, iov, iovcnt, offset, entry == NULL ? 0 : iov_length(iov, iovcnt)};

    if (!may_write(fd, BLOCK * (size_t) iovcnt))
        return -1;
    return entry == NULL ? LIBC(pwritev)(fd, iov, iovcnt, offset) : write_blocks(entry, &io);
}
ALIAS(pwritev64, pwritev);

EXPORT ssize_t write(int fd, const void *buffer, size_t length)
{
    struct entry *entry = watched(fd);
    off_t offset;
    ssize_t written;

    if (is_segment(fd) && length == BLOCK)
        return write_segment(buffer);
    if (entry == NULL || buffer == NULL)
        return LIBC(write)(fd, buffer, length);
    offset = lseek(fd, 0, SEEK_CUR);
    written = write_blocks(entry, &(struct io){fd, (void *) (uintptr_t) buffer, NULL, 0, offset, length});
    if (written > 0)
        lseek(fd, offset + written, SEEK_SET);
    return written;
}

EXPORT int ftruncate(int fd, off_t length)
{
    struct entry *entry = watched(fd);

    if (entry != NULL && before_truncate(entry, length) != 0)
        return -1;
    return LIBC(ftruncate)(fd, length);
}
ALIAS(ftruncate64, ftruncate);

EXPORT int posix_fadvise(int fd, off_t offset, off_t length, int advice)
{
    struct entry *entry = watched(fd);

    if (entry != NULL && advice == POSIX_FADV_WILLNEED)
    {
        struct range range = range_of(offset, (size_t) length);

        if (any_missing(entry, range.first, range.end))
        {
            send_hint(entry, range.first, range.end - range.first);
            return 0; /* the kernel would read zeros ahead */
        }
        /* Recovery gives this advice for most records, about blocks that were just fetched or written. */
        if (backend_type != NULL && *backend_type == B_STARTUP)
            return 0;
    }
    return LIBC(posix_fadvise)(fd, offset, length, advice);
}
ALIAS(posix_fadvise64, posix_fadvise);
