package io.spg99.pageserver;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.compute.capacity.CapacitySettings;
import io.spg99.compute.capacity.MemoryCharge;
import io.spg99.compute.capacity.MemoryNeed;
import io.spg99.compute.capacity.Urgency;
import io.spg99.compute.generation.ComputeGeneration;
import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.image.BaseImages;
import io.spg99.compute.slot.StandbySlots;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.spec.Recovery;
import io.spg99.pageserver.redo.RedoJob;
import io.spg99.pageserver.redo.RedoWorker;
import io.spg99.postgres.Programs;
import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.readthrough.RelationFile;
import io.spg99.storage.safekeeper.WriterNames;
import io.spg99.testrules.AlsoOnPostgres18;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.FishingOutcomes;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A real standby between real Safekeepers and snapshots. The test is its Database actor. */
@Slow.Storage
@AlsoOnPostgres18
class StandbyServerTest {

    @AutoClose
    private final TestTimelines timelines = TestTimelines.inTestData();

    private final RedoWorker worker = timelines.redoWorker(timelines.objects);
    private final TestTimelines.Timeline timeline = timelines.timeline();
    private final TestProbe<GenerationEvent> owner = timelines.safekeepers.kit().createTestProbe();

    StandbyServerTest() throws Exception {}

    private String ask(String... statements) throws SQLException {
        try (Connection connection = timeline.connect()) {
            Workload.run(connection, Arrays.copyOf(statements, statements.length - 1));
            return Workload.ask(connection, statements[statements.length - 1]);
        }
    }

    /** Returns the end of all commits so far, once the quorum is known to have them. */
    private Lsn written(String... statements) throws SQLException {
        try (Connection connection = timeline.connect()) {
            Workload.run(connection, statements);
        }
        Lsn end = Lsn.parse(ask("SELECT pg_current_wal_flush_lsn()"));
        await("the quorum position").until(() -> !timeline.quorumPosition().isBefore(end));
        return end;
    }

    private ActorRef<GenerationCommand> startStandby() throws SQLException {
        RedoJob wal = timeline.running(written());
        GenerationSpec spec = timeline.spec(timeline.generation() + 1, OptionalInt.of(timeline.generation()));
        ActorRef<GenerationCommand> standby =
                timelines.safekeepers.kit().spawn(ComputeGeneration.create(spec, timeline.node, owner.getRef()));
        standby.tell(new GenerationCommand.Recover(new Recovery(wal.history(), wal.end(), wal.sources())));
        return standby;
    }

    private GenerationEvent.Followed awaitReport(Lsn position) {
        return next(
                GenerationEvent.Followed.class, followed -> !followed.replayed().isBefore(position));
    }

    /** Returns the standby's socket. */
    private Path awaitReplay(Lsn position) {
        return awaitReport(position).readable().orElseThrow().socket().orElseThrow();
    }

    /** A server that starts from the snapshot after this transaction's inserts admits no session. */
    private void beginManySubtransactions(Connection batch) throws SQLException {
        written("CREATE TABLE counted (n int PRIMARY KEY)");
        Workload.run(batch, "BEGIN", """
                DO $$ BEGIN
                  FOR i IN 1..100 LOOP
                    BEGIN INSERT INTO counted VALUES (i); EXCEPTION WHEN unique_violation THEN NULL; END;
                  END LOOP;
                END $$""");
    }

    private Manifest publish() throws SQLException {
        try (Connection writer = timeline.connect()) {
            return timeline.publish(worker, writer);
        }
    }

    private void awaitHold(Manifest snapshot) {
        await("the switch")
                .until(
                        () -> keys("readers"),
                        holds -> holds.size() == 1
                                && holds.getFirst()
                                        .contains(
                                                "%016X".formatted(snapshot.end().value())));
    }

    private <T extends GenerationEvent> T next(Class<T> kind, Predicate<T> wanted) {
        return kind.cast(owner.fishForMessage(
                        WaitLimits.HANG,
                        event -> kind.isInstance(event) && wanted.test(kind.cast(event))
                                ? FishingOutcomes.complete()
                                : event instanceof GenerationEvent.Ended
                                        ? FishingOutcomes.fail(event.toString())
                                        : FishingOutcomes.continueAndIgnore())
                .getLast());
    }

    private List<String> keys(String kind) throws IOException {
        return timelines.objects.list("timelines/" + timeline.base.timeline() + "/" + kind + "/");
    }

    private static Lsn restartOf(Connection standby, String slot) throws SQLException {
        return Lsn.parse(
                Workload.ask(standby, "SELECT restart_lsn FROM pg_replication_slots WHERE slot_name = '" + slot + "'"));
    }

