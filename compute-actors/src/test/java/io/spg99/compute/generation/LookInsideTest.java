package io.spg99.compute.generation;

import static io.spg99.compute.testing.TestClients.ask;
import static io.spg99.compute.testing.TestClients.run;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.compute.log.LogLine;
import io.spg99.compute.statement.InterruptedSession;
import io.spg99.compute.statement.RunningStatement;
import io.spg99.compute.statement.StatementFigures;
import io.spg99.compute.statement.StatementInterrupts;
import io.spg99.compute.statement.StatementWatch;
import io.spg99.postgres.PostgresMajor;
import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.safekeeper.WriterAddress;
import io.spg99.testrules.AlsoOnPostgres18;
import io.spg99.testrules.Slow;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.postgresql.core.BaseConnection;
import org.postgresql.jdbc.PreferQueryMode;

/** What a generation tells of what its clients do: their log, their statements. */
@AlsoOnPostgres18
@Slow.Control
class LookInsideTest {

    @AutoClose("shutdownTestKit")
    private static final ActorTestKit KIT = ActorTestKit.create();

    private final TestDatabase database;

    LookInsideTest() throws Exception {
        database = new TestDatabase(KIT);
    }

    /** Everything that a generation has said until it ended, or until it had said something of this kind. */
    private static List<GenerationEvent> said(TestDatabase.Run generation, Class<? extends GenerationEvent> last) {
        List<GenerationEvent> said = new ArrayList<>();
        do {
            said.add(generation.owner.receiveMessage());
        } while (!last.isInstance(said.getLast()));
        return said;
    }

    private static List<String> log(List<GenerationEvent> said) {
        return said.stream()
                .filter(GenerationEvent.Logged.class::isInstance)
                .flatMap(event -> ((GenerationEvent.Logged) event).lines().stream())
                .map(LogLine::message)
                .toList();
    }

    private static StatementFigures figures(List<GenerationEvent> said, String text) {
        return said.stream()
                .filter(GenerationEvent.Executed.class::isInstance)
                .flatMap(event -> ((GenerationEvent.Executed) event).statements().stream())
                .filter(one -> one.text().contains(text))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no such statement: " + text + " in " + said));
    }

    @Test
    void givenClientsAtWork_whenTheServerStops_thenTheirErrorsAndStatementsAreKnownAndNothingElse() throws Exception {
        TestDatabase.Run generation = database.start(2);
        WriterAddress writer = generation.configured().writer();
        run(database.connect(writer), "ALTER DATABASE app SET log_min_duration_statement = 0");
        try (Connection client = database.connect(writer)) {
            run(client, "CREATE TABLE item (id int)");
            run(client, "INSERT INTO item SELECT generate_series(1, 500)");
            run(client, "SELECT count(*) FROM item WHERE id > 1");
            run(client, "SELECT count(*) FROM item WHERE id > 2");
            run(client, "CREATE ROLE reader PASSWORD 'a long secret'");
            assertThrows(SQLException.class, () -> run(client, "SELECT * FROM missing"));
        }
        generation.actor.tell(GenerationCommand.Stop.INSTANCE);
        List<GenerationEvent> said = said(generation, GenerationEvent.Ended.class);

        List<String> log = log(said);
        assertTrue(
                log.contains("relation \"missing\" does not exist at character 15\nSTATEMENT: SELECT * FROM missing"),
                log::toString);
        assertTrue(log.stream().anyMatch(line -> line.contains("generate_series(1, 500)")), log::toString);
        assertFalse(log.toString().contains("secret"), log::toString);
        assertFalse(log.toString().contains("pg_stat_activity"), log::toString);

        assertEquals(2, figures(said, "WHERE id > $1").calls());
        assertEquals(500, figures(said, "INSERT INTO item").rows());
        assertFalse(said.toString().contains("a long secret"), "secret among the statements");
    }

