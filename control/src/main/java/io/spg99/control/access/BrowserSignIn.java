package io.spg99.control.access;

import com.typesafe.config.Config;
import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.access.BrowserLogins;
import io.spg99.catalog.access.Grant;
import io.spg99.catalog.access.GrantRows;
import io.spg99.catalog.access.KeyScope;
import io.spg99.catalog.access.SignIns;
import io.spg99.catalog.secret.Secrets;
import io.spg99.control.audit.AuditedRequest;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.JsonBody;
import io.spg99.control.http.Responses;
import io.spg99.control.http.SessionCookie;
import io.spg99.control.openid.Provider;
import io.spg99.control.openid.SignInRefused;
import io.spg99.lifecycle.model.ApiJson;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;

/**
 * The steps by which a person signs in to the Console. A cookie carries what one step leaves for the next, so any
 * control node can serve each of them. The caller has checked that a request comes from the Console's own page.
 */
public final class BrowserSignIn {

    /** The time that a person has for the provider's pages. */
    private static final Duration AT_PROVIDER = Duration.ofMinutes(15);

    private static final int LONGEST_CODE = 8192;

    /**
     * A refusal names at most this many reasons. That is usually all, because most grants of a provider have the same
     * few claims.
     */
    private static final int MOST_REASONS = 6;

    /** What the cookie holds while the person is at the provider. */
    record Begun(String provider, Provider.Attempt attempt) {}

    private final BrowserLogins browsers;
    private final SignIns signIns;
    private final GrantRows grantRows;
    private final Secrets secrets;
    private final List<Provider> providers;
    private final SignInRate rate;

    public BrowserSignIn(BrowserLogins browsers, SignIns signIns, GrantRows grantRows, Secrets secrets, Config config) {
        this.browsers = browsers;
        this.signIns = signIns;
        this.grantRows = grantRows;
        this.secrets = secrets;
        this.providers = Provider.forPeople(config);
        this.rate = new SignInRate(config);
    }

    /** Returns the provider's page. */
    public CompletionStage<HttpResponse> begin(ApiRequest request) {
        rate.count(request);
        Provider provider = provider(SignInRoutes.required(request.body(), "provider"))
                .orElseThrow(() -> ApiError.field(
                        "provider", "does not name a provider for people: GET /v2/sign-ins/providers lists them"));
        // The provider accepts only the URLs that its administrator has registered.
        Provider.Attempt attempt = new Provider.Attempt(
                SessionCookie.pageOrigin(request.http()) + "/",
                secrets.id(),
                secrets.id(),
                secrets.id() + secrets.id());
        String cookie = browsers.sealSignIn(ApiJson.write(new Begun(provider.name(), attempt)), AT_PROVIDER);
        return provider.begin(attempt)
                .thenApply(url -> Responses.ok(Map.of("url", url))
                        .addHeader(SessionCookie.setSignIn(request.http(), cookie, AT_PROVIDER)));
    }

    /** Takes the provider's code, or the person's choice of a grant. */
    public CompletionStage<HttpResponse> step(ApiRequest request) {
        rate.count(request);
        String cookie = SessionCookie.readSignIn(request.http()).orElseThrow(BrowserSignIn::notBegun);
        Optional<String> grant = SignInRoutes.grantName(request.body());
        if (grant.isEmpty() || request.body().has("code")) {
            return returned(request, cookie);
        }
        return signIns.choose(cookie, grant.get())
                .thenCompose(key -> session(request, key.orElseThrow(BrowserSignIn::notBegun)));
    }

