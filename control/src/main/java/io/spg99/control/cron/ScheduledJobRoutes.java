package io.spg99.control.cron;

import io.spg99.catalog.database.JobRows;
import io.spg99.catalog.sql.RowPage;
import io.spg99.compute.job.JobObstacle;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiPaths;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.PathTargets;
import io.spg99.control.http.Responses;
import io.spg99.control.http.Route;
import io.spg99.control.job.OwnerSession;
import io.spg99.control.rule.FoundDatabase;
import io.spg99.control.rule.Refused;
import io.spg99.control.rule.SqlNeed;
import io.spg99.control.sql.OwnerJobs;
import io.spg99.lifecycle.setting.JobSetting;
import java.sql.SQLException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/**
 * Shows a database's scheduled jobs and their runs. It reads them by SQL, which wakes the database. Commands and error
 * messages can hold passwords and rows, so a key needs the same right as for SQL.
 */
public record ScheduledJobRoutes(PathTargets targets, JobRows jobs, OwnerJobs sessions, Duration timeLimit) {

    private static final int DEFAULT_JOBS = 100;

    /** This limit is longer than the agent's, so the agent has usually reported the lock by then. */
    private static final String LIMIT_LOCK_WAITS = "SET lock_timeout = '5s'";

    private interface Reading {
        HttpResponse answer(FoundDatabase database, OwnerSession session) throws SQLException;
    }

    public List<Route> routes() {
        return List.of(
                Route.get(ApiPaths.JOBS, this::list)
                        .needsSql(SqlNeed.READING_ALL)
                        .query("limit", "offset"),
                Route.get(ApiPaths.JOBS + "/{job}/runs", this::runs)
                        .needsSql(SqlNeed.READING_ALL)
                        .query("limit", "before"));
    }

    private CompletionStage<HttpResponse> list(ApiRequest request) {
        int limit = (int) request.number("limit", DEFAULT_JOBS, 1, ApiRequest.MAX_LIMIT);
        long offset = request.offset();
        return targets.database(request)
                .thenCompose(found -> jobs.obstacle(found.row().spec().databaseId()))
                .thenCompose(obstacle -> list(request, limit, offset, obstacle));
    }

    private CompletionStage<HttpResponse> list(
            ApiRequest request, int limit, long offset, Optional<JobObstacle> obstacle) {
        return read(request, (database, session) -> {
            boolean enabled = JobSetting.isOn(database.row().shown().more());
            Optional<CronTables> tables = CronTables.of(session);
            RowPage<CronTables.Job> page =
                    tables.isPresent() ? tables.get().jobs(limit, offset) : new RowPage<>(List.of(), 0);
            Map<String, Object> json = new LinkedHashMap<>();
            json.put("enabled", enabled);
            json.put("installed", tables.isPresent());
            json.put("obstacle", obstacle.filter(any -> enabled).map(ScheduledJobRoutes::json));
            json.put("time_zone", CronTables.timeZone(session));
            json.put("items", page.map(job -> json(job, enabled)).items());
            json.put("total", page.total());
            json.put("limit", limit);
            json.put("offset", offset);
            return Responses.ok(json);
        });
    }

    private CompletionStage<HttpResponse> runs(ApiRequest request) {
        int limit = request.limit();
        long before = request.number("before", Long.MAX_VALUE, 1, Long.MAX_VALUE);
        long job = jobId(request.path("job"));
        return read(request, (database, session) -> {
            CronTables tables = CronTables.of(session).orElseThrow(ScheduledJobRoutes::noJob);
            List<CronTables.Run> runs = tables.runs(job, before, limit);
            if (runs.isEmpty() && !tables.knows(job)) {
                throw noJob();
            }
            return Responses.items(runs.stream().map(ScheduledJobRoutes::json).toList(), limit);
        });
    }

    private static long jobId(String text) {
        try {
            return Long.parseLong(text);
        } catch (NumberFormatException e) {
            throw noJob();
        }
    }

    private static Refused noJob() {
        return Refused.missing("job", "there is no job with this ID: GET …/jobs lists the jobs");
    }

    private CompletionStage<HttpResponse> read(ApiRequest request, Reading reading) {
        return targets.database(request)
                .thenCompose(found -> sessions.read(found, request.address(), timeLimit, session -> {
                            session.execute(LIMIT_LOCK_WAITS);
                            return reading.answer(found, session);
                        })
                        .exceptionallyCompose(failure -> explain(found, failure)));
    }

    /** The obstacle that keeps the jobs from starting often keeps them from being read too, so the error names it. */
    private CompletionStage<HttpResponse> explain(FoundDatabase database, Throwable failure) {
        ApiError error = OwnerJobs.error(failure);
        boolean enabled = JobSetting.isOn(database.row().shown().more());
        return jobs.obstacle(database.row().spec().databaseId())
                .exceptionally(unknown -> Optional.empty())
                .thenApply(obstacle -> {
                    throw obstacle.filter(any -> enabled)
                            .map(found -> error.withMessage(
                                    "no job can start, because " + found.sentence() + "; " + error.getMessage()))
                            .orElse(error);
                });
    }

    private static Map<String, Object> json(CronTables.Job job, boolean enabled) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("id", job.id());
        json.put("name", job.name());
        json.put("schedule", job.schedule());
        json.put("command", job.command());
        json.put("role", job.role());
        json.put("active", job.active());
        json.put("next_at", job.nextAt().filter(time -> enabled && job.active()));
        json.put("last_run", job.lastRun().map(ScheduledJobRoutes::json));
        return json;
    }

    private static Map<String, Object> json(JobObstacle obstacle) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("cause", obstacle.word());
        json.put("message", obstacle.sentence());
        return json;
    }

    private static Map<String, Object> json(CronTables.Run run) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("id", run.id());
        json.put("status", run.status());
        json.put("message", run.message());
        json.put("started_at", run.startedAt());
        json.put("ended_at", run.endedAt());
        return json;
    }
}
