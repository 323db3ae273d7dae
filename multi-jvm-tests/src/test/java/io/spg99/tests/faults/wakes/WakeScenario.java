package io.spg99.tests.faults.wakes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.client.WakeKind;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.faults.support.FaultDatabase;
import io.spg99.tests.support.Checksums;
import io.spg99.tests.support.FirstColumn;
import io.spg99.tests.support.IdleSleep;
import java.net.URI;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Random;
import java.util.SequencedMap;
import java.util.function.Predicate;

/** The demo database in {@link MixedWakesIT}: its work, its sleeps, and the checks after each wake. */
final class WakeScenario {

    private static final String DATABASES = "/v2/tenants/demo/dbs";
    private static final String PATH = DATABASES + "/app";

    /** Most checks read only this many rows of the large table, so that later wakes find a cache with holes. */
    private static final int SOME_ROWS = 300;

    /** The first sleep after a branch gets its snapshot, and so does one at the end of a WAL segment or of an hour. */
    private static final int MOST_SLEEPS_WITH_SNAPSHOT = 6;

    /** The rows in a range of keys. */
    record Sample(int from, int to, Map<String, String> rows) {}

    final TwoComputeNodes nodes;
    final DevProcess dev;
    final Random random;
    final MixedWork work;

    /** The states after the last wakes, by their times. */
    private final SequencedMap<String, Sample> uncompared = new LinkedHashMap<>();

    /** What the client has seen after its last work. */
    Sample seen;

    private int branches;

    WakeScenario(TwoComputeNodes nodes, DevProcess dev, Random random) throws SQLException {
        this.nodes = nodes;
        this.dev = dev;
        this.random = random;
        set("autoscale", "false");
        try (Connection session = dev.connect()) {
            work = new MixedWork(random, session);
            seen = sample(session, true);
        }
    }

    /** A single kind of work is frequent, because a generation that does little takes shortcuts at its end. */
    void work() throws SQLException {
        try (Connection session = dev.connect()) {
            do {
                System.out.println("[wakes]   " + work.takeNext(session));
            } while (random.nextInt(3) == 0);
            seen = sample(session, false);
        }
    }

    void work(MixedWork.Kind kind) throws SQLException {
        try (Connection session = dev.connect()) {
            work.take(kind, session);
            seen = sample(session, false);
        }
    }

    Sample sample(Connection session, boolean whole) throws SQLException {
        int from = whole ? 0 : random.nextInt(MixedWork.ROWS);
        int to = from + (whole ? 2 * MixedWork.ROWS : SOME_ROWS);
        return new Sample(from, to, MixedWork.rows(session, from, to));
    }

    /** The next wake may come while the snapshot is being made. */
    void fallAsleep() {
        WakeKind.WARM.sleep(dev.api(), "demo", "app");
    }

    /** Returns when the snapshot has been made or put off, and says whether it was put off. */
    boolean fallAsleepAndSettle() {
        fallAsleep();
        return IdleSleep.waitsForSnapshot(
                await(view -> view.path("archived_lsn").equals(view.path("wal_lsn"))
                        && (IdleSleep.waitsForSnapshot(view)
                                || view.path("snapshot_lsn").equals(view.path("wal_lsn")))));
    }

    /** Repeats a small write and a sleep until one puts off its snapshot. */
    void fallAsleepWithoutSnapshot() throws Exception {
        for (int sleeps = 1; ; sleeps++) {
            work(MixedWork.Kind.INSERT);
            if (fallAsleepAndSettle()) {
                return;
            }
            assertTrue(sleeps < MOST_SLEEPS_WITH_SNAPSHOT, "no snapshot is put off");
            wake(WakeKind.WARM);
        }
    }

    /** Wakes the sleeping database on the first node, and checks it. */
    void wake(WakeKind expected) throws Exception {
        assertEquals(expected, WakeKind.of(dev.api(), () -> ask(dev.connect())));
        checkWake();
    }

    /** A node keeps no directory with an open prepared transaction. */
    void workAndSleep() throws Exception {
        work();
        fallAsleep();
        wake(work.moment().prepared().isEmpty() ? WakeKind.WARM : WakeKind.COLD);
    }

    void finishPrepared() throws SQLException {
        while (!work.moment().prepared().isEmpty()) {
            work(MixedWork.Kind.FINISH_PREPARED);
        }
    }

    private static void ask(Connection session) throws SQLException {
        try (session) {
            FirstColumn.text(session, "SELECT 1");
        }
    }

    /** A request for a branch would end the wait for a snapshot, so this only notes what a later branch must have. */
    void checkWake() throws SQLException {
        try (Connection session = dev.connect()) {
            work.checkNewServer(session);
            assertEquals(seen.rows(), MixedWork.rows(session, seen.from(), seen.to()), "the rows before and after");
            uncompared.put(Instant.now().toString(), sample(session, false));
        }
    }

    /** A branch is made from the bucket and the WAL alone. Call this before the work that follows a wake. */
    void compareWithBranches(boolean whole) throws Exception {
        String last = uncompared.lastEntry().getKey();
        for (Map.Entry<String, Sample> state : uncompared.entrySet()) {
            boolean isPresent = state.getKey().equals(last);
            String name = "branch_" + ++branches;
            try (Connection branch = branch(name, isPresent ? "now" : state.getKey())) {
                Sample own = state.getValue();
                assertEquals(MixedWork.rows(branch, own.from(), own.to()), own.rows(), "the rows at " + state.getKey());
                if (isPresent) {
                    comparePresent(branch, whole);
                }
            }
            accepted(dev.api().delete(DATABASES + "/" + name + "?force=true&purge=true"));
        }
        uncompared.clear();
    }

    private void comparePresent(Connection branch, boolean whole) throws SQLException {
        try (Connection session = dev.connect()) {
            Checksums.assertSameSchema(branch, session);
            if (whole) {
                assertEquals(sample(branch, true), sample(session, true), "all rows of a branch");
                FaultDatabase.amcheck(session);
                FaultDatabase.amcheck(branch);
            }
        }
    }

    private Connection branch(String name, String at) throws SQLException {
        String request = "{\"name\": \"%s\", \"size\": \"L1\", \"from\": {\"database\": \"app\", \"at\": \"%s\"}}"
                .formatted(name, at);
        JsonNode made = accepted(dev.api().post(DATABASES, request));
        dev.api()
                .awaitDatabase(
                        "demo",
                        name,
                        WaitLimits.HANG,
                        view -> !view.path("state").asText().equals("creating"));
        String[] login = URI.create(made.path("dsn").asText()).getUserInfo().split(":", 2);
        return DriverManager.getConnection(dev.jdbcUrl(name), login[0], login[1]);
    }

    /** @param value as JSON */
    void set(String setting, String value) {
        accepted(dev.api().call("PATCH", PATH, "{\"%s\": %s}".formatted(setting, value)));
    }

    void post(String action, String body) {
        accepted(dev.api().post(PATH + "/" + action, body));
    }

    JsonNode view() {
        return accepted(dev.api().get(PATH));
    }

    JsonNode await(Predicate<JsonNode> wanted) {
        return dev.api().awaitDatabase("demo", "app", WaitLimits.HANG, wanted);
    }

    private static JsonNode accepted(ApiClient.Answer answer) {
        assertEquals(2, answer.status() / 100, answer::toString);
        return answer.body();
    }
}
