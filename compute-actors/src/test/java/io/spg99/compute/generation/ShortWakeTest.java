package io.spg99.compute.generation;

import static io.spg99.compute.testing.TestClients.ask;
import static io.spg99.compute.testing.TestClients.run;
import static io.spg99.testrules.WaitLimits.HANG;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.thread.Blocking;
import io.spg99.compute.generation.GenerationEvent.Logins;
import io.spg99.compute.server.CleanStops.Completed;
import io.spg99.compute.server.ComputeNode;
import io.spg99.compute.source.SourcePolicy;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.spec.Recovery;
import io.spg99.compute.sql.KeptSession;
import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.safekeeper.WriterAddress;
import io.spg99.testrules.Slow;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.FishingOutcomes;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A generation skips the work that the previous one has completed, and no other work. Each wake replays all WAL. */
@Slow.Sql
class ShortWakeTest {

    @AutoClose("shutdownTestKit")
    private static final ActorTestKit KIT = ActorTestKit.create();

    /** The agent's ANALYZE of this table never ends in the server that has created it. */
    private static final String STALLS_IN_THIS_SERVER = """
            DO $$ BEGIN EXECUTE format($f$
                CREATE FUNCTION stall(n int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS $b$ BEGIN
                    IF current_setting('application_name') = 'spg99-agent' AND pg_postmaster_start_time() = %L THEN
                        PERFORM pg_sleep(3600);
                    END IF;
                    RETURN n;
                END $b$ $f$, pg_postmaster_start_time());
            END $$;
            CREATE TABLE stalls (n int, filler text);
            CREATE INDEX ON stalls (stall(n));
            INSERT INTO stalls SELECT generate_series(1, 500), repeat('x', 500)""";

    private final TestDatabase database = new TestDatabase(KIT);
    private final ComputeNode node = database.node();

    private int number = 1;
    private TestDatabase.Run generation;
    private WriterAddress writer;

    ShortWakeTest() throws IOException {}

    @BeforeEach
    void start() throws Exception {
        wake(node);
        saveLogins();
        execute("CREATE TABLE counter AS SELECT 0 AS n; CREATE SEQUENCE ids");
    }

    @Test
    void givenNothingLeftToDo_whenAWakeReadsOrWrites_thenTheAgentNeedsOneOrTwoSessions() throws Exception {
        sleepUntilNothingIsLeft();

        // On a stalled machine, a session closes between two steps.
        await().pollInSameThread()
                .until(() -> sessionsOfACycle("SELECT n FROM counter"), List.of(AgentSession.DATABASE)::equals);
        await().pollInSameThread()
                .until(
                        () -> sessionsOfACycle("UPDATE counter SET n = n + 1"),
                        List.of(AgentSession.DATABASE, "app")::equals);
        await().pollInSameThread()
                .until(() -> sessionsOfACycle("SELECT n FROM counter"), List.of(AgentSession.DATABASE)::equals);
    }

    @Test
    void givenSavedLogins_whenAWakeLasts_thenItSendsThemLaterAndAChangeAtOnce() throws Exception {
        sleepUntilNothingIsLeft();
        wake(node);
        generation.await(GenerationEvent.Load.class);
        generation.await(GenerationEvent.Load.class);
        String launchers = "SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'autovacuum launcher'";
        assertEquals("0", askAsAgent(launchers));

        CompletableFuture<?> change = inBackground("CREATE USER clerk PASSWORD 'x'");
        assertEquals(List.of("clerk"), saveLogins());
        change.get();

        await().until(() -> askAsAgent(launchers).equals("1"));
        sleep();
    }

    @Test
    void givenNextvalAsTheOnlyWorkOfEachWake_thenTheSequenceHasNoGap() throws Exception {
        sleepUntilNothingIsLeft();
        for (int expected = 1; expected <= 3; expected++) {
            wake(node);
            assertEquals(Integer.toString(expected), read("SELECT nextval('ids')"));
            sleep();
            assertTrue(completed().isPresent());
        }
    }

