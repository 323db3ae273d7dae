package io.spg99.compute.generation;

import static io.spg99.compute.testing.TestClients.ask;
import static io.spg99.compute.testing.TestClients.run;
import static io.spg99.testrules.WaitLimits.HANG;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.compute.server.ComputeNode;
import io.spg99.compute.server.StartQueue;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.testing.TestSafekeeper;
import io.spg99.storage.agent.AgentSession;
import io.spg99.testrules.Slow;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

@Slow.Control
class ComputeGenerationTest {

    @AutoClose("shutdownTestKit")
    private static final ActorTestKit KIT = ActorTestKit.create();

    private static final String TLI =
            "SELECT ('x' || substr(pg_walfile_name(pg_current_wal_insert_lsn()), 1, 8))::bit(32)::int";

    @Test
    void givenStoppedDatabase_whenNextGenerationsStart_thenDataIsThereAndTliIsTheGeneration() throws Exception {
        TestDatabase database = new TestDatabase(KIT);
        int rows = 0;
        for (int generation : new int[] {2, 3, 7}) {
            TestDatabase.Run generationRun = database.start(generation);
            TestDatabase.Serving configured = generationRun.configured();
            List<String> phases = new ArrayList<>(configured.phases().keySet());
            // The files and the WAL are written at the same time, so either may be reported first.
            Collections.sort(phases.subList(1, 3));
            assertEquals(
                    generation == 2
                            ? List.of("image", "files", "wal", "postgres", "configure")
                            : List.of("image", "files", "wal", "postgres"),
                    phases);
            try (Connection client = database.connect(configured.writer())) {
                assertEquals(Integer.toString(generation), ask(client, TLI));
                run(client, "CREATE TABLE IF NOT EXISTS ledger (n int)");
                assertEquals(Integer.toString(rows), ask(client, "SELECT count(*) FROM ledger"));
                run(client, "INSERT INTO ledger SELECT generate_series(1, 1000)");
                rows += 1000;
            }
            GenerationEvent.Ended ended = generationRun.stop();
            assertTrue(ended.orderly(), ended.reason());
            assertFalse(Files.exists(database.run.resolve(database.id)), "PGDATA is removed");
        }
    }

    @Test
    void givenAStart_whenItHasServedForAMoment_thenAutovacuumRuns() throws Exception {
        TestDatabase database = new TestDatabase(KIT);
        TestDatabase.Run generation = database.start(2);
        Path socket = generation.configured().writer().socket().orElseThrow();
        // A tenant does not see what kind of process another role's is.
        try (Connection agent = AgentSession.open(socket, HANG)) {
            String launchers = "SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'autovacuum launcher'";
            String configured = ask(agent, "SELECT pg_conf_load_time()");
            assertEquals("on", ask(agent, "SHOW autovacuum"));
            await().until(() -> ask(agent, launchers).equals("1"));
            assertEquals(configured, ask(agent, "SELECT pg_conf_load_time()"), "no process reads its settings again");
        }
        generation.stop();
    }

    @Test
    void givenAsynchronousCommits_whenHandedOver_thenTheSafekeepersHaveThemAndTheServerEnds() throws Exception {
        TestDatabase database = new TestDatabase(KIT);
        TestDatabase.Run writer = database.start(2);
        TestDatabase.Serving serving = writer.configured();
        try (Connection client = database.connect(serving.writer())) {
            run(client, "CREATE TABLE ledger (n int)");
            writer.actor.tell(GenerationCommand.PrepareHandOver.INSTANCE);
            assertFalse(writer.await(GenerationEvent.HandOverPrepared.class).mayLose());
            run(client, "SET spg99.durable_unlogged_tables = off; CREATE UNLOGGED TABLE staging (n int)");
            writer.actor.tell(GenerationCommand.PrepareHandOver.INSTANCE);
            assertTrue(writer.await(GenerationEvent.HandOverPrepared.class).mayLose());
            run(client, "SET synchronous_commit = off");
            run(client, "INSERT INTO ledger SELECT generate_series(1, 1000)");
            writer.actor.tell(GenerationCommand.HandOver.INSTANCE);
            writer.await(GenerationEvent.HandedOver.class);
        }
        writer.await(GenerationEvent.Ended.class);
        for (TestSafekeeper safekeeper : database.safekeepers) {
            safekeeper.awaitEnd();
        }
        database.advance(2, database.safekeepers.getFirst().flushed());
        TestDatabase.Run next = database.start(3);
        try (Connection client = database.connect(next.configured().writer())) {
            assertEquals("1000", ask(client, "SELECT count(*) FROM ledger"));
        }
        next.stop();
    }

