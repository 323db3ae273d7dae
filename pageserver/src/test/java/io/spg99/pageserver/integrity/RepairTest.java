package io.spg99.pageserver.integrity;

import static io.spg99.pageserver.PageserverFixtures.walUploader;
import static io.spg99.pageserver.TestTimelines.OWNER;
import static io.spg99.pageserver.Workload.ask;
import static io.spg99.pageserver.Workload.run;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.spg99.base.file.FileTree;
import io.spg99.pageserver.TestTimelines;
import io.spg99.pageserver.TestTimelines.Timeline;
import io.spg99.pageserver.Workload;
import io.spg99.pageserver.cache.PageCache;
import io.spg99.pageserver.redo.RedoWorker;
import io.spg99.pageserver.redo.WalUploader;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.Pin;
import io.spg99.snapshot.SnapshotFile;
import io.spg99.snapshot.SnapshotReader;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.TableObject;
import io.spg99.snapshot.codec.Blocks;
import io.spg99.snapshot.damage.StoredLayer;
import io.spg99.snapshot.damage.StoredTables;
import io.spg99.snapshot.origin.Origin;
import io.spg99.snapshot.origin.SealedLogins;
import io.spg99.snapshot.pages.Basebackup;
import io.spg99.snapshot.pages.PageKeys;
import io.spg99.snapshot.retention.Pins;
import io.spg99.storage.history.Inspection.Mode;
import io.spg99.storage.history.SealRefusedException;
import io.spg99.storage.history.Sealed;
import io.spg99.storage.integrity.Damage;
import io.spg99.storage.integrity.Damage.Effect;
import io.spg99.storage.integrity.IntegrityReport;
import io.spg99.storage.integrity.StoredTimeline;
import io.spg99.storage.quorum.QuorumReply;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalArchive;
import io.spg99.testrules.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Each kind of object that real writers, redo and a seal have stored is flipped, truncated and deleted. A verification
 * must name it, and a repair must bring the same rows back or name the loss.
 */
@Slow.Storage
class RepairTest {

    enum Harm {
        FLIPPED,
        TRUNCATED,
        DELETED
    }

    private static TestTimelines timelines;
    private static Path bucket;
    private static WalUploader uploader;
    private static Timeline parent;
    private static Manifest first;
    private static Manifest second;
    private static Lsn early;
    private static Map<String, String> rows;
    private static StoredTimeline main;
    private static StoredTimeline branch;

    /** The first snapshot has most rows. The second one changes every other block of a table, so it has run tables. */
    @BeforeAll
    static void begin() throws Exception {
        timelines = new TestTimelines();
        bucket = timelines.root.resolve("objects");
        uploader = walUploader(timelines.objects, timelines.pageserver);
        RedoWorker worker = timelines.redoWorker(timelines.objects);
        parent = timelines.timeline();
        parent.start();
        try (Connection connection = parent.connect()) {
            run(
                    connection,
                    "CREATE EXTENSION amcheck",
                    "CREATE TABLE orders WITH (autovacuum_enabled = off) AS SELECT i, sha512(i::text::bytea) FROM generate_series(1, 10000) i",
                    "CREATE INDEX ON orders (i)",
                    "CREATE TABLE gone ()",
                    "DROP TABLE gone",
                    "CREATE TABLE wide WITH (fillfactor = 10, autovacuum_enabled = off)"
                            + " AS SELECT i, repeat('x', 500) AS pad FROM generate_series(1, 8400) i");
            early = Lsn.parse(ask(connection, "SELECT pg_current_wal_flush_lsn()"));
            run(connection, "SELECT pg_switch_wal()", "CREATE TABLE notes AS SELECT 1 AS id");
        }
        first = stopAndPublish(worker);
        parent.start();
        try (Connection connection = parent.connect()) {
            run(connection, "UPDATE wide SET i = -i WHERE i % 2 = 0", "TRUNCATE notes");
            rows = Workload.fingerprint(connection);
        }
        second = stopAndPublish(worker);
        main = new StoredTimeline(timelines.images.key(), parent.base, second.end(), second.end());
        Sealed sealed = timelines.branch(parent.base, second.end());
        branch = new StoredTimeline(
                sealed.image(),
                sealed.base(),
                sealed.base().end(),
                sealed.base().end());
        copy(bucket, timelines.root.resolve("intact"));
    }

