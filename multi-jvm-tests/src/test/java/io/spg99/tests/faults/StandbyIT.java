package io.spg99.tests.faults;

import static io.spg99.tests.faults.support.ReadSession.eventually;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.spg99.harness.PostgresProcesses;
import io.spg99.harness.Standbys;
import io.spg99.harness.WriterAgent;
import io.spg99.harness.process.ProcessSignal;
import io.spg99.testrules.Ci;
import io.spg99.testrules.LongRunning;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.faults.support.FaultDatabase;
import io.spg99.tests.faults.support.FaultPlatform;
import io.spg99.tests.faults.support.ReadSession;
import io.spg99.tests.faults.support.SharedPlatform;
import io.spg99.tests.ledger.Ledger;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.ResourceLock;

/** A database's standby from end to end, on one machine. {@code StandbyFaultsIT} loses machines. */
@Slow.Faults
@ExtendWith(SharedPlatform.class)
@ResourceLock(SharedPlatform.LOCK)
class StandbyIT {

    private static final String RUNS = "SELECT count(*) FROM cron.job_run_details WHERE status = 'succeeded'";

    private final FaultPlatform platform;
    private final FaultDatabase database;
    private final Standbys standbys;

    StandbyIT(FaultPlatform platform) throws Exception {
        this.platform = platform;
        this.database = platform.createDatabase(
                ",\"standby\":true,\"logical_replication\":true,\"replicas\":1,\"shared_roles\":true");
        this.standbys = new Standbys(platform.dev().api(), database.tenant(), database.name(), WaitLimits.HANG);
    }

    @Test
    @Ci
    void givenClientsOfEveryKind_whenTheWriterCrashes_thenTheStandbyTakesOverAndAllButListenersGoOn() throws Exception {
        database.execute(
                "CREATE TABLE item (id serial)",
                "CREATE USER clerk PASSWORD 'first'",
                "CREATE EXTENSION pg_cron",
                "SELECT cron.schedule('tick', '1 second', 'SELECT')",
                "SELECT pg_create_logical_replication_slot('feed', 'test_decoding')");
        inMaintenanceDatabase("CREATE USER auditor PASSWORD 'first'");
        try (Ledger ledger = database.openLedger(4, 50);
                Connection idle = database.connect();
                Statement statement = idle.createStatement();
                ReadSession reader = new ReadSession(database)) {
            statement.execute("SET application_name = 'kept'");
            reader.awaitReplica(any -> true);
            int rounds = Rounds.of(1, 10);
            for (int round = 1; round <= rounds; round++) {
                standbys.awaitFollowing();
                database.execute("ALTER ROLE clerk PASSWORD 'round" + round + "'", "INSERT INTO item DEFAULT VALUES");
                inMaintenanceDatabase("ALTER ROLE auditor PASSWORD 'round" + round + "'");

                try (Connection listener = database.connect();
                        Statement listening = listener.createStatement()) {
                    listening.execute("LISTEN news");

                    takeOver();

                    // Only the end of its connection tells a listener that it may have missed a notification.
                    assertThrows(SQLException.class, () -> listening.execute("SELECT"));
                }
                ledger.awaitProgress(50);
                statement.execute("DO $$BEGIN ASSERT current_setting('application_name') = 'kept'; END$$");
                for (String role : List.of("clerk", "auditor")) {
                    DriverManager.getConnection(database.url(), role + "." + database.user(), "round" + round)
                            .close();
                }
                long runs = database.number(RUNS);
                eventually("a run of the job").until(() -> database.number(RUNS) > runs);
                long generation = database.generation();
                reader.awaitReplica(server -> server.generation() == generation);
                reader.await("SELECT count(DISTINCT id) = " + round + " FROM item");
            }
            ledger.stop();
            ledger.verify();
            assertEquals(
                    rounds,
                    database.number(
                            "SELECT count(*) FROM pg_logical_slot_get_changes('feed', NULL, NULL) WHERE data LIKE 'table public.item:%'"));
        }
    }

    @Test
    @LongRunning
    void givenAFrozenStandby_whenTheWriterWorksAndThenCrashes_thenNoCommitWaitsAndAnOrdinaryStartFollows()
            throws Exception {
        try (Ledger ledger = database.openLedger(4, 50)) {
            long generation = standbys.awaitFollowing().path("generation").asLong();
            List<Long> frozen = standbysProcesses();
            try {
                send(ProcessSignal.STOP, frozen);
                ledger.awaitProgress(200);

                killWriter();

                ledger.awaitProgress(50);
                standbys.awaitFollowingAfter(generation);
            } finally {
                send(ProcessSignal.CONT, frozen);
            }
            assertEquals(0, standbys.takeovers());
            ledger.stop();
            ledger.verify();
        }
    }

    @Test
    @LongRunning
    void givenAStandby_whenItCrashes_thenNoClientNoticesAndTheNextOneTakesOver() throws Exception {
        try (Ledger ledger = database.openLedger(4, 50)) {
            standbys.awaitFollowing();

            send(ProcessSignal.KILL, standbysProcesses());

            database.await(view -> !view.path("standby_state").asText().equals("following"));
            standbys.awaitFollowing();
            assertEquals(Map.of(), ledger.failures());
            takeOver();
            ledger.awaitProgress(50);
            ledger.stop();
            ledger.verify();
            database.amcheck();
        }
    }

    @Test
    @LongRunning
    void givenAStandby_whenTheDatabaseIsBranchedRestoredAndStopped_thenNoStandbyOutlivesItsWriter() throws Exception {
        database.execute("CREATE TABLE item AS SELECT 1 AS id");
        Instant before = Instant.now();
        database.execute("DELETE FROM item");
        standbys.awaitFollowing();
        List<Long> first = standbysProcesses();

        assertFalse(database.branch("copy", "now").describe().path("standby").asBoolean());
        database.restore(before);

        assertEquals(1, database.number("SELECT count(*) FROM item"));
        eventually("the end of the first standby").until(() -> Collections.disjoint(first, database.processes()));
        standbys.awaitFollowing();
        takeOver();
        assertEquals(1, database.number("SELECT count(*) FROM item"));
        standbys.awaitFollowing();
        database.stop();
        eventually("the end of all servers").until(() -> database.processes().isEmpty());
    }

    private void inMaintenanceDatabase(String sql) throws SQLException {
        String url = database.url().replace("/" + database.name() + "?", "/postgres?");
        try (Connection connection = DriverManager.getConnection(url, database.user(), database.password());
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private void takeOver() throws IOException {
        int before = standbys.takeovers();
        killWriter();
        eventually("the takeover").until(() -> standbys.takeovers() > before);
    }

    private Path writersDirectory() throws IOException {
        return WriterAgent.of(platform.data(), database.id(), database.generation())
                .directory();
    }

    private void killWriter() throws IOException {
        ProcessSignal.KILL.send(PostgresProcesses.postmasterIn(writersDirectory()));
    }

    /** No replica may run. */
    private List<Long> standbysProcesses() throws IOException {
        Path writer = writersDirectory();
        List<Long> others = database.processes().stream()
                .filter(pid -> !PostgresProcesses.workingDirectory(pid).startsWith(writer))
                .toList();
        assertFalse(others.isEmpty());
        return others;
    }

    private static void send(ProcessSignal signal, List<Long> processes) throws IOException {
        for (long pid : processes) {
            signal.send(pid);
        }
    }
}
