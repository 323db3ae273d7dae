package io.spg99.compute.generation;

import static io.spg99.compute.testing.TestClients.ask;
import static io.spg99.compute.testing.TestClients.run;
import static io.spg99.testrules.WaitLimits.HANG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.spg99.compute.slot.SlotReport;
import io.spg99.compute.testing.TestClients;
import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.safekeeper.WriterAddress;
import io.spg99.testrules.AlsoOnPostgres18;
import io.spg99.testrules.Slow;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.FishingOutcomes;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** What a server with logical replication allows and refuses by itself, without the Gateway's checks. */
@AlsoOnPostgres18
@Slow.Sql
class SlotRightsTest {

    @AutoClose("shutdownTestKit")
    private static final ActorTestKit KIT =
            ActorTestKit.create(ConfigFactory.parseString("spg99.compute.slots.max-age = 500")
                    .withFallback(ConfigFactory.load("application-test")));

    private static final String SLOTS =
            "SELECT string_agg(slot_name, ' ' ORDER BY slot_name) FROM pg_replication_slots";

    private final TestDatabase database;
    private TestDatabase.Run generation;
    private WriterAddress writer;

    SlotRightsTest() throws Exception {
        database = new TestDatabase(KIT);
        database.logical = true;
        generation = database.start(2);
        writer = generation.configured().writer();
    }

    @AfterEach
    void stop() throws InterruptedException {
        generation.actor.tell(GenerationCommand.Stop.INSTANCE);
        generation.await(GenerationEvent.Ended.class);
        generation.advance();
    }

    @Test
    void givenTheOwner_whenItUsesPhysicalReplicationOtherPluginsOrThePlatformsSlots_thenItIsRefused() throws Exception {
        try (Connection consumer = consumer(database.role)) {
            run(consumer, "IDENTIFY_SYSTEM");
            run(consumer, "CREATE_REPLICATION_SLOT own LOGICAL pgoutput");
            for (String command : List.of(
                    "BASE_BACKUP",
                    "UPLOAD_MANIFEST",
                    "TIMELINE_HISTORY 2",
                    "START_REPLICATION 0/0",
                    "START_REPLICATION SLOT spg99_quorum LOGICAL 0/0",
                    "READ_REPLICATION_SLOT spg99_quorum",
                    "CREATE_REPLICATION_SLOT s PHYSICAL",
                    "CREATE_REPLICATION_SLOT spg99_s LOGICAL pgoutput",
                    "CREATE_REPLICATION_SLOT s LOGICAL \"$libdir/pgoutput\"",
                    "DROP_REPLICATION_SLOT SPG99_KEEPER",
                    "CREATE_REPLICATION_SLOT sk3 LOGICAL pgoutput",
                    "SELECT pg_create_logical_replication_slot('sk1_other', 'pgoutput')",
                    "ALTER_REPLICATION_SLOT spg99_keeper (FAILOVER)",
                    "SELECT pg_create_physical_replication_slot('s')",
                    "SELECT pg_copy_physical_replication_slot('spg99_quorum', 's')",
                    "SELECT pg_create_logical_replication_slot('s', 'wal2json')",
                    "SELECT pg_copy_logical_replication_slot('own', 'spg99_s')",
                    "SELECT pg_copy_logical_replication_slot('own', 's', false, '$libdir/pgoutput')",
                    "SELECT pg_replication_slot_advance('spg99_quorum', pg_current_wal_lsn())",
                    "SELECT pg_drop_replication_slot('spg99_keeper')",
                    "SET log_replication_commands = off")) {
                assertFails("42501", command, () -> run(consumer, command));
            }
            run(consumer, "SET default_transaction_read_only = on");
            assertFails("25006", "read-only", () -> run(consumer, "SELECT pg_drop_replication_slot('own')"));
            assertEquals("own spg99_keeper spg99_quorum", ask(consumer, SLOTS));
        }
    }

    @Test
    void givenAForgottenSlot_whenTheOwnerDropsAllInactiveSlots_thenThePlatformsSlotsStay() throws Exception {
        try (Connection owner = database.connect(writer)) {
            for (String unused : List.of("NOT active", "active_pid IS NULL", "inactive_since IS NOT NULL")) {
                run(owner, "SELECT pg_create_logical_replication_slot('forgotten', 'pgoutput')");

                run(owner, "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE " + unused);

                assertEquals("spg99_keeper spg99_quorum", ask(owner, SLOTS), unused);
            }
            assertEquals("f", ask(owner, "SELECT bool_or(pg_terminate_backend(active_pid)) FROM pg_replication_slots"));
        }
    }

