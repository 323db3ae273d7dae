/*
 * Makes a process wait when the database's sessions together have written WAL faster than the limit allows.
 *
 * A process charges the WAL that it has written to a shared clock, which advances by the time that this WAL takes at
 * the allowed rate. The process then waits until the real time has caught up. It does so before each commit, and during
 * a long statement wherever PostgreSQL checks for interrupts. In those places it holds no buffer or WAL lock.
 *
 * PostgreSQL has no hook there. But it serves pg_log_backend_memory_contexts there, and the first line of that report
 * passes through emit_log_hook. So a process that must wait asks itself for the report, waits in the hook, and drops
 * the report's lines. A timer of CPU time looks whether it must, so an idle session is never woken.
 *
 * The pace (pace.c) is a second rate. Only a large transaction waits for it during a statement. The other waits for it
 * come after the commit, where the process holds no locks. A cancel or a timeout then fails only a procedure that has
 * committed and goes on.
 */
#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/time.h>

#include "limits.h"
#include "../spg99_support.h"

/* After a pause, the WAL of this much time may be written without a wait. */
#define BURST_NS SECOND_NS

/* Less WAL than this is charged only at a commit with a transaction ID, so that reads that prune a page do not wait. */
#define CHUNK_BYTES (64 * 1024)

/* The report takes some time too, so a statement goes on until it has to wait this long. */
#define SHORTEST_WAIT_NS (SECOND_NS / 50)

#define PACE_EVENT "SnapshotLag"

#define TIMER_US 4000
#define NAP_US 10000

static emit_log_hook_type next_emit_log;

/* Of this process. The timer's signal handler uses them too. */
static _Atomic bool watching;          /* the timer runs */
static _Atomic uint64_t charged_bytes; /* the part of pgWalUsage.wal_bytes that is charged */
static _Atomic int64_t resume_ns;      /* the process must wait until then, */
static _Atomic int64_t resume_rate;    /* unless the rate is no longer this one */
static _Atomic bool report_requested;
static bool dropping_report;

/* Of the transaction that is committing. */
static uint32_t wait_after_commit; /* the wait event, or zero if it need not wait for the pace */
static bool committing_large;

static int64_t
uncharged_bytes(void)
{
    return (int64_t) (pgWalUsage.wal_bytes - charged_bytes);
}

/* Advances a shared clock by the time that the bytes take at the rate, and returns its new time. */
static int64_t
advance(_Atomic int64_t *clock, int64_t bytes, int64_t rate)
{
    int64_t earliest = now_ns() - BURST_NS;
    int64_t before = *clock;
    int64_t after;

    do
    {
        after = (before > earliest ? before : earliest) + (int64_t) ((double) bytes / (double) rate * SECOND_NS);
    } while (!atomic_compare_exchange_weak(clock, &before, after));
    return after;
}

/* This uses only atomic operations and the clock, because it also runs in the signal handler. */
static void
charge(void)
{
    int64_t rate = limits->wal_rate;
    uint64_t written = pgWalUsage.wal_bytes;
    int64_t bytes = (int64_t) (written - atomic_exchange(&charged_bytes, written));

    if (bytes <= 0)
        return;
    if (is_writing())
        charge_pace(bytes);
    /* A new rate cancels the debt, or raising a rate that was far too low would not help. */
    if (atomic_exchange(&accounts->rate, rate) != rate)
        accounts->paid_until_ns = 0;
    if (rate != 0)
    {
        resume_ns = advance(&accounts->paid_until_ns, bytes, rate);
        resume_rate = rate;
    }
}

static int64_t
remaining_for_limit_ns(void)
{
    return resume_rate == limits->wal_rate ? resume_ns - now_ns() : 0;
}

static int64_t
remaining_in_statement_ns(void)
{
    return is_large_transaction() && is_writing() ? remaining_for_pace_ns(true) : 0;
}

static int64_t
remaining_after_commit_ns(void)
{
    return remaining_for_pace_ns(committing_large);
}

/*
 * The latch is left alone, because the caller may be about to wait on it. Interrupts that do not end the statement do
 * not end a wait, because a session could cause those as often as it likes.
 */
static void
wait_for(int64_t (*remaining_ns)(void), uint32_t event, _Atomic int64_t *counter, _Atomic int64_t *own_counter)
{
    uint32_t outer_event = *my_wait_event_info;
    int64_t began = now_ns();

    *my_wait_event_info = event;
    for (int64_t left = remaining_ns(); left > 0 && !is_cancelled(); left = remaining_ns())
    {
        int64_t ended;

        pg_usleep(left / 1000 < NAP_US ? left / 1000 + 1 : NAP_US);
        ended = now_ns();
        *counter += ended - began;
        if (own_counter != NULL)
            *own_counter += ended - began;
        began = ended;
    }
    *my_wait_event_info = outer_event;
}

/* Every lightweight lock holds interrupts. */
bool
may_wait_in_transaction(void)
{
    return InterruptHoldoffCount == 0 && CritSectionCount == 0 && IsTransactionState();
}

