package io.spg99.compute.disk;

import io.spg99.snapshot.readthrough.ReadThroughFigures;
import io.spg99.snapshot.readthrough.RelationFile;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Optional;
import java.util.Set;

/**
 * What one server takes on the disk, in bytes.
 *
 * @param files all that is not in its cache, such as WAL, temporary tables and the files of sorts
 * @param wal the part of that which is WAL
 * @param changed the blocks of its cache that cannot be evicted yet
 */
record DiskUse(long files, long wal, long changed) {

    static final DiskUse NONE = new DiskUse(0, 0, 0);

    /** Read-through keeps the files in these directories sparse, so their sizes mean nothing. */
    private static final Set<String> SLRUS = Set.of("pg_xact", "pg_multixact");

    /** Unchanged blocks of the cache do not count, because its share guarantees them. */
    long written() {
        return files + changed;
    }

    /** Blocks. */
    static DiskUse measure(Path pgdata, Optional<ReadThroughFigures> cache) throws IOException {
        return new DiskUse(
                sizeOf(pgdata, cache.isPresent(), false),
                sizeOf(pgdata.resolve("pg_wal"), false, false),
                cache.map(ReadThroughFigures::dirtyBlocks).orElse(0L) * RelationFile.BLOCK);
    }

    private static long sizeOf(Path directory, boolean cached, boolean hasRelations) throws IOException {
        long bytes = 0;
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory)) {
            for (Path entry : entries) {
                String name = String.valueOf(entry.getFileName());
                if (!cached || !(SLRUS.contains(name) || (hasRelations && isNumbered(name)))) {
                    bytes += sizeOfEntry(entry, name, cached);
                }
            }
        } catch (DirectoryIteratorException e) {
            throw e.getCause();
        }
        return bytes;
    }

    private static long sizeOfEntry(Path entry, String name, boolean cached) throws IOException {
        try {
            BasicFileAttributes found =
                    Files.readAttributes(entry, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
            return found.isDirectory()
                    ? sizeOf(entry, cached, name.equals("global") || isNumbered(name))
                    : found.size();
        } catch (NoSuchFileException e) {
            // The server has just removed it.
            return 0;
        }
    }

    /** A database's directory and a relation's file are named by a number. A temporary table's name begins with t. */
    private static boolean isNumbered(String name) {
        return Character.isDigit(name.charAt(0));
    }
}
