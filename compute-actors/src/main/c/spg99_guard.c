/*
 * The guard (rule W8): no commit becomes visible that the quorum does not have.
 *
 * Loaded by shared_preload_libraries into stock PostgreSQL. It closes three ways around synchronous replication:
 *
 *  1. A cancel or a termination that reaches a backend waiting for the quorum. PostgreSQL reports a WARNING and makes
 *     the commit visible at once. The report passes through emit_log_hook before that happens: we do not return from
 *     the hook until the quorum has the commit.
 *  2. synchronous_commit, which any session may set. Every word is made to mean "on".
 *  3. A postmaster that dies under waiting backends: each of them would make its commit visible to those still
 *     running. The kernel kills client backends together with their postmaster.
 *
 * It also lets a server be started before its database is known, and promotes it when it has replayed what WAL there is.
 * With spg99.hold_recovery = on the postmaster says so and waits, its shared memory made, no socket open and no child started,
 * on its standard input for settings, a line name=value each, up to an empty line. Meanwhile its directory may be renamed. Then
 * it listens and starts its first processes. Of these the startup process waits in the same way, before it looks at any file:
 * meanwhile relations and WAL may be laid there, and pg_control exchanged for another of the same making.
 *
 * And it spares the first connection of such a server the making of PostgreSQL's relation cache files, where those are known that
 * the last server left when it had shut down at this end of the WAL: PostgreSQL removes them at every start.
 *
 * It tells the agent how far a hot standby has replayed while that admits no session.
 *
 * It refuses a client whose certificate is in the file "revoked" beside ssl_ca_file (see RevokedSerials.java). It also refuses the
 * Safekeepers of other groups, whose names would count towards the quorum.
 *
 * It lets the postmaster's children exit without the destructors of their libraries (spg99_guard/quick_exit.c).
 *
 * _PG_init checks what it can of the declarations in spg99_postgres.h before it touches anything. If the library
 * refuses to load, the server does not start.
 */
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "spg99_guard/quick_exit.h"
#include "spg99_postgres.h"

PG_MODULE_MAGIC;

/* guc_tables.c: what we expect to find. */
static const struct config_enum_entry expected_options[] = {
    {"local", SYNCHRONOUS_COMMIT_LOCAL_FLUSH, false},
    {"remote_write", SYNCHRONOUS_COMMIT_REMOTE_WRITE, false},
    {"remote_apply", SYNCHRONOUS_COMMIT_REMOTE_APPLY, false},
    {"on", SYNCHRONOUS_COMMIT_REMOTE_FLUSH, false},
    {"off", SYNCHRONOUS_COMMIT_OFF, false},
    {"true", SYNCHRONOUS_COMMIT_REMOTE_FLUSH, true},
    {"false", SYNCHRONOUS_COMMIT_OFF, true},
    {"yes", SYNCHRONOUS_COMMIT_REMOTE_FLUSH, true},
    {"no", SYNCHRONOUS_COMMIT_OFF, true},
    {"1", SYNCHRONOUS_COMMIT_REMOTE_FLUSH, true},
    {"0", SYNCHRONOUS_COMMIT_OFF, true},
    {NULL, 0, false}};

/* What we put in its place. "on" comes first: SHOW prints the first word with the value. */
#define ALWAYS SYNCHRONOUS_COMMIT_REMOTE_FLUSH
static const struct config_enum_entry guarded_options[] = {
    {"on", ALWAYS, false},           {"local", ALWAYS, true}, {"remote_write", ALWAYS, true},
    {"remote_apply", ALWAYS, true},  {"off", ALWAYS, true},   {"true", ALWAYS, true},
    {"false", ALWAYS, true},         {"yes", ALWAYS, true},   {"no", ALWAYS, true},
    {"1", ALWAYS, true},             {"0", ALWAYS, true},     {NULL, 0, false}};

/* How often a held commit looks whether the quorum has it, in microseconds: rare, so latency beats elegance. */
#define HOLD_INTERVAL_US 5000

static emit_log_hook_type next_emit_log_hook;
static ClientAuthentication_hook_type next_authentication_hook;
static shmem_startup_hook_type next_shmem_startup_hook;
static char revoked_file[PATH_MAX]; /* empty if the server has no CA */
static char *shared_control; /* in shared memory; set if this server is to be held */
static bool hold_postmaster = false;
static bool hold_startup = false;
static bool promote_when_replayed = false;
static bool was_held = false;
static bool autovacuum_put_off = false;
static uint32_t last_used_timeline; /* the promotion takes the next number; 0 if the agent has not named one */

static void
refuse(const char *reason)
{
    if (errstart_cold(FATAL, NULL))
    {
        errmsg_internal("spg99_guard: %s", reason);
        errfinish(__FILE__, __LINE__, __func__);
    }
    _exit(1);
}

