package io.spg99.simulation.world;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.snapshot.Layer;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotFile;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.retention.HistoryChecker;
import io.spg99.snapshot.retention.HistoryChecker.Window;
import io.spg99.snapshot.retention.RuleViolation;
import io.spg99.storage.history.SealRequest;
import io.spg99.storage.history.Sealed;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalArchive;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** Compares the bucket, and the results of seals, with what really happened. It throws {@link Violation}. */
final class HistoryRules {

    private final SimBucket bucket;
    private final HistoryChecker checker;

    HistoryRules(SimBucket bucket) {
        this.bucket = bucket;
        this.checker = new HistoryChecker(bucket, 1);
    }

    /** Returns the pages of a snapshot, from its layers. */
    long[] read(Manifest manifest) throws IOException {
        long[] pages = new long[SimTimeline.PAGES];
        for (SnapshotFile file : manifest.files()) {
            Layer layer = manifest.layers().get(file.runs().getFirst().layer());
            String key = new SnapshotStore(bucket, layer.owner().orElse(manifest.timeline())).layers() + layer.name();
            pages[Integer.parseInt(file.path())] =
                    ByteBuffer.wrap(bucket.read(key, 0, Long.BYTES)).getLong();
        }
        return pages;
    }

    /** H1 and H2 hold at every moment. */
    void checkKept(SimTimeline timeline) throws IOException {
        require(checker.complete(timeline.id()));
        require(checker.branchable(new Window(timeline.base(), timeline.windowBegin())));
        checkRecoverable(timeline);
    }

    /** H1: the archive has all WAL from a reader's position to the newest snapshot. */
    void checkWal(SimTimeline timeline, Lsn from, String reader) throws IOException {
        WalArchive archive = new WalArchive(bucket, timeline.id(), SimTimeline.SEGMENT, 1);
        List<String> names = new SnapshotStore(bucket, timeline.id()).names();
        if (archive.begin(timeline.base()).isAfter(from)
                || (!names.isEmpty()
                        && archive.end(timeline.base()).end().isBefore(SnapshotStore.endOf(names.getLast())))) {
            throw new Violation(
                    "H1", "the WAL from " + from + " on is gone, which " + reader + " holds: " + timeline.id());
        }
    }

    /** H1: a recovery from the bucket alone reaches every archived commit, however old the newest snapshot is. */
    private void checkRecoverable(SimTimeline timeline) throws IOException {
        TimelineBase base = timeline.base();
        Lsn from = new SnapshotStore(bucket, timeline.id())
                .newest()
                .map(Manifest::walStart)
                .orElse(base.start());
        if (!timeline.archived.isAfter(Lsn.max(from, base.end()))) {
            return;
        }
        WalArchive archive = new WalArchive(bucket, timeline.id(), SimTimeline.SEGMENT, 1);
        WalHistory lineage = archive.lineage(archive.end(base).history(), from, timeline.archived);
        ByteBuffer stored = ByteBuffer.allocate((int) timeline.archived.minus(from));
        ByteBuffer written = ByteBuffer.allocate(stored.capacity());
        archive.read(base, lineage, from, timeline.archived, (at, bytes) -> stored.put(bytes));
        timeline.wal().read(from, timeline.archived, (at, bytes) -> written.put(bytes));
        if (!stored.flip().equals(written.flip())) {
            throw new Violation("H1", "the archive has other WAL after the newest snapshot: " + timeline.id());
        }
    }

    /** The newest snapshot has exactly the commits up to its end, also those of all ancestors. */
    void checkContents(SimTimeline timeline) throws IOException {
        require(checker.prefix(timeline.id()));
        Optional<Manifest> newest = new SnapshotStore(bucket, timeline.id()).newest();
        if (newest.isPresent()
                && !Arrays.equals(
                        read(newest.get()), timeline.pagesAt(newest.get().end()))) {
            throw new Violation("H3", "the newest snapshot has other commits than its timeline: " + timeline.id());
        }
    }

    /** H2: a seal is refused only for a moment outside the window. */
    static void checkRefusal(SimTimeline source, SealRequest.Cut cut, String reason) {
        // A position is in the window if the commit that follows it is.
        boolean tooOld = cut.time().filter(source.windowBegin()::isAfter).isPresent()
                || cut.lsn()
                        .filter(lsn -> lsn.isBefore(source.end()))
                        .filter(lsn -> !source.lastCommitAt(lsn.plus(SimTimeline.RECORD))
                                .isAfter(source.keptFrom))
                        .isPresent();
        if (!tooOld && !source.deleted) {
            throw new Violation("H2", "a seal at " + cut + " is refused: " + reason);
        }
    }

    /** H3: a seal cuts where it was asked to. */
    static void checkCut(SimTimeline source, SealRequest.Cut asked, Sealed sealed) {
        Lsn latest = Lsn.min(
                asked.lsn().orElse(source.end()),
                asked.time().map(source::cutAt).orElse(source.end()));
        Lsn cut = sealed.cut();
        if (cut.isAfter(latest)
                || cut.isBefore(Lsn.min(latest, asked.archived()))
                || asked.time().filter(source.lastCommitAt(cut)::isAfter).isPresent()) {
            throw new Violation("H3", "a seal at " + asked + " has cut at " + cut);
        }
    }

    void checkMinimal(List<SimTimeline> live, Instant now) throws IOException {
        List<Window> windows = live.stream()
                .map(timeline -> new Window(timeline.base(), now.minus(timeline.retention)))
                .toList();
        require(checker.minimal(windows, now));
    }

    private static void require(List<RuleViolation> findings) {
        if (!findings.isEmpty()) {
            RuleViolation first = findings.getFirst();
            throw new Violation(first.rule().name(), first.what() + ": timeline=" + first.timeline());
        }
    }
}
