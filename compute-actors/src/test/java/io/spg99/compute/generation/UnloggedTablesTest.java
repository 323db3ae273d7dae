package io.spg99.compute.generation;

import static io.spg99.compute.testing.TestClients.ask;
import static io.spg99.compute.testing.TestClients.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.compute.image.ImageKeys;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The parameter spg99.durable_unlogged_tables. PostgresBuildsIT has the replay of unlogged sequences. */
class UnloggedTablesTest {

    private static final ActorTestKit KIT = ActorTestKit.create();

    private static final String UNLOGGED =
            "SELECT coalesce(string_agg(relname, ' ' ORDER BY relname), '') FROM pg_class WHERE relpersistence = 'u'";

    private static final List<String> FORMS = List.of(
            "CREATE UNLOGGED TABLE job (id serial PRIMARY KEY, n int GENERATED ALWAYS AS IDENTITY, body text)",
            "CREATE UNLOGGED TABLE copied AS SELECT 1 AS n",
            "SELECT 1 AS n INTO UNLOGGED selected",
            "EXPLAIN ANALYZE CREATE UNLOGGED TABLE explained AS SELECT 1 AS n",
            "CREATE UNLOGGED TABLE parted (n int) PARTITION BY LIST (n)",
            "CREATE UNLOGGED TABLE part PARTITION OF parted DEFAULT",
            "CREATE UNLOGGED SEQUENCE ticket",
            "CREATE SCHEMA inside CREATE UNLOGGED TABLE member ()",
            "DO 'BEGIN CREATE UNLOGGED TABLE from_block (); END'",
            "ALTER TABLE copied ADD note text, SET UNLOGGED",
            "ALTER SEQUENCE ticket SET UNLOGGED",
            "ALTER TABLE copied ADD id int GENERATED ALWAYS AS IDENTITY (SEQUENCE NAME dumped UNLOGGED)");

    @AfterAll
    static void stopKit() {
        KIT.shutdownTestKit();
    }

    @Test
    void givenANewDatabase_whenRelationsAreDeclaredUnlogged_thenTheyAreLoggedAndKeepTheirData() throws Exception {
        TestDatabase database = new TestDatabase(KIT);
        TestDatabase.Run first = database.start(2);
        try (Connection owner = database.connect(first.configured().writer())) {
            for (String form : FORMS) {
                try (Statement statement = owner.createStatement()) {
                    statement.execute(form);
                    assertTrue(String.valueOf(statement.getWarnings()).contains("logged instead of unlogged"), form);
                    assertNull(statement.getWarnings().getNextWarning(), form);
                }
            }
            for (String temporary : List.of(
                    "CREATE UNLOGGED TABLE pg_temp.scratch ()",
                    "CREATE UNLOGGED SEQUENCE pg_temp.scratch",
                    "SET LOCAL search_path = pg_temp; SELECT 1 AS n INTO UNLOGGED scratch",
                    "CREATE TEMP TABLE scratch (); ALTER TABLE scratch SET UNLOGGED")) {
                assertEquals(
                        "42P16",
                        assertThrows(SQLException.class, () -> run(owner, temporary))
                                .getSQLState(),
                        temporary);
            }
            assertEquals("", ask(owner, UNLOGGED));
            assertEquals("0", ask(owner, "SELECT count(*) FROM pg_db_role_setting"), "no catalog has the default");
            run(owner, "INSERT INTO job (body) VALUES ('kept')");
        }
        assertTrue(first.stop().orderly());

        TestDatabase.Run second = database.start(3);
        try (Connection owner = database.connect(second.configured().writer())) {
            assertEquals("kept", ask(owner, "SELECT body FROM job"));
            assertEquals("2", ask(owner, "INSERT INTO job DEFAULT VALUES RETURNING id"));
        }
        assertTrue(second.stop().orderly());
    }

    @Test
    void givenTheParameterOff_whenATableIsDeclaredUnlogged_thenTheNextWriterEmptiesIt() throws Exception {
        TestDatabase database = new TestDatabase(KIT);
        TestDatabase.Run first = database.start(2);
        try (Connection owner = database.connect(first.configured().writer())) {
            run(owner, """
                    CREATE PROCEDURE make() LANGUAGE plpgsql AS 'BEGIN
                        DROP TABLE IF EXISTS cache; CREATE UNLOGGED TABLE cache AS SELECT 1 AS n;
                    END';
                    CALL make();
                    SET spg99.durable_unlogged_tables = off;
                    CALL make();
                    ALTER DATABASE app SET spg99.durable_unlogged_tables = off""");
            assertEquals("cache", ask(owner, UNLOGGED), "the procedure's cached statement was not changed");
        }
        assertTrue(first.stop().orderly());

        TestDatabase.Run second = database.start(3);
        try (Connection owner = database.connect(second.configured().writer())) {
            assertEquals("0", ask(owner, "SELECT count(*) FROM cache"));
            assertSilent(owner, "CREATE UNLOGGED SEQUENCE ticket");
            assertEquals("cache ticket", ask(owner, UNLOGGED));
        }
        assertTrue(second.stop().orderly());
    }

    @ParameterizedTest
    @CsvSource({
        "pg17.11-builtin-C.UTF-8-7, false",
        "pg17.10-installed-icu78-builtin-C.UTF-8-7-of-17-icu78-lz4-on-bundled, false",
        "pg17.11-builtin-C.UTF-8-8, true",
        "pg17.11-builtin-C.UTF-8-12-on-17-icu78-lz4, true"
    })
    void givenABaseImage_thenItsRecipeDecidesTheDefault(String image, boolean durable) {
        assertEquals(durable, ImageKeys.hasDurableUnloggedTables(image));
    }

    private static void assertSilent(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
            assertNull(statement.getWarnings());
        }
    }
}
