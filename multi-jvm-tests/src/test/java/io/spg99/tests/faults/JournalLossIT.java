package io.spg99.tests.faults;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.PostgresProcesses;
import io.spg99.harness.process.ProcessSignal;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.faults.support.Figures;
import io.spg99.tests.ledger.Ledger;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The PostgreSQL of journal and catalog dies under databases that are at work. */
@Slow.Faults
class JournalLossIT {

    private static final int DATABASES = 5;

    /** Of each database. */
    private static final int CLIENTS = 2;

    /** A wake takes 2 s on a quiet machine. This limit shows that it waits for no long timeout of the product. */
    private static final Duration WAKE_LIMIT = Duration.ofSeconds(20);

    private static Path directory;
    private static DevProcess dev;

    @BeforeAll
    static void start() throws IOException {
        directory = DevProcess.temporaryDirectory();
        dev = DevProcess.start(directory.resolve("data"));
    }

    @AfterAll
    static void stop() throws IOException {
        dev.close();
        FileTree.delete(directory);
    }

    private static long postmaster() {
        return PostgresProcesses.postmaster(dev.data(), "system");
    }

    private static void kill() throws IOException {
        List<Long> processes = processes();
        ProcessSignal.KILL.send(postmaster());
        awaitEndOf(processes);
    }

    private static List<Long> processes() {
        return PostgresProcesses.ofDatabase(dev.data(), "system");
    }

    /** A backend outlives its postmaster for a moment. If it gets a commit, the outcome is unknown, which is a 503. */
    private static void awaitEndOf(List<Long> processes) {
        Awaitility.await("the server has no process left")
                .atMost(WaitLimits.HANG)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(5))
                .until(() -> Collections.disjoint(processes, processes()));
    }

    private static int one(String url, String user, String password) throws SQLException {
        try (Connection connection = DriverManager.getConnection(url, user, password);
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery("SELECT 1")) {
            row.next();
            return row.getInt(1);
        }
    }

    private static long since(Instant start) {
        return Duration.between(start, Instant.now()).toMillis();
    }

    private Ledger openLedger(String database) throws Exception {
        dev.api().post("/v2/tenants/" + dev.get("tenant") + "/dbs", "{\"name\":\"" + database + "\"}");
        Ledger ledger = new Ledger(dev.jdbcUrl(database), dev.user(), dev.password());
        ledger.createTable();
        ledger.start(CLIENTS);
        ledger.awaitProgress(50);
        return ledger;
    }

    private static int generation(String database) {
        return dev.api()
                .database(dev.get("tenant"), database)
                .path("generation")
                .asInt();
    }

    /** The one that was frozen last may be on its way to be replaced. */
    private static void strike(boolean freezes) throws IOException {
        long server = Awaitility.await()
                .atMost(WaitLimits.HANG)
                .ignoreExceptionsInstanceOf(IllegalStateException.class)
                .until(JournalLossIT::postmaster, pid -> pid > 0);
        (freezes ? ProcessSignal.STOP : ProcessSignal.KILL).send(server);
    }

    /** How long clients of running databases wait, at most, in a round without a fault and in one with it. */
    @Test
    @Ci
    void givenFiveDatabasesAtWork_whenTheJournalsServerIsKilledAndFrozen_thenTheirClientsNoticeNothing()
            throws Exception {
        int kills = Rounds.of(2, 20);
        int rounds = kills + Rounds.of(1, 5);
        long[] logins = new long[rounds];
        long[] wakes = new long[rounds];
        long[] calm = new long[rounds];
        long[] struck = new long[rounds];
        String tenant = dev.get("tenant");
        dev.api().post("/v2/tenants/" + tenant + "/dbs", "{\"name\":\"asleep\"}");
        List<Ledger> ledgers = new ArrayList<>();
        List<Integer> generations = new ArrayList<>();
        try {
            for (int i = 0; i < DATABASES; i++) {
                ledgers.add(openLedger("busy" + i));
                generations.add(generation("busy" + i));
            }
            for (int round = 0; round < rounds; round++) {
                longest(ledgers);
                round(tenant, Instant.now());
                calm[round] = longest(ledgers);

                strike(round >= kills);
                Instant begin = Instant.now();
                assertEquals(1, one(dev.jdbcUrl("busy0"), dev.user(), dev.password()));
                logins[round] = since(begin);
                wakes[round] = round(tenant, begin);
                struck[round] = longest(ledgers);
            }
            for (int i = 0; i < DATABASES; i++) {
                Ledger ledger = ledgers.get(i);
                ledger.stop();
                ledger.verify();
                assertEquals(Map.of(), ledger.failures());
                assertEquals(generations.get(i), generation("busy" + i), "the writer went on");
            }
        } finally {
            ledgers.forEach(Ledger::close);
            for (int i = 0; i < DATABASES; i++) {
                dev.api().delete("/v2/tenants/" + tenant + "/dbs/busy" + i + "?force=true&purge=true");
            }
        }
        Figures.report("journal lost: the next login", logins);
        Figures.report("journal lost: the wake of another database", wakes);
        Figures.report("journal lost: longest transaction of running databases", struck);
        Figures.report("journal there: longest transaction of running databases", calm);
        assertTrue(Figures.median(wakes) < WAKE_LIMIT.toMillis());
    }

    /** A sleeping database wakes, the others go on, and it sleeps again. */
    private static long round(String tenant, Instant begin) throws Exception {
        assertEquals(1, one(dev.jdbcUrl("asleep"), dev.user(), dev.password()));
        long woken = since(begin);
        dev.api().stop(tenant, "asleep");
        return woken;
    }

    private static long longest(List<Ledger> ledgers) throws InterruptedException {
        for (Ledger ledger : ledgers) {
            ledger.awaitProgress(50);
        }
        return ledgers.stream().mapToLong(Ledger::takeLongestMillis).max().orElseThrow();
    }

    @Test
    void givenAStopAndAStartUnderWay_whenTheJournalsServerIsKilled_thenBothComeToTheirEnd() throws Exception {
        String tenant = dev.get("tenant");
        dev.api().post("/v2/tenants/" + tenant + "/dbs", "{\"name\":\"restless\"}");
        for (int round = 0; round < Rounds.of(2, 10); round++) {
            dev.api().post("/v2/tenants/" + tenant + "/dbs/restless/start", "");
            kill();
            awaitState("restless", "ready");
            assertEquals(1, one(dev.jdbcUrl("restless"), dev.user(), dev.password()));
            dev.api().post("/v2/tenants/" + tenant + "/dbs/restless/stop", "");
            kill();
            awaitState("restless", "stopped");
        }
    }

    private static void awaitState(String database, String state) {
        dev.api()
                .awaitDatabase(
                        dev.get("tenant"),
                        database,
                        WaitLimits.HANG,
                        json -> json.path("state").asText().equals(state));
    }

    @Test
    void givenAnApiRequest_whenTheJournalsServerHasJustBeenKilled_thenItWaitsForItsReturn() throws Exception {
        kill();
        assertEquals(
                201, dev.api().post("/v2/tenants", "{\"name\":\"patient\"}").status());
    }

    @Test
    void givenAFrozenServer_whenItDoesNotAnswer_thenItIsReplaced() throws Exception {
        List<Long> frozen = processes();
        ProcessSignal.STOP.send(postmaster());
        awaitEndOf(frozen);
        assertEquals(201, dev.api().post("/v2/tenants", "{\"name\":\"thawed\"}").status());
    }
}
