package io.spg99.tests.faults;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.harness.PostgresProcesses;
import io.spg99.harness.WriterAgent;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.client.Metrics;
import io.spg99.operations.recovery.RecoveryRecords;
import io.spg99.testrules.LongRunning;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.faults.support.FailureDiagnosis;
import io.spg99.tests.faults.support.FaultDatabase;
import io.spg99.tests.faults.support.FaultPlatform;
import io.spg99.tests.faults.support.FaultyLink.Direction;
import io.spg99.tests.faults.support.Workloads;
import io.spg99.tests.ledger.Ledger;
import io.spg99.tests.support.PatientNodes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Commits are slow or wait for many reasons, and a new writer would help with none of them. The {@link Workloads} run all
 * the time, beside one fault of the platform after the other. With {@code -Plong} that takes half an hour.
 */
@LongRunning
@Isolated
@Slow.Faults
class HealthyWriterIT {

    private static final int ROUNDS = Rounds.of(1, 4);
    private static final Duration PHASE = Duration.ofSeconds(Rounds.of(16, 78));
    private static final Duration OVERLOAD = Duration.ofSeconds(Rounds.of(20, 240));
    private static final int BUSY_PROCESSES = 40;

    /** A bulk load begins at full speed, and is slowed when its snapshots lag by this much. */
    private static final int LAG_MEGABYTES = Rounds.of(24, 96);

    private static final int BULK_MEGABYTES = Rounds.of(60, 200);

    private static final List<String> TWO_SAFEKEEPERS = List.of("sk1", "sk2");

    /** The postmaster of each writer, by the ID of its database. */
    private final Map<String, ProcessHandle> writers = new HashMap<>();

    private FaultPlatform platform;
    private Workloads workloads;
    private FaultDatabase bank;
    private Ledger ledger;

    @BeforeEach
    void start() throws Exception {
        platform = FaultPlatform.startWith(
                PatientNodes.FAILURE_DETECTOR + "spg99.compute.slow-writes-at-lag = %dMiB\n".formatted(LAG_MEGABYTES));
        workloads = new Workloads(platform);
        bank = platform.createDatabase(",\"autoscale\":false,\"standby\":true");
        ledger = bank.openLedger(2, 20).thinking(Duration.ofMillis(100));
    }

    @AfterEach
    void end() throws Exception {
        if (ledger != null) {
            ledger.close();
        }
        if (platform != null) {
            try {
                workloads.close();
            } finally {
                platform.close();
            }
        }
    }

    @Test
    void whenCommitsAreSlowOrWaitForASharedCause_thenNoWriterIsReplaced() throws Exception {
        workloads.start(BULK_MEGABYTES);
        List<FaultDatabase> databases = new ArrayList<>(workloads.databases());
        databases.add(bank);
        for (FaultDatabase database : databases) {
            Path directory = WriterAgent.of(platform.data(), database.id(), database.generation())
                    .directory();
            watch(database.id(), PostgresProcesses.postmasterIn(directory));
        }
        watch(RecoveryRecords.DATABASE_ID, PostgresProcesses.postmaster(platform.data(), RecoveryRecords.DATABASE_ID));

        for (int round = 0; round < ROUNDS; round++) {
            endure("no fault", PHASE);
            delaySafekeepers();
            freezeTwoSafekeepers();
            removeBucket();
            killTwoSafekeepers();
        }
        overloadMachine();
        keepWriters("after the last fault", FailureDiagnosis.BEYOND_DETECTION);

        ledger.stop();
        ledger.verify();
        ApiClient api = platform.dev().api();
        for (FaultDatabase database : databases) {
            FailureDiagnosis diagnosis = new FailureDiagnosis(api, database.tenant(), database.name());
            assertFalse(diagnosis.showsReplacement(), diagnosis::describe);
        }
        assertWorkloadsHadEffect(api);
    }

    private void watch(String databaseId, long postmaster) {
        writers.put(databaseId, ProcessHandle.of(postmaster).orElseThrow());
    }

