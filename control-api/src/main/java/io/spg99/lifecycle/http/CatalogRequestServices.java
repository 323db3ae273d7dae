package io.spg99.lifecycle.http;

import io.spg99.lifecycle.catalog.ApiKey;
import io.spg99.lifecycle.catalog.ApiKeys;
import io.spg99.lifecycle.catalog.BrowserLogins.Session;
import io.spg99.lifecycle.catalog.Catalog;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/** Authenticates and records requests with the catalog, which stores API keys, responses and operations. */
final class CatalogRequestServices implements RequestServices {

    private final Catalog catalog;
    private final Idempotency idempotency;
    private final OperationLog operations;

    CatalogRequestServices(Catalog catalog) {
        this.catalog = catalog;
        this.idempotency = new Idempotency(catalog.answers());
        this.operations = new OperationLog(catalog.events());
    }

    @Override
    public CompletionStage<Optional<ApiKey>> caller(Route route, HttpRequest request) {
        if (route.access() == Route.Access.OPEN) {
            return CompletableFuture.completedStage(Optional.empty());
        }
        Optional<Session> session = request.getHeader("Authorization").isPresent()
                ? Optional.empty()
                : SessionCookie.read(request)
                        .flatMap(cookie -> catalog.browsers().read(cookie));
        ApiKeys keys = catalog.apiKeys();
        if (session.isPresent() && !request.method().equals(HttpMethods.GET) && !SessionCookie.isFromOwnPage(request)) {
            throw ApiError.otherSite();
        }
        return (session.isPresent() ? keyOf(session.get()) : keys.find(RequestServices.bearer(request)))
                .thenApply(found -> Optional.of(KeyRights.check(route, found.orElseThrow(ApiError::unauthorized))));
    }

    private CompletionStage<Optional<ApiKey>> keyOf(Session session) {
        return catalog.browsers()
                .stillOpen(Set.of(session))
                .thenCompose(open -> open.isEmpty()
                        ? CompletableFuture.completedStage(Optional.<ApiKey>empty())
                        : catalog.apiKeys().findValid(session.keyId()));
    }

    @Override
    public CompletionStage<HttpResponse> perform(Route route, ApiRequest request) {
        BranchKeyRules.checkFields(route, request);
        return idempotency.once(
                request,
                () -> route.handler().handle(request).thenApply(response -> {
                    operations.accepted(route, request, response);
                    return response;
                }));
    }

    @Override
    public ApiError nothingHere() {
        return ApiError.notFound("there is nothing at this path: GET /v2/openapi.json describes the API");
    }
}
