package io.spg99.client.database;

import io.spg99.client.api.DatabaseName;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.settings.TemporaryName;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** The rules for {@code TENANT/DB} with {@code *} and {@code ?}, which names many databases. */
public final class DatabasePattern {

    private DatabasePattern() {}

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

    /** A wildcard skips these too. */
    public static boolean isMaintenance(Json database) {
        return database.text("name").matches("postgres|template1");
    }
}
