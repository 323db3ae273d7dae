package io.spg99.tests.cluster.bench;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.harness.client.Browser;
import io.spg99.harness.process.ProcessOutput;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.ResourceAccessMode;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The benchmarks of wakes, and of databases that sleep or idle. */
@Slow.Cluster
@ResourceLock(value = Browser.HOST_NETWORK, mode = ResourceAccessMode.READ)
class WakeBenchmarksIT {

    static Stream<SmallestForm> forms() {
        return SmallestForm.of(SmallestForm.Subject.WAKES);
    }

    @ParameterizedTest
    @MethodSource("forms")
    void theSmallestFormPrintsItsFigures(SmallestForm form) throws Exception {
        BenchProcess.assertPrintsItsFigures(form);
    }

    @Test
    void aBenchmarkThatGetsSigtermLeavesNoProcessAndNoFile() throws Exception {
        Process bench = BenchProcess.start(
                List.of("bench", "cold-start", "--sizes", "0", "--warm-up", "0", "--pause", "3600000"));
        try {
            ProcessOutput output = ProcessOutput.of(bench);
            Path directory = Path.of(output.awaitValue("a local PostgreSQL in ", '\n', WaitLimits.HANG));
            output.await("waiting for its snapshot", WaitLimits.HANG.multipliedBy(2));
            List<ProcessHandle> started = bench.descendants().toList();
            assertFalse(started.isEmpty());
            assertTrue(Files.isDirectory(directory));

            // Process.destroy would also close the pipe of its output.
            bench.toHandle().destroy();

            assertTrue(bench.waitFor(WaitLimits.HANG_SECONDS, TimeUnit.SECONDS));
            await().atMost(WaitLimits.HANG).until(() -> started.stream().noneMatch(WakeBenchmarksIT::runs));
            assertFalse(Files.exists(directory));
        } finally {
            bench.destroy();
        }
    }

    /** A process that has ended counts as alive until its new parent reaps it, but it has no command. */
    private static boolean runs(ProcessHandle process) {
        return process.isAlive() && process.info().command().isPresent();
    }
}