    private static Manifest stopAndPublish(RedoWorker worker) throws IOException {
        parent.stop();
        QuorumReply.Prepared end = parent.prepare();
        uploader.archive(parent.base, end.history(), end.end(), end.sources());
        return worker.advance(parent.job(end)).newest().orElseThrow();
    }

    /** The timelines that a test has made are left alone, because an ended writer may still be storing its last objects. */
    @AfterEach
    void restoreBucket() throws IOException {
        for (String directory : List.of("images", "timelines/" + main.id(), "timelines/" + branch.id())) {
            FileTree.delete(bucket.resolve(directory));
            copy(timelines.root.resolve("intact").resolve(directory), bucket.resolve(directory));
        }
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file).toString()));
            }
        }
    }

    @AfterAll
    static void end() throws Exception {
        timelines.close();
    }

    private static IntegrityReport inspect(Mode mode, StoredTimeline timeline) throws IOException {
        return timelines.inspector(uploader, Optional.empty(), Long.MAX_VALUE).inspect(mode, OWNER, List.of(timeline));
    }

    private static void harm(String key, Harm harm) throws IOException {
        Path file = bucket.resolve(key);
        byte[] bytes = Files.readAllBytes(file);
        switch (harm) {
            case FLIPPED -> flip(key, bytes.length / 2);
            case TRUNCATED -> Files.write(file, Arrays.copyOf(bytes, bytes.length / 2));
            case DELETED -> Files.delete(file);
        }
    }

    private static void flip(String key, int offset) throws IOException {
        byte[] bytes = bytes(key);
        bytes[Math.floorMod(offset, bytes.length)] ^= 0x10;
        Files.write(bucket.resolve(key), bytes);
    }

    private static byte[] bytes(String key) throws IOException {
        return Files.readAllBytes(bucket.resolve(key));
    }

    private static List<String> keys(StoredTimeline timeline, String directory) throws IOException {
        return timelines.objects.list("timelines/" + timeline.id() + "/" + directory);
    }

    private static List<String> objects(List<Damage> damage) {
        return damage.stream().map(Damage::object).toList();
    }

    private static String layerOf(Manifest manifest) {
        return StoredLayer.of(timelines.objects, manifest).getLast().key();
    }

    /** Returns what the repair did. The check of 'spg99 recover' must find a missing object too. */
    private static String assertFoundAndRepaired(StoredTimeline timeline, String key, Harm harm) throws IOException {
        assertEquals(List.of(key), objects(inspect(Mode.VERIFY, timeline).damage()));
        if (harm == Harm.DELETED) {
            assertEquals(
                    List.of(key),
                    objects(new DatabaseVerifier(timelines.objects, OWNER, List.of(timeline), false, Duration.ZERO)
                            .verify()));
        }
        IntegrityReport report = inspect(Mode.REPAIR, timeline);
        assertEquals(List.of(), report.damage());
        assertEquals(List.of(key), objects(report.repaired()));
        return report.repaired().getFirst().remedy();
    }

    /** Returns a checksum of each file of a snapshot, apart from those that a replay need not write in the same way. */
    private static Map<String, Long> contents(SnapshotReader reader) throws IOException {
        Map<String, Long> checksums = new TreeMap<>();
        for (SnapshotFile file : reader.manifest().files()) {
            if (file.storedBlocks() > 0
                    && !file.path().endsWith("_fsm")
                    && !file.path().endsWith("pg_control")) {
                CRC32C crc = new CRC32C();
                reader.read(
                        file,
                        0,
                        Blocks.count(file.size()),
                        (block, count, bytes, offset) -> crc.update(bytes, offset, count * Blocks.SIZE));
                checksums.put(file.path(), crc.getValue());
            }
        }
        return checksums;
    }

    private static SnapshotReader newest(StoredTimeline timeline) throws IOException {
        SnapshotStore store = new SnapshotStore(timelines.objects, timeline.id());
        return new SnapshotReader(store, store.newest().orElseThrow(), timelines.images.files(timeline.image()));
    }

    private static void assertBranchHasAllRows() throws Exception {
        Timeline copy = timelines.timeline(
                timelines.branch(parent.base, second.end()).base(), TestTimelines.DATABASE, TimelineBase.CREATION);
        copy.start();
        try (Connection connection = copy.connect()) {
            assertEquals(rows, Workload.fingerprint(connection));
            Workload.checkPages(connection);
        } finally {
            copy.kill();
        }
    }

    /** Deletes the first snapshot, as retention does when it has left the window. */
    private static void expireFirstSnapshot() throws IOException {
        SnapshotStore store = new SnapshotStore(timelines.objects, main.id());
        timelines.objects.delete(store.manifests() + SnapshotStore.name(first));
        timelines.objects.delete(store.copies() + SnapshotStore.name(first));
        timelines.objects.putIfAbsent("timelines/" + main.id() + "/trimmed", new byte[0]);
        new WalArchive(timelines.objects, main.id(), second.segmentSize()).deleteBefore(second.walStart());
    }

    @Test
    void intactObjectsAreAllReadAndAScrubKeepsItsRate() throws IOException {
        IntegrityReport report = inspect(Mode.VERIFY, main);
        assertEquals(List.of(), report.damage());
        assertTrue(report.bytes() >= timelines.objects.size("timelines/" + main.id() + "/layers/"), report::toString);
        assertEquals(List.of(), inspect(Mode.VERIFY, branch).damage());

        long began = System.nanoTime();
        timelines.inspector(uploader, Optional.empty(), report.bytes()).inspect(Mode.SCRUB, OWNER, List.of(main));
        assertTrue(System.nanoTime() - began >= Duration.ofSeconds(1).toNanos());
    }

    @ParameterizedTest
    @EnumSource
    void anObjectWithAnotherSourceGetsItsOldBytes(Harm harm) throws IOException {
        String tables = StoredTables.of(timelines.objects, second).getFirst().key();
        String image = "images/" + main.image() + ".tar.zst";
        List<String> keys = new ArrayList<>(List.of(tables, image, image + ".copy"));
        for (String directory : List.of("snapshots/", "snapshot-copies/", "commits/summaries/", "tail/")) {
            keys.addAll(keys(main, directory));
        }
        keys(main, "wal/").stream().filter(key -> key.endsWith(".history")).forEach(keys::add);
        if (harm != Harm.DELETED) {
            keys.add(TableObject.copyKey(tables));
            keys.add(keys(main, "commits/notable/").getLast());
        }
        for (String key : keys) {
            byte[] before = bytes(key);
            harm(key, harm);
            assertFoundAndRepaired(main, key, harm);
            assertArrayEquals(before, bytes(key), key);
        }
    }

    @ParameterizedTest
    @EnumSource
    void aLayerIsRebuiltFromTheWalForItsBranchesAndRunningReadersToo(Harm harm) throws Exception {
        SnapshotReader running = newest(main);
        Map<String, Long> contents = contents(running);
        Map<String, Long> ofBranch = contents(newest(branch));
        for (Manifest manifest : List.of(first, second)) {
            byte[] intact = bytes(layerOf(manifest));
            harm(layerOf(manifest), harm);
            assertEquals(
                    Effect.DATA,
                    inspect(Mode.VERIFY, branch).damage().getFirst().effect());
            assertEquals(
                    "rebuilt from an older snapshot and the WAL",
                    assertFoundAndRepaired(main, layerOf(manifest), harm));
            assertArrayEquals(intact, bytes(layerOf(manifest)));
        }
        assertEquals(contents, contents(running));
        assertEquals(ofBranch, contents(newest(branch)));
        assertBranchHasAllRows();
    }

    @Test
    void aLayerNeedsNoOtherSourceForItsHeaderAndItsIndex() throws IOException {
        expireFirstSnapshot();
        Map<String, Long> contents = contents(newest(main));
        for (int offset : List.of(3, -1, -7, -18, -23)) {
            flip(layerOf(first), offset);
            assertFoundAndRepaired(main, layerOf(first), Harm.FLIPPED);
            assertEquals(contents, contents(newest(main)));
        }
    }

    @ParameterizedTest
    @EnumSource
    void withoutAnOlderSnapshotTheCacheHasTheLayerAndTheRunTables(Harm harm) throws IOException {
        expireFirstSnapshot();
        String tables = StoredTables.of(timelines.objects, second).getFirst().key();
        timelines.objects.delete(TableObject.copyKey(tables));
        Map<String, Long> contents = contents(newest(main));
        PageCache cache = new PageCache(
                timelines.objects,
                timelines.root.resolve("cache-" + harm),
                1 << 30,
                Runnable::run,
                new SimpleMeterRegistry());
        for (String key : List.of(tables, layerOf(first))) {
            byte[] intact = bytes(key);
            cache.delete(key);
            cache.putIfAbsent(key, intact);
            harm(key, harm);
        }
        IntegrityReport report = timelines
                .inspector(uploader, Optional.of(cache), Long.MAX_VALUE)
                .inspect(Mode.REPAIR, OWNER, List.of(main));
        assertEquals(List.of(), report.damage());
        assertEquals(List.of(tables, layerOf(first)), objects(report.repaired()));
        assertEquals(contents, contents(newest(main)));
    }

    @Test
    void runTablesWithoutACopyAreRebuiltFromTheWal() throws IOException {
        String tables = StoredTables.of(timelines.objects, second).getFirst().key();
        byte[] before = bytes(tables);
        timelines.objects.delete(TableObject.copyKey(tables));
        harm(tables, Harm.DELETED);
        assertFoundAndRepaired(main, tables, Harm.DELETED);
        assertArrayEquals(before, bytes(tables));
        assertArrayEquals(before, bytes(TableObject.copyKey(tables)));
    }

    @ParameterizedTest
    @EnumSource(names = {"FLIPPED", "DELETED"})
    void aManifestWithoutACopyIsRebuiltFromTheWalOrTheOrigin(Harm harm) throws Exception {
        for (StoredTimeline timeline : List.of(main, branch)) {
            Map<String, Long> contents = contents(newest(timeline));
            String manifest = keys(timeline, "snapshots/").getLast();
            harm(manifest, harm);
            harm(keys(timeline, "snapshot-copies/").getLast(), harm);
            assertFoundAndRepaired(timeline, manifest, harm);
            assertEquals(contents, contents(newest(timeline)));
        }
    }

    @ParameterizedTest
    @EnumSource
    void theOriginAndThePinsOfABranchAreRebuilt(Harm harm) throws IOException {
        Pins pins = new Pins(timelines.objects);
        Pin pinned = pins.of(branch.id(), main.id());
        String origin = Origin.key(branch.id());
        harm(origin, harm);
        assertFoundAndRepaired(branch, origin, harm);
        assertEquals(
                newest(branch).manifest(),
                Origin.read(timelines.objects, branch.id()).orElseThrow().first());
        for (String key : keys(main, "pins/")) {
            harm(key, harm);
            if (harm != Harm.DELETED) {
                assertFoundAndRepaired(branch, key, harm);
            }
        }
        if (harm == Harm.DELETED) {
            assertFoundAndRepaired(branch, Pins.pins(main.id()) + branch.id(), harm);
            harm(Pins.links(branch.id()) + main.id(), harm);
            assertFoundAndRepaired(branch, Pins.links(branch.id()) + main.id(), harm);
        }
        assertEquals(pinned, pins.of(branch.id(), main.id()));
    }

    @ParameterizedTest
    @EnumSource(names = {"FLIPPED", "TRUNCATED"})
    void aDamagedObjectThatAStartDoesNotNeedIsDeleted(Harm harm) throws IOException {
        String start = PageKeys.startObject(main.id(), second.generation());
        timelines.objects.putIfAbsent(start, Basebackup.NO_SNAPSHOT.encode());
        for (String key : List.of(keys(main, "estate/").getLast(), start, SealedLogins.key(branch.id()))) {
            harm(key, harm);
            assertFoundAndRepaired(key.contains(main.id().value()) ? main : branch, key, harm);
            assertFalse(timelines.objects.exists(key));
        }
    }

    @Test
    void aLostBeginMarkerIsWrittenAgain() throws IOException {
        expireFirstSnapshot();
        String key = keys(main, "wal-begin/").getFirst();
        harm(key, Harm.DELETED);
        assertFoundAndRepaired(main, key, Harm.DELETED);
    }

    @ParameterizedTest
    @EnumSource
    void lostOldWalIsNamedAndCostsOnlyItsOwnMoments(Harm harm) throws Exception {
        String key = keys(main, "wal/").stream()
                .filter(name -> name.endsWith(".zst"))
                .findFirst()
                .orElseThrow();
        harm(key, harm);
        Damage damage = inspect(Mode.REPAIR, main).damage().getFirst();
        assertEquals(key, damage.object());
        assertEquals(Effect.HISTORY, damage.effect());
        assertTrue(damage.problem().contains("to " + first.end()), damage::problem);
        String refusal = assertThrows(SealRefusedException.class, () -> timelines.branch(parent.base, early))
                .toString();
        assertTrue(refusal.contains("damaged") && refusal.contains("spg99 db verify"), refusal);
        if (harm == Harm.DELETED) {
            assertBranchHasAllRows();
            // No Safekeeper is asked, as if none had the lost segment any more.
            WalHistory lineage = uploader.served(main.id()).orElseThrow().history();
            walUploader(timelines.objects, timelines.pageserver).archive(parent.base, lineage, second.end(), List.of());
        }
    }

    @Test
    void whatNothingCanRebuildIsNamedAndTheOtherTablesStayReadable() throws Exception {
        expireFirstSnapshot();
        // The random bytes of this table are most of the compressed layer.
        harm(layerOf(first), Harm.FLIPPED);
        byte[] harmed = bytes(layerOf(first));
        Damage damage = inspect(Mode.REPAIR, main).damage().getFirst();
        assertEquals(Effect.DATA, damage.effect());
        assertEquals(List.of("table public.orders"), damage.relations());
        assertTrue(
                damage.remedy().endsWith("the moments from LSN " + second.end() + " on stay damaged"), damage::remedy);
        assertArrayEquals(harmed, bytes(layerOf(first)));

        // A lost index makes all blocks unreadable, until a repair has saved those that are left.
        harm(layerOf(second), Harm.TRUNCATED);
        IntegrityReport report = inspect(Mode.REPAIR, main);
        Damage truncated = report.damage().stream()
                .filter(one -> one.object().equals(layerOf(second)))
                .findFirst()
                .orElseThrow();
        assertTrue(truncated.remedy().startsWith("rebuilt in part"), truncated::remedy);
        restoreBucket();

        expireFirstSnapshot();
        harm(layerOf(first), Harm.FLIPPED);
        Timeline copy = timelines.timeline(
                timelines.branch(parent.base, second.end()).base(), TestTimelines.DATABASE, TimelineBase.CREATION);
        copy.start();
        try (Connection connection = copy.connect()) {
            assertEquals(
                    "58030",
                    assertThrows(SQLException.class, () -> ask(connection, "SELECT max(sha512::text) FROM orders"))
                            .getSQLState());
            assertEquals("8400", ask(connection, "SELECT count(*) FROM wide"));
        } finally {
            copy.kill();
        }
    }
}
