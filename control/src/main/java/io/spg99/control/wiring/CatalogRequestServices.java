package io.spg99.control.wiring;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.access.ApiKeyRows;
import io.spg99.catalog.access.BrowserLogins;
import io.spg99.catalog.access.BrowserLogins.Session;
import io.spg99.control.access.KeyRights;
import io.spg99.control.access.SessionKeys;
import io.spg99.control.audit.AuditRecorder;
import io.spg99.control.audit.AuditedRequest;
import io.spg99.control.audit.OperationLog;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.RequestServices;
import io.spg99.control.http.Route;
import io.spg99.control.http.SessionCookie;
import io.spg99.control.idempotency.Idempotency;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/** Authenticates and records requests with the catalog, which stores API keys, responses and operations. */
record CatalogRequestServices(
        ApiKeyRows keys,
        BrowserLogins browsers,
        Idempotency idempotency,
        OperationLog operations,
        AuditRecorder recorder)
        implements RequestServices {

    @Override
    public CompletionStage<Optional<ApiKey>> caller(Route route, HttpRequest request) {
        if (route.access() == Route.Access.OPEN) {
            return completedStage(Optional.empty());
        }
        Optional<Session> session = request.getHeader("Authorization").isPresent()
                ? Optional.empty()
                : SessionCookie.read(request).flatMap(browsers::read);

        if (session.isPresent() && !request.method().equals(HttpMethods.GET) && !SessionCookie.isFromOwnPage(request)) {
            throw ApiError.otherSite();
        }
        return (session.isPresent()
                        ? new SessionKeys(browsers, keys).of(session.get())
                        : keys.find(RequestServices.bearer(request)))
                .thenCompose(found -> AuditedRequest.identify(request, found.orElseThrow(ApiError::unauthorized)))
                .thenApply(key -> Optional.of(KeyRights.check(route, key)));
    }

    @Override
    public ApiRequest note(ApiRequest request) {
        return AuditedRequest.read(request);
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
        return recorder.record(route, request, answer);
    }

    @Override
    public ApiError nothingHere() {
        return ApiError.notFound("there is nothing at this path: GET /v2/openapi.json describes the API");
    }
}
