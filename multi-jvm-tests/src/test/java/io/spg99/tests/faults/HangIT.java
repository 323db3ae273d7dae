package io.spg99.tests.faults;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.catalog.sql.Queries;
import io.spg99.harness.Standbys;
import io.spg99.harness.WriterAgent;
import io.spg99.harness.client.ApiClient;
import io.spg99.storage.agent.AgentStatements;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Seed;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.faults.support.FailureDiagnosis;
import io.spg99.tests.faults.support.FaultDatabase;
import io.spg99.tests.faults.support.FaultPlatform;
import io.spg99.tests.faults.support.Figures;
import io.spg99.tests.faults.support.Hang;
import io.spg99.tests.faults.support.Hang.Part;
import io.spg99.tests.faults.support.SharedPlatform;
import io.spg99.tests.ledger.Ledger;
import java.io.UncheckedIOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.ResourceLock;

/**
 * Stops processes of a writer under a ledger whose clients keep their connections, so that no login reveals the fault.
 * {@code -Plong} tries each kind of fault with and without a standby, and then random sets. {@code -Dspg99.seed=N} selects
 * other sets.
 */
@Slow.Faults
@ExtendWith(SharedPlatform.class)
@ResourceLock(SharedPlatform.LOCK)
class HangIT {

    /** Health names no more databases that have the same problem. */
    private static final int AT_ONCE = 3;

    /** This is longer than two of the longest intervals at which the agent looks at a writer. */
    private static final Duration QUIET = Duration.ofSeconds(25);

    private static final String WRITTEN = "SELECT pg_current_wal_insert_lsn() || ' ' || pg_current_snapshot()";

    private record Trial(Hang hang, boolean standby) {}

    private final Random random = Seed.random();
    private final FaultPlatform platform;
    private final ApiClient api;

    HangIT(FaultPlatform platform) {
        this.platform = platform;
        this.api = platform.dev().api();
    }

    /** The trials run at the same time, each on a database of its own, because they mostly wait. */
    @Test
    @Ci
    void whenProcessesOfWritersAreStopped_thenCommitsContinueOrTheCauseIsShown_andAnIdleDatabaseWritesNothing()
            throws Exception {
        boolean standby = random.nextBoolean();
        List<Callable<Void>> first = prepare(List.of(
                new Trial(Hang.ALL, standby),
                new Trial(Hang.ofSenders(2, random), !standby),
                new Trial(Hang.of(Part.BACKEND_IN_WAL_WRITE), standby),
                new Trial(Hang.ofSenders(1, random), false),
                new Trial(Hang.of(Part.CHECKPOINTER), false),
                new Trial(Hang.any(random), random.nextBoolean())));
        FaultDatabase idle = platform.createDatabase();
        first.add(() -> assertIdle(idle));
        runAtOnce(first);

        List<Trial> further = furtherTrials();
        for (int from = 0; from < further.size(); from += AT_ONCE) {
            platform.restore();
            runAtOnce(prepare(further.subList(from, Math.min(from + AT_ONCE, further.size()))));
        }
    }

    private List<Trial> furtherTrials() {
        List<Trial> trials = new ArrayList<>();
        if (Rounds.all()) {
            for (Hang hang : Hang.eachKind(random)) {
                trials.add(new Trial(hang, false));
                trials.add(new Trial(hang, true));
            }
            for (int round = 0; round < 60; round++) {
                trials.add(new Trial(Hang.any(random), random.nextBoolean()));
            }
        }
        return trials;
    }

    private List<Callable<Void>> prepare(List<Trial> trials) throws Exception {
        List<Callable<Void>> work = new ArrayList<>();
        for (Trial trial : trials) {
            FaultDatabase database = platform.createDatabase(",\"autoscale\":false,\"standby\":" + trial.standby());
            work.add(() -> {
                try {
                    return run(trial, database);
                } catch (Exception | AssertionError e) {
                    throw new AssertionError(
                            "%s of %s: %s %s"
                                    .formatted(
                                            trial,
                                            database.id(),
                                            e,
                                            diagnosis(database).describe()),
                            e);
                }
            });
        }
        return work;
    }

