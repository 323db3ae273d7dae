package io.spg99.tests.faults.wakes;

import static io.spg99.testrules.Jdbc.execute;
import static io.spg99.testrules.Waits.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.harness.NodeLogs;
import io.spg99.harness.PostgresProcesses;
import io.spg99.harness.client.WakeKind;
import io.spg99.harness.process.ProcessSignal;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.tests.support.FirstColumn;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** The ways in which a generation ends and the next one begins. Each step begins and ends with an awake database. */
final class WakeSteps {

    enum Step {
        WARM_WITHOUT_SNAPSHOT,
        WARM_AFTER_SNAPSHOT,
        WARM_AFTER_COLLECTION,
        COLD_WITHOUT_SNAPSHOT,
        COLD_AFTER_STOP,
        COLD_WITH_PREPARED,
        OTHER_NODE,
        RESTORE,
        CRASH,
        LOST_CHECKPOINT,
        FULL_DISK
    }

    /** These steps are about a kept directory, which an open prepared transaction would prevent. */
    private static final Set<Step> NEED_DIRECTORY =
            EnumSet.complementOf(EnumSet.of(Step.COLD_AFTER_STOP, Step.COLD_WITH_PREPARED, Step.CRASH, Step.FULL_DISK));

    private final WakeScenario scenario;

    WakeSteps(WakeScenario scenario) {
        this.scenario = scenario;
    }

    void take(Step step) throws Exception {
        if (NEED_DIRECTORY.contains(step)) {
            scenario.finishPrepared();
        }
        switch (step) {
            case WARM_WITHOUT_SNAPSHOT -> {
                scenario.fallAsleepWithoutSnapshot();
                scenario.wake(WakeKind.WARM);
            }
            case WARM_AFTER_SNAPSHOT -> {
                scenario.work(MixedWork.Kind.TRUNCATE);
                assertFalse(scenario.fallAsleepAndSettle(), "a truncation gets its snapshot at once");
                scenario.wake(WakeKind.WARM);
            }
            case WARM_AFTER_COLLECTION -> collectOldSnapshots();
            case COLD_WITHOUT_SNAPSHOT -> {
                scenario.fallAsleepWithoutSnapshot();
                assertEquals(WakeKind.COLD, WakeKind.of(scenario.dev.api(), () -> scenario.post("restart", "")));
                scenario.checkWake();
            }
            case COLD_AFTER_STOP -> {
                WakeKind.COLD.sleep(scenario.dev.api(), "demo", "app");
                scenario.wake(WakeKind.COLD);
            }
            case COLD_WITH_PREPARED -> {
                scenario.work(MixedWork.Kind.PREPARE);
                scenario.fallAsleep();
                scenario.wake(WakeKind.COLD);
            }
            case OTHER_NODE -> visitOtherNode();
            case RESTORE -> restore();
            case CRASH -> crash();
            case LOST_CHECKPOINT -> loseShutdownCheckpoint();
            case FULL_DISK -> fillDisk();
        }
    }

    /**
     * The first node's directory lacks what the second node writes. The database wakes there twice, the second time because
     * that node has its directory. A crash brings it back, because a stop would discard the directories of all nodes.
     */
    private void visitOtherNode() throws Exception {
        scenario.fallAsleepWithoutSnapshot();
        for (String size : List.of(TwoComputeNodes.SIZE_OF_OTHER_NODE, "L1")) {
            scenario.fallAsleep();
            scenario.set("size", '"' + size + '"');
            scenario.checkWake();
            assertTrue(scenario.nodes.runsOnOtherNode(scenario.view().path("id").asText()), size);
            scenario.work();
            scenario.finishPrepared();
            scenario.work(MixedWork.Kind.UPDATE);
        }
        crash();
    }

    /** The directory has what was written after the moment. */
    private void restore() throws Exception {
        scenario.work(MixedWork.Kind.PREPARE);
        // A moment lies between two commits, so there is one just before it and one just after.
        scenario.work(MixedWork.Kind.UPDATE);
        WakeScenario.Sample then;
        try (Connection session = scenario.dev.connect()) {
            then = scenario.sample(session, true);
        }
        MixedWork.Moment moment = scenario.work.moment();
        Instant at = Instant.now();
        scenario.work(MixedWork.Kind.UPDATE);
        scenario.work();
        scenario.finishPrepared();
        scenario.fallAsleep();
        String timeline = scenario.view().path("timeline_id").asText();
        scenario.work.returnTo(moment);
        scenario.seen = then;
        // The restore itself may wake the database.
        WakeKind kind = WakeKind.of(scenario.dev.api(), () -> {
            scenario.post("restore", "{\"at\": \"%s\"}".formatted(at));
            assertNotEquals(
                    timeline,
                    scenario.await(view -> !view.path("restoring").asBoolean())
                            .path("timeline_id")
                            .asText());
            scenario.checkWake();
        });
        assertEquals(WakeKind.COLD, kind);
    }

