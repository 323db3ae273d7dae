package io.spg99.compute.generation;

import static io.spg99.compute.testing.TestClients.ask;
import static io.spg99.compute.testing.TestClients.run;
import static io.spg99.testrules.WaitLimits.HANG;
import static io.spg99.testrules.WaitLimits.HANG_MILLIS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.compute.generation.GenerationEvent.Logins;
import io.spg99.postgres.Programs;
import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.safekeeper.WriterAddress;
import io.spg99.testrules.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.function.Predicate;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.FishingOutcomes;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** A backend of the agent gets SIGSTOP. Its step reaches the limit, and is repeated in a new session. */
@Slow.Control
class StoppedBackendTest {

    @AutoClose("shutdownTestKit")
    private static final ActorTestKit KIT = ActorTestKit.create();

    private final TestDatabase database = new TestDatabase(KIT);
    private final TestDatabase.Run generation;
    private final WriterAddress writer;
    private final Path socket;

    StoppedBackendTest() throws IOException {
        database.logical = true;
        generation = database.start(2);
        writer = generation.configured().writer();
        socket = writer.socket().orElseThrow();
    }

    @AfterEach
    void end() {
        generation.actor.tell(GenerationCommand.Kill.INSTANCE);
        generation.await(GenerationEvent.Ended.class);
    }

    @Test
    void givenTheBackendThatReadsLogins_thenAChangedLoginIsSentAllTheSame() throws Exception {
        saveLoginsUntil(any -> true);
        try (Connection agent = AgentSession.open(socket, HANG);
                Connection owner = database.connect(writer)) {
            // The step reads this table last, so the lock keeps its backend until the test has found it.
            run(agent, "BEGIN; LOCK pg_subscription");
            FutureTask<Boolean> change = new FutureTask<>(() -> {
                run(owner, "CREATE USER clerk PASSWORD 'x'");
                return true;
            });
            Thread.startVirtualThread(change);
            stop(Awaitility.await().until(() -> waitingBackend(agent), pid -> !pid.isEmpty()));
            run(agent, "COMMIT");

            saveLoginsUntil(batch ->
                    batch.logins().stream().anyMatch(login -> login.role().equals("clerk")));
            change.get();
        }
    }

    @Test
    void givenABackendThatHasTheLockOfTheSlots_thenANewSlotIsStoredAllTheSame() throws Exception {
        try (Connection earlier = AgentSession.open(socket, HANG)) {
            run(earlier, "SELECT pg_advisory_lock(hashtext('STORE'))");
            stop(ask(earlier, "SELECT pg_backend_pid()"));
        }

        try (Connection owner = database.connect(writer);
                Connection agent = AgentSession.open(socket, HANG)) {
            owner.setNetworkTimeout(Runnable::run, HANG_MILLIS);
            run(owner, "SELECT pg_create_logical_replication_slot('feed', 'pgoutput')");
            assertEquals("feed", ask(agent, "SELECT string_agg(name, ' ') FROM spg99_slots.slot"));
        }
    }

    private static String waitingBackend(Connection agent) throws Exception {
        run(agent, "SELECT pg_stat_clear_snapshot()");
        return ask(agent, """
                SELECT coalesce(min(pid)::text, '') FROM pg_stat_activity
                WHERE application_name = 'spg99-agent' AND wait_event = 'relation'""");
    }

    private void saveLoginsUntil(Predicate<Logins> wanted) {
        generation.owner.fishForMessage(HANG, event -> {
            if (event instanceof Logins batch) {
                generation.actor.tell(batch.answer(true));
                if (wanted.test(batch)) {
                    return FishingOutcomes.complete();
                }
            }
            return FishingOutcomes.continueAndIgnore();
        });
    }

    private static void stop(String pid) throws IOException {
        Programs.run(List.of("/bin/sh", "-c", "kill -STOP $0", pid), Map.of(), "", HANG);
    }
}