    @Test
    void givenStatementsThatFail_whenTheLogIsRead_thenEachIsBesideItsErrorWithoutSecrets() throws Exception {
        Map<String, String> shown = new LinkedHashMap<>();
        shown.put(
                "SELECT password,\n\t\"Näme\" FROM nobody WHERE id = 7",
                "SELECT password, \"Näme\" FROM nobody WHERE id = 7");
        shown.put(
                "ALTER ROLE nobody PASSWORD 'it''s secret' VALID UNTIL ''",
                "ALTER ROLE nobody PASSWORD '…' VALID UNTIL '…'");
        shown.put("SELECT hash($$secret$$, $a$ $$ secret $a$, a$b$) x", "SELECT hash('…', '…', a$b$) x");
        shown.put("SELECT a /* 1 /* 2 */ secret */ + -- secret\n b", "SELECT a + b");
        shown.put("SELECT hash(E'a\\' secret')", "SELECT hash(E'…' …");
        shown.put("DO $$BEGIN ALTER ROLE nobody PASSWORD 'secret'; END$$", "DO '…'");
        shown.put("CREATE ROLE a PASSWORD secret", "CREATE ROLE a PASSWORD …");
        shown.put("CREATE ROLE b PASSWORD \"secret\"", "CREATE ROLE b PASSWORD …");
        shown.put("CREATE ROLE c IDENTIFIED BY secret", "CREATE ROLE c IDENTIFIED …");
        shown.put("CREATE ROLE d LOGIN 'secret'", "CREATE ROLE d LOGIN '…'");
        shown.put("CREATE ROLE e LOGIN 'secret", "CREATE ROLE e LOGIN '…' …");
        shown.put("CREATE ROLE \"f PASSWORD 'secret'", "CREATE ROLE …");
        shown.put("SELECT hash('it's secret')", "SELECT hash('…' …");
        shown.put("SELECT '" + "secret".repeat(100_000) + "', nothing", "SELECT '…', nothing");
        shown.put("SELECT " + "é+".repeat(1000) + "1", "SELECT " + "é+".repeat(330) + " …");

        TestDatabase.Run generation = database.start(2);
        WriterAddress writer = generation.configured().writer();
        try (Connection client = database.connect(writer)) {
            for (String statement : shown.keySet()) {
                assertThrows(SQLException.class, () -> runUnparsed(client, statement));
            }
        }
        generation.actor.tell(GenerationCommand.Stop.INSTANCE);
        List<String> log = log(said(generation, GenerationEvent.Ended.class));

        assertEquals(
                List.copyOf(shown.values()),
                log.stream()
                        .map(line -> line.replaceFirst("(?s).*\nSTATEMENT: ", ""))
                        .toList());
        assertFalse(log.toString().contains("secret"), log::toString);
    }

    @Test
    void givenASession_whenItsProcessIsKilled_thenTheLogSaysSo() throws Exception {
        TestDatabase.Run generation = database.start(2);
        try (Connection client = database.connect(generation.configured().writer())) {
            long process = Long.parseLong(ask(client, "SELECT pg_backend_pid()"));

            ProcessHandle.of(process).orElseThrow().destroyForcibly();

            String log = log(said(generation, GenerationEvent.Ended.class)).toString();
            assertTrue(log.contains("(PID " + process + ") was terminated by signal 9"), log);
        }
    }

    /** Otherwise PgJDBC refuses an unterminated string itself, and sends several statements one by one. */
    private static void runUnparsed(Connection client, String text) throws SQLException {
        client.unwrap(BaseConnection.class).getQueryExecutor().setPreferQueryMode(PreferQueryMode.SIMPLE);
        try (Statement statement = client.createStatement()) {
            statement.setEscapeProcessing(false);
            statement.execute(text);
        }
    }

