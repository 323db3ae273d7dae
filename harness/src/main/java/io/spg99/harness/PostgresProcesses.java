package io.spg99.harness;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** PostgreSQL servers running below a data directory, found in the process table. */
public final class PostgresProcesses {

    private PostgresProcesses() {}

    /** Process ids of everything that runs in a compute's data directory of {@code databaseId}. */
    public static List<Long> ofDatabase(Path data, String databaseId) {
        return workingBelow(data).stream()
                .filter(pid -> workingDirectory(pid).toString().contains("/" + databaseId + "/"))
                .toList();
    }

    /** Process ids of all PostgreSQL processes, of computes and of the journal, that belong to a data directory. */
    public static List<Long> workingBelow(Path data) {
        try {
            Path postgres = data.resolve("postgres");
            return workingIn(Files.exists(postgres) ? postgres.toRealPath() : data.toAbsolutePath());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Process ids of everything that runs in a directory or below. */
    public static List<Long> workingIn(Path directory) {
        return ProcessHandle.allProcesses()
                .map(ProcessHandle::pid)
                .filter(pid -> workingDirectory(pid).startsWith(directory))
                .toList();
    }

    /** Returns the title of a PostgreSQL process, which says what it does; empty if the process is gone. */
    public static String title(long pid) {
        try {
            return Files.readString(Path.of("/proc/" + pid + "/cmdline"));
        } catch (IOException e) {
            return "";
        }
    }

    /** The postmaster of a database's compute: the one whose parent is not in the same directory. */
    public static long postmaster(Path data, String databaseId) {
        return postmasterAmong(ofDatabase(data, databaseId), "database=" + databaseId);
    }

    /** Returns the postmaster of the server with this data directory. */
    public static long postmasterIn(Path directory) {
        return postmasterAmong(workingIn(directory), "directory=" + directory);
    }

    private static long postmasterAmong(List<Long> all, String which) {
        return all.stream()
                .filter(pid -> ProcessHandle.of(pid)
                        .flatMap(ProcessHandle::parent)
                        .map(parent -> !all.contains(parent.pid()))
                        .orElse(true))
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("no postmaster: " + which));
    }

    /** Directories named {@code name} below a data directory. */
    public static List<Path> directoriesNamed(Path data, String name) {
        try {
            return LiveTree.paths(data.resolve("postgres").toRealPath()).stream()
                    .filter(path -> path.getFileName().toString().equals(name))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Returns a process's working directory, which for PostgreSQL is its data directory. It is empty if the process has
     * ended, or may not be inspected.
     */
    public static Path workingDirectory(long pid) {
        try {
            return Files.readSymbolicLink(Path.of("/proc/" + pid + "/cwd"));
        } catch (IOException e) {
            return Path.of("");
        }
    }
}