/*
 * Returns once the quorum has this backend's last record. SIGQUIT (immediate shutdown) ends the process in its handler;
 * when the postmaster is gone the process ends here, for nobody would ever move the position again.
 */
static void
hold_until_quorum(void)
{
    for (;;)
    {
        if (__atomic_load_n(&WalSndCtl->lsn[SYNC_REP_WAIT_FLUSH], __ATOMIC_ACQUIRE) >= XactLastRecEnd)
            return;
        if (getppid() != PostmasterPid)
            _exit(2);
        usleep(HOLD_INTERVAL_US);
    }
}

/*
 * Runs in the startup process, before it replays anything. It looks for a promotion only where it finds no more WAL. What
 * pg_ctl promote does: a file, and SIGUSR2 to this process.
 */
static void
request_promotion(void)
{
    int file = open("promote", O_WRONLY | O_CREAT, 0600);

    promote_when_replayed = false;
    if (file < 0)
        refuse("cannot create the file promote");
    close(file);
    raise(SIGUSR2);
}

#define REPLAYED "selected new timeline ID"
#define RELATION_CACHE "pg_internal.init"
#define LEFT RELATION_CACHE ".left"

/* A file that is not there is not needed. */
static void
give_back(const char *directory)
{
    char from[64];
    char to[64];

    if (snprintf(from, sizeof(from), "%s/" LEFT, directory) < (int) sizeof(from) &&
        snprintf(to, sizeof(to), "%s/" RELATION_CACHE, directory) < (int) sizeof(to))
        rename(from, to);
}

/*
 * Runs in the startup process when everything is replayed: the catalogs are those that the files were made from, for the agent gives
 * none that were left anywhere but at this end. They have other names until then, as recovery removes what has theirs.
 */
static void
give_back_relation_cache(void)
{
    DIR *base = opendir("base");
    struct dirent *database;
    char directory[64];

    give_back("global");
    while (base != NULL && (database = readdir(base)) != NULL)
    {
        if (database->d_name[0] != '.' &&
            snprintf(directory, sizeof(directory), "base/%s", database->d_name) < (int) sizeof(directory))
            give_back(directory);
    }
    if (base != NULL)
        closedir(base);
}

#define NO_SESSIONS_YET "the database system is not yet accepting connections"

/*
 * A hot standby admits no session while a transaction with more than 64 subtransactions is open that began before its start.
 * The process that refuses a login can still read the position of replay. The agent asks often, so the refusal is not logged.
 */
static void
add_replay_position(ErrorData *refusal)
{
    if (MyProcPort == NULL || MyProcPort->user_name == NULL || strcmp(MyProcPort->user_name, "spg99_agent") != 0)
        return;
    refusal->hint = psprintf("spg99_guard: replayed=%llu", (unsigned long long) GetXLogReplayRecPtr(NULL));
    refusal->output_to_server = false;
}

static void hold_recovery(void);
static void hold_startup_process(void);

static void
guard_emit_log(ErrorData *edata)
{
    if (edata->elevel == WARNING && edata->funcname != NULL && strcmp(edata->funcname, "SyncRepWaitForLSN") == 0)
    {
        hold_until_quorum();
        /* "committed locally, but might not have been replicated" is no longer true. */
        edata->output_to_client = false;
        edata->output_to_server = false;
        return;
    }
    if (edata->elevel == FATAL && edata->message != NULL && strcmp(edata->message, NO_SESSIONS_YET) == 0)
        add_replay_position(edata);
    /* "starting PostgreSQL": the last word before it listens. */
    if (hold_postmaster && edata->funcname != NULL && strcmp(edata->funcname, "PostmasterMain") == 0)
        hold_recovery();
    /* "database system was shut down at": its first word. */
    if (hold_startup && edata->funcname != NULL && strcmp(edata->funcname, "StartupXLOG") == 0)
        hold_startup_process();
    if (promote_when_replayed && edata->funcname != NULL && strcmp(edata->funcname, "InitWalRecovery") == 0)
        request_promotion();
    /*
     * "redo starts at", or "redo is not required": from here on, the target only decides the new TLI and its history.
     * Before, PostgreSQL visits each number from the checkpoint's TLI to the target, and after a restore those are all.
     */
    if (last_used_timeline != 0 && edata->funcname != NULL && strcmp(edata->funcname, "PerformWalRecovery") == 0)
        recoveryTargetTLI = last_used_timeline;
    if (was_held && edata->funcname != NULL && strcmp(edata->funcname, "StartupXLOG") == 0 &&
        edata->message != NULL && strncmp(edata->message, REPLAYED, strlen(REPLAYED)) == 0)
        give_back_relation_cache();
    if (next_emit_log_hook)
        next_emit_log_hook(edata);
}