    /** Kills the server while a transaction has deleted rows. */
    private void crash() throws Exception {
        long generation = scenario.view().path("generation").asLong();
        WakeKind kind = WakeKind.of(scenario.dev.api(), () -> {
            try (Connection victim = scenario.dev.connect()) {
                victim.setAutoCommit(false);
                execute(victim, "DELETE FROM large WHERE id % 10 = 0");
                assertTrue(postmaster(victim).destroyForcibly());
            }
            scenario.await(view -> view.path("generation").asLong() > generation
                    || view.path("state").asText().equals("stopped"));
            scenario.checkWake();
        });
        scenario.work.allowGap();
        assertEquals(WakeKind.COLD, kind);
    }

    /** The WAL senders end while the checkpointer is held, so the server stops in order, but no Safekeeper knows that. */
    private void loseShutdownCheckpoint() throws Exception {
        ProcessHandle postmaster;
        try (Connection session = scenario.dev.connect()) {
            postmaster = postmaster(session);
        }
        await("three WAL senders", () -> children(postmaster, "walsender").size() == 3);
        long checkpointer = children(postmaster, "checkpointer").getFirst().pid();
        ProcessSignal.STOP.send(checkpointer);
        try {
            scenario.set("idle_timeout", "\"1s\"");
            Path state = Path.of("/proc/" + postmaster.pid() + "/cwd/postmaster.pid");
            await("the shutdown", () -> Files.readString(state).contains("stopping"));
            children(postmaster, "walsender").forEach(ProcessHandle::destroy);
            await(
                    "the end of the WAL senders",
                    () -> children(postmaster, "walsender").isEmpty());
        } finally {
            ProcessSignal.CONT.send(checkpointer);
        }
        scenario.await(view -> view.path("state").asText().equals("stopped"));
        scenario.set("idle_timeout", "\"never\"");
        long before = mismatches();
        scenario.wake(WakeKind.COLD);
        assertEquals(before + 1, mismatches(), "the node had kept the files, and has refused them");
    }

    private long mismatches() throws IOException {
        return NodeLogs.read(scenario.dev.data())
                .lines()
                .filter(line -> line.contains("they are not the end of the history"))
                .count();
    }

    /** The directory's holes were those of a snapshot that is gone at the wake. */
    private void collectOldSnapshots() throws Exception {
        // The earlier moments leave the history.
        scenario.fallAsleepAndSettle();
        scenario.wake(WakeKind.WARM);
        scenario.compareWithBranches(false);
        SnapshotStore store = new SnapshotStore(
                LocalObjectStore.forReading(scenario.dev.data().resolve("objects")),
                new TimelineId(scenario.view().path("timeline_id").asText()));
        try (Connection session = scenario.dev.connect()) {
            // The snapshot before the newest would stay if it cost little.
            execute(session, "VACUUM FULL large");
        }
        List<String> old = store.names();
        assertFalse(old.isEmpty());
        assertFalse(scenario.fallAsleepAndSettle());
        scenario.set("history_retention", "\"0\"");
        await("the old snapshots are deleted", () -> Collections.disjoint(old, store.names()));
        scenario.set("history_retention", "\"1d\"");
        scenario.wake(WakeKind.WARM);
    }

    /** The database is refused space, falls asleep, and wakes again while the disk is too full to keep a directory. */
    private void fillDisk() throws Exception {
        Path filler = scenario.nodes.fillDisk(scenario.dev);
        try (Connection session = scenario.dev.connect()) {
            String load = "CREATE TABLE refused AS SELECT md5(n::text) FROM generate_series(1, 300000) n";
            assertEquals(
                    "53100",
                    assertThrows(SQLException.class, () -> execute(session, load))
                            .getSQLState());
        }
        scenario.fallAsleep();
        scenario.wake(WakeKind.COLD);
        Files.delete(filler);
    }

    private static ProcessHandle postmaster(Connection session) throws SQLException {
        return ProcessHandle.of(FirstColumn.number(session, "SELECT pg_backend_pid()"))
                .flatMap(ProcessHandle::parent)
                .orElseThrow();
    }

    private static List<ProcessHandle> children(ProcessHandle postmaster, String title) {
        return postmaster
                .children()
                .filter(child -> PostgresProcesses.title(child.pid()).contains(title))
                .toList();
    }
}
