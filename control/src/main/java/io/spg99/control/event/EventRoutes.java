package io.spg99.control.event;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.access.KeyScope;
import io.spg99.catalog.record.EventRows;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.Route;
import io.spg99.lifecycle.view.Operation;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;

/**
 * Streams what happens to databases as server-sent events. A client that returns with {@code Last-Event-ID} misses
 * nothing. Any other client gets the events from now on.
 */
public final class EventRoutes {

    /** @param operations whether the client also wants the events of requests, and not only those of states */
    private record Position(long last, boolean operations, ApiKey key) {}

    private final EventRows events;
    private final EventStreams streams;
    private final EventFeed feed;

    public EventRoutes(EventRows events, EventStreams streams) {
        this.events = events;
        this.streams = streams;
        this.feed = new EventFeed(events);
    }

    public List<Route> routes() {
        return List.of(Route.get("/v2/events", this::follow).query("since", "operations"));
    }

    private CompletionStage<HttpResponse> follow(ApiRequest request) {
        boolean operations = request.flag("operations");
        return begin(request)
                .thenApply(last -> streams.serve(
                        request, Source.unfoldAsync(new Position(last, operations, request.key()), this::next)));
    }

    private CompletionStage<Long> begin(ApiRequest request) {
        Optional<Long> last = EventStreams.lastEvent(request);
        Optional<Instant> since = request.time("since");
        return events.last().thenCompose(newest -> {
            feed.reached(newest);
            if (last.isPresent()) {
                return completedStage(Math.min(last.get(), newest));
            }
            return since.isPresent() ? events.lastBefore(since.get()) : completedStage(newest);
        });
    }

    private CompletionStage<Optional<Pair<Position, ByteString>>> next(Position position) {
        return feed.after(position.last()).thenApply(rows -> {
            long last = rows.isEmpty() ? position.last() : rows.getLast().id();
            return Optional.of(
                    Pair.create(new Position(last, position.operations(), position.key()), bytes(rows, position)));
        });
    }

    private static ByteString bytes(List<EventRows.Row> rows, Position position) {
        ApiKey reader = position.key();
        return ByteString.fromString(rows.stream()
                .filter(row -> position.operations() || !row.kind().equals(Operation.KIND))
                .filter(row -> reader.scope() != KeyScope.TENANT
                        || row.tenantId().filter(reader::sees).isPresent())
                .map(row -> EventStreams.event(row.id(), row.json()))
                .collect(Collectors.joining()));
    }
}
