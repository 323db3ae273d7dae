package io.spg99.lifecycle.http;

import io.spg99.lifecycle.catalog.ApiKey;
import io.spg99.lifecycle.catalog.Scope;
import io.spg99.lifecycle.operation.BranchKeyRules;
import io.spg99.lifecycle.operation.Rights;
import java.util.List;
import java.util.Map;

/** Checks whether a key may use a route. {@link Targets} decides which tenants the key sees. */
final class KeyRights {

    private KeyRights() {}

    /** Refuses a request before its body is read. An operation checks its own rights again. */
    static ApiKey check(Route route, ApiKey key) {
        if (route.access() == Route.Access.ACCOUNT && key.scope() == Scope.TENANT) {
            throw ApiError.forbidden(
                    "this API key is limited to one tenant: use one with scope account",
                    Map.of("scope", key.scope().word()));
        }
        Rights.require(key, route.access() == Route.Access.BRANCH_KEY, route.needs());
        return key;
    }

    /** Refuses a field that a branch key may not use, whatever its value is. */
    static void checkFields(Route route, ApiRequest request) {
        JsonBody body = request.body();
        // Null is also a use, because it would clear the allowed addresses.
        request.caller()
                .ifPresent(key -> route.body().orElse(List.of()).stream()
                        .filter(field -> body.has(field) || body.isNull(field))
                        .forEach(field -> BranchKeyRules.requireField(key, field)));
    }
}
