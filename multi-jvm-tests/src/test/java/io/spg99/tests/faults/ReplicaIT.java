package io.spg99.tests.faults;

import static io.spg99.tests.faults.support.ReadSession.eventually;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.base.file.FileTree;
import io.spg99.base.thread.Blocking;
import io.spg99.harness.DevProcess;
import io.spg99.harness.GenerationNodeProcess;
import io.spg99.harness.PostgresProcesses;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.process.ProcessSignal;
import io.spg99.harness.process.Program;
import io.spg99.postgres.Programs;
import io.spg99.postgres.wal.Lsn;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.faults.support.BalanceReader;
import io.spg99.tests.faults.support.FaultDatabase;
import io.spg99.tests.faults.support.FaultPlatform;
import io.spg99.tests.faults.support.ReadSession;
import io.spg99.tests.faults.support.ReadSession.Server;
import io.spg99.tests.faults.support.SharedPlatform;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Read replicas from end to end, while the writer, the Safekeepers and the replicas themselves fail. */
@Slow.Faults
@ExtendWith(SharedPlatform.class)
@ResourceLock(SharedPlatform.LOCK)
class ReplicaIT {

    private static final String SNAPSHOT = "(spg99.agent_status() ->> 'snapshot_lsn')::bigint";
    private static final String REPLAYED = "(pg_last_wal_replay_lsn() - '0/0')";
    private static final String WRITTEN = "SELECT pg_current_wal_lsn() - '0/0'";

    private final FaultPlatform platform;
    private final FaultDatabase database;

    ReplicaIT(FaultPlatform platform) throws Exception {
        this.platform = platform;
        this.database = platform.createDatabase();
        change("{\"replicas\":1}");
    }

    private void change(String settings) {
        ApiClient.Answer answer = platform.dev().api().call("PATCH", database.path(), settings);
        assertEquals(200, answer.status(), answer.body()::toString);
    }

    /** Makes a snapshot due, and returns a position that it will be beyond. */
    private long causeSnapshot() throws Exception {
        long written = database.number(WRITTEN);
        database.await(json -> json.path("state").asText().equals("ready"));
        database.agent().checkpoint();
        database.agent().number("SELECT pg_logical_emit_message(true, 'filler', repeat('x', 9 << 20)) - '0/0'");
        return written;
    }

    private void awaitNewSnapshot() throws Exception {
        long before = causeSnapshot();
        eventually("a new snapshot").until(() -> database.number("SELECT " + SNAPSHOT) > before);
    }

    private Server awaitReplica() throws SQLException {
        long generation = database.generation();
        try (ReadSession session = new ReadSession(database)) {
            return session.awaitReplica(server -> server.generation() == generation);
        }
    }

    private static void awaitRemoved(Server server) {
        eventually("the end of " + server)
                .until(() -> !Files.exists(server.directory())
                        && PostgresProcesses.workingIn(server.directory()).isEmpty());
    }

    private void killWriter() {
        long generation = database.generation();
        assertTrue(ProcessHandle.of(database.postmaster()).orElseThrow().destroyForcibly());
        database.awaitReadyAfter(generation);
    }

    @Test
    void givenPgbench_whenTheWriterCrashesIsHandedOffAndIsRestored_thenReplicasSeeEqualBalances() throws Throwable {
        assumeTrue(Program.succeeds("pgbench", "--version"), "pgbench is not installed");
        Programs.run(
                List.of("pgbench", "--initialize", "--quiet", database.dsn()), System.getenv(), "", WaitLimits.HANG);
        database.amcheck();
        try (BalanceReader reader = new BalanceReader(database)) {
            underPgbench(reader, this::killWriter);
            database.execute("CREATE TABLE before_the_moment ()");
            Lsn moment = new Lsn(database.number(WRITTEN));
            database.execute("CREATE TABLE after_the_moment ()");

            underPgbench(reader, () -> {
                database.scale("L2");
                database.awaitProfile("L2");
            });
            underPgbench(reader, () -> database.restore(moment));

            try (ReadSession session = new ReadSession(database)) {
                assertEquals(1, session.number("SELECT count(*) FROM pg_class WHERE relname LIKE '%_the_moment'"));
            }
            underPgbench(reader, database::amcheck);
        }
    }

