/*
 * Intercepts the calls with which PostgreSQL writes relations, temporary files and WAL. Its wait event says what a call
 * is for, so no descriptor needs to be tracked. For example, DataFileExtend covers exactly the calls that extend a file.
 *
 * A refusal leaves these functions by PostgreSQL's longjmp. So the library must be the first in LD_PRELOAD, where no
 * other library has begun to handle the call.
 */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/uio.h>
#include <unistd.h>

#include "limits.h"

#define EXPORT __attribute__((visibility("default")))

/* The place of pd_upper in the header of a page, in 16-bit words. */
#define PAGE_UPPER_WORD 7

/* On 64-bit Linux, pwrite64 and the like are the same functions. PostgreSQL's build decides which name it calls. */
#define ALIAS(name, function) __asm__(".globl " #name "\n.type " #name ", %function\n.set " #name ", " #function)

static ssize_t (*next_write)(int, const void *, size_t);
static ssize_t (*next_pwrite)(int, const void *, size_t, off_t);
static ssize_t (*next_pwritev)(int, const struct iovec *, int, off_t);
static int (*next_posix_fallocate)(int, off_t, off_t);

/* The constructor of another library may write before this library's has run. */
__attribute__((constructor)) static void
find_next(void)
{
    *(void **) &next_write = dlsym(RTLD_NEXT, "write");
    *(void **) &next_pwritev = dlsym(RTLD_NEXT, "pwritev");
    *(void **) &next_posix_fallocate = dlsym(RTLD_NEXT, "posix_fallocate");
    *(void **) &next_pwrite = dlsym(RTLD_NEXT, "pwrite");
}

/* Read-through leaves the check of temporary files to a library that has this symbol. */
EXPORT const bool spg99_limits_checks_disk = true;

static void
before_write(int file, off_t offset, off_t bytes)
{
    int saved = errno;

    if (next_pwrite == NULL)
        find_next();
    if (limits != NULL)
    {
        if (*my_wait_event_info == WAIT_EVENT_DATA_FILE_EXTEND)
        {
            check_disk_for_extension(bytes);
            before_extension(file, offset + bytes);
        }
        else if (*my_wait_event_info == WAIT_EVENT_BUFFILE_WRITE)
            check_disk_for_temporary_file(bytes);
        else if (*my_wait_event_info == WAIT_EVENT_SLRU_WRITE)
            check_disk_for_notifications(bytes);
        /* PostgreSQL writes WAL in a critical section, and only once its shared memory exists. */
        if (CritSectionCount != 0)
        {
            uint64_t end = GetXLogInsertRecPtr();

            pace->wal_end = end;
            note_wal_on_disk(end);
        }
        check_disk_for_wal();
        /* This is how a statement that is running already learns of a new rate. */
        watch_wal_rate();
    }
    errno = saved;
}

/* PostgreSQL usually extends a file with zeros, which it overwrites soon. A page with content has a pd_upper. */
static bool
is_empty_page(const void *page)
{
    return ((const uint16_t *) page)[PAGE_UPPER_WORD] == 0;
}

static ssize_t
after_write(int file, const void *first, off_t offset, ssize_t written)
{
    if (limits != NULL && written > 0)
    {
        uint32_t event = *my_wait_event_info;
        int saved = errno;

        if (event == WAIT_EVENT_BUFFILE_WRITE || event == WAIT_EVENT_DATA_FILE_WRITE ||
            (event == WAIT_EVENT_DATA_FILE_EXTEND && written >= BLCKSZ && !is_empty_page(first)))
            pace_writeback(file, offset, written, event == WAIT_EVENT_BUFFILE_WRITE);
        errno = saved;
    }
    return written;
}

EXPORT ssize_t
pwrite(int file, const void *buffer, size_t length, off_t offset)
{
    before_write(file, offset, (off_t) length);
    return after_write(file, buffer, offset, next_pwrite(file, buffer, length, offset));
}
ALIAS(pwrite64, pwrite);

EXPORT ssize_t
pwritev(int file, const struct iovec *parts, int count, off_t offset)
{
    off_t bytes = 0;

    for (int i = 0; i < count; i++)
        bytes += (off_t) parts[i].iov_len;
    before_write(file, offset, bytes);
    return after_write(file, count > 0 ? parts[0].iov_base : NULL, offset, next_pwritev(file, parts, count, offset));
}
ALIAS(pwritev64, pwritev);

EXPORT int
posix_fallocate(int file, off_t offset, off_t length)
{
    before_write(file, offset, length);
    return next_posix_fallocate(file, offset, length);
}
ALIAS(posix_fallocate64, posix_fallocate);

/* Logical decoding keeps a large transaction in files. The log of a refusal is written during the same wait event. */
EXPORT ssize_t
write(int file, const void *buffer, size_t length)
{
    if (next_pwrite == NULL)
        find_next();
    if (limits != NULL && *my_wait_event_info == WAIT_EVENT_REORDER_BUFFER_WRITE && file > STDERR_FILENO)
    {
        int saved = errno;

        check_disk_for_write((int64_t) length);
        errno = saved;
    }
    return next_write(file, buffer, length);
}
