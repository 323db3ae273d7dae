package io.spg99.gateway.server;

import static io.spg99.testrules.Jdbc.execute;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.testrules.Slow;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Prepared statements of the extended protocol while their tables change. Each statement is also prepared on a direct
 * connection, which must get the same answers. A driver would hide the errors, so the tests send the messages
 * themselves.
 */
@Slow.Sql
class MigrationTest extends TwoServerConnections {

    private static final String ALL = "SELECT * FROM migrated";
    private static final String CHANGED = "0A000";

    private final List<RawClient> clients = new ArrayList<>();

    /** Holds one of the two server connections in a transaction, so that all other clients use the second. */
    private Connection holder;

    @BeforeEach
    void createTable() throws SQLException {
        migrate("DROP TABLE IF EXISTS migrated; CREATE TABLE migrated (id int, name varchar(9));"
                + "INSERT INTO migrated VALUES (1, 'old')");
        holder = connectWith();
        execute(holder, "BEGIN; SELECT 1");
    }

    @AfterEach
    void closeClients() throws Exception {
        execute(holder, "COMMIT");
        for (RawClient client : clients) {
            client.close();
        }
        clients.clear();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "DROP TABLE migrated; CREATE TABLE migrated (id int, name varchar(9))",
                "CREATE TABLE swapped (LIKE migrated); DROP TABLE migrated; ALTER TABLE swapped RENAME TO migrated",
                "TRUNCATE migrated; ALTER TABLE migrated DROP name, ADD name varchar(9)"
            })
    void givenTheSameColumnsFromAnotherTableOrPosition_thenTheStatementRuns(String migration) throws Exception {
        Session named = new Session().prepare("s", ALL);
        Session unnamed = new Session().prepare("", ALL);
        migrate(migration + "; INSERT INTO migrated VALUES (2, 'new')");

        onBothServerConnections(() -> {
            named.assertRuns("s", "2 new");
            unnamed.assertRuns("", "2 new");
        });
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"ADD more int", "RENAME name TO title", "ALTER id TYPE bigint", "ALTER name TYPE varchar(8)"})
    void givenOtherColumns_thenTheStatementFailsUntilTheOldColumnsAreBack(String change) throws Exception {
        Session named = new Session().prepare("s", ALL);
        Session unnamed = new Session().prepare("", ALL);
        migrate("ALTER TABLE migrated " + change);
        onBothServerConnections(() -> {
            named.assertAnswer(CHANGED, Frontend.describe('S', "s"));
            named.assertRuns("s", CHANGED);
            unnamed.assertRuns("", CHANGED);
        });

        migrate("DROP TABLE migrated; CREATE TABLE migrated AS SELECT 3 AS id, 'back'::varchar(9) AS name");

        onBothServerConnections(() -> {
            named.assertRuns("s", "3 back");
            unnamed.assertRuns("", "3 back");
        });
    }

    @Test
    void givenClientsThatPreparedTheSameTextBeforeAndAfterAChange_thenOnlyTheEarlierOneFails() throws Exception {
        Session before = new Session().prepare("s", ALL);
        onBothServerConnections(() -> before.assertRuns("s", "1 old"));
        migrate("ALTER TABLE migrated ADD more int DEFAULT 5");
        Session after = new Session().prepare("s", ALL);

        onBothServerConnections(() -> {
            after.assertRuns("s", "1 old 5");
            before.assertRuns("s", CHANGED);
            after.assertRuns("s", "1 old 5");
        });
    }

    /** PostgreSQL compares collations, which a description does not show. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void givenAStatementPreparedAfterAChange_thenAnotherClientsOlderOneIsNotUsed(boolean described) throws Exception {
        Session before = new Session().prepare("s", ALL);
        onBothServerConnections(() -> before.assertRuns("s", "1 old"));
        migrate("ALTER TABLE migrated ALTER name TYPE varchar(9) COLLATE \"POSIX\"");
        Session after = new Session();
        if (described) {
            after.prepare("s", ALL);
        } else {
            after.assertAnswer("", Frontend.parse("s", ALL));
        }

        onBothServerConnections(() -> after.assertRuns("s", "1 old"));
    }

    @Test
    void givenAParameterWhoseColumnGetsAnotherType_thenEachClientKeepsTheTypeThatItWasGiven() throws Exception {
        String sql = "SELECT name FROM migrated WHERE id = $1";
        byte[] asInt = Frontend.bindBinary("s", new byte[] {0, 0, 0, 1});
        byte[] asBigint = Frontend.bindBinary("s", new byte[] {0, 0, 0, 0, 0, 0, 0, 1});
        Session before = new Session().prepare("s", sql);
        migrate("ALTER TABLE migrated ALTER id TYPE bigint");
        Session after = new Session().prepare("s", sql);
        Session undescribed = new Session();
        undescribed.assertAnswer("", Frontend.parse("s", sql));

        onBothServerConnections(() -> {
            before.assertAnswer("old", asInt, Frontend.execute("", 0));
            after.assertAnswer("old", asBigint, Frontend.execute("", 0));
            before.assertAnswer("old", asInt, Frontend.execute("", 0));
            undescribed.assertAnswer("old", asBigint, Frontend.execute("", 0));
        });
    }

    @Test
    void givenADescribeOfAnEarlierPortal_thenItIsNotTakenForTheStatementBoundLast() throws Exception {
        Session client = new Session();
        client.assertAnswer(
                "",
                Frontend.parse("other", "SELECT 1"),
                Frontend.parse("s", ALL),
                Frontend.bind("first", "other", 0),
                Frontend.bind("second", "s", 0),
                Frontend.describe('P', "first"));

        onBothServerConnections(() -> client.assertRuns("s", "1 old"));
    }

    @Test
    void givenExecuteOfAStatementThatWasPreparedAgainWithOtherColumns_thenItRuns() throws Exception {
        Session client = new Session();
        client.query("PREPARE inner_one AS SELECT 1");
        client.prepare("s", "/* why */ execute inner_one");
        client.query("DEALLOCATE inner_one; PREPARE inner_one AS SELECT 1, 2");

        onBothServerConnections(() -> client.assertRuns("s", "1 2"));
    }

    private void migrate(String sql) throws SQLException {
        try (Connection admin = postgres.adminOf(GatewayPostgres.DATABASE)) {
            execute(admin, "SET ROLE " + GatewayPostgres.USER + "; " + sql);
        }
    }

    private void onBothServerConnections(Transcript.Step step) throws Exception {
        step.run();
        Connection next = connectWith();
        execute(next, "BEGIN; SELECT 1");
        execute(holder, "COMMIT");
        holder = next;
        step.run();
    }

    /** A client of the Gateway and a client of PostgreSQL that send the same messages. */
    private final class Session {
        private final RawClient pooled = new RawClient(gateway.server.port());
        private final RawClient direct = new RawClient(postgres.port());

        Session() throws Exception {
            clients.addAll(List.of(pooled, direct));
            pooled.logIn(GatewayPostgres.USER, GatewayPostgres.DATABASE, GatewayFixture.PASSWORD);
            pooled.awaitReady();
            direct.logInTrusted(GatewayPostgres.USER, GatewayPostgres.DATABASE);
        }

        Session prepare(String name, String sql) throws IOException {
            assertAnswer("", Frontend.parse(name, sql), Frontend.describe('S', name));
            return this;
        }

        void query(String sql) throws IOException {
            assertEquals("", answer(direct.query(sql)));
            assertEquals("", answer(pooled.query(sql)));
        }

        void assertRuns(String name, String expected) throws IOException {
            assertAnswer(expected, Frontend.bind("", name, 0), Frontend.execute("", 0));
        }

        void assertAnswer(String expected, byte[]... messages) throws IOException {
            byte[] bytes = FuzzTest.joined(List.of(messages));
            assertEquals(expected, answer(direct.send(bytes).send(Frontend.sync())), "PostgreSQL");
            assertEquals(expected, answer(pooled.send(bytes).send(Frontend.sync())), "the Gateway");
        }

        /** Returns the values of the one row, or the SQLSTATE, or the empty string if there is neither. */
        private static String answer(RawClient client) throws IOException {
            String answer = "";
            for (String message = client.message(); message.charAt(0) != 'Z'; message = client.message()) {
                if (message.charAt(0) == 'E') {
                    answer = message.substring(message.indexOf("\nC") + 2).split("\n", 2)[0];
                } else if (message.charAt(0) == 'D') {
                    // The lengths of such short values consist of control characters.
                    answer = message.substring(1).replaceAll("\\p{Cntrl}+", " ").strip();
                }
            }
            return answer;
        }
    }
}