    @Test
    void givenManySubtransactions_whenAReplicaStarts_thenTheRecordSaysWhyItWaitsUntilTheyHaveEnded() throws Exception {
        database.execute("CREATE TABLE item (id int PRIMARY KEY)", "BEGIN", """
                DO $$ BEGIN
                  FOR i IN 1..100 LOOP
                    BEGIN INSERT INTO item VALUES (i); EXCEPTION WHEN unique_violation THEN NULL; END;
                  END LOOP;
                END $$""", "PREPARE TRANSACTION 'batch'");
        awaitNewSnapshot();

        try (ReadSession session = new ReadSession(database)) {
            eventually("the cause")
                    .until(() -> session.number("SELECT count(*) FROM item WHERE NOT pg_is_in_recovery()") == 0
                            && database.describe().path("last_error").asText().contains("64 subtransactions"));

            database.execute("COMMIT PREPARED 'batch'");
            database.agent().checkpoint();

            session.await("pg_is_in_recovery() AND (SELECT count(*) FROM item) = 100");
            database.await(view -> !view.hasNonNull("last_error"));
        }
    }

    /** Lets the replica replay a vacuum and switch to a new snapshot, checks it, and then runs {@code last}. */
    private void underPgbench(BalanceReader reader, Executable last) throws Throwable {
        String transfers = "SELECT count(*) FROM pgbench_history";
        long before = database.number(transfers);
        Process pgbench = new ProcessBuilder(
                        "pgbench", "--no-vacuum", "--client=4", "--rate=200", "--time=900", database.dsn())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
        try (ReadSession session = new ReadSession(database)) {
            Server server = awaitReplica();
            eventually("pgbench's transfers").until(() -> database.number(transfers) > before + Rounds.of(100, 5000));
            database.execute("VACUUM pgbench_accounts, pgbench_tellers, pgbench_branches, pgbench_history");
            session.await("pg_is_in_recovery() AND " + SNAPSHOT + " > " + causeSnapshot());
            reader.awaitProgress(server.generation(), Rounds.of(5, 200));
            amcheck(server);
            last.execute();
        } finally {
            pgbench.destroyForcibly().waitFor();
        }
    }

    /** Autovacuum can hold a lock at the moment at which replay stops for the check. */
    private void amcheck(Server server) throws SQLException {
        try (Connection agent = server.connect(database.name())) {
            eventually("a complete check")
                    .ignoreExceptionsMatching(
                            e -> e instanceof SQLException failure && "55P03".equals(failure.getSQLState()))
                    .until(() -> {
                        FaultDatabase.amcheck(agent);
                        return true;
                    });
        }
    }

    @Test
    void givenALongReport_whenTheWriterVacuumsMakesASnapshotAndCrashes_thenTheReportKeepsItsRows() throws Exception {
        database.execute(
                "CREATE TABLE hot AS SELECT 1 AS n",
                "CREATE TABLE cold WITH (autovacuum_enabled = off) AS SELECT 1 AS n FROM generate_series(1, 50000)",
                "VACUUM ANALYZE hot, cold");
        awaitNewSnapshot();
        try (ReadSession report = new ReadSession(database);
                ReadSession other = new ReadSession(database)) {
            Server server = report.begin("REPEATABLE READ");
            Path cold = server.directory()
                    .resolve("base/%d/%d"
                            .formatted(
                                    database.number("SELECT oid FROM pg_database WHERE datname = current_database()"),
                                    database.number("SELECT pg_relation_filenode('cold')")));
            assertFalse(Files.exists(cold), "the replica has copied a table");
            assertEquals(
                    15 * 60,
                    report.number("SELECT extract(epoch FROM current_setting('max_standby_archive_delay')::interval)"));

            // Replay stops at this vacuum. The replica has not read the cold table, and the snapshot has other rows.
            eventually("replay waits for the report").until(() -> {
                database.execute("UPDATE hot SET n = n + 1", "VACUUM hot");
                report.execute("SELECT pg_stat_clear_snapshot()");
                return report.number(
                                "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'RecoveryConflictSnapshot'")
                        == 1;
            });
            database.execute("UPDATE cold SET n = 2", "VACUUM cold");
            awaitNewSnapshot();
            database.await(json -> json.path("replica_lag_seconds").asDouble() > 5);
            other.await("NOT pg_is_in_recovery()");
            assertEquals(100_000, other.number("SELECT sum(n) FROM cold"));

            killWriter();
            assertNotEquals(server, awaitReplica());

            assertEquals(1, report.number("SELECT (" + SNAPSHOT + " <= " + REPLAYED + ")::int"));
            assertEquals(1, report.number("SELECT n FROM hot"));
            assertEquals(50_000, report.number("SELECT sum(n) FROM cold"));
            assertTrue(Files.exists(cold));
            report.execute("COMMIT");
            awaitRemoved(server);
            assertEquals(100_000, report.number("SELECT sum(n) FROM cold"));
        }
    }

