package io.spg99.tests.bench;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.testing.rules.Limits;
import io.spg99.testing.rules.Slow;
import io.spg99.tests.process.Browser;
import io.spg99.tests.process.ProcessOutput;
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
            Path directory = Path.of(output.awaitValue("a local PostgreSQL in ", '\n', Limits.HANG));
            output.await("waiting for its snapshot", Limits.HANG.multipliedBy(2));
            List<ProcessHandle> started = bench.descendants().toList();
            assertFalse(started.isEmpty());
            assertTrue(Files.isDirectory(directory));

            // Process.destroy would also close the pipe of its output.
            bench.toHandle().destroy();

            assertTrue(bench.waitFor(Limits.HANG_SECONDS, TimeUnit.SECONDS));
            await().atMost(Limits.HANG).until(() -> started.stream().noneMatch(WakeBenchmarksIT::runs));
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
