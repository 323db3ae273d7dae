/*
 * Keeps the libraries and programs loadable by an older glibc than that of the build machine. build.sh includes this
 * before every C file, so it must include no header of glibc, which would ignore that file's feature macros.
 *
 * The linker takes the newest version of a function. Where that is newer than the packages declare, a line here names
 * the first version. distribution/check-glibc.sh finds a function that lacks its line.
 */
#ifndef SPG99_GLIBC_H
#define SPG99_GLIBC_H

#if __has_include(<gnu/libc-version.h>)
#ifdef __x86_64__
#define FIRST_GLIBC "GLIBC_2.2.5"
#else
#define FIRST_GLIBC "GLIBC_2.17"
#endif
#define USE_FIRST_VERSION(name, function) __asm__(".symver " #name ", " #function "@" FIRST_GLIBC)

/* glibc 2.34 gave these a new version. */
USE_FIRST_VERSION(dlopen, dlopen);
USE_FIRST_VERSION(dlsym, dlsym);

/* From glibc 2.38 on, the headers rename these. The new functions differ only in that they also accept the prefix 0b. */
USE_FIRST_VERSION(__isoc23_strtol, strtol);
USE_FIRST_VERSION(__isoc23_strtoll, strtoll);
USE_FIRST_VERSION(__isoc23_strtoul, strtoul);
USE_FIRST_VERSION(__isoc23_strtoull, strtoull);
USE_FIRST_VERSION(__isoc23_sscanf, sscanf);
#endif

/*
 * Use this for stat, fstat and fstatat, which glibc exports only from 2.33 on. It has the arguments of fstatat, and needs
 * <sys/syscall.h> and <unistd.h>. Read-through does not intercept it.
 */
#define STAT_AT(directory, path, status, flags) syscall(SYS_newfstatat, (long) (directory), path, status, (long) (flags))

/* The unit in which a struct statfs counts blocks. f_bsize is the size for transfers, which virtiofs makes far larger. */
#define DISK_BLOCK_BYTES(status) ((status).f_frsize != 0 ? (status).f_frsize : (status).f_bsize)

#endif
