package io.spg99.compute.limit;

import io.spg99.snapshot.readthrough.RelationFile;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Measures the files that the storage limit counts. Unlike PostgreSQL's own listing of a directory, this does not make the
 * read-through cache create the files that nobody has opened.
 */
public final class DatabaseFiles {

    private DatabaseFiles() {}

    /**
     * Returns the bytes of a database and of the shared catalogs. Blocks.
     *
     * @param absent the blocks of each file that was not in the data directory before this call
     */
    public static long size(Path pgdata, int database, Map<RelationFile, Integer> absent) throws IOException {
        Map<String, Long> unopened = new HashMap<>();
        absent.forEach((file, blocks) -> {
            if (file.database() == database || file.database() == 0) {
                unopened.put(file.path(), (long) blocks * RelationFile.BLOCK);
            }
        });
        long bytes = unopened.values().stream().mapToLong(Long::longValue).sum();
        for (String directory : List.of(directoryOf(database), "global")) {
            try (DirectoryStream<Path> files = Files.newDirectoryStream(pgdata.resolve(directory))) {
                for (Path file : files) {
                    bytes += unopened.containsKey(directory + "/" + file.getFileName()) ? 0 : sizeOf(file);
                }
            }
        }
        return bytes;
    }

    /** Returns true if the database has a really unlogged table or sequence. Their init forks are never absent. Blocks. */
    public static boolean hasUnloggedRelation(Path pgdata, int database) throws IOException {
        try (DirectoryStream<Path> forks = Files.newDirectoryStream(pgdata.resolve(directoryOf(database)), "*_init")) {
            return forks.iterator().hasNext();
        }
    }

    private static String directoryOf(int database) {
        return "base/" + Integer.toUnsignedString(database);
    }

    private static long sizeOf(Path file) throws IOException {
        try {
            BasicFileAttributes attributes =
                    Files.readAttributes(file, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
            return attributes.isRegularFile() ? attributes.size() : 0;
        } catch (NoSuchFileException e) {
            // The server has just removed it.
            return 0;
        }
    }
}
