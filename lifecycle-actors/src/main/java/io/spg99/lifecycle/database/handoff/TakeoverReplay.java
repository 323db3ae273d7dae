package io.spg99.lifecycle.database.handoff;

import io.spg99.postgres.wal.Lsn;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Decides how long a standby gets to replay its backlog after its writer was lost. It may go on for as long as it makes
 * progress, unless an ordinary start is known to be faster.
 */
final class TakeoverReplay {

    enum Verdict {
        UNCHANGED,
        PROGRESSES,
        TOO_SLOW
    }

    private record Report(Lsn replayed, Instant at) {}

    private final Duration stall;
    private final Duration recovery;

    /** The recovery LSN, from the moment in which the standby is told to take over until it is promoted. */
    private Optional<Lsn> end = Optional.empty();

    /** The report from which the speed is measured. It moves on, so that a fast beginning does not hide a slow rest. */
    private Optional<Report> first = Optional.empty();

    private Lsn last = Lsn.ZERO;

    /**
     * @param stall    the time over which the speed is measured; a single fetch of blocks can dominate a shorter one
     * @param recovery the estimated time of an ordinary start; zero if it is not known
     */
    TakeoverReplay(Duration stall, Duration recovery) {
        this.stall = stall;
        this.recovery = recovery;
    }

    void onPromised(Lsn recoveryLsn) {
        end = Optional.of(recoveryLsn);
    }

    void onPromoted() {
        end = Optional.empty();
    }

    boolean isReplaying() {
        return end.isPresent();
    }

    Verdict onReplayed(Lsn replayed, Instant now) {
        if (end.isEmpty()) {
            return Verdict.UNCHANGED;
        }
        // A frozen standby still reports its position, so the first report is no progress.
        Verdict verdict = first.isPresent() && replayed.isAfter(last) ? Verdict.PROGRESSES : Verdict.UNCHANGED;
        last = Lsn.max(last, replayed);
        Report from = first.orElse(new Report(last, now));
        Duration elapsed = Duration.between(from.at(), now);
        if (elapsed.compareTo(stall) < 0 || !last.isAfter(from.replayed())) {
            first = Optional.of(from);
            return verdict;
        }
        first = Optional.of(new Report(last, now));
        double restMillis = (double) elapsed.toMillis() * end.get().minus(last) / last.minus(from.replayed());
        // The estimate of an ordinary start can be too high, so only half of it counts.
        return recovery.isPositive() && restMillis > recovery.toMillis() / 2.0 ? Verdict.TOO_SLOW : verdict;
    }
}
