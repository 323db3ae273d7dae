package io.spg99.client.api;

import io.spg99.client.io.Json;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Rewords the API's errors in the terms of the command line. An error's details list the routes, parameters and fields
 * that its message names, and a user needs commands and options in their place.
 */
public final class Refusals {

    /** The commands that show what a route shows. */
    private static final Map<String, String> COMMANDS = Map.of(
            "GET /v2/health", "status",
            "GET /v2/dbs?deleted=true", "db list --deleted",
            "GET …/dbs", "db list TENANT",
            "GET …/clients", "clients TENANT/DB",
            "GET …/restore-points", "point list TENANT/DB",
            "GET /v2/tenants", "tenant list",
            "GET /v2/nodes", "nodes",
            "GET /v2/safekeeper-groups", "groups",
            "GET /v2/timelines/unknown", "timelines list");

    /** The options that fill a field of another name. The option {@code --profile} fills none. */
    private static final Map<String, List<String>> OPTIONS = Map.of(
            "expires_at",
            List.of("--expires", "--valid"),
            "expires_in",
            List.of("--expires"),
            "drop_slots",
            List.of("--drop-slots", "--yes"),
            "permissions",
            List.of("--can"),
            "claims",
            List.of("--claim"),
            "labels",
            List.of("--label"),
            "profile",
            List.of(),
            "search",
            List.of("--grep"));

    /** The words for fields and values for which the command has no option. */
    private static final Map<String, String> WITHOUT_OPTION =
            Map.of("name", "the name", "profile", "the size", "force", "'spg99 db delete --force'", "null", "never");

    private Refusals() {}

    /** Returns what a 404 did not find, or the empty text if the answer does not say it. */
    public static String missing(Api.Answer answer) {
        return answer.json().at("details.missing").text();
    }

    public static boolean isUnknownField(Api.Answer answer, String field) {
        Json details = answer.json().get("details");
        return details.isTrue("unknown") && details.text("field").equals(field);
    }

    /**
     * Returns true if a server from before labels has refused them. Only the message of its answer to an unknown query
     * parameter says what it is.
     */
    static boolean lacksLabels(String path, Api.Answer answer) {
        String message = answer.json().text("message");
        return isUnknownField(answer, "labels")
                || (path.matches(".*[?&]label=.*")
                        && message.startsWith("unknown query parameter")
                        && !message.contains("label"));
    }

    /** Returns the message of a request that was refused, in the terms of {@code command}. */
    static String reworded(CallingCommand command, Json details, String message) {
        String text = message;
        for (Json mention : details.items("mentions")) {
            text = translated(command, text, mention.text());
        }
        return details.has("field")
                ? withOption(command, text, details.text("field"))
                        .replace("one of " + Arrays.toString(Size.values()), Size.choices())
                : text;
    }

    private static String translated(CallingCommand command, String message, String mention) {
        if (COMMANDS.containsKey(mention)) {
            return message.replace(mention, "'spg99 %s'".formatted(COMMANDS.get(mention)));
        }
        if (mention.endsWith("/credentials/rotate")) {
            return message.replace(mention, "'spg99 tenant rotate %s'".formatted(mention.split("/", -1)[3]));
        }
        String labelled = withOption(command, message, mention);
        if (mention.contains("/") || !labelled.equals(message)) {
            return labelled;
        }
        String quoted = '"' + mention + '"';
        return message.replace(
                message.contains(quoted) ? quoted : mention, option(command, mention.replace("=true", "")));
    }

    /** Puts the option in the place of a field that the message introduces as one. */
    public static String withOption(CallingCommand command, String message, String field) {
        String option = option(command, field.replace("from.", ""));
        return message.replace("field \"" + field + '"', option).replace("query parameter \"" + field + '"', option);
    }

    /** Returns the option of {@code command} that fills a field, or else a name for the field. */
    private static String option(CallingCommand command, String field) {
        return OPTIONS.getOrDefault(field, List.of("--" + field.replace('_', '-'))).stream()
                .filter(command::has)
                .findFirst()
                .orElse(WITHOUT_OPTION.getOrDefault(field, field));
    }

    /** Returns the message of a 404, with the name that was asked for in {@code path}. */
    static String notFound(String path, Api.Answer answer, String message) {
        List<String> parts = Pattern.compile("/")
                .splitAsStream(path.replaceAll("\\?.*", ""))
                .map(part -> URLDecoder.decode(part, StandardCharsets.UTF_8))
                .toList();
        String missing = missing(answer);
        if (missing.equals("tenant") && parts.size() > 3) {
            return "there is no tenant '%s': 'spg99 tenant list' lists the tenants".formatted(parts.get(3));
        }
        if (missing.equals("database") && parts.size() > 5) {
            return "there is no database '%s/%s': 'spg99 db list %s' lists the tenant's databases, and with --deleted the deleted ones"
                    .formatted(parts.get(3), parts.get(5), parts.get(3));
        }
        if (missing.equals("api_key") && parts.size() > 3) {
            return "there is no API key with the ID '%s': 'spg99 key list' lists the IDs".formatted(parts.get(3));
        }
        if (missing.equals("grant") && parts.size() > 3) {
            return "there is no grant '%s': 'spg99 grant list' lists the grants".formatted(parts.get(3));
        }
        if (missing.equals("person") && parts.size() > 3) {
            return "'%s' has no key: 'spg99 people' lists who has one".formatted(parts.get(3));
        }
        if (missing.equals("query") && parts.size() > 7) {
            return "query '%s' is not running: 'spg99 queries %s/%s --running' lists the running ones"
                    .formatted(parts.get(7), parts.get(3), parts.get(5));
        }
        if (missing.equals("login") && parts.size() > 7) {
            return "there is no login '%s', or it has ended: 'spg99 logins %s/%s' lists the logins"
                    .formatted(parts.get(7), parts.get(3), parts.get(5));
        }
        if (missing.equals("job") && parts.size() > 7) {
            return "there is no job with the ID '%s': 'spg99 jobs %s/%s' lists the jobs"
                    .formatted(parts.get(7), parts.get(3), parts.get(5));
        }
        return message;
    }
}
