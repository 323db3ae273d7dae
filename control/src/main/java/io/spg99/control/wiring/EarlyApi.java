package io.spg99.control.wiring;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.access.ApiKeyRows;
import io.spg99.catalog.access.NodeTokens;
import io.spg99.catalog.secret.Secrets;
import io.spg99.control.cluster.ClusterNodes;
import io.spg99.control.cluster.Health;
import io.spg99.control.cluster.NodeAdmission;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiPort;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.ApiSettings;
import io.spg99.control.http.HttpApi;
import io.spg99.control.http.NodeSecret;
import io.spg99.control.http.RequestServices;
import io.spg99.control.http.Route;
import io.spg99.control.monitoring.SystemRoutes;
import io.spg99.control.node.NodeRoutes;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/**
 * The routes that work before the catalog does. The catalog needs Safekeepers, so nodes must be able to join. All other
 * routes are unavailable until {@link ControlApi#follow} replaces this.
 *
 * @param apiKey the platform's first key; empty if it may have been revoked. Then only the {@link NodeSecret} is valid.
 */
public record EarlyApi(
        Health health,
        PrometheusMeterRegistry meters,
        String ca,
        Secrets secrets,
        NodeAdmission admission,
        ClusterNodes nodes,
        NodeTokens tokens,
        String apiKey) {

    public CompletionStage<ApiPort> start(ActorSystem<?> system, ApiSettings settings) {
        Supplier<String> currentCa = () -> admission.trustedCas().orElse(ca);
        List<Route> routes = Stream.of(
                        new SystemRoutes(health, meters, currentCa).routes(),
                        new NodeRoutes(tokens, admission, secrets, settings, nodes, Optional.empty()).routes())
                .flatMap(List::stream)
                .toList();
        return ApiPort.open(
                system, settings, new HttpApi(system, settings, routes, new EarlyRequestServices(settings)));
    }

    @Override
    public String toString() {
        return "EarlyApi[]";
    }

    private final class EarlyRequestServices implements RequestServices {

        private final ApiSettings settings;

        EarlyRequestServices(ApiSettings settings) {
            this.settings = settings;
        }

        @Override
        public CompletionStage<Optional<ApiKey>> caller(Route route, HttpRequest request) {
            if (route.access() == Route.Access.OPEN || settings.hasNodeSecret(request)) {
                return CompletableFuture.completedStage(Optional.empty());
            }
            if (!NodeSecret.same(RequestServices.bearer(request), apiKey)) {
                throw notYet();
            }
            return CompletableFuture.completedStage(Optional.of(ApiKeyRows.ensured("first", apiKey, Instant.EPOCH)));
        }

        @Override
        public ApiRequest note(ApiRequest request) {
            return request;
        }

        @Override
        public CompletionStage<HttpResponse> perform(Route route, ApiRequest request) {
            return route.handler().handle(request);
        }

        @Override
        public CompletionStage<HttpResponse> audit(
                Route route, HttpRequest request, Function<HttpRequest, CompletionStage<HttpResponse>> answer) {
            return answer.apply(request);
        }

        @Override
        public ApiError nothingHere() {
            return notYet();
        }

        private static ApiError notYet() {
            return ApiError.unavailable("the platform is starting and so far accepts only nodes that join:"
                            + " GET /v2/health says what it is waiting for")
                    .mentioning("GET /v2/health");
        }
    }
}
