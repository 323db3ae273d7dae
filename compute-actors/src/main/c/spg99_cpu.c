/*
 * Keeps the tenant's sessions of a server together to the CPU time that the node allows them (CpuSharing.java).
 *
 * Each session has a timer of CPU time. Its handler charges what the process has used to a shared clock, which advances
 * by the time that this takes at the allowed rate, and sleeps until the real time has caught up. So the sessions take
 * turns, and about as many of them run at once as the limit has CPUs.
 *
 * To PostgreSQL, that sleep is the same as a wait for a CPU. It is in the handler, so it also slows code that never checks
 * for interrupts. A binding to some CPUs would not do, because a container's quota is shared by all its CPUs. An ordinary
 * user cannot undo a lower priority.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <time.h>

#include "spg99_support.h"

PG_MODULE_MAGIC;

/* The postmaster works in its data directory. */
#define CPU_FILE "spg99_cpu"

#define MILLISECOND_NS INT64_C(1000000)

/* This timer counts only time outside the kernel, so its signal interrupts no system call. */
#define TIMER ITIMER_VIRTUAL
#define TIMER_SIGNAL SIGVTALRM
#define TIMER_US 4000

/* WAL counts as the CPU time that its senders, the Safekeepers and the replay need for it: a second for 30 MB. */
#define NS_PER_WAL_BYTE 33

/* After a pause, the CPU time of this long may be used without a wait. */
#define BURST_NS (50 * MILLISECOND_NS)

/* A session may hold a spinlock that a WAL sender needs, and a writer that stands still for longer is probed. */
#define LONGEST_WAIT_NS (2000 * MILLISECOND_NS)

/* A wait ends this soon after the limit was lifted. */
#define NAP_NS (100 * MILLISECOND_NS)

/* All processes read the file, so a transaction does not write to it every time. */
#define ACTIVITY_STEP_NS (100 * MILLISECOND_NS)

/* CpuFile.java has the same layout. Times are on CLOCK_MONOTONIC. */
static struct cpu_file
{
    _Atomic int64_t limit;     /* in millionths of a CPU; zero limits nothing */
    _Atomic int64_t until_ns;  /* when the limit ends unless the node renews it */
    _Atomic int64_t used_ns;   /* the sessions add to this */
    _Atomic int64_t waited_ns; /* and to this */
    _Atomic int64_t active_ns; /* about when one of them last ended a transaction */
} *file;

/* When all CPU time so far would have been used at the limit. The processes of one server share it. */
static _Atomic int64_t *paid_until_ns;

/* Of this process. */
static bool has_timer;
static uint32_t wait_event;
static _Atomic int64_t charged_ns;

static int64_t
read_clock(clockid_t clock)
{
    struct timespec now;

    clock_gettime(clock, &now);
    return (int64_t) now.tv_sec * 1000 * MILLISECOND_NS + now.tv_nsec;
}

static int64_t
limit_at(int64_t now)
{
    return now < file->until_ns ? file->limit : 0;
}

/* Returns when the process may go on. */
static int64_t
charge(int64_t now)
{
    int64_t total = read_clock(CLOCK_PROCESS_CPUTIME_ID) + (int64_t) pgWalUsage.wal_bytes * NS_PER_WAL_BYTE;
    int64_t used = total - atomic_exchange(&charged_ns, total);
    int64_t limit = limit_at(now);
    int64_t before = *paid_until_ns;
    int64_t after;

    file->used_ns += used;
    if (limit <= 0)
        return now;
    do
    {
        after = (before > now - BURST_NS ? before : now - BURST_NS) + (int64_t) ((double) used * 1e6 / (double) limit);
        if (after > now + LONGEST_WAIT_NS)
            after = now + LONGEST_WAIT_NS;
    } while (!atomic_compare_exchange_weak(paid_until_ns, &before, after));
    return after;
}

/* Another signal ends a nap, so a cancel takes effect at once. */
static void
wait_until(int64_t resume, int64_t now)
{
    uint32_t outer_event = *my_wait_event_info;

    *my_wait_event_info = wait_event;
    while (now < resume && limit_at(now) > 0 && !is_cancelled())
    {
        struct timespec nap = {0, resume - now < NAP_NS ? resume - now : NAP_NS};
        int64_t began = now;

        nanosleep(&nap, NULL);
        now = read_clock(CLOCK_MONOTONIC);
        file->waited_ns += now - began;
    }
    *my_wait_event_info = outer_event;
}

static void
on_timer(int signal_number)
{
    int saved = errno;

    (void) signal_number;
    /* Every lightweight lock holds interrupts. The next signal charges this time too. */
    if (InterruptHoldoffCount == 0 && CritSectionCount == 0)
    {
        int64_t now = read_clock(CLOCK_MONOTONIC);

        wait_until(charge(now), now);
    }
    errno = saved;
}

/* Sessions that end before their first signal would otherwise cost nothing. */
static void
charge_rest(void)
{
    charge(read_clock(CLOCK_MONOTONIC));
}

static void
start_timer(void)
{
    struct sigaction action = {.sa_handler = on_timer, .sa_flags = SA_RESTART};
    struct itimerval timer = {{0, TIMER_US}, {0, TIMER_US}};

    wait_event = WaitEventExtensionNew("CpuLimit");
    has_timer = sigaction(TIMER_SIGNAL, &action, NULL) == 0 && setitimer(TIMER, &timer, NULL) == 0;
    if (has_timer)
        atexit(charge_rest);
}

/* The agent, and so the probe of commits, logs in as the bootstrap superuser. WAL senders and autovacuum have other types. */
static bool
is_tenant(void)
{
    return (MyBackendType == B_BACKEND || MyBackendType == B_BG_WORKER || am_db_walsender) &&
           GetAuthenticatedUserId() != BOOTSTRAP_SUPERUSERID;
}

/* Every session and parallel worker commits a transaction while it starts, so this sees each before its first statement. */
static void
on_transaction(XactEvent event, void *argument)
{
    int64_t now;

    (void) argument;
    if (event == XACT_EVENT_PRE_COMMIT && !has_timer && MyDatabaseId != 0 && is_tenant())
        start_timer();
    if (!has_timer || (event != XACT_EVENT_PRE_COMMIT && event != XACT_EVENT_ABORT))
        return;
    now = read_clock(CLOCK_MONOTONIC);
    if (now - file->active_ns > ACTIVITY_STEP_NS)
        file->active_ns = now;
}

/* Without the file, the library does nothing. */
void
_PG_init(void)
{
    int descriptor = open(CPU_FILE, O_RDWR | O_CLOEXEC);

    if (descriptor < 0)
        return;
    file = lseek(descriptor, 0, SEEK_END) < (off_t) sizeof(*file)
               ? MAP_FAILED
               : mmap(NULL, sizeof(*file), PROT_READ | PROT_WRITE, MAP_SHARED, descriptor, 0);
    close(descriptor);
    paid_until_ns = mmap(NULL, sizeof(*paid_until_ns), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (file != MAP_FAILED && paid_until_ns != MAP_FAILED)
        RegisterXactCallback(on_transaction, NULL);
}
