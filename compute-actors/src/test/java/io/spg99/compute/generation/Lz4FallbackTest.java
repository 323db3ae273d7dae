package io.spg99.compute.generation;

import static io.spg99.compute.testing.TestClients.ask;
import static io.spg99.compute.testing.TestClients.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.storage.safekeeper.WriterAddress;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The bundled PostgreSQL has no lz4. It accepts that method, says so, and uses pglz. */
class Lz4FallbackTest {

    private static final ActorTestKit KIT = ActorTestKit.create();

    private static final String USES_PGLZ = " uses pglz, because this server was built without lz4";
    private static final String COLUMN_NOTICE = "column \"body\"" + USES_PGLZ;
    private static final String SETTING_NOTICE = "parameter \"default_toast_compression\"" + USES_PGLZ;

    private static TestDatabase database;
    private static TestDatabase.Run generation;
    private static WriterAddress writer;

    @BeforeAll
    static void start() throws Exception {
        database = TestDatabase.onBundledBuild(KIT);
        generation = database.start(2);
        writer = generation.configured().writer();
    }

    @AfterAll
    static void stop() throws InterruptedException {
        assertTrue(generation.stop().orderly());
        KIT.shutdownTestKit();
    }

    /** Its transaction is rolled back when it is closed. */
    private static Connection inTransaction() throws SQLException {
        Connection connection = database.connect(writer);
        connection.setAutoCommit(false);
        return connection;
    }

    private static List<String> notices(Connection connection, String sql) throws SQLException {
        List<String> notices = new ArrayList<>();
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
            for (SQLWarning notice = statement.getWarnings(); notice != null; notice = notice.getNextWarning()) {
                notices.add(notice.getMessage());
            }
        }
        return notices;
    }

    private static void assertStoresWithPglz(Connection connection) throws SQLException {
        run(connection, "INSERT INTO page (body) VALUES (repeat('xy', 5000))");
        assertEquals(
                "pglz 10000", ask(connection, "SELECT pg_column_compression(body) || ' ' || length(body) FROM page"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "CREATE TABLE page (id int, CHECK (id > 0), body text COMPRESSION lz4, title text COMPRESSION pglz)",
                "CREATE TEMPORARY TABLE page (body text COMPRESSION LZ4)",
                "CREATE SCHEMA s CREATE TABLE page (body text COMPRESSION lz4); SET search_path = s",
                "CREATE TABLE page (body text COMPRESSION lz4) PARTITION BY LIST (length(body));"
                        + " CREATE TABLE rest PARTITION OF page DEFAULT",
                "CREATE TABLE model (body text COMPRESSION lz4); CREATE TABLE page (LIKE model INCLUDING ALL)",
                "CREATE TABLE page (); ALTER TABLE page ADD id int, ADD COLUMN body text COMPRESSION lz4",
                "CREATE TABLE page (body text); ALTER TABLE ONLY public.page ALTER COLUMN body SET COMPRESSION lz4",
                "DO $$BEGIN EXECUTE 'CREATE TABLE page (body text COMPRESSION lz4)'; END$$"
            })
    void givenAnLz4Column_whenItIsFilled_thenPglzStoresItAndANoticeSaidSo(String statements) throws SQLException {
        try (Connection owner = inTransaction()) {
            assertEquals(List.of(COLUMN_NOTICE), notices(owner, statements));
            assertStoresWithPglz(owner);
        }
    }

    @Test
    void givenAMaterializedViewAsPgDumpWritesIt_whenRefreshed_thenPglzStoresIt() throws SQLException {
        try (Connection owner = inTransaction()) {
            run(owner, "CREATE MATERIALIZED VIEW page AS SELECT repeat('xy', 5000) AS body WITH NO DATA");
            for (String kind : List.of("TABLE ONLY", "MATERIALIZED VIEW")) {
                String alter = "ALTER " + kind + " public.page ALTER COLUMN body SET COMPRESSION lz4";
                assertEquals(List.of(COLUMN_NOTICE), notices(owner, alter));
            }
            run(owner, "REFRESH MATERIALIZED VIEW page");
            assertEquals("pglz", ask(owner, "SELECT pg_column_compression(body) FROM page"));
        }
    }

    @Test
    void givenAFunctionWithACachedPlan_whenCalledTwice_thenBothCallsGiveTheNotice() throws SQLException {
        try (Connection owner = inTransaction()) {
            run(owner, """
                    CREATE FUNCTION make() RETURNS void LANGUAGE plpgsql
                    AS 'BEGIN CREATE TABLE page (body text COMPRESSION lz4); END'""");
            assertEquals(List.of(COLUMN_NOTICE), notices(owner, "SELECT make(); DROP TABLE page"));
            assertEquals(List.of(COLUMN_NOTICE), notices(owner, "SELECT make()"));
            assertStoresWithPglz(owner);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "SET default_toast_compression = lz4",
                "SET LOCAL default_toast_compression TO 'LZ4'",
                "SELECT set_config('default_toast_compression', 'lz4', false)"
            })
    void givenLz4AsTheDefault_whenShown_thenItIsPglz(String statement) throws SQLException {
        try (Connection owner = inTransaction()) {
            assertEquals(List.of(SETTING_NOTICE), notices(owner, statement));
            assertEquals("pglz", ask(owner, "SHOW default_toast_compression"));
            run(owner, "CREATE TABLE page (body text)");
            assertStoresWithPglz(owner);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"ALTER DATABASE app", "ALTER ROLE CURRENT_USER"})
    void givenLz4AsAStoredDefault_whenLoggingIn_thenItIsPglzWithoutANotice(String alter) throws SQLException {
        try (Connection owner = database.connect(writer)) {
            assertEquals(List.of(SETTING_NOTICE), notices(owner, alter + " SET default_toast_compression = lz4"));
            try (Connection later = database.connect(writer)) {
                assertNull(later.getWarnings());
                assertEquals("pglz", ask(later, "SHOW default_toast_compression"));
            }
            run(owner, alter + " RESET default_toast_compression");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "CREATE TABLE page (body text COMPRESSION zstd)",
                "CREATE TABLE page (body int COMPRESSION lz4)",
                "SET default_toast_compression = zstd"
            })
    void givenWhatEveryPostgresRefuses_whenRun_thenItIsRefused(String statement) throws SQLException {
        try (Connection owner = inTransaction()) {
            assertThrows(SQLException.class, () -> run(owner, statement));
        }
    }
}