    @Test
    void givenASlotThatPassesItsLimitAtOnce_thenItHasAWarningBeforeItIsDropped() throws Exception {
        try (Connection owner = database.connect(writer)) {
            run(owner, "SELECT pg_create_logical_replication_slot('forgotten', 'pgoutput')");
            run(owner, "CREATE TABLE t ()");
            run(
                    owner,
                    "DO $$BEGIN FOR n IN 1..600 LOOP BEGIN INSERT INTO t DEFAULT VALUES; EXCEPTION WHEN OTHERS THEN END; END LOOP; END$$");
            // Each new slot makes the agent look at all of them.
            run(owner, "SELECT pg_create_logical_replication_slot('second', 'pgoutput')");
            run(owner, "SELECT pg_create_logical_replication_slot('third', 'pgoutput')");
        }

        List<GenerationEvent> events = generation.owner.fishForMessage(
                HANG,
                event -> !(event instanceof GenerationEvent.Slots slots)
                        ? FishingOutcomes.continueAndIgnore()
                        : slots.report().dropped().containsKey("forgotten")
                                ? FishingOutcomes.complete()
                                : FishingOutcomes.continueAndCollect());

        SlotReport.Slot before = ((GenerationEvent.Slots) events.get(events.size() - 2))
                .report()
                .slots()
                .getFirst();
        assertEquals("forgotten", before.name());
        assertTrue(SlotReport.Usage.isAtRisk(before.usage()), before::toString);
    }

    /** No report has such a slot, but it keeps WAL like any other. */
    @Test
    void givenASlotWhoseCreationWaitsForATransaction_thenItIsDroppedAtItsLimit() throws Exception {
        try (Connection owner = database.connect(writer);
                Connection open = database.connect(writer);
                Connection consumer = consumer(database.role)) {
            run(open, "BEGIN; SELECT txid_current()");
            Thread.startVirtualThread(new FutureTask<>(
                    () -> ask(consumer, "SELECT pg_create_logical_replication_slot('unfinished', 'pgoutput')")));
            Awaitility.await("the slot exists").until(() -> ask(owner, SLOTS).contains("unfinished"));

            run(owner, "DO 'BEGIN FOR i IN 1..600 LOOP PERFORM txid_current(); COMMIT; END LOOP; END'");

            Awaitility.await("the slot is dropped")
                    .until(() -> !ask(owner, SLOTS).contains("unfinished"));
        }
    }

    /** The agent's ANALYZE has the identities of autovacuum: the superuser's login, and the owner as current user. */
    @Test
    void givenAnExpressionThatDropsTheKeeper_whenThePlatformAnalyzes_thenItIsRefused() throws Exception {
        try (Connection owner = database.connect(writer);
                Connection agent = AgentSession.open(writer.socket().orElseThrow(), database.name, "", HANG)) {
            run(owner, """
                    CREATE FUNCTION drops(int) RETURNS text IMMUTABLE LANGUAGE plpgsql
                        AS $$ BEGIN RETURN pg_drop_replication_slot('spg99_keeper')::text; END $$;
                    CREATE TABLE t AS SELECT 1 AS n; CREATE STATISTICS s ON (drops(n)) FROM t""");

            assertFails("42501", "ANALYZE", () -> run(agent, "ANALYZE public.t"));

            assertEquals("spg99_keeper spg99_quorum", ask(owner, SLOTS));
        }
    }

    @Test
    void givenTheOwner_thenItPublishesEverything_andDecidesWhoMayConsume() throws Exception {
        try (Connection owner = database.connect(writer)) {
            run(owner, """
                    CREATE SCHEMA other; CREATE TABLE other.t (n int); CREATE ROLE reader LOGIN REPLICATION;
                    CREATE PUBLICATION everything FOR ALL TABLES; CREATE PUBLICATION parts FOR TABLES IN SCHEMA public;
                    ALTER PUBLICATION parts ADD TABLES IN SCHEMA other; GRANT CREATE ON DATABASE app TO reader""");
            assertEquals("2", ask(owner, "SELECT count(*) FROM pg_publication_tables"));
            run(owner, "DROP PUBLICATION everything, parts");
            String mixed = "CREATE PUBLICATION p FOR TABLES IN SCHEMA public, TABLE other.t WHERE (n > 0)";
            assertFails("42501", mixed, () -> run(owner, mixed));
            try (Connection reader = consumer("reader")) {
                run(reader, "CREATE_REPLICATION_SLOT s TEMPORARY LOGICAL pgoutput");
                assertFails("42501", "not the owner", () -> run(reader, "CREATE PUBLICATION p FOR ALL TABLES"));
            }
            run(owner, "ALTER ROLE reader NOREPLICATION");
            assertFails("42501", "no attribute", () -> consumer("reader"));
        }
    }

