package io.spg99.pageserver.redo;

import static io.spg99.pageserver.PageserverFixtures.walUploader;
import static io.spg99.pageserver.TestTimelines.OWNER;
import static io.spg99.pageserver.Workload.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.pageserver.TestTimelines;
import io.spg99.pageserver.TestTimelines.Timeline;
import io.spg99.pageserver.Workload;
import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.damage.StoredLayer;
import io.spg99.storage.history.Inspection.Mode;
import io.spg99.storage.history.Sealed;
import io.spg99.storage.integrity.Damage;
import io.spg99.storage.integrity.IntegrityReport;
import io.spg99.storage.integrity.StoredTimeline;
import io.spg99.storage.quorum.QuorumReply;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.testrules.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Snapshots of a real writer's scattered updates, which are stored as patches. */
@Slow.Storage
class PatchedRedoTest {

    private static final List<Manifest> SNAPSHOTS = new ArrayList<>();

    private static TestTimelines timelines;
    private static WalUploader uploader;
    private static Timeline parent;
    private static Map<String, String> rows;
    private static Lsn end;

    /** The first snapshot has an empty table, and the second has its rows. Each later one changes most blocks. */
    @BeforeAll
    static void begin() throws Exception {
        timelines = new TestTimelines();
        uploader = walUploader(timelines.objects, timelines.pageserver);
        RedoWorker worker = timelines.redoWorker(timelines.objects).withPatches(() -> true);
        parent = timelines.timeline();
        parent.start();
        try (Connection connection = parent.connect()) {
            run(
                    connection,
                    "CREATE EXTENSION amcheck",
                    "CREATE TABLE t (i int PRIMARY KEY, n int, v bytea) WITH (fillfactor = 95, autovacuum_enabled = off)");
            SNAPSHOTS.add(parent.publish(worker, connection));
            run(
                    connection,
                    "INSERT INTO t SELECT i, 0, sha512(i::text::bytea) || sha512((-i)::text::bytea) FROM generate_series(1, 60000) i");
            SNAPSHOTS.add(publish(worker, connection));
            for (int round = 0; round < 3; round++) {
                run(connection, "UPDATE t SET n = n + 1 WHERE i % 25 = " + round);
                SNAPSHOTS.add(publish(worker, connection));
            }
            rows = Workload.fingerprint(connection);
        }
        parent.stop();
        QuorumReply.Prepared last = parent.prepare();
        uploader.archive(parent.base, last.history(), last.end(), last.sources());
        end = worker.advance(parent.job(last)).newest().orElseThrow().end();
    }

    private static Manifest publish(RedoWorker worker, Connection connection) throws SQLException {
        run(connection, "CHECKPOINT");
        Lsn flushed = Lsn.parse(Workload.ask(connection, "SELECT pg_current_wal_flush_lsn()"));
        Awaitility.await("the quorum position")
                .until(() -> !parent.quorumPosition().isBefore(flushed));
        return parent.publish(worker, connection);
    }

    @AfterAll
    static void finish() throws Exception {
        timelines.close();
    }

    private static List<StoredLayer> addedBy(int snapshot) {
        List<String> old = StoredLayer.of(timelines.objects, SNAPSHOTS.get(snapshot - 1)).stream()
                .map(StoredLayer::key)
                .toList();
        return StoredLayer.of(timelines.objects, SNAPSHOTS.get(snapshot)).stream()
                .filter(layer -> !old.contains(layer.key()))
                .toList();
    }

    @Test
    void givenScatteredUpdates_thenTheirLayersAreSmallerThanTheirWal_andAServerReadsAllRows() throws Exception {
        assertFalse(SNAPSHOTS.get(1).hasPatches());
        for (int snapshot = 2; snapshot < SNAPSHOTS.size(); snapshot++) {
            Manifest made = SNAPSHOTS.get(snapshot);
            long wal = made.end().minus(SNAPSHOTS.get(snapshot - 1).end());
            long uploaded = 0;
            for (StoredLayer layer : addedBy(snapshot)) {
                uploaded += timelines.objects.size(layer.key());
            }
            assertEquals(3, made.version());
            assertTrue(uploaded > 0 && uploaded < 2 * wal, "uploaded=" + uploaded + " wal=" + wal);
        }
        assertABranchHasAllRows();
    }

    @Test
    void givenThatOldSnapshotsAreThinnedOut_whenBasesAndPatchesAreLost_thenARepairBringsThemBack() throws Exception {
        String bases = addedBy(1).getLast().key();
        String patches = addedBy(SNAPSHOTS.size() - 1).getLast().key();
        SnapshotStore store = new SnapshotStore(timelines.objects, parent.base.timeline());
        for (Manifest thinned : SNAPSHOTS.subList(1, 3)) {
            timelines.objects.delete(store.manifests() + SnapshotStore.name(thinned));
            timelines.objects.delete(store.copies() + SnapshotStore.name(thinned));
        }

        for (String key : List.of(bases, patches)) {
            Path file = timelines.root.resolve("objects").resolve(key);
            byte[] intact = Files.readAllBytes(file);
            Files.write(file, Arrays.copyOf(intact, intact.length / 2));
            Damage found = inspect(Mode.VERIFY).damage().getFirst();
            assertEquals(key, found.object());
            assertTrue(
                    found.files().stream()
                            .allMatch(path ->
                                    path.startsWith("base/") || path.startsWith("global/") || path.startsWith("pg_")),
                    found::toString);

            assertEquals(List.of(), inspect(Mode.REPAIR).damage());
        }
        assertABranchHasAllRows();
    }

    private static IntegrityReport inspect(Mode mode) throws IOException {
        return timelines
                .inspector(uploader, Optional.empty(), Long.MAX_VALUE)
                .inspect(mode, OWNER, List.of(new StoredTimeline(timelines.images.key(), parent.base, end, end)));
    }

    private static void assertABranchHasAllRows() throws Exception {
        Sealed sealed = timelines.branch(parent.base, end);
        Timeline copy = timelines.timeline(sealed.base(), TestTimelines.DATABASE, TimelineBase.CREATION);
        copy.start();
        try (Connection connection = copy.connect()) {
            assertEquals(rows, Workload.fingerprint(connection));
            Workload.checkPages(connection);
        } finally {
            copy.kill();
        }
    }
}