    @Test
    void givenVeryLongStatements_whenTheyAreCounted_thenOnlyTheirBeginningsAreKept() throws Exception {
        String padding = "ä".repeat(200_000);
        String comment = "/* " + padding + " */";
        // PostgreSQL 18 shows a list of constants as one, and identifies a table by its name.
        boolean on17 = database.binaries.major() == PostgresMajor.V17;
        TestDatabase.Run generation = database.start(2);
        WriterAddress writer = generation.configured().writer();
        try (Connection client = database.connect(writer)) {
            run(client, "CREATE EXTENSION pg_stat_statements");
            run(client, "CREATE TABLE note (id int, body text) " + comment);
            run(client, "INSERT INTO note VALUES (-1, '" + padding + "') RETURNING id");
            run(client, "SELECT id AS plain " + comment + " FROM note");
            run(client, "SELECT 1 AS early, " + comment + " 2");
            run(client, "SELECT id AS late " + comment + " FROM note WHERE id = -1");
            runUnparsed(client, "SELECT; SELECT 1 AS second, - " + comment + " 2, 3; SELECT");
            run(client, "SELECT id AS many FROM note WHERE id IN (" + "-1,2,'3',".repeat(3000) + "4)");
            run(client, "SELECT id AS listed FROM note WHERE id IN (" + "1,".repeat(9000) + "2) AND body <> 'secret'");
            run(client, "SELECT id AS lists FROM note WHERE " + "id IN (1,2) OR ".repeat(1000) + "body = 'secret'");
            run(client, "PREPARE whole AS SELECT id AS prepared " + comment + " FROM note WHERE id < 0");
            assertEquals("-1", ask(client, "EXECUTE whole"));
            // On 17, each new table makes a new entry of the same text.
            for (int table = 0; table < 5; table++) {
                run(client, "DROP TABLE note; CREATE TABLE note (id int); EXECUTE whole");
            }

            assertEquals("t", ask(client, "SELECT max(octet_length(query)) <= 8192 FROM pg_stat_statements"));
            assertEquals("0", ask(client, "SELECT count(*) FROM pg_stat_statements WHERE query LIKE '%secret%'"));
            assertEquals(
                    on17 ? "6" : "1",
                    ask(client, "SELECT count(*) FROM pg_stat_statements WHERE query LIKE 'PREPARE whole%'"));
        }
        generation.actor.tell(GenerationCommand.Stop.INSTANCE);
        List<GenerationEvent> said = said(generation, GenerationEvent.Ended.class);

        assertEquals(
                "INSERT INTO note VALUES ($1, $2) RETURNING id",
                figures(said, "INSERT").text());
        assertEquals("SELECT $1 AS second, $2, $3", figures(said, "AS second").text());
        for (String list : List.of("many", "listed")) {
            String beginning = "SELECT id AS " + list + " FROM note WHERE id IN ($1";
            StatementFigures figures = figures(said, beginning + (on17 ? ",$2,$3," : " /*, ... */)"));
            assertEquals(1, figures.calls(), list);
            assertEquals(on17, figures.text().length() == 1001, figures.text());
        }
        for (String beginning : List.of(
                "CREATE TABLE note (id int, body text) /* ää",
                "SELECT id AS plain /* ää",
                "SELECT $1 AS early, /* ää",
                "SELECT id AS late /* ää",
                "SELECT id AS lists FROM note WHERE id IN ($1",
                "PREPARE whole AS SELECT id AS prepared /* ää")) {
            StatementFigures figures = figures(said, beginning);
            assertEquals(!on17 && beginning.startsWith("PREPARE") ? 6 : 1, figures.calls(), beginning);
            assertEquals(1001, figures.text().length(), beginning);
        }
    }

    @Test
    void givenAStatementThatRuns_whenItIsCancelled_thenItEndsAndCannotBeCancelledAgain() throws Exception {
        TestDatabase.Run generation = database.start(2);
        WriterAddress writer = generation.configured().writer();
        try (Connection client = database.connect(writer)) {
            CompletableFuture<SQLException> failure = CompletableFuture.supplyAsync(
                    () -> assertThrows(SQLException.class, () -> run(client, "SELECT pg_sleep(600)")));
            RunningStatement sleep = waiting(generation, "Timeout: PgSleep");
            assertEquals("active", sleep.state());
            generation.actor.tell(new GenerationCommand.LookAtStatements(List.of(sleep.id(), "1.2")));
            assertEquals(
                    Map.of(sleep.id(), true, "1.2", false), look(generation).cancelled());
            assertEquals("57014", failure.get().getSQLState());
            generation.actor.tell(new GenerationCommand.LookAtStatements(List.of(sleep.id())));
            assertEquals(Map.of(sleep.id(), false), look(generation).cancelled());

            client.setAutoCommit(false);
            run(client, "SELECT 1");
            generation.actor.tell(new GenerationCommand.LookAtStatements(List.of()));
            RunningStatement idle = look(generation).statements().getFirst();
            assertEquals("idle in transaction", idle.state());
            generation.actor.tell(new GenerationCommand.LookAtStatements(List.of(idle.id())));
            assertEquals(
                    Map.of(idle.id(), new InterruptedSession(idle.user(), idle.application(), true)),
                    look(generation).interrupted());
            assertThrows(SQLException.class, () -> run(client, "SELECT 1"));
        }
        assertTrue(generation.stop().orderly());
    }

