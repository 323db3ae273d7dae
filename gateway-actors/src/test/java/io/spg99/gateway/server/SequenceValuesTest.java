package io.spg99.gateway.server;

import static io.spg99.testrules.Jdbc.execute;
import static io.spg99.testrules.Jdbc.query;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Seed;
import io.spg99.testrules.Slow;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Properties;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** currval and lastval of sessions that share two server connections. */
@Slow.Sql
class SequenceValuesTest extends TwoServerConnections {

    private static final String SCHEMA = """
            CREATE SCHEMA %1$s; SET search_path = %1$s;
            CREATE SEQUENCE a; CREATE SEQUENCE b; CREATE SEQUENCE down INCREMENT -1;
            CREATE TABLE item (id int GENERATED ALWAYS AS IDENTITY, n int CHECK (n > 0));
            CREATE TABLE audit (id serial, seen bigint);
            CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql
              AS 'BEGIN INSERT INTO audit (seen) VALUES (lastval()); RETURN NULL; END';
            CREATE TRIGGER audit AFTER INSERT ON item FOR EACH ROW WHEN (NEW.n = 2) EXECUTE FUNCTION audit();
            CREATE FUNCTION last_id() RETURNS bigint LANGUAGE plpgsql AS 'BEGIN RETURN lastval(); END';
            CREATE VIEW current_b AS SELECT currval('b')""";

    private static final List<String> STATEMENTS = List.of(
            "SELECT nextval('a')",
            "SELECT nextval('b')",
            "SELECT nextval('down')",
            "SELECT nextval('a'), nextval('b')",
            "SELECT nextval('b'), nextval('a')",
            "SELECT nextval('a'), currval('a'), lastval()",
            "SELECT currval('b'), nextval('a')",
            "INSERT INTO item (n) VALUES (1)",
            "INSERT INTO item (n) VALUES (2)",
            "INSERT INTO item (n) VALUES (0)",
            "BEGIN; SELECT nextval('b'); INSERT INTO item (n) VALUES (1); ROLLBACK",
            "SELECT setval('a', 1)",
            "SELECT setval('b', 1, false)",
            "TRUNCATE item RESTART IDENTITY",
            "DROP SEQUENCE down; CREATE SEQUENCE down INCREMENT -1",
            "SELECT pg_sequence_last_value('a')",
            "SELECT lastval()",
            "SELECT lastval()",
            "SELECT last_id()",
            "SET TRANSACTION READ ONLY; SELECT lastval()",
            "SELECT currval('a')",
            "SELECT currval('down')",
            "SELECT * FROM current_b",
            "SELECT currval(pg_get_serial_sequence('item', 'id'))",
            "DISCARD SEQUENCES",
            "DISCARD ALL");

    private Connection connectDirectly(String... keysAndValues) throws SQLException {
        String url = "jdbc:postgresql://127.0.0.1:%d/%s?sslmode=disable&user=%s"
                .formatted(postgres.port(), GatewayPostgres.DATABASE, GatewayPostgres.USER);
        Connection connection = DriverManager.getConnection(url, with(new Properties(), keysAndValues));
        open.add(connection);
        return connection;
    }

    private static List<String> shown(Connection connection, String sql) throws Exception {
        Transcript transcript = new Transcript(() -> {});
        try (Statement statement = connection.createStatement()) {
            transcript.all(statement, sql);
        }
        return transcript.lines().stream()
                .map(line -> line.replaceAll("pooled|direct", "schema")
                        .lines()
                        .findFirst()
                        .orElseThrow())
                .toList();
    }

    @Test
    void givenRandomUseOfSequences_thenEachClientSeesWhatItsOwnPostgresShows_andNoneIsPinned() throws Exception {
        execute(connectDirectly(), SCHEMA.formatted("pooled"));
        execute(connectDirectly(), SCHEMA.formatted("direct"));
        List<Connection> pooled = new ArrayList<>();
        List<Connection> direct = new ArrayList<>();
        for (String mode : List.of("simple", "extended", "extendedCacheEverything")) {
            pooled.add(connectWith("currentSchema", "pooled", "preferQueryMode", mode, "prepareThreshold", "1"));
            direct.add(connectDirectly("currentSchema", "direct", "preferQueryMode", mode, "prepareThreshold", "1"));
        }
        // While it is in a transaction, all others share one server connection, so a pin would stop them.
        Connection holder = connectWith();
        holder.setAutoCommit(false);
        Random random = Seed.random();
        for (int step = 0; step < Rounds.of(1_500, 50_000); step++) {
            if (random.nextInt(4) == 0) {
                execute(holder, random.nextBoolean() ? "SELECT 1" : "ROLLBACK");
            }
            int client = random.nextInt(pooled.size());
            String sql = STATEMENTS.get(random.nextInt(STATEMENTS.size()));
            assertEquals(shown(direct.get(client), sql), shown(pooled.get(client), sql), "step " + step + ": " + sql);
        }
        holder.rollback();
        execute(connectDirectly(), "DROP SCHEMA pooled, direct CASCADE");
    }

