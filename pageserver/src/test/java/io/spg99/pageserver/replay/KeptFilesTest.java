package io.spg99.pageserver.replay;

import static io.spg99.pageserver.PageserverFixtures.walUploader;
import static io.spg99.pageserver.Workload.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.pageserver.TestTimelines;
import io.spg99.pageserver.TestTimelines.Timeline;
import io.spg99.pageserver.Workload;
import io.spg99.pageserver.redo.RedoJob;
import io.spg99.pageserver.redo.RedoWorker;
import io.spg99.pageserver.redo.WalUploader;
import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotFile;
import io.spg99.snapshot.SnapshotReader;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.damage.StoredLayer;
import io.spg99.storage.history.Inspection.Mode;
import io.spg99.storage.integrity.StoredTimeline;
import io.spg99.storage.object.ForwardingObjectStore;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectRange;
import io.spg99.storage.object.ObjectStore;
import io.spg99.testrules.Slow;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Two workers make each snapshot of one writer, in two buckets. One keeps its files, and all layers must be equal. */
@Slow.Storage
class KeptFilesTest {

    private static final int ROWS = 2600;

    private static TestTimelines timelines;
    private static Bucket bucket;
    private static Bucket otherBucket;
    private static RedoWorker keeping;
    private static RedoWorker fresh;
    private static RedoWorker otherPageserver;
    private static Timeline writer;
    private static Connection connection;
    private static volatile boolean patches;

    /** Counts the bytes of range reads, and has faults on request. */
    private static final class Bucket extends ForwardingObjectStore {

        private final AtomicLong readBytes = new AtomicLong();
        private volatile boolean refusesLayers;
        private volatile boolean killsWorker;

        Bucket(ObjectStore next) {
            super(next);
        }

        @Override
        public List<byte[]> read(List<ObjectRange> ranges) throws IOException {
            if (killsWorker && Thread.currentThread().getName().startsWith("redo-read")) {
                killWorker();
                throw new IOException("the worker was killed");
            }
            ranges.forEach(range -> readBytes.addAndGet(range.length()));
            return super.read(ranges);
        }

        @Override
        public boolean putIfAbsent(String key, Path content) throws IOException {
            if (refusesLayers && key.contains("/layers/")) {
                throw new IOException("the bucket is away");
            }
            return super.putIfAbsent(key, content);
        }

        /** The server cannot end by itself, because it needs the blocks of this read. */
        private synchronized void killWorker() {
            Path file = redo().resolve(writer.base.timeline().value()).resolve("postmaster.pid");
            if (killsWorker) {
                List<String> lines = Awaitility.await("the worker's server")
                        .ignoreExceptions()
                        .until(() -> Files.readAllLines(file), found -> found.size() > 1);
                ProcessHandle server =
                        ProcessHandle.of(Long.parseLong(lines.getFirst())).orElseThrow();
                Stream.concat(server.descendants().toList().stream(), Stream.of(server))
                        .forEach(ProcessHandle::destroyForcibly);
                killsWorker = false;
            }
        }
    }

    @BeforeAll
    static void begin() throws Exception {
        timelines = TestTimelines.inTestData();
        bucket = new Bucket(timelines.objects);
        otherBucket = new Bucket(new LocalObjectStore(timelines.root.resolve("other-objects")));
        keeping = timelines.redoWorker(bucket).withPatches(() -> patches).keepingFiles(1L << 30);
        otherPageserver = timelines.redoWorker(bucket).withPatches(() -> patches);
        fresh = timelines.redoWorker(otherBucket).withPatches(() -> patches);
        writer = timelines.timeline();
        writer.start();
        connection = writer.connect();
        run(
                connection,
                "CREATE TABLE t (id int PRIMARY KEY, n int, body text) WITH (fillfactor = 20, autovacuum_enabled = off)");
        run(connection, insert("t", 1));
        snapshotAndCompare();
    }

    @AfterAll
    static void finish() throws Exception {
        connection.close();
        writer.kill();
        timelines.close();
    }

    /** Two rows fill a block. */
    private static String insert(String table, int first) {
        return "INSERT INTO %s SELECT id, 0, repeat(md5(id::text), 20) FROM generate_series(%d, %d) id"
                .formatted(table, first, ROWS);
    }

