package io.spg99.control.sibling;

import io.spg99.compute.sibling.SiblingRequest;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/**
 * The options of {@code CREATE DATABASE} or {@code ALTER DATABASE}. Each method that reads them throws a {@link
 * StatementRefusal} for an option that the platform cannot honour, so that none is ignored.
 *
 * @param locale the sort order and the character classes that the options ask for
 */
record DatabaseOptions(
        Optional<String> template,
        LocaleOptions locale,
        Optional<Boolean> isTemplate,
        Optional<Boolean> allowsConnections,
        Optional<Integer> connectionLimit) {

    private static final Set<String> OF_ALTER =
            Set.of("is_template", "allow_connections", "connection_limit", "tablespace");

    /** A copy is always a branch, so the strategy makes no difference.  */
    private static final Set<String> ONLY_OF_CREATE = Set.of(
            "owner",
            "template",
            "encoding",
            "strategy",
            "locale_provider",
            "locale",
            "lc_collate",
            "lc_ctype",
            "icu_locale",
            "builtin_locale");

    private static final Set<String> UNSUPPORTED = Set.of("icu_rules", "collation_version", "oid", "location");

    /** PostgreSQL ignores case and punctuation in the name of an encoding, and 6 is the number of UTF8. */
    private static final Set<String> UTF8 = Set.of("utf8", "unicode", "6");

    static DatabaseOptions ofCreate(SiblingRequest request) {
        request.statementOptions().stream()
                .filter(option -> !ONLY_OF_CREATE.contains(option))
                .forEach(DatabaseOptions::requireOfAlter);

        request.option("encoding").filter(name -> !isUtf8(name)).ifPresent(name -> {
            throw new StatementRefusal(
                    StatementRefusal.NOT_SUPPORTED,
                    "encoding \"" + name + "\" is not supported",
                    "Every database has the encoding UTF8. Set client_encoding to use another one in a session.");
        });
        word(request, "strategy", List.of("wal_log", "file_copy"));
        DatabaseOptions options = read(
                request,
                request.option("template"),
                LocaleOptions.of(request, word(request, "locale_provider", List.of("libc", "icu", "builtin"))));
        if (options.connectionLimit().filter(limit -> limit != -1).isPresent()) {
            throw new StatementRefusal(
                    StatementRefusal.NOT_SUPPORTED,
                    "CREATE DATABASE does not support a connection limit",
                    "Set it afterwards, with ALTER DATABASE.");
        }
        return options;
    }

    static DatabaseOptions ofAlter(SiblingRequest request) {
        request.statementOptions().forEach(DatabaseOptions::requireOfAlter);
        return read(request, Optional.empty(), LocaleOptions.NONE);
    }

    private static DatabaseOptions read(SiblingRequest request, Optional<String> template, LocaleOptions locale) {
        request.option("tablespace").filter(name -> !name.equals("pg_default")).ifPresent(name -> {
            throw new StatementRefusal(
                    "42704",
                    "tablespace \"" + name + "\" does not exist",
                    "Storage grows by itself, and there is one kind of it. Leave the tablespace out.");
        });
        return new DatabaseOptions(
                template,
                locale,
                flag(request, "is_template", false),
                flag(request, "allow_connections", true),
                connectionLimit(request));
    }

    private static void requireOfAlter(String option) {
        if (UNSUPPORTED.contains(option)) {
            throw new StatementRefusal(
                    StatementRefusal.NOT_SUPPORTED,
                    "option \"" + option + "\" is not supported",
                    "Leave the option out.");
        }
        if (!OF_ALTER.contains(option)) {
            throw new StatementRefusal("42601", "option \"" + option + "\" not recognized", "");
        }
    }

    private static boolean isUtf8(String encoding) {
        return UTF8.contains(encoding.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]", ""));
    }

    private static Optional<String> word(SiblingRequest request, String option, List<String> words) {
        return request.option(option)
                .map(given -> words.stream()
                        .filter(given::equalsIgnoreCase)
                        .findFirst()
                        .orElseThrow(() -> new StatementRefusal(
                                StatementRefusal.INVALID_VALUE,
                                "invalid value for option \"" + option + "\": \"" + given + "\"",
                                "Valid values are " + String.join(", ", words) + ".")));
    }

    private static Optional<Boolean> flag(SiblingRequest request, String option, boolean byDefault) {
        return Optional.ofNullable(request.options().get(option)).map(value -> switch (value.toLowerCase(Locale.ROOT)) {
            case "" -> byDefault;
            case "true", "on", "1" -> true;
            case "false", "off", "0" -> false;
            default -> throw new StatementRefusal("42601", option + " requires a Boolean value", "");
        });
    }

    private static Optional<Integer> connectionLimit(SiblingRequest request) {
        return Optional.ofNullable(request.options().get("connection_limit")).map(value -> {
            if (!value.matches("|-1|\\d{1,9}")) {
                throw new StatementRefusal(StatementRefusal.INVALID_VALUE, "invalid connection limit: " + value, "");
            }
            return value.isEmpty() ? -1 : Integer.parseInt(value);
        });
    }
}
