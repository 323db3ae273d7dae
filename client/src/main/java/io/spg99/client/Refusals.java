package io.spg99.client;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Rewrites the API's error messages for users of the command line. The API advises its callers with routes, query
 * parameters and fields; a user needs the names that were typed, commands and options.
 */
final class Refusals {

    private static final Pattern FIELD =
            Pattern.compile("(?:query parameter|field) \"(?:from\\.)?(\\w+)\"|\"(to|until)\"");
    private static final Pattern SETTING =
            Pattern.compile("(?<=^| )(?:min_profile|max_profile|idle_timeout|pool_mode|size(?= too))\\b");
    private static final Pattern FLAG = Pattern.compile("\\b(cascade|force)=true");
    private static final Pattern ROUTE_ADVICE = Pattern.compile("[:;] (?:GET|POST|PUT|PATCH|DELETE) .*");

    private static final Pattern ROUTE = Pattern.compile("GET ([^\\s,;]+)");

    /** The commands that show what a route shows. */
    private static final Map<String, String> COMMANDS = Map.of(
            "/v2/health", "status",
            "/v2/dbs?deleted=true", "db list --deleted",
            "…/dbs", "db list TENANT",
            "…/restore-points", "point list TENANT/DB",
            "/v2/tenants", "tenant list",
            "/v2/keys", "key list",
            "/v2/nodes", "nodes",
            "/v2/rotation", "rotate status",
            "/v2/timelines/unknown", "timelines list");

    /** The options that fill a field of another name. */
    private static final Map<String, List<String>> OPTIONS = Map.of(
            "expires_at", List.of("--expires", "--valid"),
            "expires_in", List.of("--expires"),
            "drop_slots", List.of("--drop-slots", "--yes"),
            "permissions", List.of("--can"),
            "claims", List.of("--claim"),
            "search", List.of("--grep"));

    private Refusals() {}

    /** Returns what a 404 did not find, or the empty text if the answer does not say it. */
    static String missing(Api.Answer answer) {
        return answer.json().at("details.missing").text();
    }

    static boolean isUnknownField(Api.Answer answer, String field) {
Json details = answer.json().get("details");
return details.isTrue("unknown") && details.text("field").equals(field);
    }

    /** Returns the message of a request that was refused, in the terms of {@code command}. */
    static String reworded(Command command, String message) {
        String text = ROUTE.matcher(message)
                .replaceAll(route -> Matcher.quoteReplacement(Optional.ofNullable(COMMANDS.get(route.group(1)))
                        .map(name -> "'spg99 " + name + "'")
                        .orElse(route.group())))
                .replaceFirst("POST /v2/tenants/([\\w$-]+)/credentials/rotate", "'spg99 tenant rotate $1'")
                .replace(" that \"from\" names", "")
                .replaceFirst("GET /v2/tenants/([\\w$-]+)/dbs/([\\w$-]+) ", "'spg99 db show $1/$2' ")
                .replaceFirst("must be an array (?:of words|with values)", "takes values")
                .replace("one of " + Arrays.toString(Size.values()), Size.choices())
                .replace("field \"profile\"", "the size")
                .replace("nothing at this path", "nothing of that name")
                .replace("or null for no expiry", "or never")
                .replace("use scope account", "leave out --tenant");
        text = ROUTE_ADVICE.matcher(text).replaceFirst("");
        text = FLAG.matcher(text)
                .replaceAll(flag -> command.find("--" + flag.group(1)).isPresent()
                        ? "--" + flag.group(1)
                        : "'spg99 db delete --force'");
        text = FIELD.matcher(text)
                .replaceAll(field -> Matcher.quoteReplacement(
                        option(command, field.group(1) == null ? field.group(2) : field.group(1))));
        return SETTING.matcher(text).replaceAll(setting -> option(command, setting.group()));
    }

    /** Returns the option of {@code command} that fills a field, or else a name for the field. */
    private static String option(Command command, String field) {
        return OPTIONS.getOrDefault(field, List.of("--" + field.replace('_', '-'))).stream()
                .filter(option -> command.find(option).isPresent())
                .findFirst()
                .orElse(field.equals("name") ? "the name" : field);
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