/* Reads the list at each login, so a revocation needs no reload. A list that cannot be read admits nobody. */
static bool
is_revoked(const char *serial)
{
    char line[128];
    bool found = false;
    FILE *list = fopen(revoked_file, "re");

    if (list == NULL && errno == ENOENT)
        return false;
    if (list == NULL)
        refuse("the list of revoked certificates cannot be opened");
    while (!found && fgets(line, sizeof(line), list) != NULL)
    {
        line[strcspn(line, "\n")] = '\0';
        found = strcmp(line, serial) == 0;
    }
    if (ferror(list))
        refuse("the list of revoked certificates cannot be read");
    fclose(list);
    return found;
}

static void
refuse_revoked(Port *port)
{
    char serial[64]; /* decimal; empty if the client has no certificate */

    if (revoked_file[0] == '\0')
        return;
    be_tls_get_peer_serial(port, serial, sizeof(serial));
    if (serial[0] != '\0' && is_revoked(serial) && errstart_cold(FATAL, NULL))
    {
        errcode(ERRCODE_INVALID_AUTHORIZATION_SPECIFICATION);
        errmsg_internal("the client's certificate belongs to a node that was removed: serial=%s", serial);
        errfinish(__FILE__, __LINE__, __func__);
    }
}

/* A Safekeeper names its group in its startup options, and the file has those of this timeline's group. */
static void
refuse_other_group(Port *port)
{
    char expected[64] = "";
    const char *given = port->cmdline_options == NULL ? "" : port->cmdline_options;
    FILE *file;

    if (port->user_name == NULL || strcmp(port->user_name, "spg99_safekeeper") != 0)
        return;
    file = fopen("spg99_safekeepers.conf", "re");
    if (file == NULL && errno != ENOENT)
        refuse("the file that names the Safekeeper group cannot be opened");
    if (file != NULL)
    {
        if (fgets(expected, sizeof(expected), file) == NULL && ferror(file))
            refuse("the file that names the Safekeeper group cannot be read");
        fclose(file);
    }
    if (strcmp(given, expected) != 0 && errstart_cold(FATAL, NULL))
    {
        errcode(ERRCODE_INVALID_AUTHORIZATION_SPECIFICATION);
        errmsg_internal("this database belongs to another Safekeeper group");
        errfinish(__FILE__, __LINE__, __func__);
    }
}

static void
find_revoked_file(void)
{
    const char *ca = GetConfigOption("ssl_ca_file", false, false);
    const char *slash = strrchr(ca, '/');

    if (slash != NULL &&
        snprintf(revoked_file, sizeof(revoked_file), "%.*s/revoked", (int) (slash - ca), ca) >= PATH_MAX)
        refuse("the path in ssl_ca_file is too long");
}

/* Runs in every client backend before it is let in. */
static void
guard_authentication(Port *port, int status)
{
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != PostmasterPid)
        _exit(2); /* it died before the line above */
    /* Only the postmaster is to take it for off. */
    autovacuum_start_daemon |= autovacuum_put_off;
    refuse_revoked(port);
    refuse_other_group(port);
    if (next_authentication_hook)
        next_authentication_hook(port, status);
}

#define CONTROL_FILE_SIZE ((int) sizeof(ControlFileData))

static void
read_control_file(char *content)
{
    int file = open("global/pg_control", O_RDONLY);

    if (file < 0 || read(file, content, CONTROL_FILE_SIZE) != CONTROL_FILE_SIZE)
        refuse("global/pg_control cannot be read");
    close(file);
}

/* The end of input means that whoever started us gave up. */
static void
read_line(char *line, size_t size)
{
    size_t length = 0;

    for (;;)
    {
        ssize_t count = read(STDIN_FILENO, line + length, 1);

        if (count < 0 && errno == EINTR)
            continue;
        if (count != 1 || length == size - 1)
            refuse("the start was abandoned");
        if (line[length] == '\n')
            break;
        length++;
    }
    line[length] = '\0';
}

/* Runs in the postmaster when its shared memory is made. */
static void
guard_find_control(void)
{
    char control[CONTROL_FILE_SIZE];
    bool found;

    if (next_shmem_startup_hook)
        next_shmem_startup_hook();
    shared_control = ShmemInitStruct("Control File", CONTROL_FILE_SIZE, &found);
    read_control_file(control);
    if (!found || memcmp(shared_control, control, CONTROL_FILE_SIZE) != 0)
        refuse("the control file is not where it is in stock PostgreSQL");
    hold_postmaster = true;
}

