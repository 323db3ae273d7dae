package io.spg99.control.monitoring;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.spg99.control.cluster.Health;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.Responses;
import io.spg99.control.http.Route;
import io.spg99.control.openapi.OpenApi;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.util.ByteString;

/** Serves what needs no key: health, metrics, the CA's certificate, and the API's own description. */
public record SystemRoutes(Health health, PrometheusMeterRegistry meters, Supplier<String> ca) {

    public List<Route> routes() {
        return List.of(
                Route.get("/v2/health", this::health).open().query("probe"),
                Route.get("/v2/openapi.json", this::description).open(),
                Route.get("/v2/ca.crt", this::ca).open(),
                Route.get("/metrics", this::metrics).open());
    }

    private CompletionStage<HttpResponse> health(ApiRequest request) {
        String probe = request.query("probe").orElse("ready");
        if (!probe.equals("ready") && !probe.equals("live")) {
            throw ApiError.parameter("probe", "must be live or ready");
        }
        SortedMap<String, Health.RoleHealth> roles = health.roles();
        boolean live = roles.values().stream().allMatch(Health.RoleHealth::live);
        List<Health.Problem> problems = health.problems();
        Health.Status status = Health.Status.of(roles, problems);
        boolean ready = status != Health.Status.UNAVAILABLE;
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("status", status);
        json.put("problems", problems);
        Optional.ofNullable(health.figures().backupCopyAgeSeconds())
                .ifPresent(age -> json.put("backup_copy_age_seconds", age));
        Optional.ofNullable(health.figures().room()).ifPresent(room -> json.put("room", room));
        Optional.ofNullable(health.figures().encrypted()).ifPresent(encrypted -> json.put("encrypted", encrypted));
        json.put("live", live);
        json.put("ready", ready);
        json.put("roles", roles);
        boolean good = probe.equals("live") ? live : ready;
        return completedStage(Responses.json(good ? StatusCodes.OK : StatusCodes.SERVICE_UNAVAILABLE, json));
    }

    private CompletionStage<HttpResponse> description(ApiRequest request) {
        return completedStage(HttpResponse.create().withEntity(ContentTypes.APPLICATION_JSON, OpenApi.DOCUMENT));
    }

    private CompletionStage<HttpResponse> ca(ApiRequest request) {
        return completedStage(HttpResponse.create()
                .withEntity(ContentTypes.parse("application/x-pem-file"), ByteString.fromString(ca.get())));
    }

    private CompletionStage<HttpResponse> metrics(ApiRequest request) {
        return completedStage(HttpResponse.create()
                .withEntity(
                        ContentTypes.parse("text/plain; version=0.0.4; charset=utf-8"),
                        ByteString.fromString(meters.scrape())));
    }
}
