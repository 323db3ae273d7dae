package io.spg99.benchmarks.measure;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Reads the files in {@code /proc} of a process that may end at any moment. */
public final class ProcessFiles {

    private ProcessFiles() {}

    /** Returns nothing if the process or the thread has ended. */
    public static Optional<String> read(long pid, String file) throws IOException {
        try {
            return Optional.of(Files.readString(path(pid, file), StandardCharsets.ISO_8859_1));
        } catch (AccessDeniedException e) {
            if (ProcessHandle.of(pid)
                    .flatMap(process -> process.info().command())
                    .isPresent()) {
                throw e;
            }
            return Optional.empty();
        } catch (IOException ended) {
            // The file is missing, or the read fails with ESRCH, for which Java has no exception of its own.
            return Optional.empty();
        }
    }

    /** Returns the IDs of its threads, or none if it has ended. */
    public static List<String> threads(long pid) {
        String[] threads = path(pid, "task").toFile().list();
        return threads == null ? List.of() : List.of(threads);
    }

    private static Path path(long pid, String file) {
        return Path.of("/proc", String.valueOf(pid), file);
    }
}
