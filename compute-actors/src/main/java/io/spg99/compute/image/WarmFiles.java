package io.spg99.compute.image;

import io.spg99.postgres.wal.Lsn;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.util.List;

/**
 * The data files of a writer that has shut down cleanly. They equal the timeline at {@code end}.
 *
 * @param generation the writer, whose shutdown checkpoint ends at {@code end}
 * @param checkpoint the WAL of that checkpoint
 * @param source     the end of the snapshot that has the missing blocks
 * @param laidAt     when the files were first written; see {@link ShutdownStateStore#laidAt}
 * @param bytes      about how much of the disk they take
 */
public record WarmFiles(
        Path directory, int generation, Lsn end, Estate checkpoint, Lsn source, FileTime laidAt, long bytes) {

    /** Configuration, WAL, slots and the agent's own files belong to one generation, so each start makes new ones. */
    private static final List<String> PARTS = List.of(
            "base", "global", "pg_commit_ts", "pg_logical", "pg_multixact", "pg_stat", "pg_twophase", "pg_xact");

    /** @param name a path relative to a data directory */
    static boolean replaces(String name) {
        return PARTS.contains(name.split("/", 2)[0]);
    }

    static void moveOut(Path pgdata, Path directory) throws IOException {
        for (String part : PARTS) {
            Files.move(pgdata.resolve(part), directory.resolve(part), StandardCopyOption.ATOMIC_MOVE);
        }
    }

    /** Puts the files in the place of those that {@code pgdata} has, and leaves those in {@link #directory}. */
    void moveInto(Path pgdata) throws IOException {
        for (String part : PARTS) {
            // Only the directory of a spare server has these parts.
            if (Files.exists(pgdata.resolve(part), LinkOption.NOFOLLOW_LINKS)) {
                Files.move(pgdata.resolve(part), directory.resolve("unused_" + part), StandardCopyOption.ATOMIC_MOVE);
            }
            Files.move(directory.resolve(part), pgdata.resolve(part), StandardCopyOption.ATOMIC_MOVE);
        }
    }
}
