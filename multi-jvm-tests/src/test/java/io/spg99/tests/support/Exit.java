package io.spg99.tests.support;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;

/** The exit code and the output of a call of {@code spg99} that ends by itself. */
public record Exit(int code, String output) {

    /** Waits before it reads, because no limit ends a read from a pipe. So the output must fit into the pipe. */
    public static Exit of(Process process) throws IOException, InterruptedException {
        boolean ended = process.waitFor(WaitLimits.HANG_SECONDS, TimeUnit.SECONDS);
        if (!ended) {
            // Process.destroyForcibly would also close the pipe.
            process.toHandle().destroyForcibly();
        }
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertTrue(ended, "did not end: " + output);
        return new Exit(process.exitValue(), output);
    }

    /** Asserts that the process ends with exit code 1 and one line that contains {@code hint}. */
    public static void assertRefused(Process process, String hint) throws IOException, InterruptedException {
        of(process).assertRefusal(hint);
    }

    /** Asserts that the command has failed only because its output is full. */
    void assertLostOutput() {
        assertEquals(1, code, output);
        assertEquals(
                1, output.lines().filter(line -> line.startsWith("spg99: ")).count(), output);
        assertTrue(output.contains("spg99: cannot write the output: "), output);
    }

    public void assertRefusal(String hint) {
        assertEquals(1, code, output);
        assertEquals(1, output.lines().count(), output);
        assertTrue(output.startsWith("spg99: ") && output.contains(hint), output);
    }
}
