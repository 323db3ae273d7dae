package io.spg99.compute.slot;

import io.spg99.base.file.FileTree;
import io.spg99.postgres.NativeLibrary;
import io.spg99.postgres.PostgresBinaries;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Installs the library spg99_slots, and gives the settings of a server with logical replication. */
public final class SlotLibrary {

    public static final String NAME = "spg99_slots";

    /** Ten for the Safekeepers, and the rest for consumers. A hot standby of such a server needs as many. */
    public static final int WAL_SENDERS = 26;

    /** PostgreSQL loads one file only once, under however many names it finds it. */
    private static final List<String> NAMES = List.of(NAME, "pgoutput", "test_decoding", "wal2json");

    private SlotLibrary() {}

    /** Returns the lines for the end of {@code postgresql.conf}. Blocks. */
    public static String install(PostgresBinaries programs) throws IOException {
        Path installed = NativeLibrary.install(NAME, programs.major(), programs.libraries());
        String directory = installed.getFileName() + ".names";
        Path links = installed.resolveSibling(directory);
        FileTree.makeOpen(links);
        for (String name : NAMES) {
            try {
                Files.createSymbolicLink(links.resolve(name + ".so"), links.relativize(installed));
            } catch (FileAlreadyExistsException e) {
                // An earlier start has made the same link.
            }
        }
        return """

                # Logical replication. These values replace those above.
                wal_level = logical
                max_wal_senders = %d
                dynamic_library_path = '$libdir/%s:$libdir'
                # For each consumer. PostgreSQL's default would let a few of them use up a small profile.
                logical_decoding_work_mem = 16MB
                """.formatted(WAL_SENDERS, directory);
    }
}
