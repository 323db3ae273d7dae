package io.spg99.tests.faults;

import static io.spg99.testrules.Waits.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.harness.WriterAgent;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.faults.support.FaultDatabase;
import io.spg99.tests.faults.support.FaultPlatform;
import io.spg99.tests.faults.support.LedgerConsumer;
import io.spg99.tests.faults.support.SharedPlatform;
import io.spg99.tests.ledger.Ledger;
import io.spg99.tests.support.FirstColumn;
import io.spg99.tests.support.SourceServer;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.postgresql.replication.LogSequenceNumber;
import org.postgresql.replication.PGReplicationStream;

/** Real consumers of logical replication, connected through the Gateway while parts of the platform fail. */
@Slow.Faults
@ExtendWith(SharedPlatform.class)
@ResourceLock(SharedPlatform.LOCK)
class ChangeStreamIT {

    private static final String ACTIVE =
            "SELECT count(*) FROM pg_replication_slots WHERE active AND plugin IS NOT NULL";
    private static final String INSERT = "INSERT INTO ledger VALUES (1, %d, 0, 0, 0)";

    private final FaultPlatform platform;
    private final FaultDatabase database;

    ChangeStreamIT(FaultPlatform platform) throws Exception {
        this.platform = platform;
        this.database = platform.createDatabase();
        database.stop();
        change("{\"logical_replication\":true}");
        new Ledger(database.url(), database.user(), database.password()).createTable();
        database.awaitReadyAfter(0);
    }

    @Test
    @Ci
    void givenFourConsumers_whenTheWriterSleepsCrashesAndHandsOver_thenEachHasExactlyTheRowsOfTheDatabase(
            @TempDir Path directory) throws Exception {
        createSlots("program", "driver");
        database.execute("CREATE PUBLICATION everything FOR ALL TABLES");
        try (LedgerConsumer debezium = LedgerConsumer.debezium(database, directory.resolve("offsets"));
                LedgerConsumer program = LedgerConsumer.recvlogical(database, "program");
                LedgerConsumer driver = LedgerConsumer.pgjdbc(database, "driver");
                SourceServer stock = SourceServer.start(17, "wal_retrieve_retry_interval=200");
                Connection subscriber = stock.connect("postgres");
                Ledger ledger = new Ledger(database.url(), database.user(), database.password())) {
            ledger.thinking(Duration.ofMillis(30)).start(4);
            stock.execute("postgres", """
                    CREATE TABLE ledger (client int, sequence int, source int, target int, amount bigint, note text);
                    CREATE TABLE account (id int PRIMARY KEY, balance bigint)""");
            stock.execute(
                    "postgres", "CREATE SUBSCRIPTION stock CONNECTION '" + database.dsn() + "' PUBLICATION everything");
            List<LedgerConsumer> consumers = List.of(debezium, program, driver);
            Callable<?> work = () -> {
                changeSchema(ledger);
                return awaitDelivery(consumers, subscriber);
            };

            work.call();
            for (int round = 0; round < Rounds.of(1, 6); round++) {
                long generation = database.generation();
                platform.dev().api().post(database.path() + "/stop", "");
                database.awaitReadyAfter(generation);
                work.call();
                killWriter();
                work.call();
                String profile = round % 2 == 0 ? "L2" : "L1";
                database.scale(profile);
                database.awaitProfile(profile);
                work.call();
                platform.kill("sk1");
                changeSchema(ledger);
                killWriter();
                platform.startSafekeepers();
                work.call();
            }

            ledger.stop();
            ledger.verify();
            Set<String> rows = awaitDelivery(consumers, subscriber);
            for (LedgerConsumer consumer : consumers) {
                assertEquals(Set.of(), without(consumer.rows(), rows), "rows that only " + consumer + " has");
            }
            assertEquals(
                    rows.size(),
                    FirstColumn.strings(subscriber, LedgerConsumer.ROWS).size());
            try (Connection source = database.connect()) {
                String balances = "SELECT balance FROM account ORDER BY id";
                assertEquals(FirstColumn.strings(source, balances), FirstColumn.strings(subscriber, balances));
            }
        }
    }

