/*
 * Intercepts the three calls with which PostgreSQL extends the file of a relation. It reports the wait event
 * DataFileExtend during exactly those calls (md.c), so no descriptor needs to be tracked.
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

/* On 64-bit Linux, pwrite64 and the like are the same functions. PostgreSQL's build decides which name it calls. */
#define ALIAS(name, function) __asm__(".globl " #name "\n.type " #name ", %function\n.set " #name ", " #function)

static ssize_t (*next_pwrite)(int, const void *, size_t, off_t);
static ssize_t (*next_pwritev)(int, const struct iovec *, int, off_t);
static int (*next_posix_fallocate)(int, off_t, off_t);

/* The constructor of another library may write before this library's has run. */
__attribute__((constructor)) static void
find_next(void)
{
    *(void **) &next_pwritev = dlsym(RTLD_NEXT, "pwritev");
    *(void **) &next_posix_fallocate = dlsym(RTLD_NEXT, "posix_fallocate");
    *(void **) &next_pwrite = dlsym(RTLD_NEXT, "pwrite");
}

static void
before_write(int file, off_t end)
{
    int saved = errno;

    if (next_pwrite == NULL)
        find_next();
    if (limits != NULL)
    {
        if (*my_wait_event_info == WAIT_EVENT_DATA_FILE_EXTEND)
            before_extension(file, end);
        /* PostgreSQL writes WAL in a critical section, and only once its shared memory exists. */
        if (CritSectionCount != 0)
            pace->wal_end = GetXLogInsertRecPtr();
        /* This is how a statement that is running already learns of a new rate. */
        watch_wal_rate();
    }
    errno = saved;
}

EXPORT ssize_t
pwrite(int file, const void *buffer, size_t length, off_t offset)
{
    before_write(file, offset + (off_t) length);
    return next_pwrite(file, buffer, length, offset);
}
ALIAS(pwrite64, pwrite);

EXPORT ssize_t
pwritev(int file, const struct iovec *parts, int count, off_t offset)
{
    off_t end = offset;

    for (int i = 0; i < count; i++)
        end += (off_t) parts[i].iov_len;
    before_write(file, end);
    return next_pwritev(file, parts, count, offset);
}
ALIAS(pwritev64, pwritev);

EXPORT int
posix_fallocate(int file, off_t offset, off_t length)
{
    before_write(file, offset + length);
    return next_posix_fallocate(file, offset, length);
}
ALIAS(posix_fallocate64, posix_fallocate);
