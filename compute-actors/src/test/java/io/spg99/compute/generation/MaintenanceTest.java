package io.spg99.compute.generation;

import static io.spg99.compute.testing.TestClients.ask;
import static io.spg99.compute.testing.TestClients.run;
import static io.spg99.testrules.WaitLimits.HANG;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.safekeeper.WriterAddress;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Slow;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The VACUUM and ANALYZE that a generation runs before its database sleeps. */
@Slow.Sql
class MaintenanceTest {

    @AutoClose("shutdownTestKit")
    private static final ActorTestKit KIT = ActorTestKit.create();

    /** When the agent analyzes this table, its index expression sends 100 MB of messages and then never ends. */
    private static final String ENDLESS_ANALYZE = """
            CREATE FUNCTION stall(n int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$
            BEGIN
                IF current_setting('application_name') = 'spg99-agent' THEN
                    FOR i IN 1..100 LOOP
                        RAISE INFO '%', repeat('x', 1000000);
                    END LOOP;
                    PERFORM pg_sleep(3600);
                END IF;
                RETURN n;
            END $$;
            CREATE TABLE stalls AS SELECT generate_series(1, 100) AS n;
            CREATE INDEX ON stalls (stall(n))""";

    private TestDatabase database;
    private TestDatabase.Run generation;
    private WriterAddress writer;

    @BeforeEach
    void start() throws IOException {
        database = new TestDatabase(KIT);
        generation = database.start(2);
        writer = generation.configured().writer();
    }

    @AfterEach
    void stop() throws InterruptedException {
        assertTrue(generation.stop().orderly());
    }

    @Test
    void givenTablesOfEachKind_whenMaintained_thenThoseAreProcessedThatAutovacuumWouldChoose() throws Exception {
        write("""
                CREATE TABLE "Dead rows" AS SELECT generate_series(1, 500) AS n;
                CREATE TABLE inserted AS SELECT generate_series(1, 2000) AS n;
                CREATE TABLE few AS SELECT generate_series(1, 10) AS n;
                CREATE TABLE eager (n int) WITH (autovacuum_analyze_threshold = 1);
                CREATE TABLE opted_out WITH (autovacuum_enabled = off) AS SELECT generate_series(1, 2000) AS n;
                CREATE TABLE failing AS SELECT generate_series(1, 100) AS n;
                CREATE STATISTICS ON (n / 0) FROM failing;
                CREATE TABLE locked AS SELECT generate_series(1, 2000) AS n;
                INSERT INTO eager VALUES (1), (2);
                DELETE FROM "Dead rows" WHERE n > 100""");
        write("BEGIN; LOCK locked; PREPARE TRANSACTION 'holds a lock'");

        maintain();

        assertEquals(
                "Dead rows 1 1, eager 0 1, failing 0 0, few 0 0, inserted 1 1, locked 0 0, opted_out 0 0", read("""
                SELECT string_agg(concat_ws(' ', relname, vacuum_count, analyze_count), ', ' ORDER BY relname COLLATE "C")
                FROM pg_stat_user_tables"""));
        assertEquals("0", read("SELECT n_dead_tup FROM pg_stat_user_tables WHERE relname = 'Dead rows'"));
    }

    @Test
    void givenATableWhoseCountsWereLost_whenMaintained_thenItIsAnalyzedOnce() throws Exception {
        write("CREATE TABLE loaded AS SELECT generate_series(1, 10000) AS n; CREATE TABLE empty (n int)");
        try (Connection agent = AgentSession.open(writer.socket().orElseThrow(), database.name, "", HANG)) {
            run(agent, "SELECT pg_stat_reset()");
        }

        maintain();
        maintain();

        assertEquals("10000", read("SELECT reltuples FROM pg_class WHERE relname = 'loaded'"));
        assertEquals("1", read("SELECT sum(analyze_count) FROM pg_stat_user_tables"));
    }

