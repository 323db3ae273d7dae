package io.spg99.pageserver.commit;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.commit.CommitSummaries;
import io.spg99.snapshot.retention.ArchiveEnd;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalArchive;
import java.io.IOException;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the lowest LSN at which a timeline has the state of a given time: the end of the last commit up to that time.
 * A cut at a lower LSN would show an older state. Blocks. Thread-safe.
 */
final class EarliestCuts {

    private static final Logger LOG = LoggerFactory.getLogger(EarliestCuts.class);

    /**
     * The number of timelines whose last result is remembered. The time moves on, so the next search continues from
     * there.
     */
    private static final int REMEMBERED = 256;

    /**
     * @param walked the end of a record; no commit lies between {@code lsn} and this position
     * @param nextCommit the time of the commit that follows {@code walked}, if the archive had one
     */
    private record Found(Instant time, Lsn lsn, Lsn walked, Optional<Instant> nextCommit) {

        static Found startingAt(Lsn position) {
            return new Found(Instant.MIN, position, position, Optional.empty());
        }
    }

    /** Ends the reading of the archive. */
    private static final class LaterCommit extends IOException {
        private static final long serialVersionUID = 1;
    }

    private final ObjectStore objects;

    /** The least recently searched timeline comes first. Guarded by itself. */
    private final SequencedMap<TimelineId, Found> remembered = new LinkedHashMap<>();

    EarliestCuts(ObjectStore objects) {
        this.objects = objects;
    }

    Lsn find(TimelineBase base, Instant time) throws IOException {
        Optional<Found> last;
        synchronized (remembered) {
            last = Optional.ofNullable(remembered.get(base.timeline()))
                    .filter(found -> !found.time().isAfter(time));
        }
        if (last.flatMap(Found::nextCommit).filter(time::isBefore).isPresent()) {
            return last.orElseThrow().lsn();
        }
        Found found = new Search(base, time).run(last);
        synchronized (remembered) {
            remembered.putLast(base.timeline(), found);
            if (remembered.size() > REMEMBERED) {
                remembered.pollFirstEntry();
            }
        }
        return found.lsn();
    }

    private final class Search {

        private final TimelineBase base;
        private final Instant time;
        private final WalArchive archive;
        private final List<String> manifests;

        Search(TimelineBase base, Instant time) throws IOException {
            this.base = base;
            this.time = time;
            this.archive = new WalArchive(objects, base.timeline(), base.segmentSize());
            this.manifests = new SnapshotStore(objects, base.timeline()).names();
        }

        Found run(Optional<Found> last) throws IOException {
            Lsn start = start();
            Found from = last.filter(found -> !found.walked().isBefore(start)).orElse(Found.startingAt(start));
            return walk(
                    from,
                    ArchiveEnd.pastGaps(
                            archive, base, new SnapshotStore(objects, base.timeline()), archive.end(base), manifests));
        }

        /** Returns the end of the newest manifest that lacks the commit in question, or else the oldest position. */
        private Lsn start() throws IOException {
            CommitSummaries summaries = new CommitSummaries(objects, base.timeline());
            Optional<String> newest = summaries.newestUpTo(time, manifests);
            Optional<Instant> itsLastCommit =
                    newest.isPresent() ? summaries.upperBound(newest.get()) : Optional.empty();
            Optional<String> before = itsLastCommit.isPresent()
                    ? summaries.newestUpTo(itsLastCommit.get().minusNanos(1), manifests)
                    : Optional.empty();
            if (before.isPresent()) {
                return SnapshotStore.endOf(before.get());
            }
            return !manifests.isEmpty() && archive.begin(base).isAfter(base.start())
                    ? SnapshotStore.endOf(manifests.getFirst())
                    : base.end();
        }

        /** WAL that cannot be read is skipped. It must not keep a user from restoring a later moment. */
        private Found walk(Found from, WalArchive.End end) throws IOException {
            CutFinder finder = new CutFinder(
                    base.systemIdentifier(),
                    base.segmentSize(),
                    end.history(),
                    from.walked(),
                    end.end(),
                    Optional.of(time));
            try {
                read(archive, base, finder, end);
            } catch (IOException e) {
                Lsn next = manifests.stream()
                        .map(SnapshotStore::endOf)
                        .filter(lsn -> lsn.isAfter(finder.cut()))
                        .findFirst()
                        .filter(lsn -> !Thread.currentThread().isInterrupted())
                        .orElseThrow(() -> e);
                LOG.warn(
                        "cannot read WAL at the start of a history: timeline={} skipped_to={} reason={}",
                        base.timeline(),
                        next,
                        e.getMessage());
                return walk(Found.startingAt(next), end);
            }
            return new Found(time, finder.lastCommitEnd().orElse(from.lsn()), finder.cut(), finder.laterCommit());
        }
    }

    /** Gives the finder the archived WAL until it has found its cut. */
    static void read(WalArchive archive, TimelineBase base, CutFinder finder, WalArchive.End end) throws IOException {
        if (finder.isFound()) {
            return;
        }
        try {
            archive.read(base, end.history(), finder.cut(), end.end(), (at, bytes) -> {
                finder.accept(at, bytes);
                if (finder.laterCommit().isPresent()) {
                    throw new LaterCommit();
                }
            });
        } catch (LaterCommit e) {
            // The rest of the archive is after the time.
        }
    }
}
