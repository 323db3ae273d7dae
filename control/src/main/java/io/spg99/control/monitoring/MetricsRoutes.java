package io.spg99.control.monitoring;

import io.spg99.base.time.ClusterClock;
import io.spg99.catalog.usage.MeterRows;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.PathTargets;
import io.spg99.control.http.Responses;
import io.spg99.control.http.Route;
import io.spg99.lifecycle.metrics.Figure;
import io.spg99.lifecycle.metrics.Resolution;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/** Shows what a database has done lately. It reads only the catalog, so the database does not wake. */
public record MetricsRoutes(PathTargets targets, MeterRows metrics) {

    private static final String DEFAULT_RANGE = "1h";

    /** An answer lists only this many of the newest wakes. */
    private static final int MAX_WAKES = 100;

    public List<Route> routes() {
        return List.of(Route.get("/v2/tenants/{tenant}/dbs/{database}/metrics", this::get)
                .query("range"));
    }

    private CompletionStage<HttpResponse> get(ApiRequest request) {
        String range = request.query("range").orElse(DEFAULT_RANGE);
        Resolution resolution = Resolution.parse(range).orElseThrow(() -> ApiError.parameter("range", Resolution.RULE));
        Instant to = resolution.end(ClusterClock.now());
        Instant from = resolution.begin(to);
        return targets.database(request)
                .thenCompose(found -> metrics.points(found.id(), resolution, from, to)
                        .thenCombine(metrics.wakes(found.id(), from, MAX_WAKES), (points, wakes) -> {
                            Map<String, Object> json = new LinkedHashMap<>();
                            json.put("from", from);
                            json.put("to", to);
                            json.put("step_seconds", resolution.step().toSeconds());
                            json.put(
                                    "items",
                                    points.stream().map(MetricsRoutes::json).toList());
                            json.put("wakes", wakes);
                            return Responses.ok(json);
                        }));
    }

    private static Map<String, Object> json(MeterRows.Point point) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("at", point.at());
        for (Figure figure : Figure.values()) {
            json.put(
                    figure.word(),
                    figure == Figure.PROFILE
                            ? point.sample().get(figure).map(number -> "L" + number.intValue())
                            : point.sample().get(figure));
        }
        return json;
    }
}
