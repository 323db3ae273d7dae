package io.spg99.lifecycle.http;

import io.spg99.lifecycle.catalog.ApiKey;
import io.spg99.lifecycle.catalog.Permission;
import io.spg99.lifecycle.catalog.Scope;
import java.util.List;
import java.util.Map;

/** Checks whether a key may use a route. {@link TenantRoutes#find} decides which tenants the key sees. */
final class KeyRights {

    private KeyRights() {}

    /**
     * @return {@code key}
     * @throws ApiError 403, naming what is missing
     */
    static ApiKey check(Route route, ApiKey key) {
        if (key.isBranchKey() && route.access() != Route.Access.BRANCH_KEY) {
            throw BranchKeyRules.refusal(key, "make this request");
        }
        if (route.access() == Route.Access.ACCOUNT && key.scope() == Scope.TENANT) {
            throw ApiError.forbidden(
                    "this API key is limited to one tenant: use one with scope account",
                    Map.of("scope", key.scope().word()));
        }
        List<String> missing = route.needs().stream()
                .filter(permission -> !key.may(permission))
                .map(Permission::word)
                .sorted()
                .toList();
        if (!missing.isEmpty()) {
            throw ApiError.forbidden(
                    "this API key lacks a permission: use one with " + String.join(", ", missing),
                    Map.of("missing", missing));
        }
        return key;
    }

    /**
     * Checks a permission that only some requests of a route need.
     *
     * @throws ApiError 403, which begins with {@code reason}
     */
    static void require(ApiKey key, Permission permission, String reason) {
        if (!key.may(permission)) {
            throw ApiError.forbidden(
                    reason + ": use an API key with " + permission.word(),
                    Map.of("missing", List.of(permission.word())));
        }
    }
}
