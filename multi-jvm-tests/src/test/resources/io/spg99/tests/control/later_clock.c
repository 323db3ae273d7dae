/* Preloaded into a JVM, this library puts its time of day ahead by the seconds in SPG99_TEST_CLOCK_AHEAD. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdlib.h>
#include <time.h>

int clock_gettime(clockid_t clock, struct timespec *time)
{
    static int (*real)(clockid_t, struct timespec *);
    static long ahead;

    if (real == NULL) {
        const char *seconds = getenv("SPG99_TEST_CLOCK_AHEAD");

        ahead = seconds == NULL ? 0 : atol(seconds);
        real = dlsym(RTLD_NEXT, "clock_gettime");
    }
    int result = real(clock, time);

    if (result == 0 && clock == CLOCK_REALTIME)
        time->tv_sec += ahead;
    return result;
}
