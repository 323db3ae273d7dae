/* Notes in the file exit_notes.<pid> what runs at the exit of a process. Nothing here flushes that file. */
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "spg99_postgres.h"

PG_MODULE_MAGIC;

static FILE *notes;

static void
note_handler(void)
{
    char name[32];

    snprintf(name, sizeof(name), "exit_notes.%d", (int) getpid());
    notes = fopen(name, "w");
    if (notes != NULL)
        fputs("handler\n", notes);
}

__attribute__((destructor)) static void
note_destructor(void)
{
    if (notes != NULL)
        fputs("destructor\n", notes);
}

static void
after_fork(void)
{
    atexit(note_handler);
}

void
_PG_init(void)
{
    pthread_atfork(NULL, NULL, after_fork);
}
