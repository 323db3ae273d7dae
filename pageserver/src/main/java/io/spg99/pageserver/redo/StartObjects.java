package io.spg99.pageserver.redo;

import io.spg99.pageserver.replay.BaseFiles;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotReader;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.SoftBasebackup;
import io.spg99.snapshot.pages.Basebackup;
import io.spg99.snapshot.pages.HotBlocks;
import io.spg99.snapshot.pages.PageKeys;
import io.spg99.snapshot.readthrough.BlockRange;
import io.spg99.snapshot.readthrough.RelationFile;
import io.spg99.storage.object.ObjectStore;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes the start object of a snapshot, by making the reads of a start and recording them. Blocks. */
record StartObjects(ObjectStore objects, BaseFiles images) {

    private static final Logger LOG = LoggerFactory.getLogger(StartObjects.class);

    /** Blocks are added up to this size. A larger object would take longer to transfer than another round trip. */
    private static final long USUAL_BYTES = 768 << 10;

    /** With its keys and offsets, an object of this size is still one chunk of the cache. */
    private static final long MOST_BYTES = 1920 << 10;

    /** The limit of the blocks that are considered, most of which are in the base image: 64 MB. */
    private static final int MOST_BLOCKS = 8192;

    /** The number of blocks that are read before the size is checked again. */
    private static final int STEP = 16;

    /** Does nothing unless the snapshot's generation has shut down at its end, which its shutdown state proves. */
    void write(Manifest snapshot) throws IOException {
        TimelineId timeline = snapshot.timeline();
        String name = SnapshotStore.name(snapshot);
        String key = PageKeys.startObject(timeline, snapshot.generation());
        try {
            // This also brings the shutdown state into the cache.
            objects.open(PageKeys.shutdownStates(timeline) + name).close();
        } catch (FileNotFoundException e) {
            return;
        }
        List<String> existing = objects.list(PageKeys.startObjects(timeline));
        if (!existing.contains(key)) {
            objects.putIfAbsent(key, record(timeline, name).encode());
        }
        for (String other : existing) {
            if (other.compareTo(key) < 0) {
                objects.delete(other);
            }
        }
    }

    private Basebackup record(TimelineId timeline, String name) throws IOException {
        RecordingStore recording = new RecordingStore(objects, MOST_BYTES);
        SnapshotStore store = new SnapshotStore(recording, timeline);
        Manifest manifest = store.read(name);
        SnapshotReader reader = new SnapshotReader(store, manifest, images.files(manifest.image()));
        SoftBasebackup.readStart(reader);
        HotBlocks lists = new HotBlocks(recording, timeline);
        Optional<String> prewarmList = lists.newestKey();
        List<BlockRange> blocks = candidates(manifest, readAtLastStart(lists, prewarmList));
        for (int from = 0; from < blocks.size() && recording.copies().bytes() < USUAL_BYTES; from += STEP) {
            SoftBasebackup.readBlocks(reader, blocks.subList(from, Math.min(blocks.size(), from + STEP)));
        }
        return recording.copies().buildStartObject(name, prewarmList);
    }

    private static List<BlockRange> readAtLastStart(HotBlocks lists, Optional<String> key) {
        try {
            return lists.read(key).atStart();
        } catch (IOException e) {
            LOG.info("a start object is written without the prewarm list: reason={}", e.getMessage());
            return List.of();
        }
    }

    /**
     * Returns single blocks, the most useful first: the catalog blocks that the last start read, the other catalog
     * blocks, and the rest of what the last start read. The last start did not read the catalog blocks that its
     * generation added.
     */
    private static List<BlockRange> candidates(Manifest manifest, List<BlockRange> atStart) {
        Stream<BlockRange> catalogs = manifest.files().stream()
                .filter(file -> file.storedBlocks() > 0)
                .flatMap(file -> RelationFile.parse(file.path()).stream()
                        .filter(relation -> relation.isCatalog() && relation.fork() != RelationFile.Fork.FREE_SPACE_MAP)
                        .map(relation -> new BlockRange(relation, 0, (int) (file.size() / RelationFile.BLOCK))));
        return Stream.of(atStart.stream().filter(range -> range.file().isCatalog()), catalogs, atStart.stream())
                .flatMap(ranges -> ranges)
                .flatMap(range -> IntStream.range(0, Math.min(range.count(), MOST_BLOCKS))
                        .mapToObj(i -> new BlockRange(range.file(), range.first() + i, 1)))
                .distinct()
                .limit(MOST_BLOCKS)
                .toList();
    }
}
