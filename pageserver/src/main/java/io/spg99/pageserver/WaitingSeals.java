package io.spg99.pageserver;

import io.spg99.pageserver.redo.RedoJob;
import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.pageserver.ReplayCost;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.apache.pekko.Done;

/** The seals that wait for a snapshot of one timeline. It belongs to that timeline's actor. */
final class WaitingSeals {

    /** A seal replays less than this by itself, because a snapshot has a fixed cost too. */
    private static final double LEAST_SECONDS = 0.5;

    /** A running snapshot ends at a checkpoint within about this many bytes of the end of its WAL. */
    private static final long BETWEEN_CHECKPOINTS = 8 << 20;

    private final List<Pageserver.CatchUp> waiting = new ArrayList<>();

    void add(Pageserver.CatchUp seal) {
        waiting.add(seal);
    }

    /**
     * Answers the seals that another snapshot would not help, and returns the job for the earliest of the others.
     *
     * @param snapshot  the end of the newest snapshot
     * @param triedUpTo no checkpoint lies between that snapshot and this position
     */
    Optional<RedoJob> next(ReplayCost cost, Lsn snapshot, Lsn triedUpTo) {
        release(end ->
                !end.isAfter(Lsn.max(snapshot, triedUpTo)) || cost.secondsForWal(end.minus(snapshot)) < LEAST_SECONDS);
        return waiting.stream().map(Pageserver.CatchUp::job).min(Comparator.comparing(RedoJob::end));
    }

    /** Answers the seals whose cut a running snapshot will pass, because its WAL has later checkpoints. */
    void releasePassed(Lsn runningUpTo) {
        release(end -> runningUpTo.isAfter(end.plus(BETWEEN_CHECKPOINTS)));
    }

    void releaseAll() {
        release(end -> true);
    }

    private void release(Predicate<Lsn> byCut) {
        List<Pageserver.CatchUp> released =
                waiting.stream().filter(seal -> byCut.test(seal.job().end())).toList();
        waiting.removeAll(released);
        released.forEach(seal -> seal.replyTo().tell(Done.getInstance()));
    }
}
