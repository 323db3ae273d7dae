package io.spg99.pageserver.integrity;

import static io.spg99.pageserver.PageserverFixtures.walUploader;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.pageserver.ModelDatabase;
import io.spg99.pageserver.ModelRows;
import io.spg99.pageserver.TestCopy;
import io.spg99.pageserver.TestTimelines;
import io.spg99.pageserver.redo.RedoWorker;
import io.spg99.pageserver.redo.WalUploader;
import io.spg99.snapshot.DamageMarks;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotReader;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.commit.CommitSummaries;
import io.spg99.snapshot.damage.LayerRebuild;
import io.spg99.snapshot.damage.StoredLayer;
import io.spg99.snapshot.retention.FallbackSnapshot;
import io.spg99.storage.history.Inspection;
import io.spg99.storage.integrity.Damage;
import io.spg99.storage.integrity.IntegrityReport;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectStore;
import io.spg99.testrules.Seed;
import io.spg99.testrules.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What {@link DamageTest} allows to fail must work here, because an earlier snapshot and the WAL determine it. */
@Slow.Storage
class LostSnapshotsTest {

    private static TestTimelines timelines;
    private static Path bucket;
    private static WalUploader uploader;
    private static RedoWorker worker;

    private final Random random = Seed.random();
    private ModelDatabase database;
    private SnapshotStore store;

    @BeforeAll
    static void begin() throws Exception {
        timelines = TestTimelines.inTestData();
        bucket = timelines.root.resolve("objects");
        uploader = walUploader(timelines.objects, timelines.pageserver);
        worker = timelines.redoWorker(timelines.objects).withPatches(() -> true);
    }

    @AfterAll
    static void end() throws IOException {
        timelines.close();
    }

    @BeforeEach
    void create() throws IOException {
        database = ModelDatabase.create(timelines, uploader, worker);
        store = new SnapshotStore(timelines.objects, database.base.timeline());
    }

    @AfterEach
    void purge() throws IOException {
        database.purge();
    }

    private void write(ModelRows.Change change) throws IOException {
        database.write(change, uploader, Optional.of(worker));
    }

    private void scatter() throws IOException {
        write(database.rows().scatteredUpdate(random));
        assertTrue(store.newest().orElseThrow().hasPatches());
    }

    private ModelDatabase.Moment now() {
        return database.archivedMoments().getLast();
    }

    /** Ends the server, and keeps only the first snapshot and the last ones, whatever hour it is. */
    private void thin(int last) throws IOException {
        database.kill();
        Awaitility.await("the server's hold is gone")
                .until(() -> timelines.objects.list(store.holds()).isEmpty());
        List<String> names = store.names();
        for (String name : names.subList(1, names.size() - last)) {
            timelines.objects.delete(store.copies() + name);
            timelines.objects.delete(store.manifests() + name);
        }
        database.collect(Instant.EPOCH);
    }

    /** A replay then takes other steps and makes other layers, as it does for those of an older program. */
    private void loseSummaries() throws IOException {
        timelines.objects.deleteAll(new CommitSummaries(store).summaryPrefix());
    }

    /** Returns the contents of the layers and run tables after the first snapshot's, by key. */
    private Map<String, String> laterObjects() throws IOException {
        Map<String, String> contents = new TreeMap<>();
        for (String key :
                timelines.objects.list(store.layers()).stream().skip(1).toList()) {
            contents.put(
                    key,
                    UUID.nameUUIDFromBytes(Files.readAllBytes(bucket.resolve(key)))
                            .toString());
        }
        return contents;
    }

    private void loseLaterObjects() throws IOException {
        for (String key : laterObjects().keySet()) {
            timelines.objects.delete(key);
        }
    }

    private String newestLayer() throws IOException {
        return StoredLayer.of(timelines.objects, store.newest().orElseThrow())
                .getLast()
                .key();
    }

