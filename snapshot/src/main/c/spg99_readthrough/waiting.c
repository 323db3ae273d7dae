/* Waits for another process or for the agent, with a time limit. */
#include <errno.h>
#include <time.h>

#include "readthrough.h"

/* A process waits this much longer than the agent's own limit, so that the agent reports a failure first. */
#define AGENT_SLACK_MS 5000

int64_t now_ms(void)
{
    struct timespec t;

    clock_gettime(CLOCK_MONOTONIC, &t);
    return (int64_t) t.tv_sec * 1000 + t.tv_nsec / 1000000;
}

void nap(long microseconds)
{
    struct timespec t = {0, microseconds * 1000};

    nanosleep(&t, NULL);
}

int64_t limit_ms(void)
{
    return (int64_t) map->limit_ms + AGENT_SLACK_MS;
}

/* Naps, longer each time. Returns -1 with EIO when the time limit has passed. */
int wait_more(struct backoff *backoff)
{
    if (backoff->deadline_ms == 0)
    {
        backoff->deadline_ms = now_ms() + limit_ms();
        backoff->nap_us = 20;
    }
    else if (now_ms() > backoff->deadline_ms)
    {
        errno = EIO;
        return -1;
    }
    nap(backoff->nap_us);
    if (backoff->nap_us < 2000)
        backoff->nap_us *= 2;
    return 0;
}
