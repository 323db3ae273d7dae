package io.spg99.lifecycle.http;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.lifecycle.catalog.ApiKey;
import io.spg99.lifecycle.catalog.ApiKeys;
import io.spg99.lifecycle.catalog.BrowserLogins.Session;
import io.spg99.lifecycle.catalog.Catalog;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/** Authenticates and records requests with the catalog, which stores API keys, responses and operations. */
final class CatalogRequestServices implements RequestServices {

    private final Catalog catalog;
    private final Idempotency idempotency;
    private final OperationLog operations;
    private final AuditRecorder audit;

    CatalogRequestServices(ActorSystem<?> system, ApiServices services) {
        OperationIds names = new OperationIds();
        this.catalog = services.catalog();
        this.idempotency = new Idempotency(catalog.answers());
        this.operations = new OperationLog(catalog.events(), names);
        this.audit = new AuditRecorder(system, services, names);
    }

    @Override
    public CompletionStage<Optional<ApiKey>> caller(Route route, HttpRequest request) {
        if (route.access() == Route.Access.OPEN) {
            return completedStage(Optional.empty());
        }
        Optional<Session> session = request.getHeader("Authorization").isPresent()
                ? Optional.empty()
                : SessionCookie.read(request)
                        .flatMap(cookie -> catalog.browsers().read(cookie));
        ApiKeys keys = catalog.apiKeys();
        if (session.isPresent() && !request.method().equals(HttpMethods.GET) && !SessionCookie.isFromOwnPage(request)) {
            throw ApiError.otherSite();
        }
        return (session.isPresent() ? keyOf(catalog, session.get()) : keys.find(RequestServices.bearer(request)))
                .thenCompose(found -> AuditedRequest.identify(request, found.orElseThrow(ApiError::unauthorized)))
                .thenApply(key -> Optional.of(KeyRights.check(route, key)));
    }

    /** Returns empty if the session has ended, or its key is no longer valid. */
    static CompletionStage<Optional<ApiKey>> keyOf(Catalog catalog, Session session) {
        return catalog.browsers()
                .stillOpen(Set.of(session))
                .thenCompose(open -> open.isEmpty()
                        ? completedStage(Optional.<ApiKey>empty())
                        : catalog.apiKeys().findValid(session.keyId()));
    }

    @Override
    public CompletionStage<HttpResponse> perform(Route route, ApiRequest request) {
        KeyRights.checkFields(route, request);
        return idempotency.once(
                request,
                () -> route.handler().handle(request).thenApply(response -> {
                    operations.accepted(route, request, response);
                    return response;
                }));
    }

    @Override
    public CompletionStage<HttpResponse> audit(
            Route route, HttpRequest request, Function<HttpRequest, CompletionStage<HttpResponse>> answer) {
        return audit.record(route, request, answer);
    }

    /** Records the statements of SQL in the same logs. */
    StatementLog statements() {
        return new StatementLog(audit, operations);
    }

    @Override
    public ApiError nothingHere() {
        return ApiError.notFound("there is nothing at this path: GET /v2/openapi.json describes the API");
    }
}
