package io.spg99.client.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.testrules.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

@Slow.Client
class ProgramPausesTest {

    private static boolean isStopped(ProcessHandle process) throws IOException {
        return Files.readString(Path.of("/proc/" + process.pid() + "/status")).contains("State:\tT");
    }

    @Test
    void aProgramAndItsWorkersStopWhileTheConditionHolds() throws Exception {
        Process program = new ProcessBuilder("sh", "-c", "cat; exit 7").start();
        AtomicBoolean pause = new AtomicBoolean();
        try (BackgroundWork<Integer> status =
                new BackgroundWork<>("waiting", () -> ProgramPauses.await(program, pause::get))) {
            Awaitility.await().until(() -> program.children().count() == 1);
            ProcessHandle worker = program.children().findFirst().orElseThrow();

            pause.set(true);
            Awaitility.await().until(() -> isStopped(program.toHandle()) && isStopped(worker));
            program.getOutputStream().close();
            pause.set(false);

            assertEquals(7, status.join());
        } finally {
            program.descendants().forEach(ProcessHandle::destroyForcibly);
            program.destroyForcibly();
        }
    }
}
