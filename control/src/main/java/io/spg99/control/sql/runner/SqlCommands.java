package io.spg99.control.sql.runner;

import io.spg99.pgwire.SqlText;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Names the commands of a request for the audit log. The result has only words from the lists in this class. */
public final class SqlCommands {

    /** The longest beginning that matters is {@code CREATE OR REPLACE TEMP RECURSIVE VIEW}. */
    private static final int TOKENS = 6;

    private static final Set<String> COMMANDS = words("""
            ABORT ALTER ANALYZE BEGIN CALL CHECKPOINT CLOSE CLUSTER COMMENT COMMIT COPY CREATE DEALLOCATE DECLARE DELETE
            DISCARD DO DROP END EXECUTE EXPLAIN FETCH GRANT IMPORT INSERT LISTEN LOAD LOCK MERGE MOVE NOTIFY PREPARE
            REASSIGN REFRESH REINDEX RELEASE RESET REVOKE ROLLBACK SAVEPOINT SECURITY SELECT SET SHOW START TABLE TRUNCATE
            UNLISTEN UPDATE VACUUM VALUES WITH""");

    private static final int TOKENS_OF_WITH = 2000;

    private static final Set<String> CHANGES = words("DELETE INSERT MERGE UPDATE");

    private static final Set<String> WITH_OBJECT = words("ALTER CREATE DROP");

    private static final Set<String> OBJECTS = words("""
            AGGREGATE CAST COLLATION DATABASE DOMAIN EXTENSION FUNCTION GROUP INDEX OPERATOR OWNED POLICY PRIVILEGES
            PROCEDURE PUBLICATION ROLE RULE SCHEMA SEQUENCE SERVER STATISTICS SUBSCRIPTION SYSTEM TABLE TRIGGER TYPE USER
            VIEW""");

    /** These commands contain others. The Console changes rows with {@code DO}. */
    private static final Set<String> WRAPPERS = words("DO EXPLAIN PREPARE");

    /** Matches a word, and the next one if only space lies between. It skips quoted names and locking clauses. */
    private static final Pattern WORDS =
            Pattern.compile("(?i)\"[^\"]*+\"|(?:FOR|KEY)\\s++UPDATE\\b|(\\w++)(?=\\s*+(\\w*+))");

    private SqlCommands() {}

    private static Set<String> words(String text) {
        return Set.of(text.split("\\s+"));
    }

    /** Returns each kind of command once, such as {@code SELECT} and {@code DROP TABLE}. */
    public static List<String> of(SqlWork work) {
        return work.turns().stream()
                .flatMap(List::stream)
                .filter(SqlStatement::isAsked)
                .flatMap(statement -> commands(statement.text()).stream())
                .distinct()
                .toList();
    }

    private static List<String> commands(String text) {
        String command = command(text);
        List<String> inside = WRAPPERS.contains(command)
                ? mentionedChanges(text)
                        .distinct()
                        .map(change -> command + " " + change)
                        .toList()
                : List.of();
        return inside.isEmpty() ? List.of(command) : inside;
    }

    /** Also reads string constants, because a block and its dynamic statements are such constants. */
    private static Stream<String> mentionedChanges(String text) {
        return WORDS.matcher(text)
                .results()
                .filter(match -> match.group(1) != null)
                .flatMap(match -> {
                    String word = match.group(1).toUpperCase(Locale.ROOT);
                    String next = match.group(2).toUpperCase(Locale.ROOT);
                    if (CHANGES.contains(word) || word.equals("TRUNCATE")) {
                        return Stream.of(word);
                    }
                    return WITH_OBJECT.contains(word) && OBJECTS.contains(next)
                            ? Stream.of(word + " " + next)
                            : Stream.empty();
                });
    }

    private static String command(String text) {
        List<String> tokens = SqlText.firstTokens(text, TOKENS).stream()
                .filter(token -> !token.equals("("))
                .map(token -> token.toUpperCase(Locale.ROOT))
                .toList();
        if (tokens.isEmpty() || !COMMANDS.contains(tokens.getFirst())) {
            return "other";
        }
        String command = tokens.getFirst();
        if (command.equals("WITH")) {
            return changeIn(text).orElse(command);
        }
        return tokens.stream()
                .filter(token -> WITH_OBJECT.contains(command) && OBJECTS.contains(token))
                .findFirst()
                .map(object -> command + " " + object)
                .orElse(command);
    }

    /** Finds the first command that changes rows in a statement with WITH. Such a command follows a parenthesis. */
    private static Optional<String> changeIn(String text) {
        List<String> tokens = SqlText.firstTokens(text, TOKENS_OF_WITH);
        return IntStream.range(1, tokens.size())
                .filter(i -> tokens.get(i - 1).equals("(") || tokens.get(i - 1).equals(")"))
                .mapToObj(i -> tokens.get(i).toUpperCase(Locale.ROOT))
                .filter(CHANGES::contains)
                .findFirst();
    }
}
