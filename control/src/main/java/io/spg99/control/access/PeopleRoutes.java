package io.spg99.control.access;

import io.spg99.catalog.access.People;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.Responses;
import io.spg99.control.http.Route;
import io.spg99.control.rule.Refused;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/** Lists who has access through a sign-in, and ends the access of one person. */
public record PeopleRoutes(People people) {

    public List<Route> routes() {
        return List.of(
                Route.get("/v2/people", this::list).accountWide().query("limit", "offset"),
                Route.delete("/v2/people/{person}", this::revoke).forAdmins().forLimitedKeys());
    }

    private CompletionStage<HttpResponse> list(ApiRequest request) {
        int limit = request.limit();
        long offset = request.offset();
        return people.list(request.key(), limit, offset)
                .thenApply(page -> Responses.page(page.map(PeopleRoutes::json), limit, offset));
    }

    private CompletionStage<HttpResponse> revoke(ApiRequest request) {
        String name = ApiRequest.decode(request.path("person")).strip();
        if (name.chars().anyMatch(Character::isISOControl)) {
            throw nobody();
        }
        return people.revoke(request.key(), name).thenApply(found -> {
            People.Revoked revoked = found.orElseThrow(PeopleRoutes::nobody);
            Map<String, Object> json = new LinkedHashMap<>();
            json.put("person", name);
            json.put("keys", revoked.keys());
            json.put("logins", revoked.logins());
            return Responses.ok(json);
        });
    }

    private static Refused nobody() {
        return Refused.missing("person", "nobody with this name has a key: GET /v2/people lists who has");
    }

    private static Map<String, Object> json(People.Access access) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("person", access.person().name());
        json.put("issuer", access.person().issuer());
        json.put("subject", access.person().subject());
        json.put("keys", access.keys().stream().map(PeopleRoutes::json).toList());
        json.put("key_count", access.keyCount());
        json.put("logins", access.logins());
        return json;
    }

    private static Map<String, Object> json(People.Key key) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("id", key.id());
        json.put("grant", key.grant());
        json.put("expires_at", key.expiresAt());
        json.put("last_used_at", key.lastUsedAt());
        json.put("run", key.run());
        return json;
    }
}