    /** The limit is 150 million transactions unless the owner lowers it, as this test does. */
    @Test
    void givenTransactionsBetweenSleeps_whenMaintainedBeforeEach_thenNoDatabaseOfTheServerKeepsAging()
            throws Exception {
        String age = "SELECT max(age(datfrozenxid)) FROM pg_database";
        write("""
                ALTER DATABASE app SET vacuum_freeze_table_age = 10000;
                CREATE TABLE never_changed WITH (autovacuum_enabled = off) AS SELECT repeat('x', 1000000) AS toasted;
                SET spg99.durable_unlogged_tables = off;
                CREATE UNLOGGED TABLE scratch (n int)""");
        for (int round = 0; round < Rounds.of(2, 50); round++) {
            // Each block with an exception handler takes a transaction ID when it writes.
            write("""
                    DO $$ BEGIN
                        FOR i IN 1..11000 LOOP
                            BEGIN INSERT INTO scratch VALUES (i); RAISE EXCEPTION 'undo';
                            EXCEPTION WHEN raise_exception THEN NULL; END;
                        END LOOP;
                    END $$""");
            assertTrue(Integer.parseInt(read(age)) > 11_000);

            maintain();

            assertTrue(Integer.parseInt(read(age)) < 100, read(age));
        }
    }

    @Test
    void givenEndlessMaintenance_whenAClientReturns_thenItGetsItsLock() throws Exception {
        write(ENDLESS_ANALYZE);
        generation.actor.tell(GenerationCommand.Maintain.INSTANCE);
        awaitStall();

        generation.actor.tell(GenerationCommand.EndMaintenance.INSTANCE);

        write("SET lock_timeout = '30s'; ALTER TABLE stalls ADD COLUMN note text");
        generation.await(GenerationEvent.Maintained.class);
    }

    @Test
    void givenEndlessMaintenance_whenItIsPartOfAStop_thenTheStopIsCleanAndSmallerTablesAreDone() throws Exception {
        write(ENDLESS_ANALYZE + "; ANALYZE stalls; UPDATE stalls SET n = -n");
        write("CREATE TABLE small AS SELECT generate_series(1, 100) AS n");

        generation.actor.tell(GenerationCommand.MaintainAtStop.INSTANCE);
        assertTrue(generation.stop().orderly());

        generation = database.start(3);
        writer = generation.configured().writer();
        assertEquals("100", read("SELECT reltuples FROM pg_class WHERE relname = 'small'"));
    }

    @Test
    void givenATemporaryTableThatOutlivedItsServer_whenTheNextGenerationStops_thenItIsDropped() throws Exception {
        String temporary = "SELECT count(*) FROM pg_class WHERE relpersistence = 't'";
        try (Connection client = database.connect(writer)) {
            run(client, "CREATE TEMP TABLE work (id serial PRIMARY KEY, body text)");
            generation.actor.tell(GenerationCommand.PrepareHandOver.INSTANCE);
            generation.await(GenerationEvent.HandOverPrepared.class);
            generation.actor.tell(GenerationCommand.HandOver.INSTANCE);
            generation.await(GenerationEvent.Ended.class);
        }
        generation.advance();
        generation = database.start(3);
        writer = generation.configured().writer();
        assertEquals("5", read(temporary));

        generation.stop();

        generation = database.start(4);
        writer = generation.configured().writer();
        assertEquals("0", read(temporary));
    }

    private void maintain() {
        generation.actor.tell(GenerationCommand.Maintain.INSTANCE);
        generation.await(GenerationEvent.Maintained.class);
    }

    private void awaitStall() {
        await().until(() -> read("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'")
                .equals("1"));
    }

    /** Returns when the statistics have the changes. */
    private void write(String sql) throws SQLException {
        try (Connection client = database.connect(writer)) {
            run(client, sql);
            run(client, "SELECT pg_stat_force_next_flush()");
        }
    }

    private String read(String sql) throws SQLException {
        try (Connection client = database.connect(writer)) {
            return ask(client, sql);
        }
    }
}
