package io.spg99.pageserver;

import io.spg99.pageserver.redo.RedoJob;
import io.spg99.pageserver.settings.PageserverSettings;
import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.pageserver.PageserverCommand.Advance;
import io.spg99.storage.pageserver.SnapshotPlan;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * Decides when one timeline gets its next snapshot. It has no clock and no timer: a method gets the present time, and
 * returns the time to which the caller must set its timer, if that has changed.
 *
 * <pre>
 * phase     on                                    the snapshot is due             then
 * resting   Advance, over                         after a delay for a start       -> due
 *           Advance, a checkpoint after the gap   at once                         -> due
 *           Advance, the same as before           after that delay                -> due
 *           Advance, less than that               when the WAL is old enough      -> due
 * due       Advance                               earlier, or later for a start   -> due
 *           started                                                               -> working
 * working   Advance                               is decided when the work ends
 *           done                                                                  -> resting
 *           failed                                after a pause                   -> due
 * </pre>
 *
 * {@link SnapshotSpacing} gives the gap, and the writer makes its checkpoint there. A writer that follows no
 * {@link SnapshotPlan} has the least gap.
 */
final class SnapshotSchedule {

    private sealed interface Phase {}

    private record Resting() implements Phase {}

    /**
     * @param postponedUntil starts postpone the snapshot until then at most. Otherwise each start of a series would
     *     replay all the earlier ones.
     */
    private record Due(Instant at, Optional<Instant> postponedUntil) implements Phase {}

    private record Working() implements Phase {}

    /** A writer has this long to make the checkpoint of a plan and to report it. */
    private static final Duration CHECKPOINT_TIME = Duration.ofSeconds(5);

    private final PageserverSettings settings;

    private Phase phase = new Resting();

    /** The last report that was not late. */
    private Optional<Advance> latest = Optional.empty();

    /** Snapshots were made up to here, or were tried and found no checkpoint. It is zero before the first. */
    private Lsn triedUpTo = Lsn.ZERO;

    /** This stands in for {@link #triedUpTo} while that is zero, as after a restart of the Pageserver during a load. */
    private Lsn firstTold = Lsn.ZERO;

    /** The end of the newest snapshot that a worker has reported, or zero. */
    private Lsn newestSnapshot = Lsn.ZERO;

    private ReportedCheckpoints checkpoints = ReportedCheckpoints.NONE;

    /** The bytes of WAL that pay for the next snapshot. */
    private long gap;

    /** Something other than the amount of WAL has made the next snapshot due, so somebody may be waiting for it. */
    private boolean required;

    /** The time at which the first WAL after {@link #triedUpTo} was reported. */
    private Instant since;

    /** The last report was a {@linkplain #isRequest request}. */
    private boolean awaited;

    /** Work that has failed is not tried again before this time. */
    private Instant pause = Instant.EPOCH;

    SnapshotSchedule(PageserverSettings settings, Instant now) {
        this.settings = settings;
        this.since = now;
        this.gap = settings.walForSnapshot();
    }

    Optional<Advance> latest() {
        return latest;
    }

    Lsn triedUpTo() {
        return triedUpTo;
    }

    /** The database knows the snapshots from before this schedule's start, and those of other Pageservers. */
    Lsn snapshotEnd() {
        return Lsn.max(newestSnapshot, latest.map(Advance::snapshot).orElse(Lsn.ZERO));
    }

    boolean isResting() {
        return phase instanceof Resting;
    }

    boolean hasWriterEnded() {
        return latest.filter(Advance::over).isPresent();
    }

    /** Returns whether a new report repeats the last position, because commits or a full cache wait for a snapshot. */
    boolean isRequest(Advance advance) {
        return latest.filter(known -> known.end().equals(advance.end()) && !known.booting() && !advance.booting())
                .filter(known -> !bringsCheckpoint(advance, known))
                .isPresent();
    }

    /** The database repeats a position to report a new checkpoint before it. Any other repetition is a request. */
    private static boolean bringsCheckpoint(Advance advance, Advance known) {
        Optional<Lsn> usable = advance.checkpoint().filter(last -> last.isBefore(advance.end()));
        return usable.isPresent() && !usable.equals(known.checkpoint());
    }

