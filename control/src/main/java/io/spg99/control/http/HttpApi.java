package io.spg99.control.http;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.stream.Materializer;
import org.apache.pekko.stream.OverflowStrategy;
import org.apache.pekko.stream.SystemMaterializer;
import org.apache.pekko.stream.javadsl.Flow;

/**
 * Serves the HTTP API v2. It finds the {@link Route} of a request, makes the checks that all routes share (key, query,
 * body), and turns every failure into an error response.
 */
public final class HttpApi {

    /** No valid request of this API comes near this size. */
    public static final int MAX_BODY_BYTES = 64 * 1024;

    private final ApiSettings settings;
    private final Materializer materializer;
    private final List<Route> routes;
    private final RequestServices requestServices;

    public HttpApi(ActorSystem<?> system, ApiSettings settings, List<Route> routes, RequestServices requestServices) {
        this.settings = settings;
        this.materializer = SystemMaterializer.get(system).materializer();
        this.routes = routes;
        this.requestServices = requestServices;
    }

    /**
     * Answers the requests of one connection, one after the other.
     *
     * @param current returns the API that answers the next request
     */
    static Flow<HttpRequest, HttpResponse, NotUsed> connection(
            Supplier<HttpApi> current, ConnectionLimit.Client client) {
        ClientGone gone = new ClientGone();
        return Flow.of(HttpRequest.class)
                .watchTermination((nothing, ended) -> {
                    ended.whenComplete((done, failure) -> gone.tell());
                    return nothing;
                })
                // Without demand for the next request, the stream would not notice that the connection has ended.
                .buffer(1, OverflowStrategy.backpressure())
                .mapAsync(1, request -> client.answer(gone.begin(request), current.get()::handle))
                .watchTermination((nothing, ended) -> {
                    ended.whenComplete((done, failure) -> client.close());
                    return nothing;
                });
    }

    private CompletionStage<HttpResponse> handle(HttpRequest request) {
        Function<Throwable, HttpResponse> toError = failure -> Responses.error(ApiError.from(failure));
        Route route;
        try {
            route = route(request);
        } catch (RuntimeException e) {
            request.discardEntityBytes(materializer);
            return CompletableFuture.completedStage(toError.apply(e));
        }
        return requestServices
                .audit(route, request, audited -> answer(route, audited).exceptionally(toError))
                .exceptionally(toError);
    }

    private Route route(HttpRequest request) {
        String path = request.getUri().getPathString();
        List<Route> here =
                routes.stream().filter(route -> route.match(path).isPresent()).toList();
        if (here.isEmpty()) {
            throw requestServices.nothingHere();
        }
        return here.stream()
                .filter(r -> r.method().equals(request.method()))
                .findFirst()
                .orElseThrow(() -> ApiError.methodNotAllowed(
                        here.stream().map(r -> r.method().value()).collect(Collectors.joining(", "))));
    }

    private CompletionStage<HttpResponse> answer(Route route, HttpRequest request) {
        try {
            RepeatedHeaders.refuseConflicts(request);
            String path = request.getUri().getPathString();
            CompletionStage<ApiRequest> checked = requestServices
                    .caller(route, request)
                    .thenApply(caller -> new ApiRequest(
                            request, caller, route.match(path).orElseThrow(), query(route, request), JsonBody.EMPTY))
                    .thenApply(requestServices::note)
                    .whenComplete((read, failure) -> {
                        if (failure != null) {
                            request.discardEntityBytes(materializer);
                        }
                    });
            return route.isRaw()
                    ? checked.thenCompose(route.handler()::handle)
                    : checked.thenCompose(read -> body(route, request)
                                    .thenCompose(body ->
                                            requestServices.perform(route, requestServices.note(read.with(body)))))
                            .toCompletableFuture()
                            .orTimeout(settings.requestTimeout().toMillis(), TimeUnit.MILLISECONDS);
        } catch (RuntimeException e) {
            request.discardEntityBytes(materializer);
            return CompletableFuture.failedStage(e);
        }
    }

    private static Map<String, String> query(Route route, HttpRequest request) {
        if (route.ignoresQuery()) {
            return Map.of();
        }
        Map<String, String> query = new HashMap<>();
        for (Pair<String, String> parameter : request.getUri().query().toList()) {
            String name = parameter.first();
            if (name.isEmpty() && parameter.second().isEmpty()) {
                continue; // Scripts that join parameters leave an extra "&" or "?".
            }
            if (!route.query().contains(name)) {
                throw ApiError.badRequest("unknown query parameter: "
                        + (route.query().isEmpty()
                                ? "this path has no parameters"
                                : "valid parameters are " + String.join(", ", route.query())));
            }
            // PostgreSQL refuses this character, which would be reported as a failure of the catalog.
            if (parameter.second().indexOf(0) >= 0) {
                throw ApiError.parameter(name, "must not contain a NUL character");
            }
            if (name.equals(ApiRequest.LABEL)) {
                query.merge(name, parameter.second(), (earlier, later) -> earlier + "," + later);
            } else if (query.put(name, parameter.second()) != null) {
                throw ApiError.parameter(name, "is given twice");
            }
        }
        return query;
    }

    private CompletionStage<JsonBody> body(Route route, HttpRequest request) {
        Optional<List<String>> fields = route.body();
        // Every body is read as JSON, whatever its content type is, because curl -d declares a form.
        return RequestBodies.read(request, MAX_BODY_BYTES, materializer)
                .thenApply(bytes -> JsonBody.parse(
                        fields.isPresent() && !(route.mayBeEmpty() && bytes.isEmpty())
                                ? bytes.toArray()
                                : JsonBody.NOTHING,
                        fields.orElse(List.of())));
    }
}