    /** A subscriber needs each table that is listed, and each one that a change names. */
    @Test
    void givenAPublicationOfAllTables_thenConsumersGetOnlyThoseTablesThatTheRealPgCronHas() throws Exception {
        String listed = "SELECT string_agg(tablename, ' ' ORDER BY tablename) FROM pg_publication_tables";
        String sent = """
                SELECT string_agg(DISTINCT (regexp_match(encode(data, 'escape'), 'job[a-z_]*'))[1], ' ')
                FROM pg_logical_slot_get_binary_changes('s', NULL, NULL, 'proto_version', '2',
                    'publication_names', 'everything', 'streaming', 'on')""";
        try (Connection owner = database.connect(writer)) {
            run(owner, "CREATE PUBLICATION everything FOR ALL TABLES");
            run(owner, "SELECT pg_create_logical_replication_slot('s', 'pgoutput')");
            run(owner, "CREATE SCHEMA cron; CREATE TABLE cron.job_plan AS SELECT 1");
            assertEquals("job_plan", ask(owner, listed), "this table is the user's own");
            assertEquals("job_plan", ask(owner, sent));
            run(owner, "DROP SCHEMA cron CASCADE");
            // The first parameter keeps commits from waiting for the catalog. The second one streams a large
            // transaction.
            run(owner, "SET spg99.job_scheduler = on; SET logical_decoding_work_mem = '64kB'");
            createCron(owner);

            for (int jobs : List.of(1, 500)) {
                run(owner, "SELECT cron.schedule('1 second', 'SELECT') FROM generate_series(1, " + jobs + ")");
                run(owner, "SELECT cron.plan_jobs(now(), now()); TRUNCATE cron.job_change, cron.job_run_details");
                assertEquals("job job_run_details", ask(owner, sent));
            }
            assertEquals("job job_run_details", ask(owner, listed));
        }
    }

    @Test
    void givenSixteenConsumersAndSlots_thenTheNextIsRefused() throws Exception {
        List<Connection> consumers = new ArrayList<>();
        while (consumers.size() < 16) {
            consumers.add(consumer(database.role));
            run(consumers.getLast(), "CREATE_REPLICATION_SLOT s" + consumers.size() + " TEMPORARY LOGICAL pgoutput");
        }
        assertFails("53300", "one more", () -> consumer(database.role));
        assertFails(
                "54000", "one more slot", () -> run(consumers.getLast(), "CREATE_REPLICATION_SLOT s LOGICAL pgoutput"));
        run(consumers.getFirst(), """
                DO $$ BEGIN FOR i IN 1..4 LOOP
                    BEGIN PERFORM pg_create_logical_replication_slot('more' || i, 'pgoutput', true);
                    EXCEPTION WHEN program_limit_exceeded THEN NULL; END;
                END LOOP; END $$""");
        assertEquals("16", ask(consumers.getFirst(), "SELECT count(plugin) FROM pg_replication_slots"));
        for (Connection consumer : consumers) {
            consumer.close();
        }
    }

    @Test
    void givenSlots_thenTheNextWriterHasTheirOptions_andDropsOneThatHoldsVacuumBack() throws Exception {
        String states = "SELECT (plugin, database, two_phase, failover, restart_lsn, confirmed_flush_lsn, catalog_xmin)"
                + " FROM pg_replication_slots WHERE slot_name = 'old'";
        String before;
        try (Connection consumer = consumer(database.role)) {
            run(consumer, "CREATE_REPLICATION_SLOT old LOGICAL test_decoding (TWO_PHASE)");
            run(consumer, "ALTER_REPLICATION_SLOT old (FAILOVER)");
            run(consumer, "CREATE TABLE t (n int); INSERT INTO t VALUES (1)");
            run(consumer, "SELECT pg_replication_slot_advance('old', pg_current_wal_lsn())");
            run(consumer, "BEGIN; INSERT INTO t VALUES (2); PREPARE TRANSACTION 'open'");
            before = ask(consumer, states);
        }
        generation.stop();
        generation = database.start(3);
        writer = generation.configured().writer();

        try (Connection owner = database.connect(writer)) {
            assertEquals(before, ask(owner, states));
            run(owner, "COMMIT PREPARED 'open'");
            assertEquals(
                    "BEGIN|table public.t: INSERT: n[integer]:2|PREPARE TRANSACTION 'open'|COMMIT PREPARED 'open'",
                    ask(
                            owner,
                            "SELECT string_agg(data, '|') FROM pg_logical_slot_peek_changes('old', NULL, NULL,"
                                    + " 'include-xids', 'off', 'skip-empty-xacts', 'on')"));
            run(owner, "DO 'BEGIN FOR i IN 1..600 LOOP PERFORM txid_current(); COMMIT; END LOOP; END'");
            Awaitility.await("no slot holds vacuum back")
                    .until(() -> ask(owner, "SELECT count(catalog_xmin) FROM pg_replication_slots")
                            .equals("0"));
            assertEquals("spg99_keeper spg99_quorum", ask(owner, SLOTS));
        }
    }

    /** The statement waits until the catalog knows of the extension. */
    private void createCron(Connection owner) throws Exception {
        FutureTask<String> statement = new FutureTask<>(() -> {
            run(owner, "CREATE EXTENSION pg_cron");
            return "";
        });
        Thread.startVirtualThread(statement);
        GenerationEvent.Jobs report = assertInstanceOf(GenerationEvent.Jobs.class, TestDatabase.next(generation.owner));
        generation.actor.tell(new GenerationCommand.JobsSaved(report.number(), true));
        statement.get();
    }

    private Connection consumer(String role) throws SQLException {
        return TestClients.connectConsumer(writer, database.platform.gateway(), database.name, role);
    }

    private static void assertFails(String state, String what, Executable action) {
        SQLException failure = assertThrows(SQLException.class, action, what);
        assertEquals(state, failure.getSQLState(), what + ": " + failure);
    }
}
