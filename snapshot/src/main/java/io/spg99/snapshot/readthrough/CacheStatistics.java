package io.spg99.snapshot.readthrough;

import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts what the agent of one data directory does, and how many blocks are local. Any thread may call it. The monitor
 * guards only the replacement of the last count, and no other lock is taken while it is held.
 */
final class CacheStatistics {

    /** All parts of the agent log under one name. */
    private static final Logger LOG = LoggerFactory.getLogger(ReadThrough.class);

    /** {@link #recentFigures} spends at most one hundredth of a CPU on counting. */
    private static final int COUNTING_SHARE = 100;

    /** An idle cache is counted this often, because PostgreSQL can overwrite or remove blocks without changing any counter. */
    private static final Duration RECOUNT_WHEN_IDLE = Duration.ofMinutes(1);

    /**
     * The result of one scan of the map, in blocks.
     *
     * @param atNanos   when the scan ended
     * @param tookNanos how long it took
     * @param activity  the value of {@link CacheStatistics#activity()} before it
     * @param added     the value of {@link CacheStatistics#added()} before it
     */
    private record Count(
            long resident, long dirty, long total, long atNanos, long tookNanos, long activity, long added) {}

    private final Path pgdata;
    private final PresenceMap map;
    private final AtomicBoolean warnedOfFullMap = new AtomicBoolean();
    private final AtomicLong fetched = new AtomicLong();
    private final AtomicLong readAhead = new AtomicLong();
    private final AtomicLong evicted = new AtomicLong();
    private final AtomicLong misses = new AtomicLong();
    private final AtomicLong waitedNanos = new AtomicLong();
    private final AtomicLong failed = new AtomicLong();
    private final AtomicLong openWaits = new AtomicLong();

    /** Null before the first count that is kept. */
    private volatile @Nullable Count lastCount;

    CacheStatistics(Path pgdata, PresenceMap map) {
        this.pgdata = pgdata;
        this.map = map;
    }

    void countMiss() {
        misses.incrementAndGet();
    }

    /** A process waits for blocks until {@code answer} completes. */
    void waitsFor(CompletionStage<?> answer) {
        openWaits.incrementAndGet();
        answer.whenComplete((result, failure) -> openWaits.decrementAndGet());
    }

    boolean hasWaits() {
        return openWaits.get() > 0;
    }

    /** Counts one wait of a PostgreSQL process for blocks. */
    void countWait(long nanos, boolean succeeded) {
        waitedNanos.addAndGet(nanos);
        if (!succeeded) {
            failed.incrementAndGet();
        }
    }

    void countReadAhead(int blocks) {
        readAhead.addAndGet(blocks);
    }

    void countFetched(int blocks) {
        fetched.addAndGet(blocks);
    }

    void countEvicted(long blocks) {
        evicted.addAndGet(blocks);
    }

    /** Scans the touched parts of the map. */
    ReadThroughFigures figures() {
        return figures(count());
    }

    /** Scans the map only if the last count is stale. */
    synchronized ReadThroughFigures recentFigures() {
        Count last = lastCount;
        if (last == null || isStale(last)) {
            last = count();
            lastCount = last;
        }
        return figures(last);
    }

    /** Scans the map, and keeps the count. */
    synchronized ReadThroughFigures recount() {
        Count count = count();
        lastCount = count;
        return figures(count);
    }

    /** Corrects the last count by what was fetched and evicted since. It lacks what PostgreSQL has written since. */
    ReadThroughFigures estimatedFigures() {
        Count last = lastCount;
        if (last == null) {
            return recentFigures();
        }
        long resident = Math.max(0, last.resident + added() - last.added);
        return figures(resident, Math.min(resident, last.dirty), last.total);
    }

    private long added() {
        return fetched.get() - evicted.get();
    }

    private boolean isStale(Count count) {
        long age = System.nanoTime() - count.atNanos;
        return age > COUNTING_SHARE * count.tookNanos
                && (count.activity != activity() || age > RECOUNT_WHEN_IDLE.toNanos());
    }

    /** Returns a number that changes whenever blocks are read, added, fetched or evicted. */
    private long activity() {
        return map.hits() + map.written() + misses.get() + fetched.get() + evicted.get();
    }

    private Count count() {
        if (map.isFull() && warnedOfFullMap.compareAndSet(false, true)) {
            LOG.warn("presence map is full, what is written now stays on the disk until the end: pgdata={}", pgdata);
        }
        long activity = activity();
        long added = added();
        long began = System.nanoTime();
        long resident = 0;
        long dirty = 0;
        long total = 0;
        for (int file = 0; file < map.files(); file++) {
            if (map.isSlru(file)) {
                continue;
            }
            total += map.blocks(file);
            PresenceMap.Local local = map.local(file);
            resident += local.resident();
            dirty += local.dirty();
        }
        long ended = System.nanoTime();
        return new Count(resident, dirty, total, ended, ended - began, activity, added);
    }

    private ReadThroughFigures figures(Count count) {
        return figures(count.resident, count.dirty, count.total);
    }

    private ReadThroughFigures figures(long resident, long dirty, long total) {
        return new ReadThroughFigures(
                map.hits(),
                misses.get(),
                Duration.ofNanos(waitedNanos.get()),
                fetched.get(),
                readAhead.get(),
                failed.get(),
                evicted.get(),
                resident,
                dirty,
                total);
    }
}
