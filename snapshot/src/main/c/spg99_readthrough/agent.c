/*
 * Asks the agent for blocks over its Unix socket; io.spg99.snapshot.readthrough.AgentSocket is the other side. Each
 * process has its own connection, with one request at a time. A hint gets no reply.
 */
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "readthrough.h"

struct request
{
    uint32_t kind; /* NEED: reply when the blocks are local; HINT: they will be read soon */
    uint32_t file; /* index of the entry */
    uint32_t first;
    uint32_t count;
};

#define NEED 1
#define HINT 2
#define ABANDON 3 /* the last NEED is not retried; its reply still comes */
#define READ 4    /* a NEED for one block, which the agent may send instead of storing it */
#define OF_RECOVERY 256 /* added to NEED and READ: the agent fetches no whole file for these misses */

/* A signal ends a wait at once, unless it arrives just before the wait begins. */
#define LOOK_FOR_INTERRUPT_MS 100

enum outcome
{
    ANSWERED,
    LOST, /* the connection */
    TOO_LATE,
    INTERRUPTED
};

/* The reply is one 32-bit number. Any other value than these means that the fetch has failed. */
#define LOOK_AGAIN 0
#define BLOCK_FOLLOWS 2

static int agent = -1;
static pid_t agent_owner; /* the process that opened it; a child must not use its parent's connection */
static bool abandoned;    /* the reply to an abandoned request has not been read yet */

/* The read that PostgreSQL is about to repeat. With a new time limit, regular interrupts would let it wait forever. */
static struct
{
    const struct entry *entry;
    uint32_t block;
    int64_t left_ms;
} postponed;

static int64_t deadline_for(const struct entry *entry, uint32_t block)
{
    bool repeated = postponed.entry == entry && postponed.block == block;

    postponed.entry = NULL;
    return now_ms() + (repeated ? postponed.left_ms : limit_ms());
}

static void disconnect(void)
{
    LIBC(close)(agent);
    agent = -1;
    abandoned = false;
}

static bool connected(void)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};

    if (agent >= 0 && agent_owner == getpid())
        return true;
    if (agent >= 0)
        disconnect();
    agent = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (agent < 0)
        return false;
    snprintf(address.sun_path, sizeof(address.sun_path), "%s/socket", agent_directory);
    if (connect(agent, (struct sockaddr *) &address, sizeof(address)) != 0)
    {
        disconnect();
        return false;
    }
    agent_owner = getpid();
    return true;
}

void send_hint(struct entry *entry, uint32_t first, uint32_t count)
{
    struct request request = {HINT, (uint32_t) (entry - entries), first, count};
    int before = errno;

    if (connected())
    {
        ssize_t sent = send(agent, &request, sizeof(request), MSG_NOSIGNAL | MSG_DONTWAIT);

        if (sent != (ssize_t) sizeof(request) && !(sent < 0 && (errno == EAGAIN || errno == EINTR)))
            disconnect();
    }
    errno = before;
}

/* The agent sends a status and its block in one call, so the block has arrived. A NULL block is discarded. */
static bool receive_block(void *block)
{
    static char discarded[BLOCK];

    return recv(agent, block != NULL ? block : discarded, BLOCK, MSG_DONTWAIT) == BLOCK;
}

static enum outcome receive(uint32_t *status, void *block, int64_t deadline_ms, bool interruptible)
{
    for (;;)
    {
        struct pollfd ready = {.fd = agent, .events = POLLIN};
        int64_t left = deadline_ms - now_ms();
        ssize_t got;

        if (left <= 0)
            return TOO_LATE;
        if (poll(&ready, 1, left < LOOK_FOR_INTERRUPT_MS ? (int) left : LOOK_FOR_INTERRUPT_MS) <= 0)
        {
            if (interruptible && is_interrupted())
                return INTERRUPTED;
            continue;
        }
        got = recv(agent, status, sizeof(*status), MSG_DONTWAIT);
        if (got == (ssize_t) sizeof(*status))
            return *status != BLOCK_FOLLOWS || receive_block(block) ? ANSWERED : LOST;
        if (!(got < 0 && (errno == EAGAIN || errno == EINTR)))
            return LOST;
    }
}

static void abandon(struct request request)
{
    request.kind = ABANDON;
    abandoned = true;
    if (send(agent, &request, sizeof(request), MSG_NOSIGNAL | MSG_DONTWAIT) != (ssize_t) sizeof(request))
        disconnect();
}

