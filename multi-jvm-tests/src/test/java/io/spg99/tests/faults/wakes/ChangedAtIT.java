package io.spg99.tests.faults.wakes;

import static io.spg99.testrules.Jdbc.execute;
import static io.spg99.testrules.Waits.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.WriterAgent;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.client.WakeKind;
import io.spg99.operations.recovery.RecoveryRecords;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Seed;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.BucketRecovery;
import io.spg99.tests.support.FirstColumn;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;

/** {@code changed_at} and {@code changed_since} miss no change, and a read alone does not move them. */
@Slow.Faults
class ChangedAtIT {

    private static final int PASSES = Integer.getInteger("spg99.changes.passes", Rounds.of(1, 5));
    private static final String LIST = "/v2/tenants/demo/dbs";
    private static final String PATH = LIST + "/app";

    /** Each step begins and ends with a sleeping database. */
    private enum Step {
        READ,
        READ_THAT_PRUNES,
        READ_WITH_HANDOFF,
        READ_WITH_RESTART,
        WRITE,
        WRITE_WITH_HANDOFF,
        NEXT_VALUE,
        COMMIT_PREPARED,
        LOST_WRITER,
        LOST_NODE_BEFORE_PROJECTION,
        RESTORE,
        UNDELETE,
        RECOVERY
    }

    private final Random random = Seed.random();
    private Path directory;
    private Path data;
    private int recoveries;
    private DevProcess dev;

    /** The next change must be found with this time. */
    private String since = Instant.EPOCH.toString();

    /** The two lists take turns. */
    private int lists;

    @BeforeEach
    void makeDirectory() throws IOException {
        directory = DevProcess.temporaryDirectory();
        data = directory.resolve("data");
        start();
    }

    @AfterEach
    void removeDirectory() throws IOException {
        dev.close();
        FileTree.delete(directory);
    }

    private void start() {
        dev = DevProcess.start(data, "--idle-timeout", "never");
    }

    @Test
    void whenReadsAndWritesAreMixedWithFaults_thenExactlyTheChangesAreFound(TestReporter reporter) throws Exception {
        accepted(dev.api().call("PATCH", PATH, "{\"autoscale\": false}"));
        new BucketRecovery(dev.data()).backUpKeys();
        sql("CREATE TABLE t (id serial, n int) WITH (autovacuum_enabled = off); INSERT INTO t (n) VALUES (0)");
        sleepAfterChange();
        for (int pass = 0; pass < PASSES; pass++) {
            List<Step> plan = new ArrayList<>(List.of(Step.values()));
            Collections.shuffle(plan, random);
            for (Step step : plan) {
                System.out.println("[changes] " + Instant.now() + " " + step);
                take(step);
                reporter.publishEntry(step.name());
            }
        }
    }

    private void take(Step step) throws Exception {
        switch (step) {
            case READ -> unchangedBy(this::read);
            case READ_THAT_PRUNES -> readAndPrune();
            case READ_WITH_HANDOFF ->
                unchangedBy(() -> {
                    read();
                    handOff();
                    read();
                });
            case READ_WITH_RESTART ->
                unchangedBy(() -> {
                    read();
                    long generation = awaitView(view -> hasState(view, "ready"))
                            .path("generation")
                            .asLong();
                    accepted(dev.api().post(PATH + "/restart", ""));
                    awaitView(view -> view.path("generation").asLong() > generation);
                    read();
                });
            case WRITE -> {
                List<String> writes = List.of(
                        "INSERT INTO t (n) VALUES (1)",
                        "COMMENT ON TABLE t IS 'changed'",
                        "SELECT lo_create(0)",
                        "SELECT setval('t_id_seq', 1000)");
                changedBy(() -> sql(writes.get(random.nextInt(writes.size()))));
            }
            case WRITE_WITH_HANDOFF ->
                changedBy(() -> {
                    write();
                    handOff();
                });
            case NEXT_VALUE -> {
                // Only the first value writes WAL and takes a transaction ID.
                sql("SELECT nextval('t_id_seq')");
                changedBy(() -> sql("SELECT nextval('t_id_seq')"));
            }
            case COMMIT_PREPARED -> {
                changedBy(() -> sql("BEGIN; INSERT INTO t (n) VALUES (2); PREPARE TRANSACTION 'later'"));
                changedBy(() -> sql("COMMIT PREPARED 'later'"));
            }
            case LOST_WRITER -> changedBy(this::writeAndKillWriter);
            case LOST_NODE_BEFORE_PROJECTION -> changedBy(this::writeAndKillNode);
            case RESTORE -> {
                Instant moment = Instant.now();
                changedBy(this::write);
                changedBy(() -> {
                    accepted(dev.api().post(PATH + "/restore", "{\"at\": \"%s\"}".formatted(moment)));
                    awaitView(view -> !view.path("restoring").asBoolean());
                });
            }
            case UNDELETE ->
                changedBy(() -> {
                    accepted(dev.api().delete(PATH + "?force=true"));
                    await("the deletion", () -> dev.api().get(PATH).status() == 404);
                    accepted(dev.api().post(PATH + "/undelete", ""));
                });
            case RECOVERY -> {
                changedBy(this::recover);
                // This wake replaces the timeline.
                unchangedBy(this::read);
            }
        }
    }

    private interface Action {
        void run() throws Exception;
    }

    private void changedBy(Action action) throws Exception {
        since = list(LIST).path("next_changed_since").asText();
        action.run();
        sleepAfterChange();
    }

    private void sleepAfterChange() {
        assertTrue(isListed(), "the change is listed at once");
        Instant changed = sleep();
        assertFalse(changed.isBefore(Instant.parse(since)), "changed_at=" + changed + " since=" + since);
        assertTrue(isListed(), "the change is listed during the sleep");
        since = changed.plusMillis(1).toString();
        await("a later time finds no change", () -> !isListed());
    }

