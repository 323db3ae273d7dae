package io.spg99.control.monitoring;

import io.spg99.base.time.ClusterClock;
import io.spg99.catalog.access.Permission;
import io.spg99.catalog.access.TextVisibility;
import io.spg99.catalog.record.StatementRows;
import io.spg99.catalog.sql.RowPage;
import io.spg99.compute.statement.InterruptedSession;
import io.spg99.compute.statement.RunningStatement;
import io.spg99.compute.statement.StatementFigures;
import io.spg99.compute.statement.StatementInterrupts;
import io.spg99.control.audit.EndedSessions;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.PathTargets;
import io.spg99.control.http.Responses;
import io.spg99.control.http.Route;
import io.spg99.control.rule.Refused;
import io.spg99.gateway.client.PlatformSessions;
import io.spg99.lifecycle.database.Databases;
import io.spg99.lifecycle.database.StatementsSeen;
import io.spg99.storage.agent.StoppedBackends;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;

/** Shows a database's running statements and statement statistics. A sleeping database is not woken. */
public record QueryRoutes(PathTargets targets, StatementRows statements, Databases databases, EndedSessions ended) {

    private static final int DEFAULT_LIMIT = 100;

    public List<Route> routes() {
        String all = "/v2/tenants/{tenant}/dbs/{database}/queries";
        return List.of(
                Route.get(all, this::list).query("limit", "offset", "sort", "since", "until", "platform"),
                // A key that may stop the database may also cancel a statement, and end a session.
                Route.post(all + "/{query}/cancel", request -> interrupt(request, false))
                        .needs(Permission.CAN_SCALE),
                Route.post(all + "/{query}/end", request -> interrupt(request, true))
                        .needs(Permission.CAN_SCALE));
    }

    private CompletionStage<HttpResponse> list(ApiRequest request) {
        int limit = (int) request.number("limit", DEFAULT_LIMIT, 1, ApiRequest.MAX_LIMIT);
        Optional<Instant> since = request.time("since");
        Optional<Instant> until = request.time("until");
        if (since.isPresent() && !since.get().isBefore(until.orElseGet(ClusterClock::now))) {
            throw ApiError.parameter("since", until.isPresent() ? "must be before \"until\"" : "must be in the past")
                    .mentioning("until");
        }
        StatementRows.Question question =
                new StatementRows.Question(request.flag("platform"), order(request), limit, request.offset());

        return targets.database(request)
                .thenCompose(database -> databases
                        .look(database.id(), Optional.empty())
                        .thenCompose(seen -> {
                            // Asking the database has stored the newest figures, so a period that ends now must be
                            // computed after that.
                            Optional<StatementRows.Period> period =
                                    since.or(() -> until).map(any -> statements.period(since, until));
                            return period.map(wanted -> statements.within(database.id(), wanted, question))
                                    .orElseGet(() -> statements.totals(database.id(), question))
                                    .thenApply(rows -> answer(request.sight(), seen, period, rows, question));
                        }));
    }

    private static StatementRows.Order order(ApiRequest request) {
        return request.choice("sort", List.of(StatementRows.Order.values()), StatementRows.Order::word)
                .orElse(StatementRows.Order.TOTAL_MS);
    }

    private static HttpResponse answer(
            TextVisibility sight,
            StatementsSeen seen,
            Optional<StatementRows.Period> period,
            RowPage<StatementRows.Row> rows,
            StatementRows.Question question) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("awake", seen.awake());
        json.put(
                "running",
                seen.running().stream()
                        .map(statement -> running(sight, statement))
                        .toList());
        json.put("running_total", seen.total());
        json.put("since", period.map(StatementRows.Period::since));
        json.put("until", period.map(StatementRows.Period::until));
        json.put(
                "items",
                rows.items().stream()
                        .map(row -> item(sight, row, period.isEmpty()))
                        .toList());
        json.put("total", rows.total());
        json.put("limit", question.limit());
        json.put("offset", question.offset());
        return Responses.ok(json);
    }

    private static Map<String, Object> running(TextVisibility sight, RunningStatement statement) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("id", statement.id());
        json.put("process", statement.process());
        json.put("user", statement.user());
        json.put("application", statement.application());
        json.put(
                "platform",
                PlatformSessions.haveName(statement.application())
                        || statement.application().equals(StoppedBackends.SCHEDULER));
        json.put("state", statement.state());
        json.put("started_at", statement.startedAt());
        json.put("transaction_started_at", statement.transactionStartedAt());
        json.put("waits_for", statement.waitsFor());
        json.put("blocked_by", statement.blockedBy());
        json.put("root_blocker", statement.root());
        json.put("waiting_behind", statement.waitingBehind());
        // A statement that has failed may be no SQL at all, so any of its words may be a value.
        boolean failed = statement.state().endsWith("(aborted)");
        json.put("query", failed ? sight.message(statement.text()) : sight.statement(statement.text()));
        return json;
    }

    /** PostgreSQL keeps only one maximum for a server's whole run, so a period has none. */
    private static Map<String, Object> item(TextVisibility sight, StatementRows.Row row, boolean withMaximum) {
        StatementFigures figures = row.figures();
        Map<String, Object> json = new LinkedHashMap<>();
        // The ID is a string, because clients without integers beyond 2^53 would change a number.
        json.put("id", Long.toString(figures.id()));
        json.put("calls", figures.calls());
        json.put("total_ms", rounded(figures.totalMillis()));
        json.put("mean_ms", rounded(figures.totalMillis() / figures.calls()));
        if (withMaximum) {
            json.put("max_ms", rounded(figures.maxMillis()));
        }
        json.put("rows", figures.rows());
        json.put("blocks_read", figures.blocksRead());
        json.put("blocks_hit", figures.blocksHit());
        json.put("first_at", row.firstAt());
        json.put("last_at", row.lastAt());
        json.put("query", sight.statement(figures.text()));
        return json;
    }

    private static double rounded(double millis) {
        return Math.round(millis * 1000) / 1000.0;
    }

    private CompletionStage<HttpResponse> interrupt(ApiRequest request, boolean toEnd) {
        String id = request.path("query");
        return targets.database(request).thenCompose(database -> {
            int process = StatementInterrupts.processOf(id).orElseThrow(() -> finished(toEnd));
            Optional<String> order = Optional.of(toEnd ? StatementInterrupts.toEnd(id) : id);
            return databases.look(database.id(), order).thenApply(seen -> {
                if (!seen.cancelled()) {
                    throw whyNot(seen, id, toEnd);
                }
                if (seen.interrupted().map(InterruptedSession::ended).orElse(toEnd)) {
                    ended.ofStatement(request, database.id(), process, seen.interrupted());
                }
                return Responses.json(StatusCodes.ACCEPTED, Map.of("id", id));
            });
        });
    }

    /** A writer of release 0.6.0 ignores the order to end a transaction. */
    private static Refused whyNot(StatementsSeen seen, String id, boolean toEnd) {
        boolean stillRuns =
                seen.running().stream().anyMatch(statement -> statement.id().equals(id));
        return toEnd && stillRuns
                ? Refused.unavailable("the query still runs, and its transaction could not be ended: try again")
                : finished(toEnd);
    }

    private static Refused finished(boolean toEnd) {
        return Refused.missing(
                "query",
                toEnd
                        ? "no session was ended, because this query's transaction has finished"
                        : "this query is not running: GET …/queries lists the running ones");
    }
}