    private static void flip(Path file, double where) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        bytes[(int) (bytes.length * where)] ^= 0x10;
        Files.write(file, bytes);
    }

    /** Returns the remedies of a repair that leaves no damage. */
    private String repair() throws IOException {
        IntegrityReport report = database.inspect(Inspection.Mode.REPAIR, uploader);
        assertEquals(List.of(), report.damage());
        return report.repaired().stream().map(Damage::remedy).distinct().collect(Collectors.joining("\n"));
    }

    @Test
    void basesPatchesAndRunTablesOfDeletedSnapshotsGetTheirOldBytes_alsoThoseThatOnlyABranchNeeds() throws IOException {
        scatter();
        write(database.rows().rewrite("item", 1, 1400, 7));
        ModelDatabase branch = database.branch(now());
        scatter();
        thin(1);
        Map<String, String> intact = laterObjects();
        loseLaterObjects();

        repair();

        assertEquals(intact, laterObjects());
        assertEquals(Map.of(), branch.read());
        branch.purge();
    }

    @Test
    void withoutTheSameLayers_aBaseThatHadOnlyOneVersionIsRebuiltWithItsPatch() throws IOException {
        scatter();
        thin(1);
        loseSummaries();
        Manifest newest = store.newest().orElseThrow();
        for (StoredLayer layer : StoredLayer.of(timelines.objects, newest)) {
            timelines.objects.delete(layer.key());
        }

        repair();

        assertEquals(newest, store.newest().orElseThrow());
        assertEquals(store.names(), store.namesBelow(new CommitSummaries(store).summaryPrefix()));
        assertEquals(Map.of(), database.read());
    }

    @Test
    void whatAReplayCannotGiveAgainIsReplacedByANewSnapshot_alsoInACopyThatHasLostItToo() throws IOException {
        ModelDatabase.Moment early = now();
        scatter();
        scatter();
        write(database.rows().rewrite("other", 1, 10, 7));
        thin(2);
        TestCopy copy = new TestCopy(timelines);
        assertEquals(List.of(), copy.pass(List.of(database.stored()), Duration.ZERO));
        Manifest old = store.newest().orElseThrow();
        for (String key : laterObjects().keySet()) {
            copy.objects.delete(key);
        }
        loseSummaries();
        loseLaterObjects();

        String remedies = repair();

        assertTrue(remedies.contains("a new snapshot at LSN " + old.end() + " is stored"), remedies);
        database.collect(Instant.EPOCH);
        assertTrue(
                timelines.objects.exists(
                        StoredLayer.of(timelines.objects, old).getLast().key()),
                "a running server may still read it");
        assertEquals(Map.of(), database.read());
        assertEquals(Map.of(), database.readBranch(early));
        copy.pass(List.of(database.stored()), Duration.ZERO);
        assertEquals(store.newest(), new SnapshotStore(copy.objects, database.base.timeline()).newest());
        assertEquals(List.of(), copy.pass(List.of(database.stored()), Duration.ZERO));
    }

    @Test
    void aBranchAvoidsADamagedLayer_andAVerificationMarksItUntilItIsIntact() throws IOException {
        String layer = newestLayer();
        write(database.rows().rewrite("other", 1, 10, 7));
        flip(bucket.resolve(layer), 0.5);

        assertEquals(Map.of(), database.readBranch(now()));

        Manifest newest = store.newest().orElseThrow();
        database.inspect(Inspection.Mode.VERIFY, uploader);
        assertEquals(
                Set.of(layer),
                FallbackSnapshot.from(timelines.objects, database.base, newest)
                        .orElseThrow()
                        .missing());
        flip(bucket.resolve(layer), 0.5);
        database.inspect(Inspection.Mode.VERIFY, uploader);
        assertEquals(Set.of(), DamageMarks.in(timelines.objects.list(store.layers())));
    }

    @Test
    void aCopyTakesOnlyTheBlocksThatItLacksFromARepairedLayer() throws IOException {
        String layer = newestLayer();
        TestCopy copy = new TestCopy(timelines);
        assertEquals(List.of(), copy.pass(List.of(database.stored()), Duration.ofDays(7)));
        byte[] intact = Files.readAllBytes(bucket.resolve(layer));
        write(database.rows().rewrite("item", 1, 1000, 7));
        thin(1);
        loseSummaries();
        timelines.objects.delete(layer);
        String remedies = repair();
        assertTrue(remedies.contains("no snapshot in this bucket has data in the others"), remedies);

        flip(copy.directory.resolve(layer), 0.65);
        assertEquals(List.of(), copy.pass(List.of(database.stored()), Duration.ofDays(7)));
        assertArrayEquals(intact, Files.readAllBytes(copy.directory.resolve(layer)));

        copy.objects.delete(layer);
        List<String> problems = copy.pass(List.of(database.stored()), Duration.ofDays(7));
        assertEquals(layer + ": it is damaged in the copy, and the source has no intact original", problems.getFirst());
    }

    @Test
    void anEarlierSnapshotWithDamageOfItsOwnStillReplacesAMissingLayer() throws IOException {
        String shared = newestLayer();
        write(database.rows().rewrite("other", 1, 10, 7));
        database.write(database.rows().rewrite("other", 1, 10, 8), uploader, Optional.empty());
        timelines.objects.delete(store.manifests() + store.names().getFirst());
        timelines.objects.putIfAbsent("timelines/" + database.base.timeline() + "/trimmed", new byte[0]);
        timelines.objects.delete(newestLayer());
        flip(bucket.resolve(shared), 0.5);

        assertEquals(Set.of("item"), database.readBranch(now()).keySet());
    }

    @Test
    void aVisibilityMapThatWasAbsentDuringADeletionDoesNotComeBack() throws Exception {
        String map = database.ask(
                "CREATE TABLE seen WITH (autovacuum_enabled = off) AS SELECT generate_series(1, 4000) AS id",
                "CREATE INDEX ON seen (id)",
                "VACUUM seen",
                "SELECT pg_relation_filepath('seen') || '_vm'");
        database.sleep(uploader, worker);
        Path layer = bucket.resolve(newestLayer());
        byte[] intact = Files.readAllBytes(layer);
        rebuildWithout(map, layer);
        String[] indexOnlyCount = {
            "SET enable_seqscan = off", "SET enable_bitmapscan = off", "SELECT count(*) FROM seen WHERE id > 0"
        };

        database.ask("DELETE FROM seen WHERE id <= 1200", "SELECT 1");
        database.sleep(uploader, worker);
        Files.write(layer, intact);

        write(database.rows().rewrite("other", 1, 1, 7));
        ModelDatabase branch = database.branch(now());
        assertEquals("2800", branch.ask(indexOnlyCount));
        assertEquals("2800", database.ask(indexOnlyCount));
        branch.purge();
    }

    /** Stores the newest layer as a repair would that has no source for one file. */
    private void rebuildWithout(String path, Path layer) throws IOException {
        Manifest all = store.newest().orElseThrow();
        Manifest others = new Manifest(
                all.timeline(),
                all.systemIdentifier(),
                all.segmentSize(),
                all.image(),
                all.generation(),
                all.redo(),
                all.end(),
                all.madeAtMillis(),
                all.layers(),
                all.directories(),
                all.files().stream().filter(file -> !file.path().equals(path)).toList());
        ObjectStore empty = new LocalObjectStore(timelines.root.resolve("empty"));
        LayerRebuild rebuild =
                new LayerRebuild(StoredLayer.of(empty, all).getLast(), range -> new byte[0], List.of(all));
        rebuild.useReplay(others, new SnapshotReader(store, all, timelines.images.files(all.image())));
        Path rebuilt = timelines.root.resolve("rebuilt");
        assertEquals(0, rebuild.write(rebuilt).orElseThrow().lost());
        timelines.objects.replace(bucket.relativize(layer).toString(), rebuilt);
        assertEquals(
                1,
                StoredLayer.of(timelines.objects, all)
                        .getLast()
                        .state(true)
                        .absent()
                        .cardinality());
    }
}