    /** The message is enough WAL for the worker to look for the changed blocks. */
    private static void update(String table) throws Exception {
        run(
                connection,
                "UPDATE %s SET n = n + 1 WHERE id %% 2 = 0".formatted(table),
                "SELECT pg_logical_emit_message(true, 'filler', repeat('x', 100000))");
    }

    @BeforeEach
    void keepTheTable() throws Exception {
        patches = true;
        update("t");
        snapshotAndCompare();
        assertFalse(keptFiles().isEmpty());
    }

    @Test
    void givenKeptFiles_thenTheNextSnapshotDoesNotFetchTheirBlocks() throws Exception {
        patches = false;
        update("t");
        snapshotAndCompare();
        update("t");
        RedoJob job = nextJob();
        bucket.readBytes.set(0);
        otherBucket.readBytes.set(0);

        keeping.advance(job);
        fresh.advance(job);

        assertTrue(
                2 * bucket.readBytes.get() < otherBucket.readBytes.get(),
                "kept=" + bucket.readBytes + " empty=" + otherBucket.readBytes);
        compare();
    }

    @Test
    void givenKeptBases_thenTheNextPatchesNeedNoStoredBlock() throws Exception {
        update("t");
        snapshotAndCompare();
        update("t");
        RedoJob job = nextJob();
        bucket.readBytes.set(0);
        otherBucket.readBytes.set(0);

        assertTrue(keeping.advance(job).newest().orElseThrow().hasPatches());
        fresh.advance(job);

        // Without kept bases, the worker would still read half as much as the other one.
        assertTrue(
                4 * bucket.readBytes.get() < otherBucket.readBytes.get(),
                "kept=" + bucket.readBytes + " empty=" + otherBucket.readBytes);
        compare();
    }

    @Test
    void givenASnapshotWithoutPatchesBetweenOthers_thenTheLayersAreEqual() throws Exception {
        for (boolean next : new boolean[] {false, true, true}) {
            patches = next;
            update("t");
            snapshotAndCompare();
        }
    }

    @Test
    void givenTruncationsAndDroppedRelations_thenTheBlocksAreEqual() throws Exception {
        run(connection, "CREATE TABLE u (LIKE t) WITH (fillfactor = 20, autovacuum_enabled = off)", insert("u", 1));
        snapshotAndCompare();
        List<List<String>> steps = List.of(
                List.of("DELETE FROM t WHERE id > 1500", "VACUUM t"),
                List.of(insert("t", 1501), "DELETE FROM u WHERE id > 900", "VACUUM u", insert("u", 901)),
                List.of("TRUNCATE u", insert("u", 1)),
                List.of("SELECT 1"),
                List.of("DROP TABLE u", "REINDEX TABLE t"));
        for (List<String> statements : steps) {
            update("t");
            update("u");
            run(connection, statements.toArray(String[]::new));
            snapshotAndCompare();
        }
    }

    @Test
    void givenAKilledWorkerOrAFailedUpload_thenTheFilesAreDiscarded() throws Exception {
        update("t");
        run(connection, "COMMENT ON TABLE t IS 'its catalogs are fetched'", "ANALYZE t");
        RedoJob killed = nextJob();
        bucket.killsWorker = true;
        assertThrows(IOException.class, () -> keeping.advance(killed));
        assertEquals(List.of(), keptFiles());
        snapshotAndCompare();

        update("t");
        RedoJob refused = nextJob();
        bucket.refusesLayers = true;
        assertThrows(IOException.class, () -> keeping.advance(refused));
        bucket.refusesLayers = false;
        assertEquals(List.of(), keptFiles());
        snapshotAndCompare();
    }

    @Test
    void givenThatTheDiskChangesOrLosesKeptBlocks_thenNoSnapshotGetsThem() throws Exception {
        byte[] outdated = Files.readAllBytes(largestKeptFile());
        update("t");
        snapshotAndCompare();
        try (RandomAccessFile file = new RandomAccessFile(largestKeptFile().toFile(), "rw")) {
            file.write(outdated, 0, outdated.length / 2);
            file.seek(outdated.length - 100);
            file.write("damage".getBytes(StandardCharsets.US_ASCII));
        }
        update("t");
        snapshotAndCompare();

        Files.delete(largestKeptFile());
        update("t");
        snapshotAndCompare();
    }