    private static void runAtOnce(List<Callable<Void>> work) throws InterruptedException {
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            List<Future<Void>> results = threads.invokeAll(work);
            assertAll(results.stream().map(result -> result::get));
        }
    }

    private Void run(Trial trial, FaultDatabase database) throws Exception {
        Hang hang = trial.hang();
        FailureDiagnosis diagnosis = diagnosis(database);
        Standbys standbys = new Standbys(api, database.tenant(), database.name(), WaitLimits.HANG);
        database.execute("CREATE TABLE visit (n int)");
        try (Ledger ledger = keptLedger(database)) {
            if (trial.standby()) {
                standbys.awaitFollowing();
            }
            long generation = database.generation();
            ledger.takeLongestGap();
            try (Hang.Stopped stopped = hang.strike(WriterAgent.of(platform.data(), database.id(), generation))) {
                long since = System.nanoTime();
                if (hang.blocksCommits()) {
                    ledger.awaitProgress(20);
                    diagnosis.awaitReplacement();
                    stopped.awaitEnded();
                    assertNotEquals(generation, database.generation());
                    if (trial.standby()) {
                        eventually("the takeover").until(() -> standbys.takeovers() == 1);
                    }
                } else {
                    outlastDetection(since);
                    if (!hang.blocksAClient()) {
                        ledger.awaitProgress(20);
                    }
                    awaitCause(hang, database, generation, since);
                }
                awaitNewClientsCommit(database);
            }
            ledger.awaitProgress(20);
            report(trial, ledger);
            eventually("no problem is left").untilAsserted(() -> assertEquals(List.of(), diagnosis.problems()));
            ledger.stop();
            ledger.verify();
        }
        return null;
    }

    /** {@code last_error} has room for one cause. A stopped postmaster, or a process that holds a lock, needs a new writer. */
    private void awaitCause(Hang hang, FaultDatabase database, long generation, long since) {
        if (!hang.causes().isEmpty()) {
            eventually("the cause is shown")
                    .until(() ->
                            diagnosis(database).names(hang.causes().getFirst()) || database.generation() > generation);
            Figures.report("cause shown at the latest, stopped " + hang, FaultPlatform.millisSince(since));
        }
    }

    /** The pool may give a client a stopped backend, so the client has a time limit and tries again. */
    private static void awaitNewClientsCommit(FaultDatabase database) {
        eventually("a new client commits")
                .ignoreExceptionsInstanceOf(SQLException.class)
                .untilAsserted(() -> {
                    try (Connection connection = DriverManager.getConnection(
                            database.url() + "&socketTimeout=5", database.user(), database.password())) {
                        AgentStatements.execute(connection, "INSERT INTO visit VALUES (1)");
                    }
                });
    }

    /**
     * A client reads, because a writer that nobody uses is not probed. PostgreSQL itself writes a few records after a start,
     * so the quiet time begins after the last of them.
     */
    private Void assertIdle(FaultDatabase database) throws Exception {
        long generation = database.generation();
        try (Connection session = database.connect()) {
            AtomicReference<String> before = new AtomicReference<>("");
            eventually("an idle database writes no WAL and takes no transaction ID")
                    .during(QUIET)
                    .untilAsserted(() -> {
                        String now = Queries.one(session, WRITTEN, Queries.TEXT);
                        assertEquals(before.getAndSet(now), now);
                    });
        }
        // If a probe counted as use, this timeout would never pass.
        assertEquals(
                200,
                api.call("PATCH", database.path(), "{\"idle_timeout\":\"15s\"}").status());
        database.await(view -> view.path("state").asText().equals("stopped"));
        assertEquals(generation, database.generation());
        return null;
    }

    @Test
    void whenProcessesOfTheSystemDatabaseAreStopped_thenAWakeAndACreationWorkAndOtherDatabasesKeepCommitting()
            throws Exception {
        List<Hang> hangs = new ArrayList<>(List.of(Hang.ofSenders(2, random), Hang.ALL));
        if (Rounds.all()) {
            hangs.addAll(Hang.eachKind(random));
            for (int round = 0; round < 10; round++) {
                hangs.add(Hang.any(random));
            }
        }
        FaultDatabase awake = platform.createDatabase(",\"autoscale\":false");
        FaultDatabase sleeping = platform.createDatabase();
        sleeping.execute("CREATE TABLE visit (n int)");
        long generation = awake.generation();
        List<String> created = new ArrayList<>();
        try (Ledger ledger = keptLedger(awake)) {
            for (Hang hang : hangs) {
                sleeping.stop();
                created.add(awaitCreation(sleeping.tenant()));
                stopSystemDatabase(hang, sleeping, created);
                ledger.awaitProgress(20);
            }
            ledger.stop();
            ledger.verify();
            assertEquals(Map.of(), ledger.failures());
        }
        assertEquals(generation, awake.generation());
        for (String name : created) {
            assertEquals(
                    name, api.database(sleeping.tenant(), name).path("name").asText(), "a creation is lost");
        }
    }

    private void stopSystemDatabase(Hang hang, FaultDatabase sleeping, List<String> created) throws Exception {
        WriterAgent writer = WriterAgent.ofSystem(platform.dev());
        try (Hang.Stopped stopped = hang.strike(writer)) {
            long since = System.nanoTime();
            if (!hang.blocksCommits()) {
                outlastDetection(since);
                since = System.nanoTime();
            }
            created.add(awaitCreation(sleeping.tenant()));
            awaitNewClientsCommit(sleeping);
            Figures.report(
                    "a creation and a wake, system database with stopped " + hang, FaultPlatform.millisSince(since));
            if (hang.blocksCommits()) {
                stopped.awaitEnded();
            } else if (!hang.causes().isEmpty()) {
                eventually("health names the cause, stopped " + hang).untilAsserted(() -> {
                    List<String> problems = FailureDiagnosis.problems(api);
                    boolean isShown = problems.stream()
                            .anyMatch(message -> message.contains("system database")
                                    && message.contains(hang.causes().getFirst()));
                    assertTrue(isShown || !writer.directory().toFile().exists(), problems::toString);
                });
            }
        }
    }

    /** Returns the name of a database whose creation was acknowledged. Each attempt has a name of its own. */
    private String awaitCreation(String tenant) {
        AtomicReference<String> name = new AtomicReference<>("");
        eventually("a database is created")
                .ignoreExceptionsInstanceOf(UncheckedIOException.class)
                .untilAsserted(() -> {
                    name.set("made_" + System.nanoTime());
                    ApiClient.Answer made =
                            api.post("/v2/tenants/" + tenant + "/dbs", "{\"name\":\"" + name.get() + "\"}");
                    assertEquals(201, made.status(), made::toString);
                });
        return name.get();
    }

    /** Its clients have no time limit, so only the platform can end their wait. */
    private static Ledger keptLedger(FaultDatabase database) throws Exception {
        Ledger ledger = new Ledger(database.url() + "&socketTimeout=0", database.user(), database.password())
                .thinking(Duration.ofMillis(100));
        ledger.createTable();
        ledger.start(2);
        ledger.awaitProgress(10);
        return ledger;
    }

    private static void report(Trial trial, Ledger ledger) {
        Figures.report(
                "longest pause %s a standby, stopped %s, errors %s"
                        .formatted(trial.standby() ? "with" : "without", trial.hang(), ledger.failures()),
                ledger.takeLongestGap().toMillis());
    }

    private static void outlastDetection(long since) {
        eventually("the fault has lasted")
                .until(() -> FaultPlatform.millisSince(since) >= FailureDiagnosis.BEYOND_DETECTION.toMillis());
    }

    private FailureDiagnosis diagnosis(FaultDatabase database) {
        return new FailureDiagnosis(api, database.tenant(), database.name());
    }

    private static ConditionFactory eventually(String what) {
        return Awaitility.await(what)
                .atMost(WaitLimits.HANG)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(500));
    }
}