    private void assertWorkloadsHadEffect(ApiClient api) {
        Map<String, Integer> outcomes = workloads.outcomes();
        System.out.println("[figures] outcomes of the workloads: " + outcomes);
        assertTrue(outcomes.keySet().containsAll(Workloads.EFFECTS), outcomes::toString);
        Metrics metrics = new Metrics(api.text("/metrics"));
        for (String wait : List.of("spg99_wal_rate_wait_seconds_total", "spg99_snapshot_lag_wait_seconds_total")) {
            assertTrue(metrics.sum(wait) > 0, wait);
        }
    }

    /** At any moment, some commit waits. */
    private void delaySafekeepers() throws Exception {
        for (String id : FaultPlatform.SAFEKEEPERS) {
            platform.link(id).delay(Direction.TO_SAFEKEEPER, Duration.ofSeconds(2));
        }
        endure("all Safekeepers get their WAL late", PHASE);
        FaultPlatform.SAFEKEEPERS.forEach(id -> platform.link(id).heal());
        awaitCommits();
    }

    private void freezeTwoSafekeepers() throws Exception {
        for (String id : TWO_SAFEKEEPERS) {
            platform.safekeeper(id).freeze();
        }
        endure("two Safekeepers are frozen", PHASE);
        for (String id : TWO_SAFEKEEPERS) {
            platform.safekeeper(id).thaw();
        }
        awaitCommits();
    }

    private void killTwoSafekeepers() throws Exception {
        TWO_SAFEKEEPERS.forEach(platform::kill);
        endure("two Safekeepers are down", PHASE);
        platform.startSafekeepers();
        awaitCommits();
    }

    private void removeBucket() throws Exception {
        Path objects = platform.data().resolve("objects");
        Path away = Files.move(objects, platform.data().resolve("objects.away"));
        Files.createFile(objects);
        endure("the bucket is away", PHASE);
        Files.delete(objects);
        Files.move(away, objects);
        awaitCommits();
    }

    /** Each busy process also ends by itself, in case the test is killed. */
    private void overloadMachine() throws Exception {
        String seconds = String.valueOf(OVERLOAD.plusSeconds(30).toSeconds());
        List<Process> busy = new ArrayList<>();
        try {
            for (int count = 0; count < BUSY_PROCESSES; count++) {
                busy.add(new ProcessBuilder("timeout", seconds, "sh", "-c", "while :; do :; done").start());
            }
            endure(BUSY_PROCESSES + " processes are busy", OVERLOAD);
        } finally {
            busy.forEach(Process::destroy);
        }
        awaitCommits();
    }

    private void endure(String fault, Duration time) throws IOException {
        workloads.loadOnce();
        int before = ledger.acknowledged();
        keepWriters(fault, time);
        System.out.printf(
                "[figures] %s for %d s: %d commits of the ledger, load average %s%n",
                fault,
                time.toSeconds(),
                ledger.acknowledged() - before,
                Files.readString(Path.of("/proc/loadavg")).split(" ", 2)[0]);
    }

    /** The process table shows this also while the API cannot answer. */
    private void keepWriters(String when, Duration time) {
        Awaitility.await(when)
                .during(time)
                .atMost(time.plus(WaitLimits.HANG))
                .pollInterval(Duration.ofMillis(500))
                .failFast(() -> assertNoneReplaced(when))
                .until(() -> true);
    }

    private void awaitCommits() throws InterruptedException {
        platform.awaitHealth();
        ledger.awaitProgress(20);
        assertNoneReplaced("when the fault had ended");
    }

    private void assertNoneReplaced(String when) {
        List<String> replaced = writers.entrySet().stream()
                .filter(writer -> !writer.getValue().isAlive())
                .map(Map.Entry::getKey)
                .toList();
        assertEquals(List.of(), replaced, () -> "replaced writers, " + when + "; " + workloads.outcomes());
    }
}
