package io.spg99.pageserver.commit;

import io.spg99.base.time.ClusterClock;
import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.commit.CommitSummaries;
import io.spg99.snapshot.commit.CommitSummary;
import io.spg99.snapshot.commit.CommitSummary.Setback;
import io.spg99.snapshot.retention.ArchiveEnd;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalArchive;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Finds the cut for one time in WAL whose commit times go back. Blocks.
 *
 * <p>The setbacks divide the WAL into parts whose times are in order. The cut lies in the last part that begins before
 * the time. The WAL does not tell on which side of a setback the clock was wrong, so the time is ambiguous if a commit
 * next to the cut has a time that the clock showed twice. But a time that has still not come was certainly wrong.
 */
final class SetbackSearch {
    /** A refusal offers the cuts of this many earlier parts, each of which costs a walk through WAL. */
    private static final int MOST_EARLIER_CUTS = 3;

    /** The times are those of the commits on both sides of the cut, if its part has them. */
    private record Cut(Lsn lsn, Optional<Instant> before, Optional<Instant> after) {}

    private final TimelineBase base;
    private final List<String> manifests;
    private final Instant time;
    private final CommitSummaries summaries;
    private final WalArchive archive;
    private final WalArchive.End end;
    private final boolean hasFirstWal;

    SetbackSearch(ObjectStore objects, TimelineBase base, List<String> manifests, Instant time) throws IOException {
        this.base = base;
        this.manifests = manifests;
        this.time = time;
        this.summaries = new CommitSummaries(objects, base.timeline());
        this.archive = new WalArchive(objects, base.timeline(), base.segmentSize());
        this.end = ArchiveEnd.of(objects, base);
        this.hasFirstWal = manifests.isEmpty() || !archive.begin(base).isAfter(base.start());
    }

    static boolean isNeeded(CommitSummary summary, Instant now) {
        return !summary.setbacks().isEmpty() || futureEnd(summary, now).isPresent();
    }

    private static Optional<Instant> futureEnd(CommitSummary summary, Instant now) {
        return summary.latestSeen().filter(latest -> ClusterClock.isAhead(latest, now));
    }

    /**
     * @param summary that of the archive's end
     * @return several cuts if the time is ambiguous, and none if the history does not reach back to it
     */
    List<Lsn> find(CommitSummary summary, Instant now) throws IOException {
        Lsn oldest = hasFirstWal ? base.end() : SnapshotStore.endOf(manifests.getFirst());
        List<Setback> setbacks = summary.setbacks().stream()
                .filter(setback -> !setback.lsn().isBefore(oldest))
                .toList();
        int part = setbacks.size();
        while (part > 0 && setbacks.get(part - 1).to().isAfter(time)) {
            part--;
        }
        Optional<Cut> found = cutIn(setbacks, part);
        if (found.isEmpty()) {
            return List.of();
        }
        Cut cut = found.get();

        List<Lsn> others = new ArrayList<>();
        for (int earlier = part - 1; earlier >= 0 && others.size() < MOST_EARLIER_CUTS; earlier--) {
            Setback setback = setbacks.get(earlier);
            if (cut.before()
                    .map(at -> at.isBefore(setback.from()) && !ClusterClock.isAhead(setback.from(), now))
                    .orElse(true)) {
                others.add(cutIn(setbacks, earlier).map(Cut::lsn).orElse(setback.lsn()));
            }
        }
        List<Setback> later = new ArrayList<>(setbacks.subList(part, setbacks.size()));
        // The next commit will make this setback.
        futureEnd(summary, now).ifPresent(latest -> later.add(new Setback(end.end(), latest, now)));
        later.stream()
                .filter(setback -> cut.after().filter(setback.to()::isBefore).isPresent())
                .findFirst()
                .ifPresent(setback -> others.add(setback.lsn()));
        others.add(cut.lsn());
        return List.copyOf(others);
    }

    private Optional<Cut> cutIn(List<Setback> setbacks, int part) throws IOException {
        Lsn begin = part == 0 ? base.end() : setbacks.get(part - 1).lsn();
        Lsn limit = part == setbacks.size() ? end.end() : setbacks.get(part).lsn();
        List<String> inside = manifests.stream()
                .filter(name -> SnapshotStore.endOf(name).isAfter(begin)
                        && !SnapshotStore.endOf(name).isAfter(limit))
                .toList();
        Optional<String> start = summaries.newestUpTo(time, inside, CommitSummary::boundSinceSetback);
        if (start.isEmpty() && part == 0 && !hasFirstWal) {
            return Optional.empty();
        }
        Optional<Instant> ofStart =
                start.isPresent() ? summaries.of(start.get()).map(CommitSummary::boundSinceSetback) : Optional.empty();
        CutFinder finder = new CutFinder(
                base.systemIdentifier(),
                base.segmentSize(),
                end.history(),
                start.map(SnapshotStore::endOf).orElse(begin),
                limit,
                Optional.of(time));
        EarliestCuts.read(archive, base, finder, new WalArchive.End(end.history(), limit));
        return Optional.of(new Cut(finder.cut(), finder.latestCommit().or(() -> ofStart), finder.laterCommit()));
    }
}
