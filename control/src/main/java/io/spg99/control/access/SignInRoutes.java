package io.spg99.control.access;

import com.typesafe.config.Config;
import io.spg99.base.text.Digests;
import io.spg99.catalog.access.Grant;
import io.spg99.catalog.access.GrantRows;
import io.spg99.catalog.access.NewApiKey;
import io.spg99.catalog.access.SignIns;
import io.spg99.control.audit.AuditedRequest;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.JsonBody;
import io.spg99.control.http.Responses;
import io.spg99.control.http.Route;
import io.spg99.control.openid.Provider;
import io.spg99.control.openid.ProviderSettings;
import io.spg99.control.openid.SignInRefused;
import io.spg99.lifecycle.model.ObjectName;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;

/** Gives a key to a CI job with a token, or to the command line with a code that a person has confirmed. */
public final class SignInRoutes {

    private static final String GRANT = "grant";
    private static final String TOKEN = "id_token";
    private static final String CODE = "code";
    private static final String SECRET = "secret";

    private final GrantRows grants;
    private final SignIns signIns;
    private final List<Provider> providers;
    private final List<Map<String, String>> forPeople;
    private final SignInRate rate;

    public SignInRoutes(GrantRows grants, SignIns signIns, Config config) {
        this.grants = grants;
        this.signIns = signIns;
        this.providers = Provider.forJobs(config);
        this.forPeople = ProviderSettings.all(config).stream()
                .filter(ProviderSettings::isForPeople)
                .map(provider -> Map.of("name", provider.name()))
                .toList();
        this.rate = new SignInRate(config);
    }

    public List<Route> routes() {
        return List.of(
                Route.get("/v2/sign-ins/providers", this::providers).open(),
                Route.post("/v2/sign-ins", this::signIn).open().body(List.of(GRANT, TOKEN, CODE, SECRET)));
    }

    private CompletionStage<HttpResponse> providers(ApiRequest request) {
        return CompletableFuture.completedStage(Responses.ok(Map.of("providers", forPeople)));
    }

    private CompletionStage<HttpResponse> signIn(ApiRequest request) {
        rate.count(request);
        JsonBody body = request.body();
        if (body.has(TOKEN) == (body.has(CODE) || body.has(SECRET))) {
            throw ApiError.badRequest("send either the fields grant and id_token, or the fields code and secret");
        }
        return (body.has(TOKEN) ? withToken(request) : withCode(body))
                .thenCompose(made -> AuditedRequest.identify(request.http(), made.key())
                        .thenApply(key -> {
                            Map<String, Object> json = KeyRoutes.json(key);
                            json.put("api_key", made.secret());
                            return Responses.json(StatusCodes.CREATED, json);
                        }));
    }

    private CompletionStage<NewApiKey> withToken(ApiRequest request) {
        String name = grantName(request.body()).orElseThrow(() -> JsonBody.missing(GRANT));
        String token = required(request.body(), TOKEN).strip();
        return grants.find(name).thenCompose(found -> {
            Grant grant = found.orElseThrow(SignInRoutes::noGrant);
            Provider provider = providers.stream()
                    .filter(known -> known.name().equals(grant.terms().provider()))
                    .findFirst()
                    .orElseThrow(SignInRoutes::noGrant);
            return provider.check(token).thenCompose(job -> {
                AuditedRequest.signedIn(request.http(), job.person());
                job.mismatch(grant.terms().claims()).ifPresent(mismatch -> {
                    throw ApiError.forbidden(mismatch.reason(), Map.of("claim", mismatch.claim()));
                });
                return signIns.forJob(job.person(), grant);
            });
        });
    }

    private static ApiError noGrant() {
        return ApiError.forbidden(
                "there is no grant with this name whose provider is for CI: 'spg99 grant list' lists the grants",
                Map.of());
    }

    private CompletionStage<NewApiKey> withCode(JsonBody body) {
        String challenge = Digests.sha256Hex(required(body, SECRET));
        return signIns.redeem(required(body, CODE), challenge, grantName(body))
                .thenApply(made -> made.orElseThrow(() -> new SignInRefused(
                        "the code is wrong, has expired, was used, or belongs to another link: log in again")));
    }

    static Optional<String> grantName(JsonBody body) {
        return body.value(
                GRANT, text -> Optional.of(text.strip()).filter(ObjectName::isValid), "must be the name of a grant");
    }

    static String required(JsonBody body, String field) {
        return body.secret(field).orElseThrow(() -> JsonBody.missing(field));
    }
}
