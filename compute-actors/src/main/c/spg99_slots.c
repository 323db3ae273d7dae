/*
 * Logical replication out of a database. Only servers with wal_level = logical load this library.
 * docs/internals/wal-protocol.md#logical-slots has the rules.
 *
 * This file admits consumers, which are the connections with replication=database. The other parts are in the
 * directory spg99_slots:
 *
 *    plugin.c      wraps the output plugins, so that decoding stops at the quorum position
 *    commands.c    checks the commands of the replication protocol
 *    functions.c   checks the SQL functions that change slots
 *    view.c        shows the platform's slots as active
 *    job_tables.c  keeps two tables of pg_cron out of publications
 *    checks.c      the refusals that commands and functions share
 *    waits.c       lets a session wait for the quorum and for the agent
 *    agent.c       the SQL functions with which the agent stores and restores slots
 */
#include <sys/mman.h>

#include "spg99_slots/slots.h"

PG_MODULE_MAGIC;

/* So many WAL senders stay free for the Safekeepers. A server without logical replication has just these. */
#define SAFEKEEPER_SENDERS 10

/* An application_name has at most 63 bytes, so it never equals this name. */
#define NO_STANDBY "no_consumer_of_a_logical_slot_is_ever_a_synchronous_standby_of_this_server"

Shared *shared;

static ClientAuthentication_hook_type next_authentication;

static void
on_consumer_exit(int code, Datum unused)
{
    (void) code;
    (void) unused;
    shared->consumers--;
}

static void
admit_consumer(void)
{
    int most = max_wal_senders - SAFEKEEPER_SENDERS;

    on_proc_exit(on_consumer_exit, 0);
    if (++shared->consumers > most && errstart(FATAL, NULL))
    {
        errcode(ERRCODE_TOO_MANY_CONNECTIONS);
        errmsg_internal("a database can have at most %d replication connections", most);
        errfinish(__FILE__, __LINE__, __func__);
    }
    /* A WAL sender compares its application_name with this list again at each reload, after the plugin's check. */
    SetConfigOption("synchronous_standby_names", NO_STANDBY, PGC_POSTMASTER, PGC_S_OVERRIDE);
    /* Consumers expect PostgreSQL's default. The server's shorter timeout is for Safekeepers. */
    SetConfigOption("wal_sender_timeout", "60s", PGC_POSTMASTER, PGC_S_ARGV);
    check_commands();
}

static void
slots_authentication(Port *port, int status)
{
    if (next_authentication)
        next_authentication(port, status);
    if (am_db_walsender)
        admit_consumer();
}

void
_PG_init(void)
{
    if (!process_shared_preload_libraries_in_progress)
        fail("must be loaded by shared_preload_libraries");
    shared = mmap(NULL, sizeof(Shared), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (shared == MAP_FAILED)
        fail("cannot allocate shared memory");
    check_functions();
    allow_plugins();
    show_platform_slots_as_active();
    hide_private_job_tables();
    next_authentication = ClientAuthentication_hook;
    ClientAuthentication_hook = slots_authentication;
}
