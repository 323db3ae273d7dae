package io.spg99.control.access;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.base.time.Durations;
import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.access.Grant;
import io.spg99.catalog.access.GrantRows;
import io.spg99.catalog.access.KeyScope;
import io.spg99.catalog.access.Permission;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.JsonBody;
import io.spg99.control.http.Responses;
import io.spg99.control.http.Route;
import io.spg99.control.openid.ProviderSettings;
import io.spg99.control.openid.WideGrants;
import io.spg99.control.rule.CallerRights;
import io.spg99.control.rule.Refused;
import io.spg99.lifecycle.model.ObjectName;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;

/** Lists and changes grants. A grant can give any key, so only a global key with all permissions changes one. */
public record GrantRoutes(GrantRows grants, KeyFields keys, List<ProviderSettings> providers) {

    private static final String ONE = "/v2/grants/{grant}";

    public List<Route> routes() {
        return List.of(
                Route.get("/v2/providers", this::listProviders).accountWide(),
                Route.post("/v2/grants", this::create).forAdmins().body(GrantFields.NAMES),
                Route.get("/v2/grants", this::list).accountWide().query("limit", "offset"),
                Route.get(ONE, this::get).accountWide(),
                Route.put(ONE, this::put).forAdmins().body(GrantFields.NAMES),
                Route.delete(ONE, this::delete).forAdmins().forLimitedKeys());
    }

    private CompletionStage<HttpResponse> listProviders(ApiRequest request) {
        return completedStage(Responses.ok(Map.of(
                "items", providers.stream().map(GrantRoutes::providerJson).toList())));
    }

    private CompletionStage<HttpResponse> create(ApiRequest request) {
        requireGlobal(request);
        String name = request.body().name("name");
        return terms(request.body())
                .thenCompose(terms -> grants.create(name, terms))
                .thenApply(grant -> Responses.json(StatusCodes.CREATED, json(grant)));
    }

    private CompletionStage<HttpResponse> put(ApiRequest request) {
        requireGlobal(request);
        String name = request.name("grant");
        if (!request.body().text("name").orElse(name).equals(name)) {
            throw ApiError.field("name", "must be the name in the path, because a grant cannot be renamed");
        }
        return terms(request.body())
                .thenCompose(terms -> grants.put(name, terms))
                .thenApply(stored ->
                        Responses.json(stored.isNew() ? StatusCodes.CREATED : StatusCodes.OK, json(stored.grant())));
    }

    private CompletionStage<Grant.Terms> terms(JsonBody body) {
        return new GrantFields(keys, providers).read(body);
    }

    private CompletionStage<HttpResponse> delete(ApiRequest request) {
        requireGlobal(request);
        return grants.delete(existingName(request))
                .thenApply(found -> Responses.ok(json(found.orElseThrow(GrantRoutes::noGrant))));
    }

    private CompletionStage<HttpResponse> get(ApiRequest request) {
        return grants.find(existingName(request))
                .thenApply(found -> found.filter(grant -> grant.terms().scope() != KeyScope.GLOBAL
                                || request.key().scope() == KeyScope.GLOBAL)
                        .orElseThrow(GrantRoutes::noGrant))
                .thenApply(grant -> Responses.ok(json(grant)));
    }

    private CompletionStage<HttpResponse> list(ApiRequest request) {
        int limit = request.limit();
        long offset = request.offset();
        return grants.list(request.key(), limit, offset)
                .thenApply(page -> Responses.page(page.map(this::json), limit, offset));
    }

    private static void requireGlobal(ApiRequest request) {
        CallerRights.requireGlobal(request.asCaller(), "only a global API key can change grants");
    }

    private static String existingName(ApiRequest request) {
        return Optional.of(request.path("grant")).filter(ObjectName::isValid).orElseThrow(GrantRoutes::noGrant);
    }

    private static Refused noGrant() {
        return Refused.missing("grant", "there is no such grant: GET /v2/grants lists the grants");
    }

    private static Map<String, Object> providerJson(ProviderSettings provider) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("name", provider.name());
        json.put("issuer", provider.issuer());
        json.put("kind", provider.isForPeople() ? "people" : "ci");
        json.put("audience", provider.audience());
        json.put("key_lifetime", Durations.format(provider.usualKeyLifetime()));
        json.put("identifying_claims", provider.identifying().forms());
        return json;
    }

    private Map<String, Object> json(Grant grant) {
        return json(grant, new WideGrants(providers).include(grant));
    }

    static Map<String, Object> json(Grant grant, boolean isTooWide) {
        Grant.Terms terms = grant.terms();
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("id", grant.id());
        json.put("name", grant.name());
        json.put("provider", terms.provider());
        json.put("claims", terms.claims());
        json.put("too_wide", isTooWide);
        json.put("scope", terms.scope().word());
        json.put("tenant", terms.tenant());
        json.put("database", terms.parent().map(ApiKey.Parent::name));
        json.put(
                "permissions",
                terms.permissions().stream().sorted().map(Permission::word).toList());
        json.put("sql", terms.limits().sql().word());
        json.put("lasting", terms.limits().lasting());
        json.put("key_lifetime", Durations.format(terms.keyLifetime()));
        json.put("created_at", grant.createdAt());
        return json;
    }
}