    private void unchangedBy(Action action) throws Exception {
        Instant before = changedAt(view());
        action.run();
        assertEquals(before, changedAt(view()), "while it is awake");
        assertEquals(before, sleep(), "after the sleep");
        await("the list lacks the database", () -> !isListed());
    }

    /** An idle sleep keeps the directory and may put off the snapshot, and a stop does neither. */
    private Instant sleep() {
        JsonNode settled = awaitView(view -> hasState(view, "ready") || hasState(view, "stopped"));
        if (hasState(settled, "ready") && random.nextInt(3) > 0) {
            WakeKind.WARM.sleep(dev.api(), "demo", "app");
        } else {
            dev.api().stop("demo", "app");
        }
        return changedAt(awaitView(view -> hasState(view, "stopped") && view.hasNonNull("changed_at")));
    }

    private void readAndPrune() throws Exception {
        // Few rows are dead, so that the maintenance before the sleep leaves them.
        changedBy(() -> sql("""
                DROP TABLE IF EXISTS wide;
                CREATE TABLE wide WITH (autovacuum_enabled = off) AS SELECT n, repeat('x', 1000) FROM generate_series(1, 70) n;
                UPDATE wide SET n = 0 WHERE n < 10"""));
        unchangedBy(() -> {
            try (Connection session = dev.connect()) {
                String before = FirstColumn.text(session, "SELECT pg_current_wal_insert_lsn()");
                assertEquals(70, FirstColumn.number(session, "SELECT count(*) FROM wide"));
                assertNotEquals(before, FirstColumn.text(session, "SELECT pg_current_wal_insert_lsn()"));
            }
        });
    }

    /** Returns when the old writer's directory is gone, because its last report comes then. */
    private void handOff() throws SQLException, IOException {
        Path old;
        try (Connection session = dev.connect()) {
            old = Path.of("/proc/" + postmaster(session).pid() + "/cwd").toRealPath();
        }
        JsonNode before = awaitView(view -> hasState(view, "ready"));
        String size = before.path("current_profile").asText().equals("L1") ? "L2" : "L1";
        accepted(dev.api().post(PATH + "/scale", "{\"profile\": \"%s\"}".formatted(size)));
        awaitView(view -> view.path("current_profile").asText().equals(size));
        await("the end of the old writer", () -> !Files.exists(old));
    }

    private void writeAndKillWriter() throws SQLException {
        long generation;
        try (Connection session = dev.connect()) {
            generation = awaitView(view -> hasState(view, "ready"))
                    .path("generation")
                    .asLong();
            ProcessHandle postmaster = postmaster(session);
            execute(session, "INSERT INTO t (n) VALUES (3)");
            assertTrue(postmaster.destroyForcibly());
        }
        awaitView(view -> view.path("generation").asLong() > generation || hasState(view, "stopped"));
    }

    /** The catalog's row says to the end that the database sleeps. */
    private void writeAndKillNode() throws Exception {

        try (Connection system = WriterAgent.ofSystem(dev).connect(RecoveryRecords.DATABASE_NAME)) {
            String row = "SELECT state FROM catalog.database WHERE name = 'app'";
            await("the row of the sleep", () -> FirstColumn.text(system, row).equals("stopped"));
            system.setAutoCommit(false);
            execute(system, row + " FOR NO KEY UPDATE");
            write();
            assertTrue(isListed(), "the change is listed before its row is written");
            dev.kill();
            // Its server is gone, so an orderly close would fail.
            system.abort(Runnable::run);
        }
        dev.close();
        start();
        assertTrue(isListed(), "the change is listed before its actor runs");
    }

    /** A recovery from a copy need not wait until former nodes are fenced. */
    private void recover() throws Exception {
        BucketRecovery.awaitArchived(dev, "demo", "app");
        dev.close();
        Path next = Files.createDirectory(directory.resolve("recovered-" + ++recoveries));
        BucketRecovery.succeed(new BucketRecovery(data).startCopy(next.resolve("objects"), "--wait", "0"));
        new BucketRecovery(next).recover("--yes");
        data = next;
        start();
    }

    private static ProcessHandle postmaster(Connection session) throws SQLException {
        return ProcessHandle.of(FirstColumn.number(session, "SELECT pg_backend_pid()"))
                .flatMap(ProcessHandle::parent)
                .orElseThrow();
    }

    private void read() throws SQLException {
        sql("SELECT count(*), (SELECT last_value FROM pg_sequences) FROM t");
    }

    private void write() throws SQLException {
        sql("INSERT INTO t (n) VALUES (4)");
    }

    private void sql(String statement) throws SQLException {
        try (Connection session = dev.connect()) {
            execute(session, statement);
        }
    }

    private boolean isListed() {
        return list(lists++ % 2 == 0 ? LIST : "/v2/dbs").path("total").asInt() == 1;
    }

    private JsonNode list(String path) {
        return accepted(dev.api().get(path + "?changed_since=" + since));
    }

    private JsonNode view() {
        return accepted(dev.api().get(PATH));
    }

    private JsonNode awaitView(Predicate<JsonNode> wanted) {
        return dev.api().awaitDatabase("demo", "app", WaitLimits.HANG, wanted);
    }

    private static boolean hasState(JsonNode view, String state) {
        return view.path("state").asText().equals(state);
    }

    private static Instant changedAt(JsonNode view) {
        return Instant.parse(view.path("changed_at").asText());
    }

    private static JsonNode accepted(ApiClient.Answer answer) {
        assertEquals(2, answer.status() / 100, answer::toString);
        return answer.body();
    }
}