    @Test
    void givenOthersAtTheirChores_whenOneHasStarted_thenItServesAndAutovacuumWaitsForItsTurn() throws Exception {
        TestDatabase database = new TestDatabase(KIT);
        ComputeNode node = database.node();
        List<StartQueue.Ticket> others = new ArrayList<>();
        while (!node.deferredTasks().hasWaiters()) {
            others.add(node.deferredTasks().join("", Instant.EPOCH, () -> {}));
        }
        others.removeLast().release();

        TestDatabase.Run generation = database.start(2, node);
        try (Connection agent =
                AgentSession.open(generation.configured().writer().socket().orElseThrow(), HANG)) {
            String launchers = "SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'autovacuum launcher'";
            await().until(node.deferredTasks()::hasWaiters);
            assertEquals("0", ask(agent, launchers));
            others.getFirst().release();
            await().until(() -> ask(agent, launchers).equals("1"));
        }
        await("its place is free again").until(node.deferredTasks().join("", Instant.EPOCH, () -> {})::isAdmitted);
        generation.stop();
    }

    @Test
    void givenAsManyStartsAsThereMayBe_whenMoreCome_thenTheyWaitAndStartInTheirOrder() throws Exception {
        TestDatabase first = new TestDatabase(KIT);
        TestDatabase second = new TestDatabase(KIT);
        first.settings = first.settings.withStartsAtOnce(1);
        ComputeNode node = first.node();
        StartQueue.Ticket taken = node.startQueue().join("", Instant.EPOCH, () -> {});

        TestDatabase.Run one = first.start(2, node);
        TestDatabase.Run other = second.start(2, node);
        one.owner.expectMessage(new GenerationEvent.InLine(2));
        other.owner.expectMessage(new GenerationEvent.InLine(2));
        other.actor.tell(GenerationCommand.Kill.INSTANCE);
        assertFalse(other.ended().orderly());
        assertFalse(Files.exists(first.run.resolve(first.id)), "it has nothing yet");
        taken.release();

        assertTrue(one.configured().phases().containsKey("line"));
        assertTrue(node.startQueue().join("", Instant.EPOCH, () -> {}).isAdmitted(), "its place is free again");
        assertTrue(one.stop().orderly());
    }

    @Test
    void givenAQueuedBackgroundWake_whenACustomerWaitsForIt_thenItComesBeforeLaterWakes() throws Exception {
        TestDatabase database = new TestDatabase(KIT);
        database.settings = database.settings.withStartsAtOnce(1);
        database.wantedSince = Optional.of(GenerationSpec.FOR_JOBS);
        ComputeNode node = database.node();
        StartQueue.Ticket taken = node.startQueue().join("", Instant.EPOCH, () -> {});
        TestDatabase.Run run = database.start(2, node);
        run.owner.expectMessage(new GenerationEvent.InLine(2));
        assertFalse(node.hasWaitingStarts());

        run.actor.tell(GenerationCommand.CustomerWaits.INSTANCE);

        await().until(node::hasWaitingStarts);
        node.startQueue().join("later", node.clock().instant(), () -> {});
        taken.release();
        run.configured();
        assertTrue(run.stop().orderly());
    }
}