    @Test
    void givenASnapshotByAnotherPageserver_thenTheBlocksAreEqual() throws Exception {
        update("t");
        RedoJob job = nextJob();
        otherPageserver.advance(job);
        fresh.advance(job);

        update("t");
        snapshotAndCompare();
    }

    @Test
    void givenALostLayerFromKeptFiles_thenARepairMakesTheSameOne_andLaterBlocksAreEqual() throws Exception {
        update("t");
        Manifest made = snapshotAndCompare();
        Path layer = timelines
                .root
                .resolve("objects")
                .resolve(StoredLayer.of(bucket, made).getLast().key());
        byte[] intact = Files.readAllBytes(layer);
        Files.delete(layer);

        StoredTimeline stored = new StoredTimeline(timelines.images.key(), writer.base, made.end(), made.end());
        WalUploader uploader = walUploader(bucket, timelines.pageserver);
        assertEquals(
                List.of(),
                timelines
                        .inspector(uploader, Optional.empty(), Long.MAX_VALUE)
                        .inspect(Mode.REPAIR, TestTimelines.OWNER, List.of(stored))
                        .damage());

        assertEquals(-1, Arrays.mismatch(intact, Files.readAllBytes(layer)));
        update("t");
        snapshotAndCompare();
    }

    @Test
    void whenTheGenerationHasEnded_thenTheDiskIsGivenBack() throws Exception {
        update("t");
        RedoJob job = nextJob();

        keeping.advance(new RedoJob(job.base(), job.image(), job.history(), job.end(), job.sources(), false, true));

        assertEquals(List.of(), keptFiles());
        fresh.advance(job);
        compare();
    }

    private static RedoJob nextJob() throws Exception {
        run(connection, "CHECKPOINT");
        Lsn end = Lsn.parse(Workload.ask(connection, "SELECT pg_current_wal_flush_lsn()"));
        Awaitility.await("the quorum position")
                .until(() -> !writer.quorumPosition().isBefore(end));
        return writer.running(end);
    }

    private static Manifest snapshotAndCompare() throws Exception {
        RedoJob job = nextJob();
        Manifest made = keeping.advance(job).newest().orElseThrow();
        fresh.advance(job);
        compare();
        return made;
    }

    private static void compare() throws IOException {
        assertEquals(checksums(otherBucket), checksums(bucket));
        assertEquals(layers(otherBucket), layers(bucket));
    }

    /** A layer's name ends with the checksum of its bytes. */
    private static List<String> layers(ObjectStore objects) throws IOException {
        return new SnapshotStore(objects, writer.base.timeline())
                .newest().orElseThrow().layers().stream()
                        .map(layer -> layer.name().substring(layer.name().length() - 2 * Integer.BYTES))
                        .toList();
    }

    private static Map<String, Long> checksums(ObjectStore objects) throws IOException {
        SnapshotStore store = new SnapshotStore(objects, writer.base.timeline());
        Manifest newest = store.newest().orElseThrow();
        SnapshotReader reader = new SnapshotReader(store, newest, timelines.images.files(newest.image()));
        Map<String, Long> checksums = new TreeMap<>(Map.of("end", newest.end().value()));
        for (SnapshotFile file : newest.dataFiles()) {
            CRC32C crc = new CRC32C();
            reader.read(
                    file,
                    0,
                    (int) Math.ceilDiv(file.size(), 8192),
                    (first, count, bytes, offset) -> crc.update(bytes, offset, count * 8192));
            checksums.put(file.path(), crc.getValue());
        }
        return checksums;
    }

    private static Path redo() {
        return timelines.root.resolve("redo");
    }

    private static List<Path> keptFiles() throws IOException {
        try (Stream<Path> files = Files.walk(redo())) {
            return files.filter(Files::isRegularFile).toList();
        }
    }

    private static Path largestKeptFile() throws IOException {
        return keptFiles().stream()
                .filter(file -> !file.toString().endsWith(".bases"))
                .max(Comparator.comparingLong(file -> file.toFile().length()))
                .orElseThrow();
    }
}
