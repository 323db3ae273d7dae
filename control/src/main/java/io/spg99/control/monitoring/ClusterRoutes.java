package io.spg99.control.monitoring;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.control.cluster.ClusterFigures;
import io.spg99.control.cluster.Health;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.Responses;
import io.spg99.control.http.Route;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/** Serves the cluster's problems and measurements in one response. */
public record ClusterRoutes(Health health) {

    public List<Route> routes() {
        return List.of(Route.get("/v2/cluster", this::describe).accountWide());
    }

    private CompletionStage<HttpResponse> describe(ApiRequest request) {
        List<Health.Problem> problems = health.problems();
        ClusterFigures figures = health.figures();
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("status", Health.Status.of(health.roles(), problems));
        json.put("problems", problems);
        json.put("nodes", figures.nodes());
        json.put("safekeepers", figures.safekeepers());
        json.put("snapshot_lag_bytes", figures.snapshotLagBytes());
        json.put("archive_lag_seconds", figures.archiveLagSeconds());
        Optional.ofNullable(figures.backupCopyAgeSeconds()).ifPresent(age -> json.put("backup_copy_age_seconds", age));
        Optional.ofNullable(figures.backupCopyKeepDeletedSeconds())
                .ifPresent(seconds -> json.put("backup_copy_keep_deleted_seconds", seconds));
        Optional.ofNullable(figures.room()).ifPresent(room -> json.put("room", room));
        return completedStage(Responses.ok(json));
    }
}
