package io.spg99.client.database;

import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.io.Cells;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.settings.TemporaryName;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** The rules for {@code TENANT/DB} with {@code *} and {@code ?}, which names many databases. */
public final class DatabasePattern {

    /** Databases that a pattern leaves out. */
    public enum Skip {
        MAINTENANCE("the maintenance databases", "", ""),
        EXPIRING(
                "the databases that expire",
                "--skip-expiring",
                "add --include-expiring if they are customers, or --skip-expiring if they are only copies"),
        IMPORTS("the unfinished imports", "--skip-imports", "finish or delete them, or add --skip-imports");

        public final String words;
        private final String option;
        private final String advice;

        Skip(String words, String option, String advice) {
            this.words = words;
            this.option = option;
            this.advice = advice;
        }

        /** Such a database may be a customer's, so no command succeeds without it unless the user has said so. */
        public boolean isUndecided(Call call) {
            return !option.isEmpty() && !call.has(option);
        }

        public String refusal() {
            return "the pattern also matches %s: %s".formatted(words, advice);
        }
    }

    /** These options decide on the databases that a wildcard may have matched by mistake. */
    private static final List<String> OPTIONS = List.of("--include-expiring", "--skip-expiring", "--skip-imports");

    private DatabasePattern() {}

    public static Command addOptions(Command command) {
        return command.option("--include-expiring", "Take the pattern's databases that expire, such as trials.")
                .option("--skip-expiring", "Leave out the pattern's databases that expire, such as previews.")
                .option("--skip-imports", "Leave out the pattern's databases whose import is unfinished.");
    }

    public static void checkOptions(Call call, boolean hasPattern) {
        for (String option : OPTIONS) {
            if (call.has(option) && !hasPattern) {
                throw Failure.wrongCall(option + " needs a pattern");
            }
        }
        if (call.has("--include-expiring") && call.has("--skip-expiring")) {
            throw Failure.wrongCall("give either --include-expiring or --skip-expiring");
        }
    }

    public static DatabaseName parse(String text) {
        if (!text.matches("[\\w$*?-]+/[\\w$*?-]+")) {
            throw Failure.wrongCall(
                    "'%s' is not a pattern: write TENANT/DATABASE with * and ?, such as 'shop/customer_*'"
                            .formatted(text));
        }
        return DatabaseName.parse(text);
    }

    public static boolean hasWildcard(String pattern) {
        return pattern.contains("*") || pattern.contains("?");
    }

    /** @param pattern one part of a parsed pattern */
    public static Predicate<String> glob(String pattern) {
        return Pattern.compile(pattern.replace("$", "\\$").replace('?', '.').replaceAll("\\*+", ".*"))
                .asMatchPredicate();
    }

    /** Whether a command or the platform has made it for a short while. A wildcard skips it. */
    public static boolean isTemporary(Json database) {
        return !database.isNull("expires_at") && TemporaryName.matches(database.text("name"));
    }

    /** Returns why a wildcard in the database's name does not select it. */
    public static Optional<Skip> whySkipped(Call call, Json database) {
        if (database.text("name").matches("postgres|template1")) {
            return Optional.of(Skip.MAINTENANCE);
        }
        // A protected database does not expire, whatever its date says.
        if (!database.isNull("expires_at") && !database.isTrue("protected") && !call.has("--include-expiring")) {
            return Optional.of(Skip.EXPIRING);
        }
        return database.isNull("import") ? Optional.empty() : Optional.of(Skip.IMPORTS);
    }

    /**
     * Says which databases the pattern skips.
     *
     * @param outcome begins the refusal, such as "nothing was run"
     * @throws Failure if the options do not say what to do with one of them
     */
    public static void reportSkipped(Call call, SortedMap<Skip, List<String>> names, String outcome) {
        List<String> refusals = names.entrySet().stream()
                .filter(group -> group.getKey().isUndecided(call))
                .map(group -> "%s (%s): %s"
                        .formatted(group.getKey().words, Cells.some(group.getValue()), group.getKey().advice))
                .toList();
        if (!refusals.isEmpty()) {
            throw Failure.wrongCall(outcome + ", because the pattern also matches " + String.join("; and ", refusals));
        }
        names.forEach(
                (reason, some) -> call.say("The pattern skips %s: %s.".formatted(reason.words, Cells.some(some))));
    }
}
