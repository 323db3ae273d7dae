package io.spg99.client.database;

import io.spg99.client.api.DatabaseName;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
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
    public static Pattern glob(String pattern) {
        return Pattern.compile(pattern.replace("$", "\\$").replace('?', '.').replaceAll("\\*+", ".*"));
    }

    /** Whether a command or the platform has made it for a short while. A wildcard skips it. */
    public static boolean isTemporary(Json database) {
        return !database.isNull("expires_at")
                && database.text("name").matches(".*_(rehearsal|export|diff|table)_\\p{XDigit}{8}");
    }

    /** A wildcard skips these too. */
    public static boolean isMaintenance(Json database) {
        return database.text("name").matches("postgres|template1");
    }
}
