package io.spg99.control.http;

import io.spg99.base.time.ClusterClock;
import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.access.TextVisibility;
import io.spg99.control.rule.AuditTrail;
import io.spg99.control.rule.Caller;
import io.spg99.control.rule.DatabaseTarget;
import io.spg99.lifecycle.model.ObjectName;
import io.spg99.settings.Labels;
import java.net.InetAddress;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.apache.pekko.http.javadsl.model.AttributeKey;
import org.apache.pekko.http.javadsl.model.AttributeKeys;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.RemoteAddress;

/**
 * A request that has passed all general checks.
 *
 * @param caller empty if the route needs no key
 */
public record ApiRequest(
        HttpRequest http, Optional<ApiKey> caller, Map<String, String> path, Map<String, String> query, JsonBody body) {

    static final int DEFAULT_LIMIT = 20;
    private static final int SEARCH_LENGTH = 200;
    public static final int MAX_LIMIT = 500;

    /** This query parameter is the only one that may be repeated. */
    public static final String LABEL = "label";

    /** A request that the audit log records has its entry in this attribute. */
    public static final AttributeKey<AuditTrail> AUDIT = AttributeKey.create("audit-entry", AuditTrail.class);

    public String path(String name) {
        String value = path.get(name);
        if (value == null) {
            throw new IllegalStateException("route has no such part: name=" + name);
        }
        return value;
    }

    /** Returns the text of a part of the path, which is percent-encoded. A plus sign is no space there. */
    public static String decode(String part) {
        return URLDecoder.decode(part.replace("+", "%2B"), StandardCharsets.UTF_8);
    }

    ApiRequest with(JsonBody read) {
        return new ApiRequest(http, caller, path, query, read);
    }

    /** Returns the key that the request was made with. */
    public ApiKey key() {
        return caller.orElseThrow(() -> new IllegalStateException("route is open: it has no key"));
    }

    public TextVisibility sight() {
        return TextVisibility.of(key());
    }

    /** A request that is not recorded calls no operation, but may ask for a database as its caller. */
    public Caller.Key asCaller() {
        return new Caller.Key(key(), address(), http.getAttribute(AUDIT).orElse(AuditTrail.NONE));
    }

    /** Returns the TCP peer. */
    public Optional<InetAddress> address() {
        return http.getAttribute(AttributeKeys.remoteAddress).flatMap(RemoteAddress::getAddress);
    }

    /** Returns the database that the path names. */
    public DatabaseTarget target() {
        return new DatabaseTarget(path("tenant"), path("database"));
    }

    /** Returns true if the request uses a browser session instead of the key itself. */
    public boolean fromConsole() {
        return header("Authorization").isEmpty();
    }

    public Optional<String> header(String name) {
        return http.getHeader(name).map(HttpHeader::value);
    }

    /** Returns a part of the path that will become a name. */
    public String name(String part) {
        String name = path(part);
        if (!ObjectName.isValid(name)) {
            throw ApiError.badField(part, "the name in the path is invalid: " + ObjectName.RULE);
        }
        return name;
    }

    public Optional<String> query(String name) {
        return Optional.ofNullable(query.get(name));
    }

    /** Reads a query parameter that is a point in time, or how long ago. */
    public Optional<Instant> time(String name) {
        return query(name)
                .map(text -> ApiTimes.parsePeriodEnd(text, ClusterClock.now())
                        .orElseThrow(() -> ApiError.parameter(name, ApiTimes.RULE + ", or how long ago, like 2h")));
    }

    /** Reads a query parameter that must be the word of one of the values. */
    public <T> Optional<T> choice(String name, List<T> values, Function<T, String> word) {
        List<String> words = values.stream().map(word).toList();
        return query(name).map(text -> {
            if (!words.contains(text)) {
                throw ApiError.parameter(name, "must be one of " + String.join(", ", words));
            }
            return values.get(words.indexOf(text));
        });
    }

    /** Returns the labels that each listed database must have. */
    public Labels labels() {
        try {
            return query(LABEL).map(Labels::parsePairs).orElse(Labels.NONE);
        } catch (Labels.Invalid e) {
            throw ApiError.parameter(LABEL, "is invalid: " + e.reason());
        }
    }

    public int limit() {
        return (int) number("limit", DEFAULT_LIMIT, 1, MAX_LIMIT);
    }

    public long offset() {
        return number("offset", 0, 0, Integer.MAX_VALUE);
    }

    /** Returns the part of a name that a list is searched for, or an empty text. */
    public String search() {
        String text = query("search").orElse("").strip();
        if (text.length() > SEARCH_LENGTH || text.indexOf(0) >= 0) {
            throw ApiError.parameter(
                    "search", "must be a part of a name, with at most " + SEARCH_LENGTH + " characters");
        }
        return text;
    }

    public boolean flag(String name) {
        return switch (query(name).orElse("false")) {
            case "true" -> true;
            case "false" -> false;
            default -> throw ApiError.parameter(name, "must be true or false");
        };
    }

    public long number(String name, long absent, long min, long max) {
        Optional<String> text = query(name);
        if (text.isEmpty()) {
            return absent;
        }
        try {
            long number = Long.parseLong(text.get());
            if (number >= min && number <= max) {
                return number;
            }
        } catch (NumberFormatException e) {
            // The error is thrown below.
        }
        throw ApiError.parameter(name, "must be a number from " + min + " to " + max);
    }

    /** Returns the names of the tenant and the database in the query parameter {@code database}. */
    public Optional<List<String>> databaseFilter() {
        Optional<List<String>> database = query("database").map(text -> List.of(text.split("/", -1)));
        if (database.filter(parts -> parts.size() != 2 || String.join("", parts).contains("\0"))
                .isPresent()) {
            throw ApiError.parameter("database", "must have the form tenant/name");
        }
        return database;
    }
}
