package io.spg99.benchmarks.measure;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/**
 * Asks {@code du}, because Java knows only the lengths of files. Some are sparse, and small ones take a whole block.
 */
public final class DiskUsage {

    private DiskUsage() {}

    /** Ignores the exit code, which is 1 if a running server removes a file meanwhile. */
    public static long bytes(Path directory) throws IOException {
        Process du = new ProcessBuilder("du", "-s", "-B1", directory.toString())
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        String output = new String(du.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (output.isEmpty()) {
            throw new IOException("du cannot read the directory " + directory);
        }
        return Long.parseLong(output.split("\t", 2)[0]);
    }
}
