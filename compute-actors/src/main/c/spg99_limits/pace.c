/*
 * Keeps account of the WAL that processes write while the agent slows them because snapshots lag behind.
 *
 * A process adds its WAL to a shared debt, which the rate pays off, and waits until its own part is paid. The debt is
 * in bytes, so the rate may change every second. Small transactions have an account of their own. Their WAL is also
 * added to the account of large transactions, which therefore get only the rest of the rate.
 *
 * Everything here uses only atomic operations and the clock, because it also runs in a signal handler.
 */
#include "limits.h"

/* A transaction is large once it has written this much WAL. */
#define LARGE_TRANSACTION_BYTES (256 * 1024)

/* Shorter steps would lose too much of a low rate by rounding. */
#define SHORTEST_PAYMENT_NS (SECOND_NS / 200)

/* A waiting process pays all the time. So after this long without a payment, the debt is that of an earlier slowdown. */
#define FORGOTTEN_AFTER_NS (2 * SECOND_NS)

/* Of this process. */
static _Atomic uint64_t earlier_bytes; /* the part of pgWalUsage.wal_bytes that earlier transactions wrote */
static _Atomic int64_t small_turn;     /* it may go on when the account of small transactions is paid up to here */
static _Atomic int64_t large_turn;

static int64_t
current(const _Atomic int64_t *rate)
{
    int64_t value = *rate;

    return value > 0 && now_ns() < pace->until_ns ? value : 0;
}

static void
pay(struct pace_account *account, int64_t rate)
{
    int64_t now = now_ns();
    int64_t last = account->paid_ns;
    int64_t owed = account->written - account->paid;
    int64_t amount;

    if (now - last < SHORTEST_PAYMENT_NS || !atomic_compare_exchange_strong(&account->paid_ns, &last, now))
        return;
    amount = now - last > FORGOTTEN_AFTER_NS ? owed : 1 + (int64_t) ((double) rate * (double) (now - last) / SECOND_NS);
    /* After a pause, the WAL of a quarter of a second may be written without a wait. */
    account->paid += amount < owed + rate / 4 ? amount : owed + rate / 4;
}

/* Returns the amount up to which the account must be paid before the process goes on. */
static int64_t
add_debt(struct pace_account *account, int64_t bytes, int64_t rate)
{
    pay(account, rate);
    return account->written += bytes;
}

bool
is_large_transaction(void)
{
    return pgWalUsage.wal_bytes - earlier_bytes >= LARGE_TRANSACTION_BYTES;
}

/* Small transactions that roll back never wait, so their WAL counts toward the next one. */
void
end_paced_transaction(bool committed)
{
    if (committed || is_large_transaction())
        earlier_bytes = pgWalUsage.wal_bytes;
}

bool
has_pace(void)
{
    return current(&pace->small_rate) != 0 || (is_large_transaction() && current(&pace->large_rate) != 0);
}

void
charge_pace(int64_t bytes)
{
    int64_t small_rate = current(&pace->small_rate);
    int64_t large_rate = current(&pace->large_rate);
    bool large = is_large_transaction();

    if (large_rate != 0 && (large || small_rate != 0))
        large_turn = add_debt(&accounts->large, bytes, large_rate);
    if (small_rate != 0 && !large)
        small_turn = add_debt(&accounts->small, bytes, small_rate);
}

/* Returns how long the process must still wait if the rate stays as it is, but at most a second. */
int64_t
remaining_for_pace_ns(bool large)
{
    struct pace_account *account = large ? &accounts->large : &accounts->small;
    int64_t rate = current(large ? &pace->large_rate : &pace->small_rate);
    double seconds;

    if (rate == 0)
        return 0;
    pay(account, rate);
    seconds = (double) ((large ? large_turn : small_turn) - account->paid) / (double) rate;
    return seconds <= 0 ? 0 : seconds >= 1 ? SECOND_NS : (int64_t) (seconds * SECOND_NS);
}