    /** The checkpoint lets the slots move, so that they restart while transactions are running. */
    private void changeSchema(Ledger ledger) throws Exception {
        ledger.awaitProgress(20);
        database.execute("ALTER TABLE ledger ADD note text DEFAULT 'new'");
        database.agent().checkpoint();
        ledger.awaitProgress(20);
        database.execute("ALTER TABLE ledger DROP note", "VACUUM pg_attribute");
    }

    /** Waits until every consumer has the rows that the database has now, and returns those. */
    private Set<String> awaitDelivery(List<LedgerConsumer> consumers, Connection subscriber) throws SQLException {
        try (Connection source = database.connect()) {
            Set<String> rows = Set.copyOf(FirstColumn.strings(source, LedgerConsumer.ROWS));
            Awaitility.await().atMost(WaitLimits.HANG).untilAsserted(() -> {
                for (LedgerConsumer consumer : consumers) {
                    assertEquals(Set.of(), without(rows, consumer.rows()), "rows that " + consumer + " lacks");
                }
                Set<String> applied = Set.copyOf(FirstColumn.strings(subscriber, LedgerConsumer.ROWS));
                assertEquals(Set.of(), without(rows, applied), "rows that the subscriber lacks");
            });
            return rows;
        }
    }

    private static Set<String> without(Set<String> all, Set<String> some) {
        Set<String> rest = new HashSet<>(all);
        rest.removeAll(some);
        return rest;
    }

    @Test
    void givenTwoStoppedSafekeepers_thenNoConsumerSeesOrAcknowledgesTheWaitingCommit() throws Exception {
        createSlots("driver", "eager", "queried", "dropped");
        WriterAgent agent = database.agent();
        try (LedgerConsumer consumer = LedgerConsumer.pgjdbc(database, "driver");
                Connection eager = LedgerConsumer.connect(database);
                Statement naming = eager.createStatement();
                Connection reader = database.connect()) {
            database.execute(INSERT.formatted(1));
            await("the first row", () -> consumer.rows().equals(Set.of("1 1 0")));
            platform.safekeeper("sk1").freeze();
            platform.safekeeper("sk2").freeze();

            FutureTask<?> commit = inBackground(INSERT.formatted(2));
            String waiting = FaultDatabase.WAITING + " AND query LIKE 'INSERT INTO ledger%'";
            await("the commit waits", () -> agent.number(waiting) == 1);
            long written = agent.number("SELECT pg_current_wal_lsn() - '0/0'");
            FutureTask<?> drop = inBackground("SELECT pg_drop_replication_slot('dropped')");

            naming.execute("SET application_name = 'SK1'");
            assertEquals(
                    "42501",
                    assertThrows(SQLException.class, () -> LedgerConsumer.stream(eager, "eager"))
                            .getSQLState());
            naming.execute("SET application_name = '*'");
            PGReplicationStream stream = LedgerConsumer.stream(eager, "eager");
            stream.setFlushedLSN(LogSequenceNumber.valueOf(written));
            String confirmed = "SELECT confirmed_flush_lsn - '0/0' FROM pg_replication_slots WHERE slot_name = 'eager'";
            await("the waiting sender still reads its consumer's messages", () -> {
                stream.forceUpdateStatus();
                return agent.number(confirmed) == written;
            });
            FirstColumn.strings(reader, "SELECT set_config('statement_timeout', '1s', false)");
            String peek = "SELECT data FROM pg_logical_slot_peek_changes('queried', NULL, NULL)";
            assertEquals(
                    "57014",
                    assertThrows(SQLException.class, () -> FirstColumn.strings(reader, peek))
                            .getSQLState());

            assertEquals(Set.of("1 1 0"), consumer.rows());
            assertTrue(agent.number("SELECT max(sent_lsn) - '0/0' FROM pg_stat_replication WHERE sync_priority = 0")
                    < written);
            assertFalse(commit.isDone());
            assertFalse(drop.isDone());

            platform.safekeeper("sk1").thaw();
            platform.safekeeper("sk2").thaw();
            commit.get();
            drop.get();
            await("the second row", () -> consumer.rows().equals(Set.of("1 1 0", "1 2 0")));
        }
    }

