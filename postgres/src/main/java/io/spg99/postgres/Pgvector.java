package io.spg99.postgres;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The known faults of the pgvector in an installation. The library spg99_owner avoids the first of them (hnsw.c). */
public final class Pgvector {

    private static final Pattern VERSION =
            Pattern.compile("(?m)^\\s*default_version\\s*=\\s*'(\\d{1,4}(?:\\.\\d{1,4}){0,2})");

    private static final String UNKNOWN = "0";
    private static final String SAFE_PARALLEL_BUILDS = "0.8.2";
    private static final String NO_CORRUPTION = "0.8.3";
    private static final String SAFE_VACUUM = "0.8.4";

    /** What an operator can do about {@link #faults}. */
    public static final String REMEDY = "install pgvector " + SAFE_VACUUM + " or newer, such as PGDG's package,"
            + " restart the node, and reindex the HNSW indexes of tables that had updates or deletions";

    private Pgvector() {}

    /** Reads a control file. As in hnsw.c, an unknown version counts as an old one, and the build stays usable. Blocks. */
    static String versionIn(Path control) {
        try {
            Matcher found = VERSION.matcher(Files.readString(control, StandardCharsets.ISO_8859_1));
            return found.find() ? found.group(1) : UNKNOWN;
        } catch (IOException e) {
            return UNKNOWN;
        }
    }

    /** Describes the faults, or returns empty if the build has a fixed pgvector or none. */
    public static Optional<String> faults(AddedBuild build) {
        return build.pgvector().flatMap(Pgvector::faultsOf);
    }

    static Optional<String> faultsOf(String version) {
        if (!isBefore(version, SAFE_VACUUM)) {
            return Optional.empty();
        }
        String vacuum = "in pgvector " + version + ", VACUUM "
                + (isBefore(version, NO_CORRUPTION)
                        ? "can corrupt an HNSW index"
                        : "of an HNSW index, and inserts beside it, can fail");
        return Optional.of(
                isBefore(version, SAFE_PARALLEL_BUILDS)
                        ? vacuum + ", and parallel builds are unsafe (CVE-2026-3172), so SPG99 builds the indexes of"
                                + " a table that has an HNSW index without parallel workers"
                        : vacuum);
    }

    private static boolean isBefore(String version, String other) {
        return Arrays.compare(numbers(version), numbers(other)) < 0;
    }

    private static int[] numbers(String version) {
        return Stream.of(version.split("\\.")).mapToInt(Integer::parseInt).toArray();
    }
}
