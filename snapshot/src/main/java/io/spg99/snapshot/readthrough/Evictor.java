package io.spg99.snapshot.readthrough;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the cache of one data directory within its {@link CacheLimit}. It decides when an eviction is due, and runs the
 * {@link ClockSweep} in a background thread that ends with its work. Any thread may call it, and no method blocks.
 */
final class Evictor {

    /** All parts of the agent log under one name. */
    private static final Logger LOG = LoggerFactory.getLogger(ReadThrough.class);

    /** Reads may fetch an eighth of the share, or this many blocks (2 MB), before they wait for a running eviction. */
    private static final int LEAST_LEAD = 256;

    /** The pause after a failed eviction doubles up to this. */
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(30);

    private final Path pgdata;
    private final PresenceMap map;
    private final CacheStatistics statistics;
    private final ClockSweep sweep;
    private final CacheLimit limit;
    private final Duration firstPause;
    private final BooleanSupplier closed;

    /** True from a switch of the source until the background thread has noticed it. */
    private final AtomicBoolean sourceIsNew = new AtomicBoolean();

    /** True while the background thread runs. */
    private final AtomicBoolean evicting = new AtomicBoolean();

    private final AtomicLong fetchedSinceEviction = new AtomicLong();

    /** The value of {@link PresenceMap#written} when the last eviction began. */
    private volatile long writtenAtEviction;

    /** The pause after the last eviction, which is zero unless that failed. */
    private volatile Duration pause = Duration.ZERO;

    private volatile long failedAtNanos;

    /** The dirty blocks that the last marking has left. Only the background thread uses this field. */
    private volatile long dirtyAfterMarking;

    /** @param closed tells whether the agent has been closed, after which no eviction begins */
    Evictor(
            Path pgdata,
            PresenceMap map,
            CacheStatistics statistics,
            ClockSweep sweep,
            Duration firstPause,
            BooleanSupplier closed) {
        this.pgdata = pgdata;
        this.map = map;
        this.statistics = statistics;
        this.sweep = sweep;
        this.limit = sweep.limit();
        this.firstPause = firstPause;
        this.closed = closed;
    }

    /** Starts an eviction, because a newer source may have blocks that were dirty. */
    void onSourceSwitched() {
        sourceIsNew.set(true);
        evictIfDue();
    }

    /**
     * Whether reads fetch faster than the running eviction frees. They get one block for every two that it frees, so that
     * the excess shrinks. They do not wait for an eviction that is unlikely to succeed.
     */
    boolean isBehind() {
        return evicting.get()
                && !sweep.fellShort()
                && fetchedSinceEviction.get() > Math.max(LEAST_LEAD, 2 * limit.stepBlocks()) + sweep.freedBlocks() / 2
                && statistics.estimatedFigures().residentBlocks() > limit.limitBlocks();
    }

    private boolean mayExceedLimit() {
        return fetchedSinceEviction.get() + map.written() - writtenAtEviction > limit.stepBlocks()
                || (!pause.isZero() && System.nanoTime() - failedAtNanos > pause.toNanos());
    }

    /** Counts blocks towards the next eviction. */
    void countFetched(int blocks) {
        fetchedSinceEviction.addAndGet(blocks);
    }

    /** Starts a thread that evicts, if an eviction is due and none is running. */
    void evictIfDue() {
        boolean due = mayExceedLimit() || limit.mustGiveBack() || sourceIsNew.get();
        if (due && !closed.getAsBoolean() && evicting.compareAndSet(false, true)) {
            Thread.ofPlatform()
                    .name("readthrough-evict-" + pgdata.getFileName())
                    .daemon()
                    .start(this::evictInBackground);
        }
    }

    private void evictInBackground() {
        boolean more = false;
        try {
            boolean switched = sourceIsNew.getAndSet(false);
            sweep.giveBackIfAsked();
            more = !(switched || mayExceedLimit()) || evictToLimit();
            // Reads make blocks dirty too, by setting hint bits, and no snapshot follows them.
            if (switched || statistics.estimatedFigures().dirtyBlocks() > dirtyAfterMarking + limit.shareBlocks()) {
                sweep.markCleanBeyondShare();
                dirtyAfterMarking = statistics.estimatedFigures().dirtyBlocks();
            }
        } catch (IOException e) {
            if (pause.isZero()) {
                LOG.warn("nothing could be evicted: pgdata={}", pgdata, e);
            }
            sweep.onFailed();
            retryLater();
        } finally {
            evicting.set(false);
        }
        if (more || sourceIsNew.get()) {
            evictIfDue(); // Something may have become due meanwhile.
        }
    }

    /** Returns false if the cache is too large and has nothing to evict. */
    private boolean evictToLimit() throws IOException {
        fetchedSinceEviction.set(0);
        writtenAtEviction = map.written();
        ClockSweep.Outcome outcome = sweep.evictToLimit();
        if (outcome.failedForSource()) {
            retryLater();
        } else {
            pause = Duration.ZERO;
        }
        return !outcome.hadNothingToEvict();
    }

    /** Makes an eviction due after a pause, because nothing else does in an idle database. */
    private void retryLater() {
        failedAtNanos = System.nanoTime();
        Duration longer = pause.isZero() ? firstPause : pause.multipliedBy(2);
        pause = longer.compareTo(LONGEST_PAUSE) < 0 ? longer : LONGEST_PAUSE;
    }
}
