package io.spg99.gateway.session;

import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A number of bytes that several users share: the databases of a Gateway, or the sessions of a database. A share may
 * grow only while it leaves as much free as it has taken, so a large share always leaves room for a small one. May be
 * used from any thread.
 */
public final class MemoryBudget {

    private final @Nullable MemoryBudget whole;
    private final long limit;
    private final AtomicLong used = new AtomicLong();

    public MemoryBudget(long limit) {
        this(null, limit);
    }

    private MemoryBudget(@Nullable MemoryBudget whole, long limit) {
        this.whole = whole;
        this.limit = limit;
    }

    /** A share that has no limit of its own. */
    public MemoryBudget share() {
        return share(limit);
    }

    public MemoryBudget share(long maxBytes) {
        return new MemoryBudget(this, maxBytes);
    }

    /** @return false, having reserved nothing, if there is no room */
    boolean reserve(long bytes) {
        long after = used.addAndGet(bytes);
        boolean fits = after <= limit && (whole == null || (after + bytes <= whole.free() && whole.reserve(bytes)));
        if (!fits) {
            used.addAndGet(-bytes);
        }
        return fits;
    }

    void release(long bytes) {
        used.addAndGet(-bytes);
        if (whole != null) {
            whole.release(bytes);
        }
    }

    /** The most that one more share could get if it were alone. */
    long largestShare() {
        return (whole == null ? limit : Math.min(limit, whole.largestShare())) / 2;
    }

    private long free() {
        long own = limit - used.get();
        // This share can grow only until it equals what is left of the whole.
        return whole == null ? own : Math.min(own, (whole.free() - used.get()) / 2);
    }

    public long used() {
        return used.get();
    }
}