    @Test
    void givenAFrozenConsumer_thenCommitsAndAStopGoOn_andOnlyAConnectedConsumerKeepsTheDatabaseAwake()
            throws Exception {
        createSlots("driver");
        WriterAgent agent = database.agent();
        try (Connection frozen = LedgerConsumer.connect(database)) {
            LedgerConsumer.stream(frozen, "driver");
            // These rows are small in the WAL, and together larger than all buffers on the way to the consumer.
            database.execute("CREATE TABLE filler AS SELECT repeat('x', 100000) FROM generate_series(1, 300)");
            String blocked = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'WalSenderWriteData'";
            await("the sender is blocked", () -> agent.number(blocked) == 1);

            database.execute(INSERT.formatted(1));

            assertEquals(1, agent.number(ACTIVE), "the commit has not waited for the consumer's timeout");
            int logged = platform.log().length();
            database.stop();
            await("a clean shutdown", () -> platform.log().indexOf("generation ended: orderly=true", logged) >= 0);
            frozen.abort(Runnable::run);
        }
        try (LedgerConsumer consumer = LedgerConsumer.pgjdbc(database, "driver")) {
            await("the consumer wakes the database", () -> consumer.rows().equals(Set.of("1 1 0")));
            long generation = database.generation();
            change("{\"idle_timeout\":\"1s\"}");
            Awaitility.await()
                    .during(Duration.ofSeconds(3))
                    .atMost(WaitLimits.HANG)
                    .until(() -> database.describe().path("state").asText().equals("ready"));
            assertEquals(generation, database.generation());
        }
        database.await(json -> json.path("state").asText().equals("stopped"));
    }

    @Test
    void givenARoleWithReplication_whenItLogsIn_thenItCanCreateASlot() throws Exception {
        database.execute("CREATE ROLE feeder LOGIN REPLICATION PASSWORD 'its-own-password'");
        FaultDatabase asRole = new FaultDatabase(
                platform,
                database.tenant(),
                database.name(),
                database.id(),
                database.timeline(),
                "feeder." + database.user(),
                "its-own-password");

        try (Connection connection = LedgerConsumer.connect(asRole);
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE_REPLICATION_SLOT own LOGICAL test_decoding");
        }

        assertEquals(1, asRole.number("SELECT count(*) FROM pg_replication_slots WHERE slot_name = 'own'"));
    }

    private void change(String settings) {
        assertEquals(
                200,
                platform.dev().api().call("PATCH", database.path(), settings).status());
    }

    private void createSlots(String... names) throws SQLException {
        try (Connection connection = LedgerConsumer.connect(database);
                Statement statement = connection.createStatement()) {
            for (String name : names) {
                statement.execute("CREATE_REPLICATION_SLOT " + name + " LOGICAL test_decoding");
            }
        }
    }

    /** The former writer of a handoff may still be running, so this asks the current one for its process. */
    private void killWriter() throws Exception {
        long generation = database.generation();
        long postmaster = database.agent().number("SELECT split_part(pg_read_file('postmaster.pid'), E'\\n', 1)::int");
        ProcessHandle.of(postmaster).orElseThrow().destroyForcibly();
        database.awaitReadyAfter(generation);
    }

    private FutureTask<?> inBackground(String sql) {
        FutureTask<String> task = new FutureTask<>(() -> {
            database.execute(sql);
            return sql;
        });
        Thread.ofVirtual().start(task);
        return task;
    }
}
