package io.spg99.gateway.replication;

import io.spg99.pgwire.SqlError;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Decides which queries of a replication connection reach PostgreSQL. Replication commands bypass the
 * utility hook, in which the server checks SQL.
 *
 * <p>PostgreSQL recognises a replication command by its first word, before which it accepts only white space. Each such
 * word but {@code SHOW} has an underscore, and no SQL statement begins with a word that has one. A query that begins with
 * such a word must match an allowed form, so an unknown command or spelling is refused.
 */
public final class ReplicationCommands {

    /** The decision needs at most this many bytes from the beginning of a query. */
    public static final int HEAD_BYTES = 4_096;

    /** The plugins that send nothing beyond the quorum. PostgreSQL would load any other name as a library. */
    private static final List<String> PLUGINS = List.of("pgoutput", "test_decoding", "wal2json");

    private static final String RESERVED_PREFIX = "spg99_";

    /** Names are limited to ASCII, which no client encoding changes. */
    private static final String NAME = "([A-Za-z_][\\w$]*+|\"[ !#-~]*+\")";

    private static final String END = "(?=[\\s;(\\x00])";

    private static final Pattern SQL = Pattern.compile("\\s*+[A-Za-z0-9$]*+[\\x00-\\x7f&&[^_]]");

    private static final Pattern CREATE = form("CREATE_REPLICATION_SLOT name (?:TEMPORARY )?LOGICAL name");
    private static final Pattern START = form("START_REPLICATION SLOT name LOGICAL");

    /** The options of CREATE_REPLICATION_SLOT that turn its default off, in the old and the new syntax. */
    private static final Pattern NO_EXPORT =
            Pattern.compile("(?:NOEXPORT|USE)_SNAPSHOT|(?i:snapshot\"?\\s*+['\"]?(?:nothing|use))");

    /** The first group is the slot, and the second is the plugin. */
    private static final List<Pattern> ALLOWED = List.of(
            form("(?:IDENTIFY_SYSTEM|TIMELINE_HISTORY)"), CREATE, START, form("(?:ALTER|DROP)_REPLICATION_SLOT name"));

    private static final SqlError NOT_ALLOWED = new SqlError(
            "0A000",
            "this replication command is not supported",
            "Only logical replication is available: IDENTIFY_SYSTEM, CREATE_REPLICATION_SLOT name LOGICAL plugin,"
                    + " START_REPLICATION SLOT name LOGICAL, ALTER_REPLICATION_SLOT and DROP_REPLICATION_SLOT."
                    + " Their key words must be in capitals. To copy a database, use pg_dump or a branch.");

    /** What a query leaves a replication connection doing, until the next query. */
    public enum Activity {
        STREAMS,
        /** Other connections can copy the tables under the snapshot of the new slot. */
        EXPORTS_SNAPSHOT,
        OTHER
    }

    private ReplicationCommands() {}

    private static Pattern form(String words) {
        return Pattern.compile("\\s*+" + words.replace(" ", "\\s++").replace("name", NAME) + END);
    }

    /** Whether the query is certainly SQL, which the server checks itself. See {@link #refusal} for the argument. */
    public static boolean isSql(String head) {
        return SQL.matcher(head).lookingAt();
    }

    /**
     * Returns why the query must not be forwarded, or empty if it may be.
     *
     * @param head the beginning of the query with one character for each byte, including its final zero if that fits
     */
    public static Optional<SqlError> refusal(String head) {
        if (isSql(head)) {
            return Optional.empty();
        }
        for (Pattern form : ALLOWED) {
            Matcher command = form.matcher(head);
            if (command.lookingAt()) {
                return refusalOfNames(command);
            }
        }
        return Optional.of(NOT_ALLOWED);
    }

    /** Returns what the query does if it succeeds. See {@link #refusal} for the argument. */
    public static Activity activity(String head) {
        Matcher create = CREATE.matcher(head);
        if (create.lookingAt()) {
            return NO_EXPORT.matcher(head.substring(create.end())).find() ? Activity.OTHER : Activity.EXPORTS_SNAPSHOT;
        }
        return START.matcher(head).lookingAt() ? Activity.STREAMS : Activity.OTHER;
    }

    private static Optional<SqlError> refusalOfNames(Matcher command) {
        if (command.groupCount() >= 1 && identifier(command.group(1)).startsWith(RESERVED_PREFIX)) {
            return Optional.of(new SqlError(
                    "42501",
                    "replication slot name \"" + identifier(command.group(1)) + "\" is reserved",
                    "Names that begin with " + RESERVED_PREFIX + " belong to the platform. Choose another name."));
        }
        if (command.groupCount() == 2 && !PLUGINS.contains(identifier(command.group(2)))) {
            return Optional.of(new SqlError(
                    "0A000",
                    "output plugin \"" + identifier(command.group(2)) + "\" is not available",
                    "Use one of " + String.join(", ", PLUGINS) + "."));
        }
        return Optional.empty();
    }

    private static String identifier(String written) {
        return written.startsWith("\"") ? written.substring(1, written.length() - 1) : written.toLowerCase(Locale.ROOT);
    }
}