    @Test
    void givenAnIdleSessionWithALock_whenAnotherWaitsForIt_thenBothAreShownAndTheBlockerCanBeEnded() throws Exception {
        TestDatabase.Run generation = database.start(2);
        WriterAddress writer = generation.configured().writer();
        try (Connection holder = database.connect(writer);
                Connection waiter = database.connect(writer);
                Connection bystander = database.connect(writer)) {
            run(bystander, "SELECT 1");
            int process = Integer.parseInt(ask(holder, "SELECT pg_backend_pid() FROM pg_advisory_lock(1)"));
            FutureTask<String> locked = new FutureTask<>(() -> ask(waiter, "SELECT 'got it' FROM pg_advisory_lock(1)"));
            Thread.ofVirtual().start(locked);
            List<RunningStatement> running = new ArrayList<>();
            await("the blocker, and then the session that it blocks").untilAsserted(() -> {
                generation.actor.tell(new GenerationCommand.LookAtStatements(List.of()));
                running.clear();
                running.addAll(look(generation).statements());
                assertEquals(
                        List.of("idle []", "active [" + process + "]"),
                        running.stream()
                                .map(one -> one.state() + " " + one.blockedBy())
                                .toList());
            });
            RunningStatement blocker = running.getFirst();
            assertEquals(process, blocker.process());

            generation.actor.tell(new GenerationCommand.LookAtStatements(List.of(blocker.id())));
            assertEquals(Map.of(blocker.id(), true), look(generation).cancelled());
            assertEquals("got it", locked.get());
        }
        assertTrue(generation.stop().orderly());
    }

    @Test
    void givenAnOrderThatComesLate_whenTheBackendHasAnotherTransaction_thenItIsIgnored() throws Exception {
        TestDatabase.Run generation = database.start(2);
        WriterAddress writer = generation.configured().writer();
        try (Connection client = database.connect(writer);
                Connection agent = AgentSession.open(writer.socket().orElseThrow(), AgentSession.WORK_LIMIT)) {
            client.setAutoCommit(false);
            String first = idAfterAStatement(generation, client);
            client.commit();
            String second = idAfterAStatement(generation, client);

            // The agent has found the first transaction, and its signal arrives only now.
            String late = "SELECT set_config('spg99.interrupt', '%s 1', true)".formatted(first.replace('.', ' '));
            run(agent, late);
            assertEquals(Optional.empty(), StatementInterrupts.run(agent, StatementInterrupts.toEnd(first)));
            run(client, "SELECT pg_sleep(0.05)");

            assertEquals(Optional.empty(), StatementInterrupts.run(agent, second));
            assertTrue(StatementInterrupts.run(agent, StatementInterrupts.toEnd(second))
                    .isPresent());
            assertThrows(SQLException.class, () -> run(client, "SELECT 1"));
            try (Connection other = database.connect(writer)) {
                assertEquals(
                        "42501",
                        assertThrows(SQLException.class, () -> run(other, late)).getSQLState());
            }
        }
        assertTrue(generation.stop().orderly());
    }

    @Test
    void givenASessionWhoseRoleWasDropped_thenItIsListedAndCanBeEnded() throws Exception {
        TestDatabase.Run generation = database.start(2);
        WriterAddress writer = generation.configured().writer();
        try (Connection owner = database.connect(writer);
                Connection agent = AgentSession.open(writer.socket().orElseThrow(), AgentSession.WORK_LIMIT)) {
            run(owner, "CREATE ROLE leaver LOGIN");
            try (Connection leaver = database.connectAs(writer, "leaver")) {
                leaver.setAutoCommit(false);
                run(leaver, "SELECT 1");
                run(owner, "DROP ROLE leaver");

                RunningStatement left = new StatementWatch(ask(owner, "SELECT current_database()"))
                        .running(agent)
                        .first()
                        .getFirst();
                assertEquals(
                        Optional.of(new InterruptedSession("", left.application(), true)),
                        StatementInterrupts.run(agent, left.id()));
            }
        }
        assertTrue(generation.stop().orderly());
    }

    private static String idAfterAStatement(TestDatabase.Run generation, Connection client) throws SQLException {
        run(client, "SELECT 1");
        generation.actor.tell(new GenerationCommand.LookAtStatements(List.of()));
        return look(generation).statements().getFirst().id();
    }

    private static GenerationEvent.Running look(TestDatabase.Run generation) {
        return (GenerationEvent.Running)
                said(generation, GenerationEvent.Running.class).getLast();
    }

    /** The client may not have begun yet, or its server may still read what it needs to. */
    private static RunningStatement waiting(TestDatabase.Run generation, String reason) {
        List<RunningStatement> running = new ArrayList<>();
        await(reason).until(() -> {
            generation.actor.tell(new GenerationCommand.LookAtStatements(List.of()));
            running.clear();
            running.addAll(look(generation).statements());
            return running.stream().anyMatch(one -> one.waitsFor().equals(Optional.of(reason)));
        });
        return running.getFirst();
    }
}