    @Test
    void givenATransactionOnAReplica_whenTheWriterIsReplacedTwice_thenItSeesTheCommitsOfTheNewWriters()
            throws Exception {
        database.execute("CREATE TABLE counted (n int)");
        try (ReadSession session = new ReadSession(database)) {
            session.begin("READ COMMITTED");

            killWriter();
            database.execute("INSERT INTO counted VALUES (1)");
            session.await("SELECT count(*) = 1 FROM counted");

            // The next writer has other settings, of which a hot standby must have at least as much.
            long generation = database.generation();
            change("{\"logical_replication\":true}");
            database.awaitReadyAfter(generation);
            database.execute("INSERT INTO counted VALUES (2)");
            session.await("SELECT count(*) = 2 FROM counted");
            assertTrue(awaitReplica().generation() > generation);
        }
    }

    @Test
    void givenTwoStoppedSafekeepers_whenACommitWaits_thenNoReplicaSeesIt() throws Exception {
        database.execute("CREATE TABLE waiting (n int)");
        database.awaitAllFollow();
        try (ReadSession session = new ReadSession(database);
                Connection writer = database.connect();
                Statement insert = writer.createStatement()) {
            session.begin("READ COMMITTED");
            // The replica streams from the first Safekeeper, which gets the commit.
            platform.safekeeper("sk2").freeze();
            platform.safekeeper("sk3").freeze();
            CompletableFuture<Long> commit = Blocking.run(
                    task -> Thread.ofPlatform().daemon().start(task),
                    () -> insert.executeLargeUpdate("INSERT INTO waiting VALUES (1)"));
            eventually("the commit waits").until(() -> database.agent().number(FaultDatabase.WAITING) == 1);
            database.awaitFollows("sk1");

            eventually("the row stays invisible on the replica")
                    .during(Duration.ofSeconds(1))
                    .until(() ->
                            session.number("SELECT (pg_is_in_recovery() AND count(*) = 0)::int FROM waiting") == 1);
            assertFalse(commit.isDone());

            platform.safekeeper("sk2").thaw();
            platform.safekeeper("sk3").thaw();
            assertEquals(1, commit.get(WaitLimits.HANG_SECONDS, TimeUnit.SECONDS));
            session.await("SELECT pg_is_in_recovery() AND count(*) = 1 FROM waiting");
        }
    }

    @Test
    @Ci
    void givenAFrozenReplica_whenTheWriterCommits_thenNoCommitWaitsAndReadersUseTheWriter() throws Exception {
        database.execute("CREATE TABLE big (filler text)");
        Server server = awaitReplica();
        List<Long> processes = PostgresProcesses.workingIn(server.directory());
        signal(ProcessSignal.STOP, processes);
        try {
            // This is more WAL than any socket's buffer holds.
            database.execute("INSERT INTO big SELECT repeat(md5(g::text), 30) FROM generate_series(1, 10000) g");
            assertEquals(
                    0,
                    database.agent()
                            .number("SELECT count(*) FROM pg_stat_replication WHERE application_name !~ '^sk'"));
            database.await(json -> json.path("replica_lag_seconds").asDouble() > 5);

            try (ReadSession session = new ReadSession(database)) {
                assertEquals(10_000, session.number("SELECT count(*) FROM big"));
                assertEquals(
                        "25006",
                        assertThrows(SQLException.class, () -> session.execute("DELETE FROM big"))
                                .getSQLState());
            }
        } finally {
            signal(ProcessSignal.CONT, processes);
        }
        try (ReadSession session = new ReadSession(database)) {
            session.await("SELECT pg_is_in_recovery() AND count(*) = 10000 FROM big");
        }

        signal(ProcessSignal.KILL, PostgresProcesses.workingIn(server.directory()));
        awaitRemoved(server);
        assertNotEquals(server, awaitReplica());
    }

    private static void signal(ProcessSignal signal, List<Long> processes) throws IOException {
        for (long process : processes) {
            signal.send(process);
        }
    }

