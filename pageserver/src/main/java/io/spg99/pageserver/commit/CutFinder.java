package io.spg99.pageserver.commit;

import io.spg99.base.time.ClusterClock;
import io.spg99.postgres.PostgresMajor;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.postgres.wal.record.MalformedWalException;
import io.spg99.postgres.wal.record.WalRecordWalker;
import io.spg99.storage.safekeeper.WalSink;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Optional;

/**
 * Finds where to cut WAL: at the end of the last complete record that ends at or before a limit, and that lies before
 * the first commit later than a time. The cut is always a prefix of the WAL, also if the writers' clocks stepped back.
 * If the WAL ends before {@link #isFound} is true, {@link #cut} is the end of its last complete record.
 */
public final class CutFinder implements WalSink {

    private final WalRecordWalker walker;
    private final Lsn limit;
    private final Optional<Instant> time;

    private Lsn cut;
    private Optional<Instant> latestCommit = Optional.empty();
    private Optional<Instant> latestSinceSetback = Optional.empty();
    private Optional<Lsn> lastCommitEnd = Optional.empty();
    private Optional<Instant> laterCommit = Optional.empty();

    /** @param from the end of a record, such as a manifest's end; no commit before it may be later than the time */
    public CutFinder(
            long systemIdentifier, int segmentSize, WalHistory history, Lsn from, Lsn limit, Optional<Instant> time) {
        this.limit = limit;
        this.time = time;
        this.cut = from;
        // A cut depends on no xid, so any version will do.
        this.walker = WalRecordWalker.withListener(
                systemIdentifier,
                segmentSize,
                history,
                from,
                new TransactionRecords(PostgresMajor.BUNDLED, new Progress()));
    }

    /**
     * Takes the next WAL, and leaves the buffer's position unchanged. It ignores bytes before its start and after the cut.
     *
     * @throws MalformedWalException if the bytes before the cut cannot be WAL
     */
    @Override
    public void accept(Lsn at, ByteBuffer bytes) throws MalformedWalException {
        if (isFound()) {
            return;
        }
        int length = Long.compareUnsigned(limit.minus(at), bytes.remaining()) < 0
                ? (int) limit.minus(at)
                : bytes.remaining();
        try {
            walker.accept(at, bytes.slice(bytes.position(), length));
        } catch (MalformedWalException e) {
            if (laterCommit.isEmpty()) {
                throw e;
            }
        }
    }

    /** Whether more WAL cannot change the cut, so that the reader can stop. */
    public boolean isFound() {
        return laterCommit.isPresent() || !walker.position().isBefore(limit);
    }

    /** The end of the last record that the cut keeps. A segment switch ends where the next segment begins. */
    public Lsn cut() {
        return cut;
    }

    /** The latest time of the commits between the finder's start and the cut; empty if there is none. */
    public Optional<Instant> latestCommit() {
        return latestCommit;
    }

    /** Like {@link #latestCommit}, but only of the commits since the clock was last set back. */
    public Optional<Instant> latestSinceSetback() {
        return latestSinceSetback;
    }

    /** The end of the last commit record between the finder's start and the cut; empty if there is none. */
    public Optional<Lsn> lastCommitEnd() {
        return lastCommitEnd;
    }

    /** The time of the first commit that is later than the finder's time, once it has been read. */
    public Optional<Instant> laterCommit() {
        return laterCommit;
    }

    private final class Progress implements TransactionRecords.Events {

        private boolean isCommit;

        @Override
        public void committed(int xid, Instant at, Lsn begin) {
            isCommit = true;
            if (laterCommit.isEmpty() && time.filter(at::isAfter).isPresent()) {
                laterCommit = Optional.of(at);
            }
            if (laterCommit.isEmpty() && (latestCommit.isEmpty() || at.isAfter(latestCommit.get()))) {
                latestCommit = Optional.of(at);
            }
            if (laterCommit.isEmpty()
                    && latestSinceSetback
                            .map(latest -> at.isAfter(latest) || ClusterClock.isAhead(latest, at))
                            .orElse(true)) {
                latestSinceSetback = Optional.of(at);
            }
        }

        @Override
        public void passed(Lsn begin, Lsn end) {
            if (laterCommit.isEmpty()) {
                cut = end;
                lastCommitEnd = isCommit ? Optional.of(end) : lastCommitEnd;
            }
            isCommit = false;
        }
    }
}
