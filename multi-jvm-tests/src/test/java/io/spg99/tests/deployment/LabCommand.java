package io.spg99.tests.deployment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A running program whose output and errors go to one file, so that it never waits for a reader. */
record LabCommand(Process process, List<String> words, Path file) {

    record Result(int code, String output) {}

    static LabCommand start(ProcessBuilder builder) throws IOException {
        Path file = Files.createTempFile("spg99-command-", ".out");
        file.toFile().deleteOnExit();
        return new LabCommand(
                builder.redirectErrorStream(true).redirectOutput(file.toFile()).start(), builder.command(), file);
    }

    String outputSoFar() throws IOException {
        return new String(Files.readAllBytes(file), StandardCharsets.UTF_8).strip();
    }

    /** Closes its input, and waits for its end. */
    Result end(Duration limit) throws IOException {
        process.getOutputStream().close();
        process.onExit()
                .completeOnTimeout(process, limit.toMillis(), TimeUnit.MILLISECONDS)
                .join();
        assertFalse(process.isAlive(), words.getLast() + " does not end: " + outputSoFar());
        return new Result(process.exitValue(), outputSoFar());
    }

    /** Like {@link #end}, for a program that must succeed. */
    String output(Duration limit) throws IOException {
        Result result = end(limit);
        assertEquals(0, result.code(), words.getLast() + "\n" + result.output());
        return result.output();
    }
}