    private CompletionStage<HttpResponse> returned(ApiRequest request, String cookie) {
        String code = SignInRoutes.required(request.body(), "code");
        String state = SignInRoutes.required(request.body(), "state");
        if (code.length() > LONGEST_CODE) {
            throw ApiError.field("code", "must have at most " + LONGEST_CODE + " characters");
        }
        Begun begun = browsers.openSignIn(cookie)
                .map(json -> ApiJson.read(json, Begun.class))
                .filter(found -> MessageDigest.isEqual(
                        found.attempt().state().getBytes(StandardCharsets.UTF_8),
                        state.getBytes(StandardCharsets.UTF_8)))
                .orElseThrow(BrowserSignIn::notBegun);
        Provider provider = provider(begun.provider())
                .orElseThrow(() -> ApiError.unavailable("this control node lacks the provider " + begun.provider()
                        + ": give all control nodes the same settings"));
        return provider.complete(begun.attempt(), code, request.body().secret("iss"))
                .thenCompose(identity -> {
                    AuditedRequest.signedIn(request.http(), identity.person());
                    return grantRows.of(provider.name()).thenCompose(all -> admit(request, identity, all));
                });
    }

    private CompletionStage<HttpResponse> admit(ApiRequest request, Provider.Identity identity, List<Grant> all) {
        List<Grant> grants = all.stream()
                .filter(grant -> identity.mismatch(grant.terms().claims()).isEmpty())
                .toList();
        String person = identity.person().name();
        if (grants.isEmpty()) {
            throw ApiError.forbidden(
                    "no grant applies to " + person + ": ask the platform's administrator for access"
                            + reasons(identity, all),
                    Map.of("person", person));
        }
        if (grants.size() == 1) {
            return signIns.forBrowser(identity.person(), grants.getFirst()).thenCompose(key -> session(request, key));
        }
        // The Console selects the first grant, and a grant for branches works only on the command line.
        List<Map<String, Object>> choice = grants.stream()
                .sorted(Comparator.comparing(grant -> grant.terms().scope() == KeyScope.BRANCHES))
                .map(grant -> GrantRoutes.json(grant, false))
                .toList();
        return signIns.offer(identity.person(), grants)
                .thenApply(ticket -> Responses.ok(Map.of("choose", choice, "person", person))
                        .addHeader(SessionCookie.setSignIn(request.http(), ticket, SignIns.STEP_LIMIT)));
    }

    private static String reasons(Provider.Identity identity, List<Grant> grants) {
        return grants.stream()
                .flatMap(grant -> identity.mismatch(grant.terms().claims()).stream())
                .map(mismatch -> "; " + mismatch.reason().replace("the grant ", "a grant "))
                .distinct()
                .limit(MOST_REASONS)
                .collect(Collectors.joining());
    }

    /**
     * Begins a browser session. A sign-in's branch key gets one too, unlike a stored branch key, so that it can confirm
     * a login.
     */
    private CompletionStage<HttpResponse> session(ApiRequest request, ApiKey made) {
        return AuditedRequest.identify(request.http(), made)
                .thenApply(key -> Responses.ok(KeyRoutes.json(key))
                        .addHeaders(List.of(
                                SessionCookie.set(request.http(), browsers.session(key)),
                                SessionCookie.setSignIn(request.http(), "", Duration.ZERO))));
    }

    /** Returns the code that the person pastes into {@code spg99 login --sso}. */
    public CompletionStage<HttpResponse> confirm(ApiRequest request) {
        String challenge = request.body()
                .value(
                        "challenge",
                        text -> Optional.of(text.toLowerCase(Locale.ROOT)).filter(hex -> hex.matches("[0-9a-f]{64}")),
                        "is incomplete: open the whole link that 'spg99 login' has printed")
                .orElseThrow(() -> JsonBody.missing("challenge"));
        return signIns.confirm(request.key(), challenge).thenApply(found -> {
            SignIns.LoginCode code = found.orElseThrow(() -> ApiError.forbidden(
                    "only a session from a sign-in in this browser can confirm a login: log out, and sign in with your"
                            + " provider",
                    Map.of()));
            return Responses.json(StatusCodes.CREATED, Map.of("code", code.code(), "expires_at", code.expiresAt()));
        });
    }

    private Optional<Provider> provider(String name) {
        return providers.stream().filter(known -> known.name().equals(name)).findFirst();
    }

    private static SignInRefused notBegun() {
        return new SignInRefused("this sign-in has expired, or was not begun in this browser: sign in again");
    }
}
