package io.spg99.gateway.frontend;

import static io.spg99.testrules.Jdbc.execute;
import static io.spg99.testrules.Jdbc.query;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.gateway.login.PoolMode;
import io.spg99.gateway.server.Frontend;
import io.spg99.gateway.server.FuzzTest;
import io.spg99.gateway.server.GatewayFixture;
import io.spg99.gateway.server.GatewayPostgres;
import io.spg99.gateway.server.RawClient;
import io.spg99.gateway.server.SharedPostgres;
import io.spg99.testrules.Slow;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Sessions that hold more than the Gateway keeps for them: they go on, and so does the client beside them. */
@ExtendWith(SharedPostgres.class)
@Slow.Sql
class SessionLimitsTest {

    private static final String MEMORY = "spg99_session_memory_bytes";
    private static final int BUDGET_BYTES = 2 << 20;

    private static GatewayFixture gateway;

    private final List<AutoCloseable> open = new ArrayList<>();

    @BeforeAll
    static void start(GatewayPostgres postgres) throws Exception {
        gateway = new GatewayFixture(postgres, "wake-notice-after = 10m, pool.statement-bytes = " + BUDGET_BYTES);
        gateway.databases.serverConnections(2);
        gateway.databases.awake();
    }

    @AfterAll
    static void stop() throws Exception {
        gateway.stop();
    }

    @AfterEach
    void thenAllMemoryIsGivenBack() throws Exception {
        gateway.poolMode = PoolMode.TRANSACTION;
        for (AutoCloseable client : open) {
            client.close();
        }
        gateway.awaitMetric(MEMORY, 0);
    }

    private Connection connect() throws SQLException {
        Properties properties = gateway.properties();
        properties.setProperty("preferQueryMode", "simple");
        Connection connection = gateway.connect(properties);
        open.add(connection);
        return connection;
    }

    private RawClient connectRaw() throws Exception {
        RawClient raw = new RawClient(gateway.server.port());
        open.add(raw);
        raw.logIn(GatewayPostgres.USER, GatewayPostgres.DATABASE, GatewayFixture.PASSWORD);
        return raw.awaitReady();
    }

    /** Sends the messages and a Sync while it reads, and returns the answers before ReadyForQuery. */
    private static List<String> exchange(RawClient raw, List<byte[]> messages) throws Exception {
        FutureTask<RawClient> sent =
                new FutureTask<>(() -> raw.send(FuzzTest.joined(messages)).send(Frontend.sync()));
        Thread.ofPlatform().start(sent);
        List<String> answers = new ArrayList<>();
        for (String message = raw.message(); !message.startsWith("Z"); message = raw.message()) {
            answers.add(message);
        }
        sent.get();
        return answers;
    }

    private static String run(RawClient raw, String statement) throws Exception {
        return exchange(raw, List.of(Frontend.bind("", statement, 0), Frontend.execute("", 0)))
                .get(1);
    }

    private static double pins(String reason) {
        return gateway.metric("spg99_session_pinned_total{reason=\"" + reason + "\"}");
    }

    private void assertNeighbourIsServed() throws SQLException {
        String leftovers = """
                SELECT (SELECT count(*) FROM pg_prepared_statements WHERE from_sql)
                  + (SELECT count(*) FROM pg_listening_channels())""";
        assertEquals("0", query(connect(), leftovers));
    }

    @Test
    void givenThousandsOfPreparesInOneQuery_thenEachIsKeptWithItsOwnText_andSurvivesASleep() throws Exception {
        double before = pins("many_statements");
        RawClient client = connectRaw();
        // PostgreSQL itself keeps the whole query for each of them.
        client.query(IntStream.rangeClosed(1, 2_000)
                        .mapToObj(i -> "PREPARE p%d AS SELECT %d".formatted(i, i))
                        .collect(Collectors.joining(";")))
                .awaitReady();

        assertNeighbourIsServed();
        assertEquals(before + 1, pins("many_statements"));
        assertTrue(gateway.metric(MEMORY) < 2_000 * 250);
        gateway.replaceWriter(LeaseEvent.Reason.STOPPED);
        exchange(client, List.of(Frontend.parse("last", "EXECUTE p2000")));
        assertTrue(run(client, "last").endsWith("2000"));
    }

    @Test
    void givenPreparesAndListensOneByOne_thenTheGatewayNeverAsksForTheirList() throws Exception {
        Connection client = connect();
        String backend = query(client, "SELECT pg_backend_pid()");
        try (Connection admin = gateway.postgres.admin()) {
            for (String sql : List.of("PREPARE p AS SELECT 1", "LISTEN a", "DEALLOCATE p", "UNLISTEN a")) {
                execute(client, sql);
                assertEquals(sql, query(admin, "SELECT query FROM pg_stat_activity WHERE pid = " + backend));
            }
        }
    }

