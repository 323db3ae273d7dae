package io.spg99.control.access;

import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.access.KeyScope;
import io.spg99.catalog.access.Permission;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.JsonBody;
import io.spg99.control.http.Route;
import io.spg99.control.rule.BranchKeyRules;
import io.spg99.control.rule.CallerRights;
import io.spg99.control.rule.SqlNeed;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Checks whether a key may use a route. {@code DatabaseTargets} decides which tenants the key sees. */
public final class KeyRights {

    private KeyRights() {}

    /** Refuses a request before its body is read. An operation checks its own rights again. */
    public static ApiKey check(Route route, ApiKey key) {
        if (route.access() == Route.Access.ACCOUNT) {
            requireAccount(key);
        }
        Optional<Route.Limited> limited = route.limited().filter(rule -> key.isLimited());
        boolean needsPermissions = limited.map(Route.Limited::needsPermissions).orElse(true);
        CallerRights.require(
                key, route.access() == Route.Access.BRANCH_KEY, needsPermissions ? route.needs() : Set.of());
        if (limited.isPresent()) {
            limited.get().sql().requireOfLimited(key, "this request");
        } else if (route.needs().contains(Permission.CAN_CREATE_DB)) {
            requireLasting(key);
        }
        return key;
    }

    /** Asks for the scope and the permissions of {@link Route#forAdmins}. */
    static void requireAdmin(ApiKey key) {
        requireAccount(key);
        CallerRights.require(key, false, Set.of(Permission.values()));
    }

    private static void requireAccount(ApiKey key) {
        if (key.scope() == KeyScope.TENANT) {
            throw ApiError.forbidden(
                    "this API key is limited to one tenant: use one with scope account, or with scope global to erase"
                            + " a database or to manage the platform",
                    Map.of("scope", key.scope().word()));
        }
    }

    /**
     * Requires a lasting key. It needs the owner's SQL access too, because a new key, a grant or a node would give it
     * that access.
     */
    private static void requireLasting(ApiKey key) {
        if (!key.isLasting()) {
            throw ApiError.forbidden(
                    "this API key is limited, so it cannot get or create anything that would outlive it: use a"
                            + " lasting key",
                    Map.of("lasting", false));
        }
        SqlNeed.OWNER.requireOfLimited(key, "this request");
    }

    /** Refuses a field that a branch key may not use, whatever its value is. */
    public static void checkFields(Route route, ApiRequest request) {
        JsonBody body = request.body();
        // A null value also counts as a use, because it would clear the allowed addresses.
        request.caller()
                .ifPresent(key -> route.body().orElse(List.of()).stream()
                        .filter(field -> body.has(field) || body.isNull(field))
                        .forEach(field -> BranchKeyRules.requireField(key, field)));
    }
}
