package io.spg99.pageserver.commit;

import io.spg99.base.thread.Parallel;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.postgres.wal.record.MalformedWalException;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.commit.CommitSummaries;
import io.spg99.snapshot.commit.CommitSummary;
import io.spg99.snapshot.origin.Origin;
import io.spg99.snapshot.retention.ArchiveEnd;
import io.spg99.snapshot.retention.SealProtocol;
import io.spg99.storage.history.AmbiguousTime;
import io.spg99.storage.history.Commits;
import io.spg99.storage.history.NotableCommit;
import io.spg99.storage.history.SealRefusedException;
import io.spg99.storage.history.SealRequest;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.DamagedWalException;
import io.spg99.storage.safekeeper.MissingWalException;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalArchive;
import java.io.IOException;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.TreeMap;

/**
 * Reads what object storage has about a timeline's commits: the stored summaries, and the archived WAL after the newest
 * manifest. Blocks. Thread-safe.
 */
public final class CommitReader {

    /** The number of timelines whose walk is remembered, so that a Console that polls reads only new WAL. */
    private static final int REMEMBERED = 32;

    private static final Lsn LAST_POSITION = new Lsn(-1);

    private final ObjectStore objects;
    private final EarliestCuts cuts;

    /** The least recently used walk comes first. Guarded by itself. */
    private final SequencedMap<TimelineId, Walk> walks = new LinkedHashMap<>();

    public CommitReader(ObjectStore objects) {
        this.objects = objects;
        this.cuts = new EarliestCuts(objects);
    }

    /** Returns the lowest LSN at which the timeline has every archived commit up to {@code since}. */
    public Lsn earliest(TimelineBase base, Instant since) throws IOException {
        return cuts.find(base, since);
    }

    /**
     * Replaces the time of a request by an LSN, if a wrong clock has dated commits of its source.
     *
     * @throws SealRefusedException if the time is ambiguous
     */
    public SealRequest resolve(SealRequest request, Instant now) throws IOException {
        SealRequest.Cut cut = request.cut();
        if (cut.time().isEmpty() || Origin.read(objects, request.timeline()).isPresent()) {
            return request;
        }
        return cutAt(request.source(), cut.time().get(), now)
                .map(lsn -> request.withCut(new SealRequest.Cut(
                        cut.archived(), Optional.of(Lsn.min(lsn, cut.lsn().orElse(lsn))), Optional.empty())))
                .orElse(request);
    }

    /** Returns empty if a seal can find the cut itself. See {@link SetbackSearch}. */
    public Optional<Lsn> cutAt(TimelineBase base, Instant time, Instant now) throws IOException {
        List<Lsn> found = cuts(base, time, now);
        if (found.size() > 1) {
            throw new SealRefusedException(AmbiguousTime.message(time, found));
        }
        return found.stream().findFirst();
    }

    /** Returns the positions that a time can mean, or none if a seal can find the cut itself. */
    public List<Lsn> cuts(TimelineBase base, Instant time, Instant now) throws IOException {
        List<String> manifests = new SnapshotStore(objects, base.timeline()).names();
        Optional<String> newest = manifests.reversed().stream().findFirst();
        WalArchive archive = new WalArchive(objects, base.timeline(), base.segmentSize());
        CommitSummary summary;
        try {
            summary = walkOf(base.timeline())
                    .advance(base, archive, newest, ArchiveEnd.of(objects, base))
                    .summary();
        } catch (MissingWalException | DamagedWalException | MalformedWalException e) {
            // Damage in the newest WAL must not prevent a restore to a time before it.
            summary = summaryOf(base, newest);
        }
        try {
            return SetbackSearch.isNeeded(summary, now)
                    ? new SetbackSearch(objects, base, manifests, time).find(summary, now)
                    : List.of();
        } catch (MissingWalException | DamagedWalException e) {
            throw SealProtocol.damaged(String.valueOf(e.getMessage()));
        }
    }