    /** A rewrite forgets the table's size, and counts no row as changed. */
    @Test
    void givenNothingLeftToDo_whenAWakeRewritesATable_thenItsSleepAnalyzesIt() throws Exception {
        execute("CREATE TABLE loaded AS SELECT generate_series(1, 10000) AS n");
        sleepUntilNothingIsLeft();
        String rows = "SELECT reltuples FROM pg_class WHERE relname = 'loaded'";

        wake(node);
        execute("ALTER TABLE loaded ALTER n TYPE bigint");
        assertEquals("-1", read(rows));
        sleep();

        wake(node);
        assertEquals("10000", read(rows));
        sleep();
    }

    @Test
    void givenCommitPreparedAsTheOnlyWorkOfAWake_thenItsStopAndTheNextWakeDoEverything() throws Exception {
        sleepUntilNothingIsLeft();
        wake(node);
        execute("""
                BEGIN; CREATE USER clerk PASSWORD 'x'; ALTER DATABASE app SET idle_session_timeout = 5;
                PREPARE TRANSACTION 'change'""");
        sleep();
        assertEquals(Optional.empty(), completed());

        wake(node);
        assertEquals(List.of(), saveLogins());
        CompletableFuture<?> commit = inBackground("COMMIT PREPARED 'change'");
        generation.await(Logins.class);
        sleep();
        commit.handle((done, ended) -> done).get();

        assertEquals(Optional.empty(), completed().flatMap(Completed::logins), "the catalog has not answered");
        wake(node);
        assertEquals("0", read("SHOW idle_session_timeout"));
        assertEquals(List.of("clerk"), saveLogins());
        sleep();
    }

    @Test
    void givenASubscription_thenNoWakePutsOffItsLogins() throws Exception {
        try (ServerSocket source = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                Connection agent = AgentSession.open(socket(), "app", "", HANG)) {
            node.allowSources(new SourcePolicy(
                    SourcePolicy.Purpose.SUBSCRIPTION, source.getLocalSocketAddress()::equals, any -> false));
            run(
                    agent,
                    "CREATE SUBSCRIPTION s CONNECTION 'host=127.0.0.1 port=%d password=x' PUBLICATION p WITH (connect = false)"
                            .formatted(source.getLocalPort()));
        }
        sleep();
        assertEquals(Optional.empty(), completed().orElseThrow().logins());

        wake(node);
        saveLogins();
        sleep();

        assertEquals(Optional.empty(), completed().orElseThrow().logins());
    }

    @Test
    void givenMaintenanceThatWasInterrupted_whenTheNextWakeOnlyReads_thenItsSleepFinishesIt() throws Exception {
        String rows = "SELECT reltuples FROM pg_class WHERE relname = 'stalls'";
        stallInStop();
        generation.actor.tell(GenerationCommand.EndMaintenance.INSTANCE);
        awaitEnd();
        assertFalse(completed().orElseThrow().settled().maintained());

        wake(node);
        assertEquals("-1", read(rows));
        sleep();

        wake(node);
        assertEquals("500", read(rows));
        sleep();
    }

    @Test
    void givenAClientThatWritesAfterTheAgentsLastQuestion_thenNothingCountsAsComplete() throws Exception {
        stallInStop();
        read("SELECT nextval('ids')");
        generation.actor.tell(GenerationCommand.EndMaintenance.INSTANCE);
        awaitEnd();

        assertEquals(Optional.empty(), completed());
    }

    @Test
    void givenAnotherWriterOrOtherSettingsInBetween_thenNothingCountsAsComplete() throws Exception {
        sleepUntilNothingIsLeft();
        Completed completed = completed().orElseThrow();
        GenerationSpec next = database.spec(number + 1);
        database.name = "renamed";
        GenerationSpec renamed = database.spec(number + 1);
        database.name = "app";
        for (GenerationSpec other : List.of(renamed, next.withIsolation(true), next.withLibraries(List.of("x")))) {
            assertEquals(Optional.empty(), node.cleanStops().take(other, recovery()));
            node.cleanStops().put(generation.spec, database.end, completed);
        }

        wake(database.node());
        sleep();

        assertEquals(Optional.empty(), completed());
    }

