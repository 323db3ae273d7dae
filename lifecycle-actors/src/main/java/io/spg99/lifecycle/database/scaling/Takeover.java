package io.spg99.lifecycle.database.scaling;

import io.spg99.storage.wal.Lsn;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Decides how long a standby gets to replay its backlog after its writer was lost. It may go on for as long as it makes
 * progress, unless an ordinary start would be faster.
 */
final class Takeover {

    /** The speed of replay is judged only after this time, because a single fetch of blocks can dominate a shorter one. */
    private static final Duration LEAST_MEASURED = Duration.ofMillis(500);

    private static final Duration LONGEST_MEASURED = Duration.ofSeconds(1);

    enum Verdict {
        UNCHANGED,
        PROGRESSES,
        TOO_SLOW
    }

    private record Report(Lsn replayed, Instant at) {}

    private final String reason;
    private final Duration stall;
    private final Duration recovery;

    /** The recovery LSN, from the moment in which the standby is told to take over until it is promoted. */
    private Optional<Lsn> end = Optional.empty();

    /** The report from which the speed is measured. It moves on, so that a fast beginning does not hide a slow rest. */
    private Optional<Report> first = Optional.empty();

    private Instant began = Instant.MIN;
    private Lsn last = Lsn.ZERO;

    /**
     * @param reason   why the writer was lost
     * @param recovery the estimated time of an ordinary start; zero if it is not known
     */
    Takeover(String reason, Duration stall, Duration recovery) {
        this.reason = reason;
        this.stall = stall;
        this.recovery = recovery;
    }

    String reason() {
        return reason;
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
        if (end.isEmpty() || !replayed.isAfter(last)) {
            return Verdict.UNCHANGED;
        }
        last = replayed;
        if (first.isEmpty()) {
            // A frozen standby still reports its position, so the first report is no progress.
            first = Optional.of(new Report(replayed, now));
            began = now;
            return Verdict.UNCHANGED;
        }
        Duration elapsed = Duration.between(first.get().at(), now);
        double restMillis = (double) elapsed.toMillis()
                * end.get().minus(replayed)
                / replayed.minus(first.get().replayed());
        // The estimate of an ordinary start can be too high, so only half of it counts.
        long allowedMillis = recovery.toMillis() / 2
                + Math.max(0, stall.minus(Duration.between(began, now)).toMillis());
        if (elapsed.compareTo(LONGEST_MEASURED) >= 0) {
            first = Optional.of(new Report(replayed, now));
        }
        return elapsed.compareTo(LEAST_MEASURED) >= 0 && restMillis > allowedMillis
                ? Verdict.TOO_SLOW
                : Verdict.PROGRESSES;
    }
}