    @Test
    void givenBusyReaders_whenAnotherDatabaseIsInUse_thenTheRecordSaysThatTheReplicaIsHeldBack() throws Exception {
        FaultDatabase neighbour = platform.createDatabase();
        AtomicBoolean enough = new AtomicBoolean();
        awaitReplica();
        Callable<Void> reader = () -> {
            try (ReadSession session = new ReadSession(database)) {
                while (!enough.get()) {
                    session.execute("SELECT count(*) FROM (SELECT generate_series(1, 1000000)) s");
                }
            }
            return null;
        };
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            List<Future<Void>> readers = Stream.generate(() -> threads.submit(reader))
                    .limit(Math.min(2 * Runtime.getRuntime().availableProcessors(), 80))
                    .toList();
            try {
                eventually("the replica is held back").until(() -> {
                    neighbour.execute("SELECT 1");
                    return heldBack().startsWith("on a read replica, its sessions are limited to");
                });
            } finally {
                enough.set(true);
            }
            for (Future<Void> ended : readers) {
                ended.get();
            }
        }
        eventually("the end of the limit").until(() -> heldBack().isEmpty());
    }

    private String heldBack() {
        return platform.dev()
                .api()
                .get(database.path())
                .body()
                .path("held_back")
                .asText("");
    }

    @Test
    void givenASleepingDatabase_whenAReaderComesAndGoes_thenAReplicaStartsAndSleeps() throws Exception {
        database.execute("CREATE TABLE small AS SELECT 7 AS n");
        database.stop();
        try (ReadSession session = new ReadSession(database)) {
            assertEquals(7, session.number("SELECT n FROM small"));
            Server server = session.awaitReplica(any -> true);
            assertEquals(
                    "25006",
                    assertThrows(SQLException.class, () -> session.execute("DELETE FROM small"))
                            .getSQLState());
            database.await(json -> json.path("replicas_running").asInt() == 1);
            assertEquals(409, platform.dev().api().delete(database.path()).status());

            change("{\"idle_timeout\":\"1s\"}");
            awaitRemoved(server);
            database.await(json -> json.path("state").asText().equals("stopped")
                    && json.path("replica_lag_seconds").isNull());

            change("{\"idle_timeout\":\"never\"}");
            Server next = session.awaitReplica(any -> true);
            database.stop();
            awaitRemoved(next);
        }
    }

    @Test
    void givenPreparedTransactionsOfEarlierWriters_thenReplicasStartAndStopWithoutAWarning() throws Exception {
        String id = database.describe().path("id").asText();
        database.execute("CREATE TABLE prepared (n int)");
        for (int round = 0; round < 2; round++) {
            database.execute("BEGIN; INSERT INTO prepared VALUES (1); PREPARE TRANSACTION 'p" + round + "'");
            database.stop();
        }
        try (ReadSession session = new ReadSession(database)) {
            session.awaitReplica(any -> true);
        }
        // The candidate of a handoff is a hot standby too.
        database.scale("L2");
        database.awaitProfile("L2");
        Server server = awaitReplica();
        database.execute("COMMIT PREPARED 'p0'", "ROLLBACK PREPARED 'p1'");
        try (ReadSession session = new ReadSession(database)) {
            session.await("SELECT pg_is_in_recovery() AND count(*) = 1 FROM prepared");
        }
        database.stop();
        awaitRemoved(server);
        // The agent logs a failed removal after the files have gone, so this wake gives it the time.
        database.execute("DROP TABLE prepared");

        assertEquals(
                List.of(),
                platform.log()
                        .lines()
                        .filter(line -> line.contains(id) && line.matches(".*( WARN .*replica| startup .*FATAL).*"))
                        .toList());
    }

    @Test
    void givenNewDefaults_whenAReplicaHasReplayedThem_thenOnlyLaterLoginsHaveThem() throws Exception {
        String value = "SELECT setting::bigint FROM pg_settings WHERE name = 'work_mem' AND pg_is_in_recovery()";
        try (ReadSession open = new ReadSession(database)) {
            open.awaitReplica(any -> true);
            int kilobytes = 1000;
            for (String target : List.of("DATABASE \"" + database.name() + "\"", "ROLE CURRENT_USER")) {
                database.execute("ALTER " + target + " SET work_mem = " + ++kilobytes);
                open.await("SELECT count(*) = 1 AND pg_is_in_recovery() FROM pg_db_role_setting" + " WHERE 'work_mem="
                        + kilobytes + "' = ANY (setconfig)");

                try (ReadSession later = new ReadSession(database)) {
                    later.begin("READ COMMITTED");
                    assertEquals(kilobytes, later.number(value), target);
                }
                open.begin("READ COMMITTED");
                assertNotEquals(kilobytes, open.number(value), target);
                open.execute("COMMIT");
            }
        }
    }

    @Test
    void givenAnotherNode_whenAReplicaStarts_thenItRunsThereUntilThatNodeLeaves() throws Exception {
        database.execute("CREATE TABLE counted (n int)");
        Path other = DevProcess.temporaryDirectory();
        int log = platform.log().length();
        try (GenerationNodeProcess node = platform.startGenerationNode(other, List.of())) {
            eventually("the other node's host")
                    .until(() -> platform.log().indexOf("nodes that can run replicas: 2", log) >= 0);
            Server there = awaitReplica();
            assertTrue(there.directory().startsWith(other.resolve("postgres").toRealPath()), there::toString);
            database.execute("INSERT INTO counted VALUES (1)");
            try (ReadSession session = new ReadSession(database)) {
                session.await("SELECT pg_is_in_recovery() AND count(*) = 1 FROM counted");
            }

            node.stop();
            assertEquals(List.of(), PostgresProcesses.workingBelow(other));
            assertTrue(awaitReplica().directory().startsWith(platform.postgresDirectory()));
        } finally {
            FileTree.delete(other);
        }
    }
}
