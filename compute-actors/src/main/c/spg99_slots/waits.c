/* Lets a session wait for the quorum and for the agent. The agent finds the requests in the log (SlotRequest.java). */
#include <time.h>
#include <unistd.h>

#include "slots.h"

/* The quorum usually follows the local WAL within a millisecond. */
#define PAUSE_STEP_US 200
#define MOST_PAUSE_STEPS 50

/* The agent tries once for each request. */
#define ASK_AGAIN_SECONDS 5

XLogRecPtr
quorum_position(void)
{
    return __atomic_load_n(&WalSndCtl->lsn[SYNC_REP_WAIT_FLUSH], __ATOMIC_ACQUIRE);
}

void
pause_round(int round)
{
    if (InterruptPending)
        ProcessInterrupts();
    usleep(PAUSE_STEP_US * (round < MOST_PAUSE_STEPS ? round + 1 : MOST_PAUSE_STEPS));
}

void
await_quorum(XLogRecPtr position)
{
    for (int round = 0; quorum_position() < position; round++)
        pause_round(round);
}

static void
ask_agent(const char *request)
{
    if (errstart(LOG_SERVER_ONLY, NULL))
    {
        errmsg_internal("spg99_slots: %s", request);
        errfinish(__FILE__, __LINE__, __func__);
    }
}

bool
has_wal_from(XLogRecPtr position)
{
    static time_t next_request;
    struct timespec now;

    if (shared->older_wal_present || position >= shared->restored_at)
        return true;
    clock_gettime(CLOCK_MONOTONIC, &now);
    if (now.tv_sec >= next_request)
    {
        next_request = now.tv_sec + ASK_AGAIN_SECONDS;
        ask_agent("a slot needs older WAL");
    }
    return false;
}

void
await_stored(void)
{
    uint64_t change = ++shared->last_change;

    ask_agent("slots have changed");
    for (int round = 0; shared->last_stored_change < change; round++)
        pause_round(round);
}
