package io.spg99.postgres;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The major versions of PostgreSQL that databases can run on, oldest first, with everything in which the platform must
 * treat them differently. CONTRIBUTING.md lists the steps that add one.
 */
public enum PostgresMajor {
    V17(17, 0xD116, 1700, 202406281, 256),
    V18(18, 0xD118, 1800, 202506291, 257);

    /** The version of the bundled build, of the system database, and of every timeline that records no build. */
    public static final PostgresMajor BUNDLED = V17;

    public static final List<PostgresMajor> ALL = List.of(values());

    private static final Pattern LEADING_NUMBER = Pattern.compile("\\d{1,4}(?!\\d)");

    private final int number;
    private final int walMagic;
    private final int controlVersion;
    private final int catalogVersion;
    private final int nonceOffset;

    PostgresMajor(int number, int walMagic, int controlVersion, int catalogVersion, int nonceOffset) {
        this.number = number;
        this.walMagic = walMagic;
        this.controlVersion = controlVersion;
        this.catalogVersion = catalogVersion;
        this.nonceOffset = nonceOffset;
    }

    public static Optional<PostgresMajor> numbered(int number) {
        return ALL.stream().filter(major -> major.number == number).findFirst();
    }

    /** Returns the major version with which a text such as {@code 18.6} begins, if the platform knows it. */
    public static Optional<PostgresMajor> ofVersion(String version) {
        Matcher number = LEADING_NUMBER.matcher(version);
        return number.lookingAt() ? numbered(Integer.parseInt(number.group())) : Optional.empty();
    }

    /** Returns the major version of a build such as {@code 18-icu78-lz4} or {@code bundled}. */
    public static Optional<PostgresMajor> ofBuild(String name) {
        return name.equals(PostgresBuilds.BUNDLED) ? Optional.of(BUNDLED) : ofVersion(name);
    }

    public static Optional<PostgresMajor> ofWalMagic(int magic) {
        return ALL.stream().filter(major -> major.walMagic == magic).findFirst();
    }

    /** Reads {@code PG_VERSION}. Returns empty if the data directory has none of a known version. Blocks briefly. */
    public static Optional<PostgresMajor> ofDirectory(Path pgdata) throws IOException {
        try {
            return ofVersion(Files.readString(pgdata.resolve("PG_VERSION"), StandardCharsets.ISO_8859_1));
        } catch (NoSuchFileException e) {
            return Optional.empty();
        }
    }

    /** Returns all numbers for a message, as in "17 or 18". */
    public static String alternatives() {
        return ALL.stream().map(PostgresMajor::toString).collect(Collectors.joining(" or "));
    }

    public int number() {
        return number;
    }

    /** XLOG_PAGE_MAGIC. */
    public int walMagic() {
        return walMagic;
    }

    /** PG_CONTROL_VERSION. */
    public int controlVersion() {
        return controlVersion;
    }

    /** CATALOG_VERSION_NO. */
    public int catalogVersion() {
        return catalogVersion;
    }

    /** The offset of mock_authentication_nonce, which is the last field before the control file's checksum. */
    int nonceOffset() {
        return nonceOffset;
    }

    /** Whether a column's NOT NULL is a constraint with a name. */
    public boolean namesNotNull() {
        return this != V17;
    }

    /** Returns how VACUUM must name a table to leave out the tables that inherit from it. */
    public String withoutChildren(String table) {
        return this == V17 ? table : "ONLY " + table;
    }

    /** The size of xl_xact_stats_item, which a commit record has for each dropped object. */
    public int droppedStatisticsBytes() {
        return switch (this) {
            case V17 -> 12;
            case V18 -> 16;
        };
    }

    /** Layers have checksums of their own, and those of PostgreSQL would add hint bits to the WAL. */
    public List<String> initdbOptions() {
        return switch (this) {
            case V17 -> List.of();
            case V18 -> List.of("--no-data-checksums");
        };
    }

    /** Returns the lines that the {@code postgresql.conf} of each of the platform's servers needs. */
    public String settings() {
        return switch (this) {
            case V17 -> "";
            case V18 -> """
                    # Read-through sees only the reads that a process makes through the C library.
                    io_method = sync
                    # Every server that replays a writer's WAL must allow as many.
                    max_active_replication_origins = 24
                    # Each further one takes shared memory, which slows the start.
                    autovacuum_worker_slots = 3
                    """;
        };
    }

    /** Returns the words with which the postmaster reports that the process of a session has crashed. */
    public String crashMessage() {
        return switch (this) {
            case V17 -> "server process (PID ";
            case V18 -> "client backend (PID ";
        };
    }

    @Override
    public String toString() {
        return Integer.toString(number);
    }
}
