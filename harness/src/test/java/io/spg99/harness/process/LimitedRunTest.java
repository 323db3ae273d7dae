package io.spg99.harness.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** {@code spg99 bench summary} runs each row in this way. */
class LimitedRunTest {

    private static final Duration LONG = Duration.ofHours(1);

    private final List<ProcessHandle> started = new ArrayList<>();

    @AfterEach
    void endProcesses() {
        started.forEach(ProcessHandle::destroyForcibly);
    }

    /** Returns when the script has printed its first line, and thus has set its trap and started its child. */
    private Process start(String script) throws IOException {
        Process process = new ProcessBuilder("sh", "-c", script).start();
        started.add(process.toHandle());
        assertEquals("ready", process.inputReader().readLine());
        process.descendants().forEach(started::add);
        return process;
    }

    /** An orphan that nobody has reaped still counts as alive, but it has no program any more. */
    private void awaitEndOfAll() {
        assertEquals(2, started.size());
        Awaitility.await()
                .atMost(WaitLimits.HANG)
                .until(() -> started.stream()
                        .allMatch(process -> process.info().command().isEmpty()));
    }

    @Test
    void givenAProgramThatEnds_whenItIsAwaited_thenItsCodeAndItsLinesAreReturned() throws Exception {
        List<String> lines = new ArrayList<>();

        Optional<LimitedRun.Ended> ended =
                new LimitedRun(LONG, LONG).await(start("echo ready; echo a; echo b; exit 3"), lines::add);

        assertEquals(Optional.of(new LimitedRun.Ended(3, "a\nb")), ended);
        assertEquals(List.of("a", "b"), lines);
    }

    @Test
    void givenAProgramThatIgnoresSigterm_whenItsTimeIsUp_thenItIsKilledWithItsChild() throws Exception {
        Process process = start("trap '' TERM; sleep 3600 & echo ready; wait");

        assertTrue(new LimitedRun(Duration.ZERO, Duration.ZERO)
                .await(process, line -> {})
                .isEmpty());

        assertEquals(128 + 9, process.waitFor());
        awaitEndOfAll();
    }

    @Test
    void givenAProgramThatLeavesAChild_whenItsTimeIsUp_thenItMayCleanUpAndTheChildIsKilled() throws Exception {
        Process process = start("trap 'exit 7' TERM; sleep 3600 & echo ready; wait");

        assertTrue(
                new LimitedRun(Duration.ZERO, LONG).await(process, line -> {}).isEmpty());

        assertEquals(7, process.waitFor());
        awaitEndOfAll();
    }
}
