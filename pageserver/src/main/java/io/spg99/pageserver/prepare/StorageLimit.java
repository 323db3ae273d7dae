package io.spg99.pageserver.prepare;

import io.spg99.base.file.FileTree;
import io.spg99.storage.history.SealRefusedException;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;

/**
 * Applies a branch's {@code max_storage_bytes} to its preparation. A writer refuses each write beyond that limit, but
 * masking a table needs room for copies of it. So the limit applies to the result, and a multiple of it to the work.
 * All methods block.
 *
 * @param directories those that count in a writer: the database's and that of the shared catalogs
 * @param allowed the largest result, in bytes
 */
record StorageLimit(List<Path> directories, long maxStorageBytes, long allowed) {

    /** An UPDATE doubles a table, and the cleanup copies it once more. This leaves room for a second UPDATE. */
    private static final int COPIES = 4;

    /** The cleanup adds statistics and maps of free space, which must not fail the branch of a full parent. */
    private static final long CLEANUP_BYTES = 1_000_000;

    private static final double MB = 1e6;

    /** Call this before the first step. A branch may always keep the size that its parent had. */
    static StorageLimit of(long maxStorageBytes, PrivateDatabase database, Path pgdata)
            throws IOException, SQLException {
        // Read-through creates a file at its first use, or when the server lists its directory, as these functions do.
        String oid = database.column("""
                        SELECT oid FROM pg_database
                        WHERE datname = current_database()
                            AND pg_database_size(oid) + pg_tablespace_size('pg_global') > 0""").getFirst();
        List<Path> directories = List.of(pgdata.resolve("base").resolve(oid), pgdata.resolve("global"));
        return new StorageLimit(
                directories, maxStorageBytes, Math.max(maxStorageBytes, sizeOf(directories) + CLEANUP_BYTES));
    }

    void checkWork() throws IOException {
        long size = sizeOf(directories);
        if (size / COPIES > allowed) {
            throw refusal("was stopped at", size);
        }
    }

    void checkResult() throws IOException {
        long size = sizeOf(directories);
        if (size > allowed) {
            throw refusal("would have", size);
        }
    }

    private SealRefusedException refusal(String verb, long size) {
        return new SealRefusedException(String.format(
                Locale.ROOT,
                "the preparation exceeds the storage limit: the branch %s %.1f MB, and max_storage_bytes is %.1f MB",
                verb,
                size / MB,
                maxStorageBytes / MB));
    }

    private static long sizeOf(List<Path> directories) throws IOException {
        long bytes = 0;
        for (Path directory : directories) {
            // Unlike Files.size, this gives zero for a file that the server has just removed.
            bytes += FileTree.children(directory).stream()
                    .mapToLong(file -> file.toFile().length())
                    .sum();
        }
        return bytes;
    }
}
