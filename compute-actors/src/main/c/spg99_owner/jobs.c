/*
 * Tells the agent that a transaction has changed scheduled jobs. The platform wakes a sleeping database at the time that
 * its catalog has, so the commit waits until the catalog has the new time. JobSignals.java is the other side.
 *
 * The extension pg_cron is plain SQL. Its trigger reports a change by setting a parameter.
 */
#include <stdlib.h>
#include <strings.h>

#include "owner.h"

#define EXTENSION "pg_cron"
#define CHANGED "spg99.jobs_changed"
#define TIME_ZONE "cron.timezone"
#define DATABASE_NAME "cron.database_name"

/* The agent keeps this file in the data directory while the database's setting jobs is off. */
#define JOBS_OFF "spg99_no_jobs"

/* Whether the current transaction has changed jobs. */
static bool changed;

/* Whether it has written to cron.job. Other statements only may have changed jobs, so they get no warning. */
static bool written;

/* Whether such a transaction has committed, and has not waited yet. */
static bool committed;

/* Only SQL reads these two. */
static char *time_zone;
static char *database_name;

/* Tools read these parameters of pg_cron. The values say how jobs run here, and a change has no effect. */
static struct
{
    const char *name;
    const char *initial;
    char *value;
} unused_parameters[] = {{"cron.enable_superuser_jobs", "off", NULL}, {"cron.host", "localhost", NULL},
                         {"cron.launch_active_jobs", "on", NULL},     {"cron.log_min_messages", "warning", NULL},
                         {"cron.log_run", "on", NULL},                {"cron.log_statement", "off", NULL},
                         {"cron.max_running_jobs", "16", NULL},       {"cron.use_background_workers", "off", NULL}};

static struct config_string *libraries;

/* Migrations use the extension only if this parameter names it. The real library must never be loaded. */
static const char *
show_libraries(void)
{
    return psprintf("%s, " EXTENSION, *libraries->variable);
}

/* PostgreSQL checks a user's value as one of its own parameter. */
static bool
check_time_zone(char **value, void **extra, GucSource source)
{
    (void) extra;
    if (source >= PGC_S_INTERACTIVE)
        GUCArrayAdd(NULL, "timezone", *value);
    return true;
}

void
define_job_parameters(void)
{
    DefineCustomStringVariable(TIME_ZONE, "The time zone of the schedules of jobs.", NULL, &time_zone, "GMT",
                               PGC_USERSET, 0, check_time_zone, NULL, NULL);
    DefineCustomStringVariable(DATABASE_NAME, "Jobs with this database count as those of the current one.", NULL,
                               &database_name, "", PGC_USERSET, 0, NULL, NULL, NULL);
    for (size_t i = 0; i < LENGTH(unused_parameters); i++)
        DefineCustomStringVariable(unused_parameters[i].name, "This parameter of pg_cron has no effect.", NULL,
                                   &unused_parameters[i].value, unused_parameters[i].initial, PGC_USERSET, 0, NULL,
                                   NULL, NULL);
    libraries = (struct config_string *) find_option("shared_preload_libraries", false, false, ERROR);
    libraries->show_hook = show_libraries;
}

/* Migrations create the extension only in the database that this parameter names. Any other value has priority. */
void
name_job_database(const char *name)
{
    SetConfigOption(DATABASE_NAME, name, PGC_USERSET, PGC_S_DEFAULT);
}

static bool
tell_agent(void)
{
    return getenv(NO_AGENT) != NULL || wait_for_agent("spg99_jobs", "", 0, "spg99_owner: jobs have changed");
}

static bool
has_extension(void)
{
    return MyDatabaseId != 0 && get_extension_oid(EXTENSION, true) != 0;
}

/* The agent's own session must not wait for the agent. */
static bool
is_scheduler(void)
{
    const char *value = GetConfigOption("spg99.job_scheduler", true, false);

    return value != NULL && strcmp(value, "on") == 0;
}

static bool
sets(const VariableSetStmt *set, const char *name)
{
    return set->name != NULL && strcasecmp(set->name, name) == 0;
}

static void
before_stored_parameter(VariableSetStmt *set)
{
    changed |= (sets(set, TIME_ZONE) || set->kind == VAR_RESET_ALL) && has_extension();
}

static void
refuse_extension(void)
{
    if (errstart(ERROR, NULL))
    {
        errcode(ERRCODE_FEATURE_NOT_SUPPORTED);
        errmsg_internal("cannot create the extension pg_cron now, because the platform could not schedule its jobs");
        errhint("The system database may be unavailable.");
        errfinish(__FILE__, __LINE__, __func__);
    }
}

void
before_job_statement(const Node *statement)
{
    if (XactReadOnly)
        return;
    switch (statement->type)
    {
        case T_VariableSetStmt:
            written |= sets(AS(VariableSetStmt, statement), CHANGED) && has_extension() && !is_scheduler();
            changed |= written;
            break;
        case T_AlterDatabaseSetStmt:
            before_stored_parameter(AS(AlterDatabaseSetStmt, statement)->setstmt);
            break;
        case T_AlterRoleSetStmt:
            before_stored_parameter(AS(AlterRoleSetStmt, statement)->setstmt);
            break;
        case T_AlterTableStmt:
            /* A data-only restore disables the triggers meanwhile. Another table of this name only costs a poll. */
            changed |= strcmp(AS(AlterTableStmt, statement)->relation->relname, "job") == 0 && has_extension() &&
                       !is_scheduler();
            break;
        case T_DropStmt:
            changed |= AS(DropStmt, statement)->removeType == OBJECT_EXTENSION && has_extension();
            break;
        case T_CreateExtensionStmt:
            /* The server could crash right after this commit. The catalog must know by then where to look for jobs. */
            if (strcmp(AS(CreateExtensionStmt, statement)->extname, EXTENSION) == 0 && !has_extension() && !tell_agent())
                refuse_extension();
            break;
        default:
            break;
    }
}

static void
warn(const char *message, const char *hint)
{
    if (errstart(WARNING, NULL))
    {
        errmsg_internal("%s", message);
        errhint("%s", hint);
        errfinish(__FILE__, __LINE__, __func__);
    }
}

void
on_job_transaction(XactEvent event)
{
    /* The session that commits it later would not know about the change. */
    if (event == XACT_EVENT_PRE_PREPARE && changed)
        refuse("prepare a transaction that has changed scheduled jobs", "Commit it without PREPARE TRANSACTION.");
    if (event <= XACT_EVENT_PREPARE) /* the transaction has ended */
    {
        committed = changed && event == XACT_EVENT_COMMIT;
        written &= committed;
        changed = false;
    }
}

/* The agent reads the tables, so the wait begins when the transaction's locks are gone. Must not raise an error. */
void
after_job_locks(ResourceReleasePhase phase, bool is_commit, bool top_level, void *unused)
{
    (void) is_commit;
    (void) top_level;
    (void) unused;
    if (phase != RESOURCE_RELEASE_AFTER_LOCKS || !committed)
        return;
    committed = false;
    if (!tell_agent())
        warn("the transaction is committed, but its changes of scheduled jobs are not in effect yet",
             "They take effect as soon as the platform has stored the next time.");
    else if (written && access(JOBS_OFF, F_OK) == 0)
        warn("no job runs in this database, because its setting jobs is off",
             "That is so in a branch or a copy, and after a restore or an import. "
             "Turn it on with 'spg99 db set TENANT/DATABASE --jobs on'.");
    written = false;
}