static void
wait_for_limit(void)
{
    if (remaining_for_limit_ns() > 0 && may_wait_in_transaction())
        wait_for(remaining_for_limit_ns, WaitEventExtensionNew("WalRateLimit"), &counters->waited_ns, NULL);
}

static void
wait_in_statement(void)
{
    wait_for_limit();
    if (remaining_in_statement_ns() > 0 && may_wait_in_transaction())
        wait_for(remaining_in_statement_ns, WaitEventExtensionNew(PACE_EVENT), &counters->paced_ns, &pace->waited_ns);
    /* This one is last, because it can raise an error. PostgreSQL allows that while it reports a line. */
    wait_for_disk();
}

/*** During a statement ***/

void
request_wait(void)
{
    report_requested = true;
    LogMemoryContextPending = true;
    InterruptPending = true;
}

static bool
has_rate(void)
{
    return limits->wal_rate != 0 || has_pace();
}

static void
request_wait_if_due(void)
{
    if (uncharged_bytes() < CHUNK_BYTES)
        return;
    charge();
    if (remaining_for_limit_ns() >= SHORTEST_WAIT_NS || remaining_in_statement_ns() >= SHORTEST_WAIT_NS)
        request_wait();
}

static void
set_timer(bool on)
{
    struct timeval interval = {0, on ? TIMER_US : 0};
    struct itimerval timer = {interval, interval};

    watching = on;
    setitimer(ITIMER_PROF, &timer, NULL);
}

static void
on_timer(int signal_number)
{
    int saved = errno;

    (void) signal_number;
    if (!has_rate())
    {
        accounts->rate = 0;
        set_timer(false);
    }
    else if (is_limited_in_rate())
        request_wait_if_due();
    else
        charged_bytes = pgWalUsage.wal_bytes;
    errno = saved;
}

/* Starts the timer of this process if there is a rate. Earlier WAL is not charged. */
void
watch_wal_rate(void)
{
    struct sigaction action = {.sa_handler = on_timer, .sa_flags = SA_RESTART};

    if (!has_rate() || !is_limited_in_rate())
        return;
    if (watching)
        request_wait_if_due();
    else if (sigaction(SIGPROF, &action, NULL) == 0)
    {
        charged_bytes = pgWalUsage.wal_bytes;
        set_timer(true);
    }
}

static bool
is_from(const ErrorData *line, const char *function_prefix)
{
    return line->elevel == LOG_SERVER_ONLY && line->funcname != NULL &&
           strncmp(line->funcname, function_prefix, strlen(function_prefix)) == 0;
}

/* After the hook PostgreSQL checks for interrupts again, and so acts on a cancel that has ended the wait. */
static void
wait_in_report(ErrorData *line)
{
    bool is_first = is_from(line, "ProcessLogMemoryContextInterrupt");

    if (is_first)
        dropping_report = atomic_exchange(&report_requested, false);
    if (dropping_report && (is_first || is_from(line, "MemoryContextStats")))
    {
        line->output_to_server = false;
        if (is_first)
            wait_in_statement();
    }
    else if (next_emit_log)
        next_emit_log(line);
}

/*** At a commit ***/

/* The commit record is not written yet, so a cancel still rolls the transaction back. */
static void
wait_before_commit(XactEvent event, void *argument)
{
    (void) argument;
    if (event == XACT_EVENT_COMMIT || event == XACT_EVENT_ABORT || event == XACT_EVENT_PREPARE)
        end_paced_transaction(event != XACT_EVENT_ABORT);
    if (!watching || (event != XACT_EVENT_PRE_COMMIT && event != XACT_EVENT_PRE_PREPARE) || !is_limited_in_rate())
        return;
    if (GetTopTransactionIdIfAny() == 0 && uncharged_bytes() < CHUNK_BYTES)
        return;
    charge();
    wait_for_limit();
    if (InterruptPending)
        ProcessInterrupts();
    committing_large = is_large_transaction();
    /* Naming the event can fail, which it must not do after the commit. */
    if (is_writing() && remaining_after_commit_ns() > 0)
        wait_after_commit = WaitEventExtensionNew(PACE_EVENT);
}

/* The transaction is visible and its locks are free. */
static void
wait_after_locks(ResourceReleasePhase phase, bool committed, bool top_level, void *argument)
{
    uint32_t event = wait_after_commit;

    (void) argument;
    if (event == 0 || phase != RESOURCE_RELEASE_AFTER_LOCKS || !top_level)
        return;
    wait_after_commit = 0;
    if (!committed)
        return;
    wait_for(remaining_after_commit_ns, event, &counters->paced_ns, &pace->waited_ns);
    /* The statement has ended. Logging its duration would act on a cancel, and report a commit as failed. */
    if (ActivePortal == NULL)
        QueryCancelPending = false;
}

void
install_wal_rate(void)
{
    next_emit_log = emit_log_hook;
    emit_log_hook = wait_in_report;
    RegisterXactCallback(wait_before_commit, NULL);
    RegisterResourceReleaseCallback(wait_after_locks, NULL);
}