    Optional<Instant> onAdvance(Advance advance, Instant now) {
        if (latest.isEmpty()) {
            firstTold = advance.end();
        }
        awaited = isRequest(advance);
        boolean anew =
                latest.filter(known -> known.booting() != advance.booting()).isPresent();
        // Positions only grow, so one that comes late says nothing new.
        if (latest.filter(known -> known.end().isAfter(advance.end())).isEmpty()) {
            if (latest.filter(known -> known.end().isAfter(triedUpTo)).isEmpty()) {
                since = now;
            }
            latest = Optional.of(advance);
            checkpoints = advance.checkpoint()
                    .map(last -> checkpoints.after(last, advance.end()))
                    .orElse(ReportedCheckpoints.NONE);
        }
        return plan(anew, now);
    }

    /** Returns the job that makes a snapshot of all reported WAL. There must have been a report. */
    RedoJob job() {
        Advance next = latest.orElseThrow();
        return new RedoJob(
                next.base(), next.image(), next.history(), next.end(), next.sources(), !required, next.over());
    }

    void onStarted() {
        phase = new Working();
    }

    /**
     * Notes the end of the work. The caller then starts other work, or asks for the {@linkplain #planNext next time}.
     *
     * @param newest the end of the timeline's newest snapshot, or zero if it has none
     * @param measuredGap the WAL that pays for another snapshot like this one
     */
    void onDone(Lsn upTo, Lsn newest, long measuredGap, Instant now) {
        phase = new Resting();
        // The gap falls in steps, because a snapshot that a seal has cut short says little about the writer's work.
        gap = Math.max(measuredGap, gap / 2);
        triedUpTo = Lsn.max(triedUpTo, upTo);
        newestSnapshot = Lsn.max(newestSnapshot, newest);
        since = now;
        required = false;
    }

    /** Returns the time of the next attempt. */
    Instant onFailed(Instant now) {
        pause = now.plus(settings.retryAfter());
        phase = new Due(pause, Optional.empty());
        return pause;
    }

    /** Plans a snapshot for what was reported during the last work. */
    Optional<Instant> planNext(Instant now) {
        return plan(false, now);
    }

    /** Returns what the writer must know to place its next checkpoint. */
    SnapshotPlan planForWriter(Instant now) {
        return new SnapshotPlan(currentGap(now), gap > settings.walForSnapshot(), phase instanceof Working);
    }

    private long currentGap(Instant now) {
        return now.isBefore(since.plus(SnapshotSpacing.LONGEST_WAIT)) ? gap : settings.walForSnapshot();
    }

    /** Returns whether a checkpoint that no worker has seen lies beyond the gap, and two Safekeepers have it. */
    private boolean endsGap(Instant now) {
        Lsn least = Lsn.max(triedUpTo, snapshotEnd().plus(currentGap(now)));
        return !checkpoints.usable().isBefore(least);
    }

    /**
     * Sets the time for the next snapshot, if there is new WAL.
     *
     * @param anew a start has begun or is over, so the time may also become later
     */
    private Optional<Instant> plan(boolean anew, Instant now) {
        if (latest.isEmpty() || !latest.get().end().isAfter(triedUpTo)) {
            return Optional.empty();
        }
        Advance next = latest.get();
        required |= next.over() || awaited || anew;
        if (phase instanceof Working) {
            return Optional.empty();
        }
        Optional<Instant> postponedUntil = phase instanceof Due due ? due.postponedUntil() : Optional.empty();
        if (anew && postponedUntil.isEmpty()) {
            postponedUntil = Optional.of(now.plus(settings.bootLimit()));
        }
        Instant wanted = wantedTime(next, anew, now);
        Instant limited = postponedUntil.filter(wanted::isAfter).orElse(wanted);
        Instant time = limited.isBefore(pause) ? pause : limited;
        // A busy writer is reported every second, and must not put its snapshot off.
        if (!anew && phase instanceof Due due && !time.isBefore(due.at())) {
            return Optional.empty();
        }
        phase = new Due(time, postponedUntil);
        return Optional.of(time);
    }

    private Instant wantedTime(Advance next, boolean anew, Instant now) {
        if (next.booting()) {
            return now.plus(settings.bootLimit());
        }
        boolean much =
                next.end().minus(triedUpTo.equals(Lsn.ZERO) ? firstTold : triedUpTo) >= settings.walForSnapshot();
        boolean enough = next.checkpoint().isPresent() ? endsGap(now) : much;
        if (required || enough) {
            // A writer that goes on writing is not starting, and a delay would only lengthen its recovery.
            return enough && !next.over() && !anew ? now : now.plus(settings.delay());
        }
        Duration age = much ? SnapshotSpacing.LONGEST_WAIT.plus(CHECKPOINT_TIME) : settings.mostAge();
        return since.plus(Collections.min(List.of(age, settings.mostAge())));
    }
}
