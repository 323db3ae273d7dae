package io.spg99.pageserver;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.server.WarmDirectories;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.retention.SnapshotRetention;
import io.spg99.storage.quorum.QuorumReply;
import io.spg99.testrules.Slow;
import io.spg99.testrules.Waits;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Real servers that start on the files which the previous generation has left on their node. */
@Slow.Storage
class WarmStartTest {

    private static TestTimelines timelines;

    private static final class NoOtherNodes implements WarmDirectories.Listener {
        @Override
        public void onKept(String databaseId, int generation) {}

        @Override
        public void onStarted(String databaseId, int generation) {}
    }

    @BeforeAll
    static void begin() throws Exception {
        timelines = new TestTimelines();
    }

    @AfterAll
    static void end() throws Exception {
        timelines.close();
    }

    @Test
    void givenWorkInASmallCache_whenStartsAreWarmAndOldSnapshotsAreCollected_thenEachStateEqualsTheHistory()
            throws Exception {
        TestTimelines.Timeline timeline = keeping();
        timeline.limitCache(4);
        Workload workload = new Workload(7);
        timeline.start();
        try (Connection connection = timeline.connect()) {
            Workload.create(connection);
        }
        List<Object> state = List.of();
        for (int round = 1; round <= 6; round++) {
            try (Connection connection = timeline.connect()) {
                workload.change(connection, round);
                if (round == 3) {
                    Workload.run(connection, "BEGIN; INSERT INTO promised VALUES (3); PREPARE TRANSACTION 'round3'");
                } else if (round == 4) {
                    Workload.run(connection, "COMMIT PREPARED 'round3'");
                }
                state = stateOf(connection);
            }
            timeline.stop();
            QuorumReply.Prepared next = timeline.prepare();
            if (round % 3 != 0) {
                replaceSnapshots(timeline, next);
            }

            timeline.start(next);

            // A prepared transaction keeps a stop from proving that the sequences are settled.
            assertEquals(round < 3 ? round : round - 1, wakes(timeline, "warm"));
            try (Connection connection = timeline.connect()) {
                assertEquals(state, stateOf(connection), "round " + round);
                assertEquals("0", Workload.ask(connection, "SELECT count(*) FROM volatile"));
            }
        }
        check(timeline);
        timeline.node.kept().close();
        timeline.stop();
        timeline.start();
        assertEquals(3, wakes(timeline, "cold"));
        try (Connection connection = timeline.connect()) {
            assertEquals(state, stateOf(connection));
        }
        check(timeline);
        timeline.kill();
    }

    @Test
    void givenKeptFiles_whenAWriterThatTheNodeDoesNotKnowHasRunSince_thenTheSameGenerationStartsCold()
            throws Exception {
        TestTimelines.Timeline timeline = keeping();
        runGeneration(timeline, "CREATE TABLE t AS SELECT 1 AS n");
        timeline.idPrefix = "elsewhere-";
        runGeneration(timeline, "UPDATE t SET n = 2");
        timeline.idPrefix = "db-";
        assertTrue(timeline.node.kept().has(timeline.spec(timeline.generation() + 1)));

        timeline.start();

        assertEquals("2", ask(timeline, "SELECT n FROM t"));
        assertEquals(0, wakes(timeline, "warm"));
        timeline.kill();
        assertFalse(
                timeline.node.kept().has(timeline.spec(timeline.generation() + 1)), "a killed server keeps nothing");
    }

    @Test
    void givenKeptFiles_whenTheNewestSnapshotIsOlderThanTheirSource_thenNoClientSeesThemAndTheNextStartIsCold()
            throws Exception {
        TestTimelines.Timeline timeline = keeping();
        runGeneration(timeline, "CREATE TABLE t AS SELECT 1 AS n");
        replaceSnapshots(timeline, timeline.prepare());
        runGeneration(timeline, "UPDATE t SET n = 2");
        for (String key : timelines.objects.list(snapshots(timeline).manifests())) {
            timelines.objects.delete(key);
        }

        GenerationEvent.Ended failure = assertInstanceOf(
                GenerationEvent.Ended.class,
                timeline.tryToStart(timeline.prepare()).orElseThrow());

        assertTrue(failure.reason().contains("does not fit the kept files"), failure::toString);
        assertTrue(failure.failedWarm());
        timeline.start();
        assertEquals("2", ask(timeline, "SELECT n FROM t"));
        timeline.kill();
    }

