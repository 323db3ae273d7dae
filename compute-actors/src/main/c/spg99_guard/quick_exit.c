/*
 * Ends a child of the postmaster as soon as PostgreSQL has cleaned up. The rest of exit would run the destructors of some
 * thirty libraries and free OpenSSL's tables. That only copies and maps pages of a process that is about to vanish.
 *
 * Exit handlers run in reverse order, so all that the child registers itself still run. A library of the platform must
 * therefore call atexit in the child, and cannot use a destructor.
 */
#define _GNU_SOURCE
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "quick_exit.h"
#include "spg99_postgres.h"

static bool is_child;

static void
skip_destructors(int status, void *argument)
{
    (void) argument;
    /* If an extension has called exit itself, PostgreSQL cleans up in a handler that is still to come. */
    if (!proc_exit_inprogress)
        return;
    fflush(NULL);
    _exit(status);
}

/* A backend can have threads when it forks, and one of them could hold the lock of the exit handlers. */
static void
after_fork(void)
{
    if (!is_child)
        on_exit(skip_destructors, NULL);
    is_child = true;
}

/* If a registration fails, the process exits in the usual way. */
void
install_quick_exit(void)
{
    pthread_atfork(NULL, NULL, after_fork);
}
