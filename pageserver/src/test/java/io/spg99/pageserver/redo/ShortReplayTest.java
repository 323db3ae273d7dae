package io.spg99.pageserver.redo;

import static io.spg99.pageserver.Workload.ask;
import static io.spg99.pageserver.Workload.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.pageserver.TestTimelines;
import io.spg99.pageserver.TestTimelines.Timeline;
import io.spg99.pageserver.Workload;
import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.Layer;
import io.spg99.snapshot.Manifest;
import io.spg99.storage.history.Sealed;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.OverlayStore;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import java.nio.file.Files;
import java.sql.Connection;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Replays in a thin directory and with little shared memory give the same results as in a whole and large one. */
@Slow.Storage
class ShortReplayTest {

    private static TestTimelines timelines;

    @BeforeAll
    static void begin() throws Exception {
        timelines = new TestTimelines();
    }

    @AfterAll
    static void end() throws Exception {
        timelines.close();
    }

    @Test
    @Ci
    void givenTheSameWal_whenReplayedInAThinAndInAWholeDirectory_thenTheLayersAreTheSame() throws Exception {
        Timeline timeline = timelines.timeline();
        List<Change> changes = List.of(
                connection -> run(connection, "SELECT 1"),
                Workload::create,
                connection -> new Workload(1).change(connection, 0),
                // These catalogs are still as in the image. They grow, shrink, get maps and are replaced.
                connection -> run(
                        connection,
                        "SELECT lo_from_bytea(0, sha512(i::text::bytea)) FROM generate_series(1, 2000) i",
                        "SELECT lo_unlink(oid) FROM pg_largeobject_metadata",
                        "DELETE FROM information_schema.sql_features",
                        "VACUUM FULL pg_ts_config_map",
                        "VACUUM"));
        for (Change change : changes) {
            timeline.start();
            try (Connection connection = timeline.connect()) {
                change.apply(connection);
            }
            timeline.stop();
            RedoJob job = timeline.job(timeline.prepare());
            OverlayStore aside = new OverlayStore(
                    timelines.objects, new LocalObjectStore(Files.createTempDirectory(timelines.root, "aside")));

            Manifest thin = timelines.redoWorker(aside).advance(job).newest().orElseThrow();
            Manifest whole = timelines
                    .redoWorkerWithWholeImage(timelines.objects)
                    .advance(job)
                    .newest()
                    .orElseThrow();

            assertEquals(whole.files(), thin.files());
            assertEquals(Set.copyOf(whole.directories()), Set.copyOf(thin.directories()));
            assertEquals(whole.layers().size(), thin.layers().size());
            for (int i = 0; i < whole.layers().size(); i++) {
                Layer layer = thin.layers().get(i);
                assertTrue(whole.layers().get(i).isSameAs(layer), whole.layers() + " and " + thin.layers());
            }
        }
    }

    private interface Change {
        void apply(Connection connection) throws Exception;
    }

    @Test
    void givenAllPreparedTransactionsWithManyLocks_whenBranchedFromTheWalOrFromASnapshot_thenTheyAreRolledBack()
            throws Exception {
        Timeline parent = timelines.timeline();
        RedoWorker worker = timelines.redoWorker(timelines.objects);
        parent.start();
        Lsn inWal;
        Manifest snapshot;
        try (Connection connection = parent.connect()) {
            run(connection, "CREATE TABLE t (n int)");
            parent.publish(worker, connection);
            for (int n = 0; n < 100; n++) {
                run(
                        connection,
                        "BEGIN",
                        "INSERT INTO t VALUES (%d)".formatted(n),
                        "SELECT pg_advisory_xact_lock(%d, i) FROM generate_series(1, 80) i".formatted(n),
                        "PREPARE TRANSACTION 'p%d'".formatted(n));
            }
            inWal = Lsn.parse(ask(connection, "SELECT pg_current_wal_flush_lsn()"));
            snapshot = parent.publish(worker, connection);
        }
        parent.kill();

        for (Lsn cut : List.of(inWal, snapshot.end())) {
            Sealed sealed = timelines.branch(parent.base, cut);

            Timeline branch = timelines.timeline(sealed.base(), TestTimelines.DATABASE, 1);
            branch.start();
            try (Connection connection = branch.connect()) {
                assertEquals("0", ask(connection, "SELECT count(*) FROM pg_prepared_xacts"));
                assertEquals("0", ask(connection, "SELECT count(*) FROM t"));
            }
            branch.kill();
        }
    }
}