    @Test
    void givenAWarmStart_whenItServesAndStops_thenItHasTheStatisticsAndSavesTheEarlierFreeSpaceMaps() throws Exception {
        TestTimelines.Timeline timeline = keeping();
        runGeneration(timeline, "CREATE TABLE t AS SELECT generate_series(1, 5000) AS n", "VACUUM t");

        timeline.start();
        String map = ask(timeline, "SELECT pg_relation_filepath('t')") + "_fsm";
        assertEquals("1", ask(timeline, "SELECT vacuum_count FROM pg_stat_user_tables WHERE relname = 't'"));
        timeline.stop();

        QuorumReply.Prepared next = timeline.prepare();
        Set<String> saved = timeline.node
                .files()
                .images()
                .estate(timeline.base, next.generation() - 1, next.end())
                .files()
                .keySet();
        assertEquals(1, wakes(timeline, "warm"));
        assertTrue(saved.contains(map), saved::toString);
    }

    @Test
    void givenAnUnloggedTable_whenItIsFilledAgainAfterAWarmStart_thenItsBlocksCountForTheDisk() throws Exception {
        TestTimelines.Timeline timeline = keeping();
        runGeneration(timeline, "SET spg99.durable_unlogged_tables = off", "CREATE UNLOGGED TABLE u (n int, t text)");
        timeline.start();

        try (Connection connection = timeline.connect()) {
            Workload.run(
                    connection,
                    "INSERT INTO u SELECT i, repeat('x', 1500) FROM generate_series(1, 5000) i",
                    "CHECKPOINT");
        }

        assertEquals(1, wakes(timeline, "warm"));
        Waits.await(
                "the blocks are counted",
                () -> timeline.node
                                .files()
                                .cacheFigures(timeline.spec(timeline.generation()))
                                .dirtyBlocks()
                        >= 1000);
        timeline.kill();
    }

    private static TestTimelines.Timeline keeping() throws IOException {
        TestTimelines.Timeline timeline = timelines.timeline();
        timeline.node.kept().open(new NoOtherNodes());
        timeline.node.kept().measure(timeline.meters);
        return timeline;
    }

    private static void runGeneration(TestTimelines.Timeline timeline, String... statements) throws SQLException {
        timeline.start();
        try (Connection connection = timeline.connect()) {
            Workload.run(connection, statements);
        }
        timeline.stop();
    }

    private static void replaceSnapshots(TestTimelines.Timeline timeline, QuorumReply.Prepared upTo)
            throws IOException {
        timelines.redoWorker(timelines.objects).advance(timeline.job(upTo));
        SnapshotRetention.collect(snapshots(timeline), System.currentTimeMillis(), Duration.ZERO);
    }

    private static SnapshotStore snapshots(TestTimelines.Timeline timeline) {
        return new SnapshotStore(timelines.objects, timeline.base.timeline());
    }

    private static List<Object> stateOf(Connection connection) throws SQLException {
        return List.of(Workload.fingerprint(connection), Workload.sequences(connection));
    }

    private static void check(TestTimelines.Timeline timeline) throws SQLException {
        try (Connection connection = timeline.connect()) {
            Workload.check(connection);
        }
    }

    private static String ask(TestTimelines.Timeline timeline, String sql) throws SQLException {
        try (Connection connection = timeline.connect()) {
            return Workload.ask(connection, sql);
        }
    }

    private static int wakes(TestTimelines.Timeline timeline, String cache) {
        return (int) timeline.meters
                .get("spg99.wakes")
                .tag("cache", cache)
                .functionCounter()
                .count();
    }
}