    @Test
    void givenAKeptSession_whenItEndsFailsHangsOrIsUnused_thenTheNextWorkGetsANewOne() throws Exception {
        KeptSession session = KeptSession.ofAgent(socket());
        KeptSession.Work<String> pid = connection -> ask(connection, "SELECT pg_backend_pid()");

        String ended = session.call(HANG, pid);
        askAsAgent("SELECT pg_terminate_backend(" + ended + ", 60000)");
        String failed = session.call(HANG, pid);
        assertNotEquals(ended, failed);

        assertThrows(SQLException.class, () -> session.call(HANG, connection -> ask(connection, "BEGIN; SELECT 1/0")));
        assertNotEquals(failed, session.call(HANG, pid));

        BlockingStep<String> hanging = BlockingStep.start(
                Thread::startVirtualThread,
                () -> session.call(HANG, connection -> ask(connection, "SELECT pg_sleep(3600)")));
        awaitSleepingBackends("1");
        String unused = session.call(HANG, pid);
        assertFalse(hanging.done().isDone());
        hanging.cancel();
        awaitSleepingBackends("0");

        await().until(() -> askAsAgent("SELECT count(*) FROM pg_stat_activity WHERE pid = " + unused)
                .equals("0"));
        sleep();
    }

    private void wake(ComputeNode on) {
        generation = database.start(++number, on);
        writer = generation.configured().writer();
    }

    /** Sends what the Database actor sends at the idle timeout. */
    private void sleep() throws InterruptedException {
        generation.actor.tell(GenerationCommand.Maintain.INSTANCE);
        generation.await(GenerationEvent.Maintained.class);
        generation.actor.tell(GenerationCommand.MaintainAtStop.INSTANCE);
        assertTrue(generation.stop().orderly());
    }

    /** The first stop can find overdue catalogs, and only the next one sees that none is left. */
    private void sleepUntilNothingIsLeft() throws InterruptedException {
        sleep();
        if (!completed().orElseThrow().settled().maintained()) {
            wake(node);
            sleep();
        }
        assertTrue(completed().orElseThrow().settled().maintained());
        assertTrue(completed().orElseThrow().logins().isPresent());
    }

    private List<String> sessionsOfACycle(String statement) throws Exception {
        wake(node);
        try (CountedSessions sessions = new CountedSessions(socket())) {
            execute(statement);
            generation.actor.tell(GenerationCommand.Measure.INSTANCE);
            generation.await(GenerationEvent.Figures.class);
            sleep();
            return sessions.databases();
        }
    }

    private void stallInStop() throws SQLException {
        execute(STALLS_IN_THIS_SERVER);
        generation.actor.tell(GenerationCommand.MaintainAtStop.INSTANCE);
        generation.actor.tell(GenerationCommand.Stop.INSTANCE);
        awaitSleepingBackends("1");
    }

    private void awaitSleepingBackends(String count) {
        await().until(() -> askAsAgent("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'")
                .equals(count));
    }

    private void awaitEnd() throws InterruptedException {
        assertTrue(generation.ended().orderly());
        generation.advance();
    }

    /** Returns what the next generation on this node would take over. */
    private Optional<Completed> completed() {
        Optional<Completed> found = node.cleanStops().take(database.spec(number + 1), recovery());
        found.ifPresent(entry -> node.cleanStops().put(generation.spec, database.end, entry));
        return found;
    }

    private Recovery recovery() {
        return new Recovery(database.history, database.end, List.of());
    }

    /** Answers the next batch, and returns its roles. */
    private List<String> saveLogins() {
        Logins batch = (Logins) generation
                .owner
                .fishForMessage(
                        HANG,
                        event -> event instanceof Logins
                                ? FishingOutcomes.complete()
                                : FishingOutcomes.continueAndIgnore())
                .getLast();
        generation.actor.tell(batch.answer(true));
        return batch.logins().stream().map(GenerationEvent.Login::role).toList();
    }

    private Path socket() {
        return writer.socket().orElseThrow();
    }

    private CompletableFuture<?> inBackground(String sql) {
        return Blocking.run(Thread::startVirtualThread, () -> {
            execute(sql);
            return sql;
        });
    }

    private void execute(String sql) throws SQLException {
        try (Connection client = database.connect(writer)) {
            run(client, sql);
        }
    }

    private String read(String sql) throws SQLException {
        try (Connection client = database.connect(writer)) {
            return ask(client, sql);
        }
    }

    private String askAsAgent(String sql) throws SQLException {
        try (Connection agent = AgentSession.open(socket(), HANG)) {
            return ask(agent, sql);
        }
    }
}
