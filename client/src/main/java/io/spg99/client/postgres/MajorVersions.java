package io.spg99.client.postgres;

import java.util.Optional;
import java.util.Set;

/**
 * The major versions of PostgreSQL that a platform offers, and what the client knows about each version. The client
 * does not have the server's classes, and may be older or newer than the platform.
 *
 * @param standard the version of a new database that names none
 */
public record MajorVersions(int standard, Set<Integer> installed) {

    /** Every platform has this version. */
    public static final int BUNDLED = 17;

    public static final int OLDEST_SOURCE = 12;
    public static final int NEWEST_SOURCE = 18;

    // Each of the following constants is the first version with that behaviour.

    /** pg_dump has --exclude-extension. */
    public static final int EXCLUDES_EXTENSIONS = 17;

    /** Tables can have virtual columns and the new kinds of constraints that {@code SourceCheck} lists. */
    public static final int HAS_VIRTUAL_COLUMNS = 18;

    /** The collation pg_unicode_fast exists. */
    public static final int HAS_UNICODE_FAST = 18;

    /** The server refuses UNLOGGED for a partitioned table, and pg_dump leaves that word out. */
    public static final int REFUSES_UNLOGGED_PARENTS = 18;

    /** The server refuses to update a published table whose replica identity has an unpublished generated column. */
    public static final int REFUSES_GENERATED_IDENTITY = 18;

    public MajorVersions {
        installed = Set.copyOf(installed);
    }

    /** Returns the version for the copy of a source: the standard one, unless the source's is newer and installed. */
    public int forSource(Optional<Integer> source) {
        return source.filter(major -> major > standard && installed.contains(major))
                .orElse(standard);
    }

    /** Returns the command that installs a server and client programs of at least this version. */
    public static String addCommand(int major) {
        return "spg99 postgres add" + (major > BUNDLED ? " --version " + major : "");
    }

    /** Returns the advice for a source that is newer than the database that it would be copied into. */
    public static String howToImportInto(int major) {
        return "Import with --postgres %d, which needs '%s' on the platform's machines."
                .formatted(major, addCommand(major));
    }
}