    private static boolean hasLastBlock(Path file) throws IOException {
        byte[] bytes = Files.exists(file) ? Files.readAllBytes(file) : new byte[0];
        return IntStream.range(Math.max(0, bytes.length - RelationFile.BLOCK), bytes.length)
                .anyMatch(at -> bytes[at] != 0);
    }

    @Test
    void aStandbyIsWarm_switchesSnapshots_andFinishesItsBacklogBeforeItServes() throws Exception {
        timeline.start();
        written(
                "CREATE EXTENSION amcheck",
                "CREATE TABLE counted (n int PRIMARY KEY)",
                "CREATE TABLE read AS SELECT n, md5(n::text) FROM generate_series(1, 20000) n",
                "CREATE TABLE unread AS TABLE read",
                "VACUUM (FREEZE, ANALYZE) read, unread");
        timeline.stop();
        worker.advance(timeline.job(timeline.prepare()));
        timeline.start();
        Path files = timeline.pgdata().resolveSibling(Integer.toString(timeline.generation() + 1));
        Path read = files.resolve(ask("SELECT count(*) FROM read", "SELECT pg_relation_filepath('read')"));
        Path unread = files.resolve(ask("SELECT pg_relation_filepath('unread')"));
        timeline.tell(GenerationCommand.ShareWorkingSet.INSTANCE);
        await("the writer's list")
                .until(() ->
                        keys("hot").stream().anyMatch(key -> key.contains("/%08X-".formatted(timeline.generation()))));

        ActorRef<GenerationCommand> standby = startStandby();

        Lsn first = written("INSERT INTO counted SELECT generate_series(1, 1000)");
        Path socket = awaitReplay(first);
        await("the blocks that the writer only reads").until(() -> hasLastBlock(read));
        assertFalse(hasLastBlock(unread));
        List<String> firstHold = keys("readers");
        assertEquals(1, firstHold.size());

        try (Connection writer = timeline.connect();
                Connection agent = TestTimelines.connect(socket, TestTimelines.DATABASE)) {
            await("the release of old WAL")
                    .until(() -> !restartOf(agent, WriterNames.QUORUM_SLOT).isBefore(first));
            Manifest snapshot = timeline.publish(worker, writer);
            standby.tell(new GenerationCommand.TimelineAt(snapshot.end(), List.of(), snapshot.end()));
            awaitHold(snapshot);
            await("the writer's own pin").until(() -> timeline.reads(snapshot));

            Workload.run(agent, "SELECT pg_wal_replay_pause()");
            await("the pause")
                    .until(() -> Workload.ask(agent, "SELECT pg_get_wal_replay_pause_state()")
                            .equals("paused"));
            // The stream has not got this commit yet, because the quorum's actor has not heard of it.
            Workload.run(writer, "INSERT INTO counted SELECT generate_series(1001, 5000)");
            writer.abort(Runnable::run);
            timeline.kill();
            timeline.takeOver(timeline.prepare(), standby, owner);

            // Own limit: a promotion would end the pause, and a candidate's comes after 100 ms.
            await("no promotion")
                    .during(Duration.ofMillis(500))
                    .until(() ->
                            Workload.ask(agent, "SELECT pg_is_in_recovery()").equals("t"));
            Workload.run(agent, "SELECT pg_wal_replay_resume()");
            assertEquals(Optional.empty(), timeline.awaitServing());
            await("the pin of the new writer")
                    .until(() -> timeline.reads(snapshot)
                            && timeline.held().getFirst().contains("/%08X-".formatted(timeline.generation())));
        }

        assertEquals("5001", ask("INSERT INTO counted VALUES (0)", "SELECT count(*) FROM counted"));
        try (Connection writer = timeline.connect()) {
            Workload.checkPages(writer);
            Manifest own = timeline.publish(worker, writer);
            await("the new writer's switch").until(() -> timeline.reads(own));
        }
        timeline.stop();
        await("the end of the hold").until(() -> keys("readers").isEmpty());
    }