/*
 * Sends a request and reads its reply. It first waits for the reply to an abandoned request, so that a session whose
 * statements time out again and again does not pile up requests in the agent.
 */
static enum outcome ask(struct request request, uint32_t *status, void *block, int64_t deadline_ms, bool interruptible)
{
    enum outcome outcome;

    if (!connected())
        return LOST;
    if (abandoned)
    {
        outcome = receive(status, NULL, deadline_ms, interruptible);
        if (outcome != ANSWERED)
            return outcome;
        abandoned = false;
    }
    if (send(agent, &request, sizeof(request), MSG_NOSIGNAL) != (ssize_t) sizeof(request))
        return LOST;
    outcome = receive(status, block, deadline_ms, interruptible);
    if (outcome == INTERRUPTED)
        abandon(request);
    return outcome;
}

/*
 * Returns 0 when the agent has fetched the blocks, and -1 with EIO if it fails or the deadline passes. If block is not
 * NULL, the agent may put the one block there instead, and the result is 1. An interrupt may make it POSTPONED.
 */
static int need(struct entry *entry, struct range range, void *block, int64_t deadline_ms, bool interruptible)
{
    bool replays = backend_type != NULL && *backend_type == B_STARTUP;
    struct request request = {(block != NULL ? READ : NEED) | (replays ? OF_RECOVERY : 0), (uint32_t) (entry - entries),
                              range.first, range.end - range.first};
    long nap_us = 1000;

    while (now_ms() < deadline_ms)
    {
        uint32_t status;
        enum outcome outcome = ask(request, &status, block, deadline_ms, interruptible);

        if (outcome == ANSWERED && (status == LOOK_AGAIN || status == BLOCK_FOLLOWS))
            return status == BLOCK_FOLLOWS;
        if (outcome == ANSWERED)
            break;
        /* The agent is gone or restarts. A new connection keeps a late reply from answering the next request. */
        if (outcome != INTERRUPTED && agent >= 0)
            disconnect();
        if (interruptible && is_interrupted())
        {
            if (handle_interrupt())
                continue;
            postponed.entry = is_cancel_pending() ? NULL : entry;
            postponed.block = range.first;
            postponed.left_ms = deadline_ms - now_ms();
            return POSTPONED;
        }
        nap(nap_us);
        if (nap_us < 64000)
            nap_us *= 2;
    }
    errno = EIO;
    return -1;
}

/* Waits until blocks first to end - 1 are readable. The agent may evict them again at any time; see read_blocks. */
static int await_blocks(struct entry *entry, uint32_t first, uint32_t end, bool interruptible)
{
    struct backoff backoff = {0};
    int64_t deadline_ms = 0;
    int result;

    /* The caller needs the blocks in this file. The source has those of the base image too. */
    for (uint32_t block = first; block < end; block++)
        change_state(entry, block, IN_IMAGE, MISSING);
    while (!check_readable(entry, first, end, &first))
    {
        if (deadline_ms == 0)
            deadline_ms = deadline_for(entry, first);
        if (place_of(entry) == PLACE_GONE)
        {
            errno = EIO;
            return -1;
        }
        if (state_of(entry, first) == WRITING)
        {
            if (wait_more(&backoff) != 0)
                return -1;
        }
        else if ((result = need(entry, (struct range) {first, end}, NULL, deadline_ms, interruptible)) != 0)
            return result;
        else if ((state_of(entry, first) & READABLE) == 0 && wait_more(&backoff) != 0)
            return -1;
    }
    return 0;
}

/* This wait is never interrupted, because the caller may hold claims or be in the middle of a change. */
int ensure_blocks(struct entry *entry, uint32_t first, uint32_t end)
{
    return await_blocks(entry, first, end, false);
}

/* If the statement is cancelled meanwhile, this returns POSTPONED or does not return; see interrupts.c. */
int ensure_blocks_for_read(struct entry *entry, uint32_t first, uint32_t end)
{
    return await_blocks(entry, first, end, true);
}

/* Asks for one missing block, with the results of need. May not return if the statement is cancelled meanwhile. */
int read_missing_block(struct entry *entry, uint32_t number, void *block)
{
    return need(entry, (struct range) {number, number + 1}, block, deadline_for(entry, number), true);
}
