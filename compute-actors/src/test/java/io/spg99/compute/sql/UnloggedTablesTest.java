package io.spg99.compute.sql;

import static io.spg99.compute.testing.TestClients.ask;
import static io.spg99.compute.testing.TestClients.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.compute.generation.TestDatabase;
import io.spg99.compute.image.ImageKeys;
import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.safekeeper.WriterAddress;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The parameter spg99.durable_unlogged_tables. PostgresBuildsIT has the replay of unlogged sequences. */
class UnloggedTablesTest {

    @AutoClose("shutdownTestKit")
    private static final ActorTestKit KIT = ActorTestKit.create();

    private static final String UNLOGGED =
            "SELECT coalesce(string_agg(relname, ' ' ORDER BY relname), '') FROM pg_class WHERE relpersistence = 'u'";

    private static final String KEYS =
            "SELECT string_agg(oid || pg_get_constraintdef(oid), ' ' ORDER BY oid) FROM pg_constraint WHERE contype = 'f'";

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

    @Test
    void givenTheTablesOfAnEarlierRelease_whenTheyAreConverted_thenOnlyThoseThatWereAskedForStayUnlogged()
            throws Exception {
        // PostgreSQL 18 refuses unlogged partitioned tables.
        TestDatabase database = TestDatabase.onBundledBuild(KIT);
        TestDatabase.Run first = database.start(2);
        WriterAddress writer = first.configured().writer();
        try (Connection owner = database.connect(writer)) {
            run(owner, "SET spg99.durable_unlogged_tables = off");
            for (String form : FORMS) {
                run(owner, form);
            }
            run(owner, """
                    CREATE UNLOGGED TABLE hen (id int PRIMARY KEY, egg int);
                    CREATE UNLOGGED TABLE egg (id int PRIMARY KEY, hen int REFERENCES hen) PARTITION BY HASH (id);
                    CREATE UNLOGGED TABLE "all eggs" PARTITION OF egg FOR VALUES WITH (MODULUS 1, REMAINDER 0);
                    ALTER TABLE hen ADD FOREIGN KEY (egg) REFERENCES egg;
                    CREATE UNLOGGED TABLE locked ();
                    CREATE UNLOGGED TABLE staging ();
                    CREATE ROLE loader;
                    GRANT loader TO CURRENT_USER;
                    GRANT CREATE ON SCHEMA public TO loader;
                    ALTER ROLE loader SET spg99.durable_unlogged_tables = false;
                    ALTER TABLE staging OWNER TO loader""");
            String keys = ask(owner, KEYS);
            run(owner, "BEGIN; LOCK locked; PREPARE TRANSACTION 'holder'");

            assertFalse(convert(database, writer, 0), "a lock ends the wait, and leaves only its table");
            assertEquals("locked staging", ask(owner, UNLOGGED));
            assertEquals(keys, ask(owner, KEYS));
            run(owner, "COMMIT PREPARED 'holder'");
            assertTrue(convert(database, writer, 0));
            assertEquals("staging", ask(owner, UNLOGGED));

            run(owner, "CREATE UNLOGGED TABLE later ()");
            assertTrue(convert(database, writer, 0));
            assertEquals("later staging", ask(owner, UNLOGGED), "a branch or a restore converts nothing again");
            run(owner, "ALTER DATABASE app SET spg99.durable_unlogged_tables = off");
            assertTrue(convert(database, writer, 7));
            assertEquals("later staging", ask(owner, UNLOGGED));
            run(owner, "ALTER DATABASE app RESET spg99.durable_unlogged_tables");
            assertTrue(convert(database, writer, 7));
            assertEquals("staging", ask(owner, UNLOGGED), "an earlier release may have created it");
            run(owner, """
                    CREATE FUNCTION gate() RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN 1; END';
                    CREATE UNLOGGED TABLE slow (n int);
                    CREATE INDEX slow_index ON slow ((n + gate()));
                    CREATE OR REPLACE FUNCTION gate() RETURNS int IMMUTABLE LANGUAGE plpgsql
                        AS 'BEGIN PERFORM pg_sleep(3600); RETURN 1; END';
                    CREATE UNLOGGED TABLE behind ()""");
            assertFalse(
                    convert(database, writer, 7, Duration.ofMillis(100)),
                    "the tenant's code does not hold up the start");
            Awaitility.await("the table behind the slow one")
                    .until(() -> ask(owner, UNLOGGED).equals("slow slow_index staging"));
            run(owner, "INSERT INTO hen VALUES (1); INSERT INTO egg VALUES (2, 1); INSERT INTO job DEFAULT VALUES");
        }
        assertTrue(first.stop().orderly());

        TestDatabase.Run second = database.start(3);
        try (Connection owner = database.connect(second.configured().writer())) {
            assertEquals("2", ask(owner, "SELECT egg.id FROM egg JOIN hen ON hen.id = egg.hen"));
            assertEquals("2", ask(owner, "INSERT INTO job DEFAULT VALUES RETURNING id"));
            SQLException orphan = assertThrows(SQLException.class, () -> run(owner, "INSERT INTO egg VALUES (3, 9)"));
            assertEquals("23503", orphan.getSQLState());
        }
        assertTrue(second.stop().orderly());
    }

    @ParameterizedTest
    @CsvSource({
        "pg17.11-builtin-C.UTF-8-7, true",
        "pg17.10-installed-icu78-builtin-C.UTF-8-7-of-17-icu78-lz4-on-bundled, true",
        "pg17.11-builtin-C.UTF-8-8, false",
        "pg17.11-builtin-C.UTF-8-12-on-17-icu78-lz4, false"
    })
    void givenABaseImage_thenItsRecipeDecidesWhetherTablesAreConverted(String image, boolean converts) {
        assertEquals(converts, ImageKeys.predatesDurableUnloggedTables(image));
    }

    /** Runs the conversion of a start after a writer that has reported this version of the managed configuration. */
    private static boolean convert(TestDatabase database, WriterAddress writer, int reported) throws Exception {
        return convert(database, writer, reported, AgentSession.WORK_LIMIT);
    }

    private static boolean convert(TestDatabase database, WriterAddress writer, int reported, Duration wait)
            throws Exception {
        Path socket = writer.socket().orElseThrow();
        database.known = reported;
        try (Connection agent = AgentSession.open(socket, AgentSession.ANSWER_LIMIT)) {
            return UnloggedTables.convertOnce(agent, database.spec(2), socket, wait);
        }
    }

    private static void assertSilent(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
            assertNull(statement.getWarnings());
        }
    }
}