    @Test
    void aStandbyKeepsTheWalOfLogicalSlots_whichContinueAfterItsTakeover() throws Exception {
        timeline.logical = true;
        timeline.start();
        written("CREATE TABLE counted (n int PRIMARY KEY)");
        ActorRef<GenerationCommand> standby = startStandby();
        Lsn beforeSlot = written("INSERT INTO counted VALUES (1)");
        Path socket = awaitReplay(beforeSlot);

        try (Connection agent = TestTimelines.connect(socket, BaseImages.AGENT_DATABASE);
                Statement statement = agent.createStatement()) {
            StandbySlots slots = new StandbySlots(true, 0);
            StandbySlots tooEarly = new StandbySlots(true, 0);
            assertTrue(slots.advance(statement, beforeSlot));
            assertEquals(beforeSlot, restartOf(agent, "spg99_keeper"));
            assertTrue(tooEarly.advance(statement, beforeSlot.plus(1 << 20)));

            Lsn restart = Lsn.parse(ask(
                    "SELECT pg_create_logical_replication_slot('feed', 'pgoutput')",
                    "SELECT restart_lsn FROM pg_replication_slots WHERE slot_name = 'feed'"));
            await("the stored slot")
                    .until(() -> Workload.ask(agent, "SELECT count(*) FROM spg99_slots.slot")
                            .equals("1"));
            Lsn end = written("CREATE PUBLICATION counts FOR TABLE counted", "INSERT INTO counted VALUES (2)");
            awaitReplay(end);

            assertTrue(slots.advance(statement, end));
            assertEquals(restart, restartOf(agent, "spg99_keeper"));
            assertFalse(tooEarly.advance(statement, end));
        }
        timeline.kill();
        timeline.takeOver(timeline.prepare(), standby, owner);
        assertEquals(Optional.empty(), timeline.awaitServing());

        assertEquals("2", ask("INSERT INTO counted VALUES (3)", """
                SELECT count(*) FROM pg_logical_slot_get_binary_changes(
                    'feed', NULL, NULL, 'proto_version', '1', 'publication_names', 'counts')
                WHERE chr(get_byte(data, 0)) = 'I'"""));
        timeline.kill();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void besideManySubtransactions_aStandbyFollows_switchesSnapshots_andTakesOver(boolean prepared) throws Exception {
        timeline.start();
        try (Connection batch = timeline.connect()) {
            beginManySubtransactions(batch);
            if (prepared) {
                Workload.run(batch, "PREPARE TRANSACTION 'batch'");
            }
            publish();

            ActorRef<GenerationCommand> standby = startStandby();
            awaitReport(written("INSERT INTO counted SELECT generate_series(1001, 2000)"));
            Manifest snapshot = publish();
            standby.tell(new GenerationCommand.TimelineAt(snapshot.end(), List.of(), snapshot.end()));
            awaitHold(snapshot);
            assertEquals(
                    Optional.empty(),
                    awaitReport(written("INSERT INTO counted VALUES (0)")).readable());

            batch.abort(Runnable::run);
            timeline.kill();
            timeline.takeOver(timeline.prepare(), standby, owner);
        }

        assertEquals(Optional.empty(), timeline.awaitServing());
        assertEquals("1001", ask("SELECT count(*) FROM counted"));
        if (prepared) {
            assertEquals("1101", ask("COMMIT PREPARED 'batch'", "SELECT count(*) FROM counted"));
        }
        timeline.kill();
    }

    @Test
    void aStandbyThatAdmitsNoSessionEndsBeforeItsWalFillsTheDisk() throws Exception {
        timeline.start();
        try (Connection batch = timeline.connect()) {
            beginManySubtransactions(batch);
            publish();
            timeline.limitCache(16);
            startStandby();
            awaitReport(written());

            written("SELECT pg_logical_emit_message(true, 'filler', repeat('x', 17 << 20))");

            String reason = next(GenerationEvent.Ended.class, any -> true).reason();
            assertTrue(reason.contains("more than 64 subtransactions"), reason);
        }
        timeline.kill();
    }

    @Test
    void aStandbyEndsWhenItsPostmasterIsStopped() throws Exception {
        timeline.start();
        startStandby();
        awaitReplay(written());
        Path files = timeline.pgdata().resolveSibling(Integer.toString(timeline.generation() + 1));
        String postmaster = Files.readAllLines(files.resolve("postmaster.pid")).getFirst();

        Programs.run(List.of("/bin/sh", "-c", "kill -STOP " + postmaster), Map.of(), "", WaitLimits.HANG);

        String reason = next(GenerationEvent.Ended.class, any -> true).reason();
        assertTrue(reason.startsWith("PostgreSQL does not respond"), reason);
        timeline.kill();
    }

    @Test
    void aStandbyEndsWhenAnotherServerNeedsItsMemory() throws Exception {
        timeline.start();
        startStandby();
        awaitReplay(written());

        MemoryNeed whole = new MemoryNeed(1 << 30, 1 << 30);
        timeline.node.memory().use(new CapacitySettings(1L << 50, true, Duration.ofHours(1)));
        long used = timeline.node.memory().room().used();
        timeline.node
                .memory()
                .use(new CapacitySettings(
                        (used + whole.whole() / 2 + whole.whole() / 3) / 9 * 10, true, Duration.ofHours(1)));
        MemoryCharge wake = timeline.node.memory().request(Optional.empty(), whole, Urgency.WAKE, Instant.now());

        await("the wake").until(() -> wake.admission().isDone());
        GenerationEvent.Ended ended = next(GenerationEvent.Ended.class, any -> true);
        assertEquals("another server needs its memory", ended.reason());
        await("the end of the hold").until(() -> keys("readers").isEmpty());
        timeline.kill();
    }
}
