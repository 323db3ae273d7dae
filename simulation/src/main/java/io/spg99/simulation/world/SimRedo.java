package io.spg99.simulation.world;

import static io.spg99.simulation.world.SimTimeline.PAGES;
import static io.spg99.simulation.world.SimTimeline.RECORD;
import static io.spg99.simulation.world.SimTimeline.SEGMENT;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.simulation.world.SimTimeline.Commit;
import io.spg99.snapshot.Layer;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotFile;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.commit.CommitSummaries;
import io.spg99.snapshot.commit.CommitSummary;
import io.spg99.snapshot.origin.Origin;
import io.spg99.storage.history.SealRequest;
import io.spg99.storage.history.Sealed;
import io.spg99.storage.safekeeper.ArchiveWriter;
import io.spg99.storage.safekeeper.LineageChunking;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalArchive;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Semaphore;

/**
 * Stands in for PostgreSQL in a redo worker and in a seal. A page is a file of one block in a layer of its own, which
 * holds a number. A page that is zero is in the base image.
 */
record SimRedo(SimBucket bucket, SimScheduler scheduler, SimTasks tasks, Clock clock, HistoryRules rules) {

    static final String IMAGE = "image";

    private static final int BLOCK = 8192;
    private static final LineageChunking CHUNKING = new LineageChunking(2);

    WalArchive archive(TimelineId timeline) {
        return new WalArchive(bucket, timeline, SEGMENT, 1);
    }

    /** Archives all acknowledged commits, and returns their end. */
    Lsn archiveAll(SimTimeline timeline) throws IOException {
        Lsn end = timeline.end();
        WalHistory lineage = CHUNKING.cut(timeline.history(), timeline.horizon);
        new ArchiveWriter(
                        archive(timeline.id()),
                        timeline.base(),
                        () -> false,
                        new Semaphore(1),
                        ArchiveWriter.Listener.NONE,
                        CHUNKING)
                .store(lineage, timeline.base().start(), end, timeline.wal());
        timeline.archived = Lsn.max(timeline.archived, end);
        return end;
    }

    /** Does what a redo worker does. Returns whether it has published a snapshot. */
    boolean snapshot(SimTimeline timeline) throws IOException {
        SnapshotStore store = new SnapshotStore(bucket, timeline.id());
        Lsn end = archiveAll(timeline);
        Manifest before = store.newest().orElseGet(() -> manifest(timeline.base(), Map.of()));
        if (!before.end().isBefore(end)) {
            return false;
        }
        Map<Integer, Layer> layers = layers(before, timeline.id());
        storeChanges(timeline.id(), timeline.pagesAt(before.end()), timeline.pagesAt(end), layers);
        // A checkpoint's redo point lies a little before its end, and never before that of an earlier one.
        Lsn redo = Lsn.max(timeline.base().start(), end.plus(-2 * RECORD));
        tasks.hurry();
        Manifest made =
                manifest(timeline.base(), timeline.history().upTo(end).last().generation(), redo, end, layers);
        CommitSummary summary = new CommitSummary(Optional.of(timeline.lastCommitAt(end)), Instant.EPOCH, List.of());
        new CommitSummaries(bucket, timeline.id(), 1).put(SnapshotStore.name(made), summary, List.of());
        boolean published = store.publish(made, before);
        if (published) {
            timeline.horizon = Lsn.max(timeline.horizon, made.walStart());
            timeline.snapshotAt = Optional.of(clock.instant());
        }
        return published;
    }

    /** Replays what object storage has, and nothing else, as the real seal does. */
    Origin seal(SealRequest request, Optional<Manifest> start, WalArchive.End wal) throws IOException {
        TimelineBase source = request.source();
        Manifest before = start.orElseGet(() -> manifest(source, Map.of()));
        long[] old = rules.read(before);
        Instant lastCommit = start.isEmpty()
                ? Instant.EPOCH
                : new CommitSummaries(bucket, source.timeline(), 1).of(before).upperBound();
        Lsn end = Lsn.max(before.end(), wal.end());
        ByteBuffer records = ByteBuffer.allocate((int) end.minus(before.walStart()));
        WalArchive archive = archive(source.timeline());
        archive.read(
                source,
                archive.lineage(wal.history(), before.walStart(), end),
                before.walStart(),
                end,
                (at, bytes) -> records.put(bytes));
        records.position((int) before.end().minus(before.walStart()));
        long[] pages = old.clone();
        Lsn cut = before.end();
        while (records.hasRemaining()) {
            Commit commit = Commit.read(records);
            if (request.cut().time().filter(commit.at()::isAfter).isPresent()) {
                break;
            }
            commit.applyTo(pages);
            lastCommit = SimTimeline.later(lastCommit, commit.at());
            cut = cut.plus(RECORD);
        }
        Map<Integer, Layer> layers = layers(before, request.timeline());
        storeChanges(request.timeline(), old, pages, layers);
        TimelineBase base =
                SimTimeline.base(request.timeline(), scheduler.random().nextLong(), Lsn.max(cut, request.notBefore()));
        Sealed sealed = new Sealed(IMAGE, base, cut, Optional.of(lastCommit), List.of(), 0);
        return new Origin(sealed, source.timeline(), request.owner(), clock.instant(), manifest(base, layers));
    }

    /** Returns the layer of each page, as a manifest of {@code reader} names it. */
    private static Map<Integer, Layer> layers(Manifest manifest, TimelineId reader) {
        Map<Integer, Layer> layers = new TreeMap<>();
        for (SnapshotFile file : manifest.files()) {
            Layer layer = manifest.layers().get(file.runs().getFirst().layer());
            Optional<TimelineId> owner = layer.owner().or(() -> Optional.of(manifest.timeline()));
            layers.put(
                    Integer.valueOf(file.path()),
                    new Layer(layer.name(), 1, layer.bytes(), owner.filter(id -> !id.equals(reader)), 0));
        }
        return layers;
    }

    /** It also rewrites some pages that have not changed, as compaction does. */
    private void storeChanges(TimelineId timeline, long[] old, long[] pages, Map<Integer, Layer> layers)
            throws IOException {
        for (int page = 0; page < PAGES; page++) {
            if (pages[page] != old[page] || (pages[page] != 0 && scheduler.chance(0.1))) {
                String name = "%012X-%016X"
                        .formatted(clock.millis(), scheduler.random().nextLong());
                byte[] content =
                        ByteBuffer.allocate(Long.BYTES).putLong(pages[page]).array();
                bucket.putIfAbsent(new SnapshotStore(bucket, timeline).layers() + name, content);
                layers.put(page, new Layer(name, 1, scheduler.between(100, 2000)));
            }
        }
    }

    private Manifest manifest(TimelineBase base, Map<Integer, Layer> layers) {
        return manifest(base, TimelineBase.CREATION, base.start(), base.end(), layers);
    }

    private Manifest manifest(TimelineBase base, int generation, Lsn redo, Lsn end, Map<Integer, Layer> layers) {
        List<SnapshotFile> files = new ArrayList<>();
        for (int page : layers.keySet()) {
            files.add(new SnapshotFile(
                    String.valueOf(page), BLOCK, List.of(new SnapshotFile.Run(0, 1, files.size(), 0))));
        }
        return new Manifest(
                base.timeline(),
                base.systemIdentifier(),
                SEGMENT,
                IMAGE,
                generation,
                redo,
                end,
                clock.millis(),
                List.copyOf(layers.values()),
                List.of(),
                files);
    }
}
