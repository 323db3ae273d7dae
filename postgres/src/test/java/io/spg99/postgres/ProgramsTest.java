package io.spg99.postgres;

import static io.spg99.testrules.WaitLimits.HANG;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ProgramsTest {

    /** Runs a program that takes long: as PostgreSQL's user, if its argument is true. */
    static final class Caller {
        public static void main(String[] arguments) throws IOException {
            List<String> program = List.of("sleep", "620");
            Duration deadline = Duration.ofMinutes(3);
            if (Boolean.parseBoolean(arguments[0])) {
                Programs.run(OsUser.forPostgres(), program, PostgresProcess.environment(), "", deadline);
            } else {
                Programs.run(program, PostgresProcess.environment(), "", deadline);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void givenAProgramThatRuns_whenItsCallerIsKilled_thenItEnds(boolean asPostgres) throws IOException {
        assumeTrue(ParentDeath.isSupported(), "needs setpriv");
        Process caller = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        Caller.class.getName(),
                        String.valueOf(asPostgres))
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        ProcessHandle program;
        try {
            program = await("the program runs")
                    .until(() -> caller.children().filter(ProgramsTest::sleeps).findAny(), Optional::isPresent)
                    .orElseThrow();
        } finally {
            caller.destroyForcibly();
        }
        await("it has ended").until(() -> !sleeps(program));
    }

    @ParameterizedTest
    @ValueSource(strings = {"exec sleep 620", "exec sleep 620 <&- >&- 2>&-"})
    void givenAProgramThatReadsNoInputOrClosesItsOutput_thenItsDeadlineHolds(String script) {
        String input = "x".repeat(1 << 20);
        Executable run = () -> Programs.run(
                List.of("/bin/sh", "-c", script), PostgresProcess.environment(), input, Duration.ofMillis(300));

        IOException failure = assertTimeoutPreemptively(HANG, () -> assertThrows(IOException.class, run));
        assertInstanceOf(TimeoutException.class, failure.getCause());
    }

    /** Not while it is still {@code setpriv}, and not as a zombie. */
    private static boolean sleeps(ProcessHandle process) {
        return process.info().commandLine().orElse("").matches("\\S*sleep 620");
    }
}
