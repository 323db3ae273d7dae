package io.spg99.pageserver.prepare;

import io.spg99.storage.history.SealRefusedException;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

/**
 * An error of a statement that ran over unmasked rows. The reason of a refusal reaches the journal, the logs and
 * callers who may not see those rows. So it repeats PostgreSQL's message only where that cannot contain a value.
 *
 * @param fields by their codes in the protocol's ErrorResponse
 */
public record StatementError(Map<Character, String> fields) {

    private static final int LONGEST_MESSAGE = 300;

    /** With these SQLSTATEs, PostgreSQL's primary message names only objects and limits. */
    private static final Pattern WITHOUT_VALUES =
            Pattern.compile("2350[2-5]|23514|23P01|21000|22001|22012|25001|2BP01|2D000|428C9|42501|53...");

    /** Words and quoted names, as in: column "a" of relation "b" does not exist. */
    private static final Pattern ABOUT_NAMES =
            Pattern.compile("(?:[a-z ]++\"[^\"]++\")++ (?:does not exist|already exists)");

    /** A literal of the script can be a salt or a password. */
    private static final Pattern NEAR_LITERAL = Pattern.compile(" at or near [^'$]*+['$].*", Pattern.DOTALL);

    private static final Pattern QUOTED = Pattern.compile("\"([^\"]+)\"");

    private static final Map<String, String> MEANINGS = Map.of(
            "08001", "a preparation cannot connect to other servers",
            "0A000", "PostgreSQL does not support this, as with TRUNCATE of a referenced table without CASCADE",
            "22003", "a number is out of range",
            "22007", "a value is not a valid date or time",
            "22P02", "a value is not valid for its type",
            "P0001", "the SQL has raised an exception");

    static StatementError parse(byte[] body) {
        Map<Character, String> fields = new HashMap<>();
        for (String field : new String(body, StandardCharsets.UTF_8).split("\0", -1)) {
            if (!field.isEmpty()) {
                fields.put(field.charAt(0), field.substring(1));
            }
        }
        return new StatementError(fields);
    }

    /** Returns the error of {@code sql} with a message that quotes no value. It has no cause, which logs would print. */
    public static SQLException withoutValues(SQLException error, String sql) {
        ServerErrorMessage server = error instanceof PSQLException reported ? reported.getServerErrorMessage() : null;
        if (server == null) {
            return error;
        }
        StatementError fields = new StatementError(Map.of(
                'C',
                Objects.toString(server.getSQLState(), ""),
                'M',
                Objects.toString(server.getMessage(), ""),
                'R',
                Objects.toString(server.getRoutine(), "")));
        return new SQLException(
                "%s: SQLSTATE %s: %s".formatted(sql, fields.sqlState(), fields.cause(sql)), fields.sqlState());
    }

    String sqlState() {
        return field('C');
    }

    /** @param sql the statement that has failed */
    SealRefusedException refusal(String failure, String sql) {
        return new SealRefusedException("%s with SQLSTATE %s: %s".formatted(failure, sqlState(), cause(sql)));
    }

    private String cause(String sql) {
        String message = NEAR_LITERAL.matcher(field('M')).replaceFirst("");
        return message.length() <= LONGEST_MESSAGE && isFreeOfValues(message, sql)
                ? message.replaceAll("\\p{Cntrl}+", " ")
                : MEANINGS.getOrDefault(sqlState(), "PostgreSQL has reported an error")
                        + "; the message can quote rows, so run the SQL on an ordinary branch to see it";
    }

    private boolean isFreeOfValues(String message, String sql) {
        if (sql.contains(message)) {
            return true;
        }
        // RAISE can give any text any SQLSTATE. The routine is the last field, so an error that was cut has none.
        String routine = field('R');
        if (!fields.containsKey('R') || "exec_stmt_raise".startsWith(routine)) {
            return false;
        }
        // An error of the class 22 would quote the literal that the parser could not convert.
        return (isAboutText(sql) && !sqlState().startsWith("22"))
                || WITHOUT_VALUES.matcher(sqlState()).matches()
                || namesOnly(message, sql);
    }

    /** A position means that the parser has refused the statement, or a query that a DO block has as it is written. */
    private boolean isAboutText(String sql) {
        return (fields.containsKey('P') && !fields.containsKey('W'))
                || (fields.containsKey('p')
                        && fields.containsKey('q')
                        && sql.contains(field('q'))
                        && field('W').lines().count() == 1);
    }

    private static boolean namesOnly(String message, String sql) {
        return ABOUT_NAMES.matcher(message).matches()
                && QUOTED.matcher(message).results().allMatch(name -> sql.contains(name.group(1)));
    }

    private String field(char code) {
        return fields.getOrDefault(code, "");
    }
}
