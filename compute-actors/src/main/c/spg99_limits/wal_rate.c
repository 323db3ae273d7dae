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
 * The pace is a second rate, with a clock of its own. It applies only to large transactions.
 */
#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/time.h>
#include <time.h>

#include "limits.h"
#include "../spg99_support.h"

#define SECOND_NS INT64_C(1000000000)

/* After a pause, the WAL of this much time may be written without a wait. */
#define BURST_NS SECOND_NS

/* Less WAL than this is charged only at a commit with a transaction ID, so that reads that prune a page do not wait. */
#define CHUNK_BYTES (64 * 1024)

/* The report takes some time too, so a statement goes on until it has to wait this long. */
#define SHORTEST_WAIT_NS (SECOND_NS / 50)

/* The pace applies once a transaction has written this much WAL. */
#define LARGE_TRANSACTION_BYTES (256 * 1024)

/* The pace changes every second, so WAL that was charged at a low one must not hold processes back for long. */
#define LONGEST_PACED_WAIT_NS (2 * SECOND_NS)

#define TIMER_US 4000
#define NAP_US 10000

static emit_log_hook_type next_emit_log;

/* Of this process. The timer's signal handler uses them too. */
static _Atomic bool watching;          /* the timer runs */
static _Atomic uint64_t charged_bytes; /* the part of pgWalUsage.wal_bytes that is charged */
static _Atomic int64_t resume_ns;      /* the process must wait until then, */
static _Atomic int64_t resume_rate;    /* unless the rate is no longer this one */
static _Atomic int64_t paced_ns;       /* the pace makes the process wait until then */
static _Atomic uint64_t earlier_bytes; /* the part of pgWalUsage.wal_bytes that earlier transactions wrote */
static _Atomic bool report_requested;
static bool dropping_report;

static int64_t
now_ns(void)
{
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t) now.tv_sec * SECOND_NS + now.tv_nsec;
}

static int64_t
uncharged_bytes(void)
{
    return (int64_t) (pgWalUsage.wal_bytes - charged_bytes);
}

/* Returns zero if the pace does not apply to the current transaction. */
static int64_t
paced_rate(void)
{
    int64_t rate = pace->rate;

    if (rate <= 0 || pgWalUsage.wal_bytes - earlier_bytes < LARGE_TRANSACTION_BYTES)
        return 0;
    return now_ns() < pace->until_ns ? rate : 0;
}

/* Advances a shared clock by the time that the bytes take at the rate, but not beyond latest. Returns its new time. */
static int64_t
advance(_Atomic int64_t *clock, int64_t bytes, int64_t rate, int64_t latest)
{
    int64_t earliest = now_ns() - BURST_NS;
    int64_t before = *clock;
    int64_t after;

    do
    {
        after = (before > earliest ? before : earliest) + (int64_t) ((double) bytes / (double) rate * SECOND_NS);
        if (after > latest)
            after = latest;
    } while (!atomic_compare_exchange_weak(clock, &before, after));
    return after;
}

/* This uses only atomic operations and the clock, because it also runs in the signal handler. */
static void
charge(void)
{
    int64_t rate = limits->wal_rate;
    int64_t paced = paced_rate();
    uint64_t written = pgWalUsage.wal_bytes;
    int64_t bytes = (int64_t) (written - atomic_exchange(&charged_bytes, written));

    if (bytes <= 0)
        return;
    if (paced != 0)
        paced_ns = advance(&accounts->paced_until_ns, bytes, paced, now_ns() + LONGEST_PACED_WAIT_NS);
    /* A new rate cancels the debt, or raising a rate that was far too low would not help. */
    if (atomic_exchange(&accounts->rate, rate) != rate)
        accounts->paid_until_ns = 0;
    if (rate != 0)
    {
        resume_ns = advance(&accounts->paid_until_ns, bytes, rate, INT64_MAX);
        resume_rate = rate;
    }
}

static int64_t
remaining_for_limit_ns(void)
{
    return resume_rate == limits->wal_rate ? resume_ns - now_ns() : 0;
}

static int64_t
remaining_for_pace_ns(void)
{
    return paced_rate() != 0 ? paced_ns - now_ns() : 0;
}

/*
 * Every lightweight lock holds interrupts. The latch is left alone, because the caller may be about to wait on it.
 * Interrupts that do not end the statement do not end a wait, because a session could cause those as often as it likes.
 */
static void
wait_for(int64_t (*remaining_ns)(void), const char *event, _Atomic int64_t *counter, _Atomic int64_t *own_counter)
{
    uint32_t outer_event = *my_wait_event_info;
    int64_t began = now_ns();

    if (remaining_ns() <= 0 || InterruptHoldoffCount != 0 || CritSectionCount != 0 || !IsTransactionState())
        return;
    *my_wait_event_info = WaitEventExtensionNew(event);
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

static void
wait_for_rate(void)
{
    wait_for(remaining_for_limit_ns, "WalRateLimit", &counters->waited_ns, NULL);
    wait_for(remaining_for_pace_ns, "SnapshotLag", &counters->paced_ns, &pace->waited_ns);
}

/*** During a statement ***/

static bool
has_rate(void)
{
    return limits->wal_rate != 0 || paced_rate() != 0;
}

static void
request_wait_if_due(void)
{
    if (uncharged_bytes() < CHUNK_BYTES)
        return;
    charge();
    if (remaining_for_limit_ns() >= SHORTEST_WAIT_NS || remaining_for_pace_ns() >= SHORTEST_WAIT_NS)
    {
        report_requested = true;
        LogMemoryContextPending = true;
        InterruptPending = true;
    }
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
            wait_for_rate();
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
        earlier_bytes = pgWalUsage.wal_bytes;
    if (!watching || (event != XACT_EVENT_PRE_COMMIT && event != XACT_EVENT_PRE_PREPARE) || !is_limited_in_rate())
        return;
    if (GetTopTransactionIdIfAny() == 0 && uncharged_bytes() < CHUNK_BYTES)
        return;
    charge();
    wait_for_rate();
    if (InterruptPending)
        ProcessInterrupts();
}

void
install_wal_rate(void)
{
    next_emit_log = emit_log_hook;
    emit_log_hook = wait_in_report;
    RegisterXactCallback(wait_before_commit, NULL);
}