    @Test
    void givenPreparesBeyondTheBudget_thenTheSessionIsPinnedUntilTheyAreDeallocated() throws Exception {
        double before = pins("statement");
        Connection client = connect();
        for (int i = 0; i < 10; i++) {
            execute(client, "PREPARE p%d AS SELECT length('%s')".formatted(i, "x".repeat(300_000 + i)));
        }

        assertNeighbourIsServed();
        assertEquals(before + 1, pins("statement"));
        assertTrue(gateway.metric(MEMORY) <= BUDGET_BYTES / 2);
        assertEquals("300009", query(client, "EXECUTE p9"));
        for (int i = 1; i < 10; i++) {
            execute(client, "DEALLOCATE p" + i);
        }
        gateway.replaceWriter(LeaseEvent.Reason.STOPPED);
        assertEquals("300000", query(client, "EXECUTE p0"));
    }

    @Test
    void givenParsesBeyondTheBudget_thenAllOfThemKeepWorking() throws Exception {
        RawClient client = connectRaw();
        String padding = "/*" + "x".repeat(2_000) + "*/";
        exchange(
                client,
                IntStream.range(0, 1_500)
                        .mapToObj(i -> Frontend.parse("s" + i, padding + "SELECT " + i))
                        .toList());

        assertNeighbourIsServed();
        assertTrue(gateway.metric(MEMORY) <= BUDGET_BYTES / 2);
        for (int i : List.of(0, 400, 1_499)) {
            assertTrue(run(client, "s" + i).endsWith(String.valueOf(i)));
        }
    }

    @Test
    void givenTheMostStatementNames_thenAnotherParseIsRefused_untilOneIsClosed() throws Exception {
        RawClient client = connectRaw();
        exchange(
                client,
                IntStream.range(0, StatementNames.MAX_NAMES)
                        .mapToObj(i -> Frontend.parse("s" + i, ""))
                        .toList());

        List<String> refused = exchange(client, List.of(Frontend.parse("more", "SELECT 7"), Frontend.close('S', "s0")));

        assertEquals(1, refused.size());
        assertTrue(refused.getFirst().contains("C54000\nMtoo many prepared statements"), refused.getFirst());
        assertNeighbourIsServed();
        exchange(client, List.of(Frontend.close('S', "s0")));
        exchange(client, List.of(Frontend.parse("more", "SELECT 7")));
        assertTrue(run(client, "more").endsWith("7"));
    }

    @Test
    void givenAVeryLongStatementName_thenOnlyItsFirst63BytesCount() throws Exception {
        RawClient client = connectRaw();
        exchange(client, List.of(Frontend.parse("n".repeat(20_000), "SELECT 'found'")));
        assertTrue(run(client, "n".repeat(63)).endsWith("found"));
    }

    @Test
    void givenADeallocateWithVeryMuchWhiteSpace_thenItIsAnswered() throws Exception {
        String sql = "DEALLOCATE a" + " ".repeat(900_000) + "-- end";
        assertEquals(List.of("1"), exchange(connectRaw(), List.of(Frontend.parse("", sql))));
    }

    @Test
    void givenAClientThatLeavesBeforeItsCloseIsAnswered_thenItsStatementIsReleased() throws Exception {
        RawClient client = connectRaw();
        exchange(client, List.of(Frontend.parse("s", "SELECT 1")));
        assertTrue(gateway.metric(MEMORY) > 0);
        client.send(Frontend.close('S', "s"));
    }

    @Test
    void givenChannelsBeyondTheBudget_thenTheSessionIsPinnedUntilItListensOnNone() throws Exception {
        double before = pins("memory");
        Connection client = connect();
        execute(client, "DO 'BEGIN FOR i IN 1..5000 LOOP EXECUTE ''LISTEN c'' || i; END LOOP; END'");

        assertNeighbourIsServed();
        assertEquals(before + 1, pins("memory"));
        assertEquals("5000", query(client, "SELECT count(*) FROM pg_listening_channels()"));
        execute(client, "UNLISTEN *");
        gateway.replaceWriter(LeaseEvent.Reason.STOPPED);
        assertEquals("0", query(client, "SELECT count(*) FROM pg_listening_channels()"));
    }

    @Test
    void givenSettingsThatAreTooLargeToReport_thenTheSessionKeepsAllOfThem() throws Exception {
        Connection client = connect();
        execute(client, "SET application_name = 'changed'");
        execute(client, "SELECT length(set_config('my.large', repeat('x', 5000000), false))");

        assertEquals("t", query(connect(), "SELECT current_setting('my.large', true) IS NULL"));
        assertEquals("5000000", query(client, "SELECT length(current_setting('my.large'))"));
        assertEquals("changed", query(client, "SHOW application_name"));
    }

    @ParameterizedTest
    @EnumSource
    void givenAPipelineThatIsLongerThanTheQueueOfAnswers_thenAllOfItIsAnswered(PoolMode mode) throws Exception {
        gateway.poolMode = mode;
        List<String> answers = exchange(
                connectRaw(),
                IntStream.range(0, 30_000)
                        .mapToObj(i -> Frontend.close('P', "none"))
                        .toList());
        assertEquals(30_000, answers.size());
        assertFalse(answers.stream().anyMatch(answer -> !answer.equals("3")));
    }
}
