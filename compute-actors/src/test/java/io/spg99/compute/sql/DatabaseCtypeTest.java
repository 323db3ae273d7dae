package io.spg99.compute.sql;

import static io.spg99.compute.testing.TestClients.ask;
import static io.spg99.compute.testing.TestClients.run;
import static io.spg99.testrules.WaitLimits.HANG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.compute.generation.TestDatabase;
import io.spg99.compute.testing.TestClients;
import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.safekeeper.WriterAddress;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import java.util.TreeMap;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Databases that know ASCII letters only, as older base images made them. */
class DatabaseCtypeTest {

    @AutoClose("shutdownTestKit")
    private static final ActorTestKit KIT = ActorTestKit.create();

    private static final String CTYPE = "SELECT datctype FROM pg_database WHERE datname = current_database()";

    /** From PostgreSQL 18 on, LC_CTYPE decides only where a word ends, and not the case of its letters. */
    private static final String FOLDS = "SELECT to_tsvector('simple', '«ПРИВЕТ»') @@ to_tsquery('simple', 'привет')";

    private static final String RENEW = "SELECT * FROM spg99.renew_ctype()";

    private final TestDatabase database;

    DatabaseCtypeTest() throws Exception {
        database = new TestDatabase(KIT);
    }

    @Test
    void givenNothingThatDependsOnIt_whenStartedByThisVersion_thenItKnowsAllLettersBeforeTheFirstClient()
            throws Exception {
        makeOld("""
                CREATE TABLE t (name text UNIQUE, said text CHECK (said ~ '^\\w'));
                CREATE INDEX lower_name ON t (lower(name)) WHERE name ILIKE 'п%';
                INSERT INTO t VALUES ('Привет', 'Мир')""");

        TestDatabase.Run next = database.start(3);
        WriterAddress writer = next.configured().writer();
        try (Connection owner = database.connect(writer)) {
            assertEquals("C.UTF-8", ask(owner, CTYPE));
            assertEquals("t", ask(owner, FOLDS));
            assertEquals("Мир", ask(owner, "SELECT said FROM t WHERE lower(name) = 'привет' AND name ILIKE 'п%'"));
            assertEquals(Map.of(), renew(owner), "nothing is left to do");
        }
        assertTrue(next.stop().orderly());
    }

    @Test
    void givenIndexesThatDependOnIt_whenTheOwnerRenewsIt_thenTheyFindWhatTheyDidNot() throws Exception {
        makeOld("""
                CREATE EXTENSION pg_trgm;
                CREATE TABLE posts (id int PRIMARY KEY, body text,
                    words tsvector GENERATED ALWAYS AS (to_tsvector('russian', body)) STORED, own tsvector);
                CREATE INDEX by_words ON posts USING gin (words);
                CREATE INDEX by_trigrams ON posts USING gin (body gin_trgm_ops);
                CREATE INDEX by_expression ON posts USING gin (to_tsvector('simple', body));
                CREATE INDEX not_concerned ON posts (lower(body));
                CREATE FUNCTION mine(text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN $1; END';
                CREATE INDEX by_function ON posts (mine(body));
                CREATE VIEW of_words AS SELECT words FROM posts;
                INSERT INTO posts SELECT n, 'ПРИВЕТ Мир ' || n FROM generate_series(1, 500) n""");

        TestDatabase.Run next = database.start(3);
        WriterAddress writer = next.configured().writer();
        try (Connection owner = database.connect(writer);
                Connection other = database.connect(writer)) {
            assertEquals("C", ask(owner, CTYPE));
            assertEquals("f", ask(owner, FOLDS));
            run(owner, "CREATE ROLE reader");
            run(owner, "SET ROLE reader");
            assertThrows(SQLException.class, () -> renew(owner), "it is the owner's to do");
            run(owner, "RESET ROLE");

            Map<String, String> done = renew(owner);

            assertEquals(
                    Map.of(
                            "column public.posts.words", "made anew",
                            "index public.by_trigrams", "made anew",
                            "index public.by_expression", "made anew",
                            "index public.by_function", "made anew",
                            "column public.posts.own", "as it was: only you know how it is filled"),
                    done);
            assertEquals("C.UTF-8", ask(owner, CTYPE));
            assertThrows(SQLException.class, () -> ask(other, "SELECT 1"), "it still had the old one");
            assertFound(owner);
        }
        try (Connection owner = database.connect(writer)) {
            assertFound(owner);
        }
        assertTrue(next.stop().orderly());
    }

    private static void assertFound(Connection owner) throws SQLException {
        assertEquals("t", ask(owner, FOLDS));
        run(owner, "SET enable_seqscan = off");
        assertEquals("500", ask(owner, "SELECT count(*) FROM posts WHERE words @@ to_tsquery('russian', 'привет')"));
        assertEquals("500", ask(owner, "SELECT count(*) FROM posts WHERE body ILIKE '%привет%'"));
        assertEquals(
                "500",
                ask(
                        owner,
                        "SELECT count(*) FROM posts WHERE to_tsvector('simple', body) @@ to_tsquery('simple', 'мир')"));
    }

    @Test
    void givenARenewalThatIsRolledBack_thenEverythingIsAsItWas() throws Exception {
        makeOld("CREATE EXTENSION pg_trgm; CREATE TABLE t (body text); INSERT INTO t VALUES ('ПРИВЕТ');"
                + "CREATE INDEX by_trigrams ON t USING gin (body gin_trgm_ops)");

        TestDatabase.Run next = database.start(3);
        WriterAddress writer = next.configured().writer();
        try (Connection owner = database.connect(writer)) {
            run(owner, "BEGIN");
            assertEquals(Map.of("index public.by_trigrams", "made anew"), renew(owner));
            assertEquals("t", ask(owner, FOLDS));
            assertThrows(SQLException.class, () -> run(owner, "ROLLBACK"), "it has read things with the new one");
        }
        try (Connection owner = database.connect(writer)) {
            assertEquals("C", ask(owner, CTYPE));
            assertEquals("f", ask(owner, FOLDS));
            run(owner, "BEGIN; SAVEPOINT s");
            assertThrows(SQLException.class, () -> renew(owner));
            run(owner, "ROLLBACK");
            assertEquals("C", ask(owner, CTYPE));
        }
        assertTrue(next.stop().orderly());
    }

    /** Generation 2, with the LC_CTYPE of older images from its first table on. */
    private void makeOld(String statements) throws Exception {
        TestDatabase.Run first = database.start(2);
        WriterAddress writer = first.configured().writer();
        try (Connection agent = AgentSession.open(writer.socket().orElseThrow(), HANG)) {
            run(agent, "UPDATE pg_database SET datctype = 'C' WHERE datname = 'app'");
        }
        try (Connection owner = TestClients.connect(writer, database.platform.gateway(), "app", "tnt_test")) {
            run(owner, statements);
        }
        assertTrue(first.stop().orderly());
        database.known = 2;
    }

    private static Map<String, String> renew(Connection owner) throws SQLException {
        Map<String, String> done = new TreeMap<>();
        try (Statement statement = owner.createStatement();
                ResultSet rows = statement.executeQuery(RENEW)) {
            while (rows.next()) {
                done.put(rows.getString(1), rows.getString(2));
            }
        }
        return done;
    }
}
