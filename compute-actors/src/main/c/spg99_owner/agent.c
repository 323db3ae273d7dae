/*
 * Lets a session wait for the agent. The session leaves a file in the data directory, logs a line that the agent looks
 * for, and continues when the agent has removed the file.
 */
#include <fcntl.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

#include "owner.h"

/* The file gets its name only when it is complete. */
#define INCOMPLETE "spg99_incomplete_request.%d"

/* A session waits ten seconds for the agent. */
#define WAIT_STEPS 5000
#define WAIT_STEP_US 2000

static bool
write_request(const char *path, const char *content, size_t bytes)
{
    char incomplete[64];
    bool written;
    int file;

    snprintf(incomplete, sizeof(incomplete), INCOMPLETE, (int) getpid());
    file = open(incomplete, O_WRONLY | O_CREAT | O_TRUNC, 0600);
    if (file < 0)
        return false;
    /* A full disk may still have room for an empty file. */
    written = bytes == 0 || write(file, content, bytes) == (ssize_t) bytes || ftruncate(file, 0) == 0;
    close(file);
    return written && rename(incomplete, path) == 0;
}

bool
wait_for_agent(const char *prefix, const char *content, size_t bytes, const char *log_line)
{
    struct timespec now;
    char path[96];

    clock_gettime(CLOCK_MONOTONIC, &now);
    snprintf(path, sizeof(path), "%s.%d.%lld%09ld", prefix, (int) getpid(), (long long) now.tv_sec, now.tv_nsec);
    if (!write_request(path, content, bytes))
        return false;
    if (errstart(LOG, NULL))
    {
        errmsg_internal("%s", log_line);
        errfinish(__FILE__, __LINE__, __func__);
    }
    for (int i = 0; i < WAIT_STEPS && !is_cancelled(); i++)
    {
        if (access(path, F_OK) != 0)
            return true;
        usleep(WAIT_STEP_US);
    }
    return false;
}
