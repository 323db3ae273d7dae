package io.spg99.control.http;

import io.spg99.catalog.access.Permission;
import io.spg99.control.rule.DatabaseUse;
import io.spg99.control.rule.SqlNeed;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.pekko.http.javadsl.model.HttpMethod;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/**
 * One route of the API, with the rights that it needs.
 *
 * @param pattern path; a part in braces matches any one part
 * @param access  whether an API key is needed, and which
 * @param needs   what that key must be allowed to do
 * @param query   parameters that may be given
 * @param body    fields that may be in the body; empty if the body is not read
 * @param isRaw   whether the handler reads the body itself, and has limits of its own for size and time
 * @param limited what a limited key needs; without it, {@code can_create_db} in {@code needs} admits only a key that
 *     sees stored passwords, so a new route cannot hand out one by mistake
 * @param mayBeEmpty whether a request without a body counts as one without fields
 */
public record Route(
        HttpMethod method,
        String pattern,
        Access access,
        Set<Permission> needs,
        List<String> query,
        Optional<List<String>> body,
        boolean isRaw,
        boolean mayBeEmpty,
        Optional<Limited> limited,
        Handler handler) {

    private static final String ANY_PARAMETER = "*";

    public enum Access {
        OPEN,
        /** Any key, including a branch key. */
        BRANCH_KEY,
        /** Any key but a branch key. A tenant that the key does not see gets 404. */
        KEY,
        /** A key that sees the whole account. */
        ACCOUNT
    }

    /** @param needsPermissions false if the SQL access alone decides */
    public record Limited(SqlNeed sql, boolean needsPermissions) {}

    @FunctionalInterface
    public interface Handler {
        CompletionStage<HttpResponse> handle(ApiRequest request);
    }

    public static Route of(HttpMethod method, String pattern, Handler handler) {
        return new Route(
                method,
                pattern,
                Access.KEY,
                Set.of(),
                List.of(),
                Optional.empty(),
                false,
                false,
                Optional.empty(),
                handler);
    }

    public static Route get(String pattern, Handler handler) {
        return of(HttpMethods.GET, pattern, handler);
    }

    public static Route post(String pattern, Handler handler) {
        return of(HttpMethods.POST, pattern, handler);
    }

    public static Route put(String pattern, Handler handler) {
        return of(HttpMethods.PUT, pattern, handler);
    }

    public static Route delete(String pattern, Handler handler) {
        return of(HttpMethods.DELETE, pattern, handler);
    }

    public Route open() {
        return new Route(method, pattern, Access.OPEN, needs, query, body, isRaw, mayBeEmpty, limited, handler);
    }

    /** Refuses the keys of one tenant. */
    public Route accountWide() {
        return new Route(method, pattern, Access.ACCOUNT, needs, query, body, isRaw, mayBeEmpty, limited, handler);
    }

    /**
     * Admits branch keys, which all other routes refuse. The handler must find its database with {@link
     * PathTargets}, and must not use the tenant's password.
     */
    public Route forBranchKeys() {
        return new Route(method, pattern, Access.BRANCH_KEY, needs, query, body, isRaw, mayBeEmpty, limited, handler);
    }

    /** Admits only the keys that may do everything in their account. */
    public Route forAdmins() {
        return accountWide().needs(Permission.values());
    }

    public Route needs(Permission... permissions) {
        return new Route(
                method, pattern, access, Set.of(permissions), query, body, isRaw, mayBeEmpty, limited, handler);
    }

    /** Admits a limited key with the permissions. The handler must give it nothing that outlives it. */
    public Route forLimitedKeys() {
        return forLimitedKeys(SqlNeed.NOTHING);
    }

    /** Admits a limited key with the permissions and this SQL access. */
    public Route forLimitedKeys(SqlNeed sql) {
        return with(new Limited(sql, true));
    }

    /** Asks a limited key only for this SQL access, and any other key for {@code can_create_db}. */
    public Route needsSql(SqlNeed sql) {
        return needs(Permission.CAN_CREATE_DB).with(new Limited(sql, false));
    }

    private Route with(Limited rule) {
        return new Route(method, pattern, access, needs, query, body, isRaw, mayBeEmpty, Optional.of(rule), handler);
    }

    /** Takes the rights from the table of the operations. */
    public Route rightsOf(DatabaseUse... uses) {
        Route route = Stream.of(uses).allMatch(DatabaseUse::admitsBranchKeys) ? forBranchKeys() : this;
        return route.forLimitedKeys()
                .needs(Stream.of(uses)
                        .flatMap(use -> use.permissions().stream())
                        .toArray(Permission[]::new));
    }

    public Route query(String... parameters) {
        return new Route(
                method, pattern, access, needs, List.of(parameters), body, isRaw, mayBeEmpty, limited, handler);
    }

    /** Accepts any query, and keeps it from the handler. */
    public Route ignoringQuery() {
        return query(ANY_PARAMETER);
    }

    boolean ignoresQuery() {
        return query.contains(ANY_PARAMETER);
    }

    public Route body(List<String> fields) {
        return new Route(
                method, pattern, access, needs, query, Optional.of(fields), isRaw, mayBeEmpty, limited, handler);
    }

    public Route optionalBody(List<String> fields) {
        return new Route(method, pattern, access, needs, query, Optional.of(fields), isRaw, true, limited, handler);
    }

    public Route raw() {
        return new Route(method, pattern, access, needs, query, body, true, mayBeEmpty, limited, handler);
    }

    /** Returns the named parts of {@code path}, or empty if it does not match. */
    public Optional<Map<String, String>> match(String path) {
        String[] wanted = pattern.split("/", -1);
        String[] parts = path.split("/", -1);
        if (wanted.length != parts.length) {
            return Optional.empty();
        }
        Map<String, String> named = new HashMap<>();
        for (int i = 0; i < wanted.length; i++) {
            if (wanted[i].startsWith("{") && !parts[i].isEmpty()) {
                named.put(wanted[i].substring(1, wanted[i].length() - 1), parts[i]);
            } else if (!wanted[i].equals(parts[i])) {
                return Optional.empty();
            }
        }
        return Optional.of(Map.copyOf(named));
    }
}
