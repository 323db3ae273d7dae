package io.spg99.compute.log;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Statements that the Gateway runs in its clients' sessions, to carry these from one server connection to another. */
public final class PlatformStatements {

    /**
     * Finds the platform's statements among the texts of pg_stat_statements, in Java and in PostgreSQL. The Console and
     * the MCP server begin theirs with a comment. PostgreSQL counts a client's statement of the same form with them.
     */
    public static final String IN_STATISTICS = "^(?:/\\* spg99 \\*/"
            + "|SELECT \\$1, \\$2, \\$3 WHERE EXISTS \\(SELECT FROM pg_catalog\\.pg_depend WHERE refclassid "
            + "|(?:SELECT pg_catalog\\.set_config\\(\\$1, \\$2, \\$3\\)|SET (?:LOCAL )?statement_timeout = 0"
            + "|DISCARD (?:ALL|SEQUENCES)|RESET ALL)$)";

    /** The library spg99_statistics gives the platform's statements IDs with these upper 32 bits. */
    public static final long UPPER_ID_BITS = 0x53504739L;

    /** Matches these statements as they are sent, and also with their constants replaced by parameters. */
    private static final Pattern OWN = Pattern.compile(
            "SELECT pg_catalog\\.set_config\\(|SELECT (?:'l'|\\$1), pg_catalog\\.encode\\(|SET (?:LOCAL )?statement_timeout = 0"
                    + "|DISCARD (?:ALL|SEQUENCES)|RESET ALL");

    /** What PostgreSQL logs of a slow statement, before its text. */
    private static final Pattern SLOW =
            Pattern.compile("duration: [0-9.]+ ms  (?:statement|(?:parse|bind|execute) [^:]*): ");

    /** The Gateway's statement that restores a session's settings, up to its first value, in pgaudit's or auto_explain's message. */
    private static final Pattern BEFORE_SESSION_VALUES = Pattern.compile(
            "(?:AUDIT: |duration: [0-9.]+ ms  plan:).*?SELECT pg_catalog\\.set_config\\(", Pattern.DOTALL);

    private PlatformStatements() {}

    public static boolean include(String statement) {
        return OWN.matcher(statement).lookingAt();
    }

    /** Whether a message of a server's log is about such a statement that was slow. */
    static boolean areMeantBy(String message) {
        Matcher slow = SLOW.matcher(message);
        return slow.lookingAt() && include(message.substring(slow.end()));
    }

    /**
     * Cuts off the values, which a client may have sent as bind parameters. The rest of the message stays, because a
     * client can begin its own statement in the same way.
     */
    static String withoutSessionValues(String message) {
        Matcher start = BEFORE_SESSION_VALUES.matcher(message);
        return start.lookingAt() ? start.group() + "…" : message;
    }
}