/* Waits for settings, and makes them. A name after a question mark is a default, which a database or a role can replace. */
static void
read_settings(void)
{
    char line[4096];

    for (;;)
    {
        char *value;

        read_line(line, sizeof(line));
        if (line[0] == '\0')
            break;
        value = strchr(line, '=');
        if (value == NULL)
            refuse("not a setting");
        *value++ = '\0';
        if (strcmp(line, "last_used_timeline") == 0)
        {
            last_used_timeline = (uint32_t) strtoul(value, NULL, 10);
            continue;
        }
        if (strcmp(line, "data_directory") == 0)
        {
            SetDataDir(value);
            AddToDataDirLockFile(LOCK_FILE_LINE_DATA_DIR, value);
        }
        else if (strcmp(line, "port") == 0)
            AddToDataDirLockFile(LOCK_FILE_LINE_PORT, value);
        if (line[0] == '?')
            SetConfigOption(line + 1, value, PGC_POSTMASTER, PGC_S_ARGV);
        else
            SetConfigOption(line, value, PGC_POSTMASTER, PGC_S_OVERRIDE);
    }
}

/* The postmaster starts the launcher when it next wakes. */
static void
start_autovacuum(int signal_number)
{
    int saved = errno;

    (void) signal_number;
    autovacuum_start_daemon |= autovacuum_put_off;
    SetLatch(MyLatch);
    errno = saved;
}

/*
 * One process less while the first client waits. The agent sends SIGUSR2 when that is over, for which the postmaster has no use of its own;
 * its children set their own handlers. SIGHUP would do, but has every process read its configuration again, and keep its own copy of it.
 */
static void
put_off_autovacuum(void)
{
    struct sigaction action = {.sa_handler = start_autovacuum, .sa_flags = SA_RESTART};

    autovacuum_put_off = autovacuum_start_daemon;
    if (sigaction(SIGUSR2, &action, NULL) == 0)
        autovacuum_start_daemon = false;
}

/* Runs in the postmaster, before its first child and before it listens. */
static void
hold_recovery(void)
{
    hold_postmaster = false;
    if (errstart_cold(LOG, NULL))
    {
        errmsg_internal("spg99_guard: held");
        errfinish(__FILE__, __LINE__, __func__);
    }
    read_settings();
    put_off_autovacuum();
    hold_startup = true;
    promote_when_replayed = true;
    was_held = true;
}

/* Runs in the startup process, which has the postmaster's standard input. Nothing else that it has inherited depends on the files. */
static void
hold_startup_process(void)
{
    hold_startup = false;
    read_settings();
    read_control_file(shared_control);
}

/*
 * With io_uring the kernel reads relation files without a call that read-through could intercept, so a missing block
 * would be read as zeros. I/O workers would wait for blocks where no cancel request reaches them.
 */
static void
require_synchronous_reads(void)
{
    const char *method = GetConfigOption("io_method", true, false);

    if (method != NULL && strcmp(method, "sync") != 0)
        refuse("io_method must be sync in postgresql.conf");
}

void
_PG_init(void)
{
    struct config_generic *found;
    struct config_enum *option;
    const char *hold;
    int i;

    if (!process_shared_preload_libraries_in_progress)
        refuse("must be loaded by shared_preload_libraries");
    require_synchronous_reads();

    found = find_option("synchronous_commit", false, true, 0);
    if (found == NULL || strcmp(found->name, "synchronous_commit") != 0 || found->vartype != PGC_ENUM)
        refuse("synchronous_commit is not the record it is in stock PostgreSQL");
    option = (struct config_enum *) found;
    if (option->variable != &synchronous_commit || option->boot_val != SYNCHRONOUS_COMMIT_REMOTE_FLUSH)
        refuse("synchronous_commit is not laid out as in stock PostgreSQL");
    for (i = 0; expected_options[i].name != NULL; i++)
    {
        const struct config_enum_entry *entry = &option->options[i];

        if (entry->name == NULL || strcmp(entry->name, expected_options[i].name) != 0 ||
            entry->val != expected_options[i].val)
            refuse("synchronous_commit has other values than in stock PostgreSQL");
    }
    if (option->options[i].name != NULL)
        refuse("synchronous_commit has more values than in stock PostgreSQL");
    if (synchronous_commit != SYNCHRONOUS_COMMIT_REMOTE_FLUSH)
        refuse("synchronous_commit must be on in postgresql.conf");

    option->options = guarded_options;
    next_emit_log_hook = emit_log_hook;
    emit_log_hook = guard_emit_log;
    find_revoked_file();
    install_quick_exit();
    next_authentication_hook = ClientAuthentication_hook;
    ClientAuthentication_hook = guard_authentication;
    hold = GetConfigOption("spg99.hold_recovery", true, false);
    if (hold != NULL && strcmp(hold, "on") == 0)
    {
        next_shmem_startup_hook = shmem_startup_hook;
        shmem_startup_hook = guard_find_control;
    }
}