    @Test
    void givenAnInsert_whenAnotherClientTakesItsServerConnection_thenLastvalWorksTheFirstTime() throws Exception {
        Connection client = connectWith();
        execute(client, "CREATE TABLE first_time (id serial)");
        String backend = query(client, "INSERT INTO first_time DEFAULT VALUES RETURNING (" + ProcessIdTest.PEEK + ")");
        // Two others take both server connections, and the one that has not got the client's gives it back.
        List<Connection> others = List.of(connectWith(), connectWith());
        for (Connection other : others) {
            execute(other, "BEGIN; INSERT INTO first_time DEFAULT VALUES");
        }
        boolean firstHasIt = backend.equals(query(others.getFirst(), ProcessIdTest.PEEK));
        execute(firstHasIt ? others.getLast() : others.getFirst(), "COMMIT");

        assertNotEquals(backend, query(client, ProcessIdTest.PEEK));
        assertEquals("1", query(client, "SELECT lastval()"));
        assertEquals("2", query(others.getFirst(), "SELECT lastval()"));
    }

    @Test
    void givenAValue_whenTheDatabaseSleepsOrItsWriterMoves_thenTheSessionKeepsIt() throws Exception {
        Connection client = connectWith();
        execute(client, "CREATE SEQUENCE travelling START 41; SELECT nextval('travelling')");
        for (LeaseEvent.Reason reason : List.of(LeaseEvent.Reason.STOPPED, LeaseEvent.Reason.WRITER_LOST)) {
            gateway.replaceWriter(reason);
            assertEquals("41 41", query(client, "SELECT lastval() || ' ' || currval('travelling')"));
        }
        assertEquals("42", query(client, "SELECT nextval('travelling')"));
    }

    @Test
    void givenASequenceWithACache_thenNoNumberIsGivenTwice_andInsertsDoNotWasteTheCache() throws Exception {
        List<Connection> clients = List.of(connectWith(), connectWith(), connectWith());
        execute(clients.getFirst(), "CREATE SEQUENCE cached CACHE 50");
        String[] last = new String[clients.size()];
        Set<String> given = new HashSet<>();
        for (int i = 0; i < 30; i++) {
            last[i % 3] = query(clients.get(i % 3), "SELECT nextval('cached')");
            assertTrue(given.add(last[i % 3]) && Integer.parseInt(last[i % 3]) <= 100, last[i % 3]);
        }
        Random random = Seed.random();
        for (int i = 0; i < 200; i++) {
            int client = random.nextInt(3);
            switch (random.nextInt(4)) {
                case 0 -> assertEquals(last[client], query(clients.get(client), "SELECT lastval()"));
                case 1 -> assertEquals(last[client], query(clients.get(client), "SELECT currval('cached')"));
                default -> {
                    last[client] = query(clients.get(client), "SELECT nextval('cached')");
                    assertTrue(given.add(last[client]), last[client]);
                }
            }
        }
    }

    @Test
    void givenMoreSequencesThanAreCarried_thenTheOldestValueIsForgotten_andTheNewestAreRight() throws Exception {
        Connection client = connectWith();
        execute(client, """
                CREATE SCHEMA many; CREATE SEQUENCE many.oldest;
                DO 'BEGIN FOR i IN 1..1000 LOOP
                  EXECUTE format(''CREATE SEQUENCE many.s%s START %s'', i, i); END LOOP; END'
                """);
        execute(client, "SELECT nextval('many.oldest')");
        execute(client, "SELECT nextval('many.s' || i) FROM generate_series(1, 1000) i");
        gateway.replaceWriter(LeaseEvent.Reason.STOPPED);

        assertEquals("1000", query(client, "SELECT lastval()"));
        assertEquals("500500", query(client, "SELECT sum(currval('many.s' || i)) FROM generate_series(1, 1000) i"));
        SQLException error = assertThrows(SQLException.class, () -> query(client, "SELECT currval('many.oldest')"));
        assertEquals("55000", error.getSQLState());
        execute(client, "DROP SCHEMA many CASCADE");
    }

    @Test
    void givenARoleWithoutRightsOnTheSequence_thenItCannotReadTheCarriedValue() throws Exception {
        postgres.admin("CREATE ROLE no_sequences; GRANT no_sequences TO " + GatewayPostgres.USER);
        Connection client = connectWith();
        execute(client, "CREATE SEQUENCE guarded; SELECT nextval('guarded'); SET ROLE no_sequences");
        gateway.replaceWriter(LeaseEvent.Reason.STOPPED);

        SQLException error = assertThrows(SQLException.class, () -> query(client, "SELECT lastval()"));
        assertEquals("42501", error.getSQLState());
        execute(client, "RESET ROLE");
        assertEquals("1", query(client, "SELECT lastval()"));
    }

    @Test
    void givenSessionMode_thenLastvalOfAnEarlierTransactionWorksTheFirstTime() throws Exception {
        Connection client = connectWith("options", "-c spg99.pool_mode=session");
        execute(client, "CREATE SEQUENCE of_a_session START 7; SELECT nextval('of_a_session')");
        assertEquals("7", query(client, "SELECT lastval()"));
    }
}
