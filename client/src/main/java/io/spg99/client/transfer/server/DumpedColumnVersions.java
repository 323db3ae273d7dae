package io.spg99.client.transfer.server;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Removes the column option {@code pg_attver} from a dump. Debian's PostgreSQL 15.20 stores it for every column. Its
 * own pg_dump leaves it out, but that of another version writes it, and older servers refuse it.
 */
final class DumpedColumnVersions {

    static final String ARE_STORED = "SELECT count(*) FROM pg_attribute WHERE attoptions::text LIKE '%pg_attver=%'";

    private static final Pattern OPTION =
            Pattern.compile("SET \\(pg_attver=\\d+\\)|, pg_attver=\\d+(?=[,)])|(?<=SET \\()pg_attver=\\d+,");

    static final int CHUNK = 1 << 20;

    /** The overlap is longer than any match, so that each match is wholly in one chunk. */
    private static final int OVERLAP = 100;

    private DumpedColumnVersions() {}

    /** Keeps the length of every statement, so the table of contents stays valid. */
    static void remove(Path tableOfContents) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(tableOfContents.toFile(), "rw")) {
            for (long start = 0; start < file.length(); start += CHUNK - OVERLAP) {
                byte[] bytes = new byte[(int) Math.min(CHUNK, file.length() - start)];
                file.seek(start);
                file.readFully(bytes);
                Matcher option = OPTION.matcher(new String(bytes, StandardCharsets.ISO_8859_1));
                // RESET accepts a name that it does not know.
                String changed =
                        option.replaceAll(found -> ("%-" + found.group().length() + "s")
                                .formatted(found.group().startsWith("SET") ? "RESET (pg_attver)" : ""));
                file.seek(start);
                file.write(changed.getBytes(StandardCharsets.ISO_8859_1));
            }
        }
    }
}
