package io.spg99.lifecycle.database.timeline;

import io.spg99.lifecycle.database.event.Measures;
import io.spg99.lifecycle.database.event.SnapshotWait;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.history.WalContents;
import io.spg99.storage.quorum.QuorumEvent.Advanced;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Decides which reports of the WAL a Pageserver gets. A snapshot costs more than a short wake, so a database that only
 * wakes and falls asleep keeps a little WAL to itself. The archive does not wait.
 *
 * <p>The wait begins only at the snapshot of a clean stop, because only that one has a start object. It stays within
 * one WAL segment, so Safekeepers and the archive keep no segment longer than they would otherwise. Whatever this class
 * does not know, as after the loss of the actor, gets its snapshot at once.
 */
final class SnapshotDelay {

    /** The snapshot is made when this many generations have ended without one. */
    static final int MOST_GENERATIONS = 32;

    /** The WAL that waits is less than this part of the amount that makes a running writer's snapshot due. */
    private static final int PARTS = 8;

    /** A Pageserver leaves the WAL of a running writer without a snapshot for this long too. */
    private static final Duration LONGEST_AWAKE = Duration.ofMinutes(10);

    /**
     * Changes wait for half of the retention, and the snapshot that they replace stays for a grace period after that.
     * Both must fit into the retention.
     */
    private static final Duration LEAST_RETENTION = Duration.ofMinutes(30);

    /**
     * The WAL of generations that have fallen asleep.
     *
     * @param from a snapshot ends here, or was asked for
     * @param examined the {@link SnapshotWait} describes the WAL up to here
     */
    private record Withheld(Lsn from, Lsn examined, Lsn end) {}

    private final long mostBytes;

    /** It is empty at first, and from the first report of a generation that a Pageserver gets. */
    private Optional<Withheld> withheld = Optional.empty();

    /** The last report that a Pageserver is to get. */
    private Optional<Advanced> passed = Optional.empty();

    /** When the first WAL after {@link Withheld#examined} was reported. */
    private Optional<Instant> unexaminedSince = Optional.empty();

    /** The last generation that was stopped because it was idle, unless a stop was requested too. */
    private int idleGeneration;

    private int cleanlyStoppedGeneration;

    /** Somebody needs the snapshot. */
    private boolean hurried;

    /** @param walForSnapshot 0 lets nothing wait */
    SnapshotDelay(long walForSnapshot) {
        this.mostBytes = Math.min(WalContents.MOST_BYTES, walForSnapshot / PARTS);
    }

    void onFallingAsleep(int generation) {
        idleGeneration = generation;
    }

    void onStoppedCleanly(int generation) {
        cleanlyStoppedGeneration = generation;
    }

    /** Returns the report for the Pageserver, which is older than the last one while that is withheld. */
    Optional<Advanced> passed() {
        return passed;
    }

    void onReport(Measures known, Advanced report, int segmentSize, Instant now) {
        Lsn end = report.end();
        Optional<Withheld> before = current(known);
        if (before.filter(wal -> wal.end().equals(end)).isPresent()) {
            withheld = before;
            passed = passed.map(last -> last.end().equals(end) ? report : last);
            return;
        }
        int generation = report.history().upTo(end).last().generation();
        boolean stopped = report.over() && generation == cleanlyStoppedGeneration;
        boolean idle = !report.over() || (stopped && generation == idleGeneration);
        if (idle && before.filter(wal -> mayJoin(wal, report, segmentSize)).isPresent()) {
            withheld = before.map(wal -> stopped ? new Withheld(wal.from(), wal.examined(), end) : wal);
            unexaminedSince = unexaminedSince.or(() -> Optional.of(now));
        } else {
            end(Optional.of(report));
            // The next generation may begin before this snapshot is made.
            withheld = stopped ? Optional.of(new Withheld(end, end, end)) : Optional.empty();
        }
    }

    private Optional<Withheld> current(Measures known) {
        return withheld.or(() -> known.currentWait()
                .filter(wait -> mostBytes > 0 && wait.endedAt().isEmpty())
                .filter(wait -> passed.filter(last -> last.end().isAfter(wait.snapshot()))
                        .isEmpty())
                .map(wait -> new Withheld(wait.snapshot(), wait.end(), wait.end())));
    }

    private boolean mayJoin(Withheld wal, Advanced report, int segmentSize) {
        Lsn end = report.end();
        WalHistory history = report.history().upTo(end);
        long generations = history.terms().stream()
                .filter(term -> !term.begin().isBefore(wal.from()))
                .count();
        return !report.diskLow()
                && end.isAfter(wal.end())
                && !history.last().begin().isAfter(wal.end())
                && end.minus(wal.from()) < mostBytes
                && end.segment(segmentSize) == wal.from().segment(segmentSize)
                && (!report.over() || generations < MOST_GENERATIONS);
    }

    /** Returns from where a Pageserver must examine the WAL up to this end of a generation, if that WAL is to wait. */
    Optional<Lsn> unexaminedFrom(Lsn end) {
        return withheld.filter(wal -> end.isAfter(wal.examined()) && !end.isAfter(wal.end()))
                .map(Withheld::examined);
    }

    /**
     * Returns the longer wait, or empty if the WAL needs its snapshot now. The first snapshot of each hour decides when
     * deleted rows leave the bucket, so the wait goes on in a later hour only if such a snapshot has all changes.
     *
     * @param wal has an {@linkplain #unexaminedFrom unexamined part}
     */
    Optional<SnapshotWait> onExamined(
            Measures known, Advanced wal, Optional<WalContents> contents, Duration retention, Instant now) {
        Withheld before = withheld.orElseThrow();
        Optional<Instant> changed = contents.filter(WalContents::changes).map(found -> unexaminedSince.orElse(now));
        int generation = wal.history().upTo(before.from()).last().generation();
        withheld = Optional.of(new Withheld(before.from(), wal.end(), before.end()));
        if (before.end().equals(wal.end())) {
            unexaminedSince = Optional.empty();
        }
        return known.currentWait()
                .filter(wait -> wait.snapshot().equals(before.from()))
                .filter(wait -> contents.filter(found -> !found.freesSpace()).isPresent())
                .map(wait -> wait.upTo(wal.end(), generation, changed))
                .filter(wait -> wait.changedAt().isEmpty() || retention.compareTo(LEAST_RETENTION) >= 0)
                .filter(wait -> wait.isInHourOfSnapshot(now)
                        || (wait.firstOfHour() && wait.changedAt().isEmpty()));
    }

    /** Returns true if the WAL of ended generations is withheld, which now is due. */
    boolean hurry(Measures known) {
        hurried = current(known).filter(wal -> wal.end().isAfter(wal.from())).isPresent();
        return hurried;
    }

    /** Returns when the withheld WAL is due, whatever it contains. */
    Optional<Instant> dueAt(Instant now) {
        return hurried ? Optional.of(now) : unexaminedSince.map(since -> since.plus(LONGEST_AWAKE));
    }

    /** Ends the wait. */
    void end(Optional<Advanced> lastReport) {
        passed = lastReport;
        withheld = Optional.empty();
        unexaminedSince = Optional.empty();
        hurried = false;
    }
}