    private CommitSummary summaryOf(TimelineBase base, Optional<String> manifest) throws IOException {
        return manifest.isEmpty()
                ? CommitSummary.NONE
                : new CommitSummaries(objects, base.timeline())
                        .of(manifest.get())
                        .orElse(CommitSummary.NONE);
    }

    private record Stored(Optional<String> newestManifest, List<NotableCommit> notable) {}

    /**
     * @param since notable commits before this time are left out
     * @param before only notable commits whose records begin before this position are listed
     * @param limit the most notable commits to list
     */
    public Commits read(TimelineBase base, Instant since, Optional<Lsn> before, int limit) throws IOException {
        Lsn below = before.orElse(LAST_POSITION);
        WalArchive archive = new WalArchive(objects, base.timeline(), base.segmentSize());
        Parallel.Both<WalArchive.End, Stored> found =
                Parallel.both(() -> ArchiveEnd.of(objects, base), () -> stored(base.timeline(), since, below, limit));
        Lsn end = found.first().end();
        CommitCollector.Collected recent =
                walkOf(base.timeline()).advance(base, archive, found.second().newestManifest(), found.first());

        NavigableMap<Lsn, NotableCommit> all = new TreeMap<>();
        found.second().notable().forEach(commit -> all.put(commit.before(), commit));
        recent.notable().stream()
                .filter(commit -> !commit.at().isBefore(since))
                .forEach(commit -> all.put(commit.before(), commit));
        return new Commits(
                end,
                recent.summary().latestCommit(),
                all.headMap(Lsn.min(below, end), false).descendingMap().values().stream()
                        .limit(limit)
                        .toList(),
                recent.summary().setbacks().stream()
                        .map(CommitSummary.Setback::to)
                        .min(Comparator.naturalOrder()));
    }

    /** Lists the manifests first: the notable commits up to a manifest are stored before it is published. */
    private Stored stored(TimelineId timeline, Instant since, Lsn before, int limit) throws IOException {
        List<String> manifests = new SnapshotStore(objects, timeline).names();
        if (manifests.isEmpty()) {
            return new Stored(Optional.empty(), List.of());
        }
        return new Stored(
                Optional.of(manifests.getLast()), new CommitSummaries(objects, timeline).notable(since, before, limit));
    }

    private Walk walkOf(TimelineId timeline) {
        synchronized (walks) {
            Walk walk = walks.containsKey(timeline) ? walks.get(timeline) : new Walk();
            walks.putLast(timeline, walk);
            if (walks.size() > REMEMBERED) {
                walks.pollFirstEntry();
            }
            return walk;
        }
    }

    private record Progress(Optional<String> manifest, WalHistory history, CommitCollector collector) {}

    /** The walk over one timeline's WAL after its newest manifest. Readers take turns, so that only one fetches it. */
    private final class Walk {

        private Optional<Progress> progress = Optional.empty();

        synchronized CommitCollector.Collected advance(
                TimelineBase base, WalArchive archive, Optional<String> manifest, WalArchive.End end)
                throws IOException {
            if (progress.isEmpty()
                    || !progress.get().manifest().equals(manifest)
                    || !progress.get().history().equals(end.history())) {
                progress = Optional.of(new Progress(manifest, end.history(), begin(base, manifest, end.history())));
            }
            CommitCollector collector = progress.get().collector();
            Lsn from = collector.walker().position();
            if (from.isBefore(end.end())) {
                try {
                    archive.read(base, end.history(), from, end.end(), collector.walker()::accept);
                } catch (MalformedWalException | RuntimeException e) {
                    progress = Optional.empty();
                    throw e;
                }
            }
            return collector.soFar();
        }

        private CommitCollector begin(TimelineBase base, Optional<String> manifest, WalHistory history)
                throws IOException {
            if (manifest.isEmpty()) {
                return new CommitCollector(base, history, base.end(), CommitSummary.NONE);
            }
            CommitSummary summary = summaryOf(base, manifest);
            return new CommitCollector(base, history, SnapshotStore.endOf(manifest.get()), summary);
        }
    }
}
