/* What the files of the library spg99_slots share. spg99_slots.c describes the library. */
#ifndef SPG99_SLOTS_H
#define SPG99_SLOTS_H

#include <string.h>

#include "spg99_postgres.h"

/* All processes of the server share this state. It begins as zeros. */
typedef struct
{
    /* The end of the WAL when the agent restored the slots. Only slots that restart before it need older WAL. */
    _Atomic XLogRecPtr restored_at;

    /* Whether the older WAL, its snapshots and its rewrite mappings are on the local disk. */
    _Atomic bool older_wal_present;

    /* A session that has changed a slot takes the next number, and waits until the agent has stored that change. */
    _Atomic uint64_t last_change;
    _Atomic uint64_t last_stored_change;

    _Atomic int consumers;
} Shared;

extern Shared *shared;

/*** checks.c ***/

/* Raises an internal error. */
void fail(const char *reason);

void refuse(const char *what, const char *hint);
void refuse_physical(void);
bool is_platform_slot(const char *name);
void check_slot_name(const char *name);
void check_plugin(const char *name);
void allow_plugins(void);

/*
 * The plugin calls it while the new slot exists, so that concurrent sessions count each other's slots. SQL functions
 * also call it in advance, because a refused slot stays if PL/pgSQL catches the error.
 */
void check_number_of_slots(int coming);

/*** waits.c ***/

XLogRecPtr quorum_position(void);

/* Sleeps a little longer in each round of a wait. A cancel or a termination ends the wait with an error. */
void pause_round(int round);

void await_quorum(XLogRecPtr position);

/* Whether a slot that restarts at this position can be decoded. If it cannot, the agent is asked for the WAL. */
bool has_wal_from(XLogRecPtr position);

/* Returns when the quorum has the current state of all slots. */
void await_stored(void);

/*** commands.c ***/

void check_commands(void);

/* Whether this process runs START_REPLICATION. */
bool is_streaming(void);

/*** functions.c ***/

void check_functions(void);

/*** job_tables.c ***/

/* Whether consumers must get no change of this table. */
bool is_private_job_table(Oid table);

void hide_private_job_tables(void);

/*** view.c ***/

void show_platform_slots_as_active(void);

#endif
