package io.spg99.compute.sql;

import static io.spg99.compute.testing.TestClients.ask;
import static io.spg99.compute.testing.TestClients.run;
import static io.spg99.testrules.WaitLimits.HANG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.TestDatabase;
import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.safekeeper.WriterAddress;
import io.spg99.testrules.Slow;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The name, the locale and the owner's attributes that a writer gives its database. */
@Slow.Control
class ManagedConfigurationTest {

    @AutoClose("shutdownTestKit")
    private static final ActorTestKit KIT = ActorTestKit.create();

    private static final String WORDS = """
            CREATE TABLE word (name text PRIMARY KEY);
            INSERT INTO word VALUES ('Zebra'), ('banana'), ('Éclair'), ('apple')""";

    private static final String ORDER = "SELECT string_agg(name, ', ' ORDER BY name) FROM word";

    private static final String ATTRIBUTES =
            "SELECT concat_ws(' ', rolcreatedb, rolbypassrls, rolsuper) FROM pg_roles WHERE rolname = current_user";

    private final TestDatabase database;

    ManagedConfigurationTest() throws Exception {
        database = new TestDatabase(KIT);
    }

    @Test
    void givenALocale_whenTheFirstWriterIsKilledBeforeItsCommit_thenTheNextOneSortsByIt() throws Exception {
        database.locale = Optional.of("en-US");
        // No Safekeeper follows this generation, so nothing that it commits is kept.
        TestDatabase.Run killed = database.start(2);
        WriterAddress unconfigured = killed.accepting();
        assertThrows(SQLException.class, () -> database.connect(unconfigured), "no session begins before the commit");
        killed.actor.tell(GenerationCommand.Kill.INSTANCE);
        killed.ended();

        TestDatabase.Run first = database.start(3);
        try (Connection owner = database.connect(first.configured().writer())) {
            assertNull(owner.getWarnings());
            run(owner, WORDS);
            assertEquals("apple, banana, Éclair, Zebra", ask(owner, ORDER));
            assertEquals("t", ask(owner, """
                    SELECT datcollversion = pg_database_collation_actual_version(oid) AND datacl IS NULL
                    FROM pg_database WHERE datname = current_database()"""));
            assertEquals("t", ask(owner, "SELECT to_tsvector('simple', 'ПРИВЕТ') @@ to_tsquery('simple', 'привет')"));
        }
        assertTrue(first.stop().orderly());

        // A timeline that a recovery adopts has no record of its locale.
        database.locale = Optional.empty();
        database.known = 0;
        TestDatabase.Run adopted = database.start(4);
        try (Connection owner = database.connect(adopted.configured().writer())) {
            assertEquals("apple, banana, Éclair, Zebra", ask(owner, ORDER));
        }
        assertTrue(adopted.stop().orderly());
    }

    @Test
    void givenADatabaseWithIndexes_whenAWriterIsToldAnotherLocale_thenTheOrderStays() throws Exception {
        TestDatabase.Run first = database.start(2);
        try (Connection owner = database.connect(first.configured().writer())) {
            run(owner, WORDS);
        }
        assertTrue(first.stop().orderly());

        database.locale = Optional.of("en-US");
        database.known = 0;
        TestDatabase.Run second = database.start(3);
        try (Connection owner = database.connect(second.configured().writer())) {
            assertEquals("Zebra, apple, banana, Éclair", ask(owner, ORDER));
        }
        assertTrue(second.stop().orderly());
    }

    @Test
    void givenAPreparedTransaction_whenTheNextWriterHasAnotherName_thenItRenamesTheDatabase() throws Exception {
        TestDatabase.Run first = database.start(2);
        try (Connection owner = database.connect(first.configured().writer())) {
            run(owner, "ALTER DATABASE app SET work_mem = '7MB'");
            run(owner, "BEGIN; " + WORDS + "; PREPARE TRANSACTION 'words'");
        }
        assertTrue(first.stop().orderly());

        database.name = "Anna's \\ shop";
        database.known = 0;
        TestDatabase.Run second = database.start(3);
        try (Connection owner = database.connect(second.configured().writer())) {
            run(owner, "COMMIT PREPARED 'words'");
            assertEquals("4", ask(owner, "SELECT count(*) FROM word"));
            assertEquals("7MB", ask(owner, "SHOW work_mem"));
            assertEquals(
                    "Anna's \\ shop", ask(owner, "SELECT string_agg(datname, ', ' ORDER BY oid) FROM pg_database"));
        }
        assertTrue(second.stop().orderly());
    }

    @Test
    void givenTheConfigurationOfAnEarlierRelease_whenTheDatabaseWakes_thenItsOwnerGetsCreatedbOnce() throws Exception {
        TestDatabase.Run first = database.start(2);
        WriterAddress writer = first.configured().writer();
        try (Connection agent = AgentSession.open(writer.socket().orElseThrow(), HANG)) {
            run(agent, "ALTER ROLE tnt_test NOCREATEDB");
        }
        // A clean stop would apply the configuration.
        first.actor.tell(GenerationCommand.Kill.INSTANCE);
        first.ended();
        first.advance();

        database.known = 5;
        TestDatabase.Run second = database.start(3);
        try (Connection owner = database.connect(second.configured().writer())) {
            assertEquals("t f f", ask(owner, ATTRIBUTES));
            run(owner, "ALTER DATABASE app OWNER TO CURRENT_USER");
        }
        assertTrue(second.stop().orderly());

        TestDatabase.Run third = database.start(4);
        assertFalse(third.configured().phases().containsKey("configure"));
        assertTrue(third.stop().orderly());
    }
}
