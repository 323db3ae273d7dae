package io.spg99.server.system;

import io.spg99.base.time.DeletionTime;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.retention.HistoryCollector;
import io.spg99.snapshot.retention.Pins;
import io.spg99.snapshot.retention.PurgeMarks;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Deletes timelines from the bucket. Around a recovery two platforms can use the same timelines, so there are two
 * rules:
 *
 * <ul>
 *   <li>The old platform deletes none, because the new one recovers each database from its timeline only later.
 *   <li>The new platform deletes none in its first day, because the old one may have acknowledged commits in them after
 *       the recovery. It records each deletion in the bucket, and a later sweep carries it out.
 * </ul>
 *
 * That sweep also deletes the timelines with {@link PurgeMarks}, which the recovery has found. All methods block. Thread-safe.
 */
public final class TimelineDeletion {

    /** A day from the old platform's last commit, with an hour for its stop and for clocks that differ. */
    static final Duration DEFERRAL = Duration.ofHours(25);

    private final SystemTimeline system;
    private final HistoryCollector collector;
    private final Supplier<DeletionTime> clock;

    public TimelineDeletion(SystemTimeline system, HistoryCollector collector, Supplier<DeletionTime> clock) {
        this.system = system;
        this.collector = collector;
        this.clock = clock;
    }

    /** Repeating it is harmless. */
    public void delete(TimelineId timeline) throws IOException {
        if (system.isSuperseded()) {
            throw new IOException("the recovered platform may need this timeline: timeline=" + timeline);
        }
        if (defers()) {
            system.deferDeletion(timeline);
        } else {
            collector.delete(timeline);
        }
    }

    /** Returns true for at least an hour after {@link #delete}, also if that was deferred. */
    public boolean isDeleted(TimelineId timeline, Pins pins) throws IOException {
        return pins.isDeleted(timeline) || (system.recovery() > 0 && system.isDeletionDeferred(timeline));
    }

    /** Continues the unfinished deletions, and carries out the deferred ones when they are due. */
    public void sweep() throws IOException {
        sweepDeferred();
        collector.sweep();
    }

    /** Carries out the deferred deletions when they are due. */
    public void sweepDeferred() throws IOException {
        if (system.recovery() > 0 && !defers()) {
            for (TimelineId timeline : system.deferredDeletions(system.recovery())) {
                delete(timeline);
                system.forgetDeferredDeletion(timeline);
            }
            sweepPurged();
        }
    }

    private void sweepPurged() throws IOException {
        DeletionTime time = clock.get();
        Instant firstRun = system.firstRunAt(time.now());
        PurgeMarks marks = system.purgeMarks();
        for (Map.Entry<TimelineId, Instant> mark : marks.all().entrySet()) {
            // An operator can remove a mark while this loop runs.
            if (time.hasPassed(firstRun, mark.getValue()) && marks.has(mark.getKey())) {
                delete(mark.getKey());
                marks.remove(mark.getKey());
            }
        }
    }

    /** Returns the time before which no timeline is deleted, unless it has passed. */
    public Optional<Instant> deferredUntil() throws IOException {
        if (!defers()) {
            return Optional.empty();
        }
        DeletionTime time = clock.get();
        Instant firstRun = system.firstRunAt(time.now());
        return Optional.of(time.postponed(firstRun, firstRun.plus(DEFERRAL)));
    }

    private boolean defers() throws IOException {
        if (system.recovery() == 0) {
            return false;
        }
        DeletionTime time = clock.get();
        Instant firstRun = system.firstRunAt(time.now());
        return !time.hasPassed(firstRun, firstRun.plus(DEFERRAL));
    }
}
