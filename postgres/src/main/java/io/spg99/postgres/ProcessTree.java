package io.spg99.postgres;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/** Finds the processes of a PostgreSQL server in Linux's {@code /proc}. All methods block briefly. */
public final class ProcessTree {

    private ProcessTree() {}

    /** Returns the IDs of a postmaster's children. */
    public static List<Long> children(long pid) throws IOException {
        Path list = Path.of("/proc", Long.toString(pid), "task", Long.toString(pid), "children");
        try {
            return Arrays.stream(Files.readString(list).split(" ", -1))
                    .filter(child -> !child.isBlank())
                    .map(Long::valueOf)
                    .toList();
        } catch (NoSuchFileException e) {
            // Not every kernel has that file. This search reads all processes.
            return ProcessHandle.of(pid).stream()
                    .flatMap(ProcessHandle::children)
                    .map(ProcessHandle::pid)
                    .toList();
        }
    }

    /** Sends SIGCONT to a process of PostgreSQL that a signal has stopped. Returns false for any other process. */
    public static boolean continueIfStopped(long pid) {
        Path process = Path.of("/proc", Long.toString(pid));
        try {
            boolean stopped = Files.readString(process.resolve("status"), ISO_8859_1)
                            .contains("\nState:\tT")
                    && Files.readString(process.resolve("cmdline"), ISO_8859_1).startsWith("postgres:");
            if (stopped) {
                Signals.send("CONT", pid);
            }
            return stopped;
        } catch (IOException ended) {
            return false;
        }
    }

    /** Returns the CPU time of the live processes of the server in a data directory, or zero if none runs there. */
    public static Duration cpuOfServerIn(Path pgdata) {
        try {
            long pid = Long.parseLong(Files.readString(pgdata.resolve("postmaster.pid"))
                    .lines()
                    .findFirst()
                    .orElse(""));
            return Stream.concat(Stream.of(pid), children(pid).stream())
                    .flatMap(process -> ProcessHandle.of(process).stream())
                    .flatMap(process -> process.info().totalCpuDuration().stream())
                    .reduce(Duration.ZERO, Duration::plus);
        } catch (IOException | NumberFormatException e) {
            // The server has ended, or has not written the file yet.
            return Duration.ZERO;
        }
    }
}
