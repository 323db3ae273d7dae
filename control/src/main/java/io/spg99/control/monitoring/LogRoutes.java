package io.spg99.control.monitoring;

import io.spg99.base.thread.Delay;
import io.spg99.base.time.ClusterClock;
import io.spg99.catalog.access.TextVisibility;
import io.spg99.catalog.database.DatabaseRows;
import io.spg99.catalog.record.LogRows;
import io.spg99.compute.log.LogLine;
import io.spg99.control.event.EventStreams;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.PathTargets;
import io.spg99.control.http.Responses;
import io.spg99.control.http.Route;
import io.spg99.control.rule.FoundDatabase;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.apache.pekko.NotUsed;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;

/**
 * Serves what a database's servers have logged for its tenant: a page as JSON, all of it as a file, or new lines as
 * server-sent events. It reads only the catalog, so the database does not wake.
 */
public record LogRoutes(PathTargets targets, LogRows logs, DatabaseRows databases, EventStreams streams) {

    private static final int DEFAULT_LIMIT = 100;
    private static final int MAX_LIMIT = 1000;

    /** This many lines are read at once. */
    private static final int AT_ONCE = 200;

    /** A stream of new lines polls the catalog at this interval. */
    private static final Duration POLL = Duration.ofMillis(500);

    /** The stream of a database that was deleted ends after this time. */
    private static final Duration CHECK = Duration.ofSeconds(10);

    /** @param checkedAt when the database was last seen to be there */
    private record Position(
            long last, FoundDatabase database, TextVisibility sight, LogRows.Search search, Instant checkedAt) {

        Position after(List<LogRows.Row> rows) {
            return new Position(rows.isEmpty() ? last : rows.getLast().id(), database, sight, search, checkedAt);
        }
    }

    public List<Route> routes() {
        return List.of(Route.get("/v2/tenants/{tenant}/dbs/{database}/logs", this::show)
                .query("since", "until", "search", "limit", "before", "follow", "format"));
    }

    private CompletionStage<HttpResponse> show(ApiRequest request) {
        boolean follow = request.flag("follow");
        boolean file = isFile(request);
        Optional<Instant> since = request.time("since");
        if (request.time("until").isPresent() && follow) {
            throw ApiError.parameter("until", "does not work with \"follow\"").mentioning("follow");
        }
        int limit = (int) request.number("limit", DEFAULT_LIMIT, 1, MAX_LIMIT);
        long before = request.number("before", Long.MAX_VALUE, 0, Long.MAX_VALUE);
        return targets.database(request).thenCompose(database -> {
            if (follow) {
                return begin(request, database, since)
                        .thenApply(from -> streams.serve(request, Source.unfoldAsync(from, this::next)));
            }
            return file
                    ? begin(request, database, Optional.of(since.orElse(Instant.EPOCH)))
                            .thenCombine(logs.last(database.id(), Optional.empty()), this::file)
                    : page(request, database, since, before, limit);
        });
    }

    private static boolean isFile(ApiRequest request) {
        return switch (request.query("format").orElse("json")) {
            case "json" -> false;
            case "text" -> true;
            default -> throw ApiError.parameter("format", "must be json or text");
        };
    }

    private static LogRows.Search search(ApiRequest request) {
        return new LogRows.Search(request.query("search").orElse(""), request.time("until"));
    }

    private CompletionStage<HttpResponse> page(
            ApiRequest request, FoundDatabase database, Optional<Instant> since, long before, int limit) {
        return logs.before(database.id(), request.sight(), before, since, search(request), limit)
                .thenApply(rows ->
                        Responses.items(rows.stream().map(LogRoutes::item).toList(), limit));
    }

    private static Map<String, Object> item(LogRows.Row row) {
        LogLine line = row.line();
        Map<String, Object> item = new LinkedHashMap<>();
        item.put("id", row.id());
        item.put("at", line.at());
        item.put("severity", line.severity());
        item.put("code", line.code().isEmpty() ? null : line.code());
        item.put("process", line.process() == 0 ? null : line.process());
        item.put("message", line.message());
        return item;
    }

    private CompletionStage<Position> begin(ApiRequest request, FoundDatabase database, Optional<Instant> since) {
        return EventStreams.lastEvent(request)
                .map(CompletableFuture::completedStage)
                .orElseGet(() -> logs.last(database.id(), since))
                .thenApply(id -> new Position(id, database, request.sight(), search(request), ClusterClock.now()));
    }

    private CompletionStage<Optional<Pair<Position, ByteString>>> next(Position position) {
        return check(position).thenCompose(checked -> {
            if (checked.isEmpty()) {
                return CompletableFuture.completedStage(Optional.empty());
            }
            Position from = checked.get();
            return logs.after(from.database().id(), from.sight(), from.last(), AT_ONCE)
                    .thenCompose(rows -> rows.isEmpty()
                            ? Delay.of(POLL).then(() -> CompletableFuture.completedStage(rows))
                            : CompletableFuture.completedStage(rows))
                    .thenApply(rows -> Optional.of(Pair.create(from.after(rows), events(rows, from.search()))));
        });
    }

    private CompletionStage<Optional<Position>> check(Position position) {
        Instant now = ClusterClock.now();
        if (position.checkedAt().plus(CHECK).isAfter(now)) {
            return CompletableFuture.completedStage(Optional.of(position));
        }
        FoundDatabase database = position.database();
        return databases
                .find(database.tenant().id(), database.id())
                .thenApply(row -> row.map(
                        there -> new Position(position.last(), database, position.sight(), position.search(), now)));
    }

    private static ByteString events(List<LogRows.Row> rows, LogRows.Search search) {
        return ByteString.fromString(rows.stream()
                .filter(search::finds)
                .map(row -> EventStreams.event(row.id(), Responses.write(item(row))))
                .collect(Collectors.joining()));
    }

    /**
     * Sends the log as a file, with one line for each message unless the message has several.
     *
     * @param newest the last line at the time of the request; the reader's key may have ended before later ones
     */
    private HttpResponse file(Position begin, long newest) {
        String name = begin.database().tenant().name() + "-"
                + begin.database().row().spec().name() + ".log";
        Source<ByteString, NotUsed> lines = Source.unfoldAsync(
                begin,
                position -> logs.after(position.database().id(), position.sight(), position.last(), AT_ONCE)
                        .thenApply(rows ->
                                rows.stream().filter(row -> row.id() <= newest).toList())
                        .thenApply(rows -> rows.isEmpty()
                                ? Optional.empty()
                                : Optional.of(Pair.create(position.after(rows), lines(rows, position.search())))));
        return HttpResponse.create()
                .addHeader(RawHeader.create("Cache-Control", "no-store"))
                .addHeader(RawHeader.create("Content-Disposition", "attachment; filename=\"" + name + "\""))
                .withEntity(HttpEntities.create(ContentTypes.TEXT_PLAIN_UTF8, lines.filter(bytes -> !bytes.isEmpty())));
    }

    private static ByteString lines(List<LogRows.Row> rows, LogRows.Search search) {
        StringBuilder text = new StringBuilder();
        rows.stream().filter(search::finds).map(LogRows.Row::line).forEach(line -> {
            text.append(line.at()).append(' ').append(line.severity()).append(' ');
            if (!line.code().isEmpty()) {
                text.append(line.code()).append(' ');
            }
            text.append(line.message().replace("\n", "\n\t")).append('\n');
        });
        return ByteString.fromString(text.toString());
    }
}
