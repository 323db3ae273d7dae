package io.spg99.lifecycle.http;

import io.spg99.lifecycle.catalog.ApiKey;
import io.spg99.lifecycle.catalog.ApiKeys;
import io.spg99.lifecycle.catalog.EventRows;
import io.spg99.lifecycle.catalog.Scope;
import io.spg99.lifecycle.model.Operation;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.NotUsed;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;

/**
 * What happens to databases, as server-sent events. A client that comes back says with {@code Last-Event-ID} what it had last, and
 * misses nothing; one that says nothing hears what happens from now on.
 */
final class EventRoutes {

    /** Less than proxies and the HTTP server wait for. */
    private static final Duration KEEP_ALIVE = Duration.ofSeconds(15);

    /** A revoked key hears no more after this time. */
    private static final Duration KEY_CHECK = Duration.ofSeconds(10);

    private static final ByteString COMMENT = ByteString.fromString(":\n\n");

    /**
     * @param operations whether what keys asked for is heard as well: who follows states alone need not know of it
     * @param checkedAt when the follower's key was last seen to be valid
     */
    private record Position(long last, boolean operations, ApiKey key, Instant checkedAt) {}

    private final EventRows events;
    private final ApiKeys keys;
    private final EventFeed feed;

    EventRoutes(ApiServices services) {
        this.events = services.catalog().events();
        this.keys = services.catalog().apiKeys();
        this.feed = new EventFeed(events);
    }

    List<Route> routes() {
        return List.of(Route.of(HttpMethods.GET, "/v2/events", this::follow).query("since", "operations"));
    }

    private CompletionStage<HttpResponse> follow(ApiRequest request) {
        boolean operations = request.flag("operations");
        return begin(request)
                .thenApply(last -> HttpResponse.create()
                        .addHeader(RawHeader.create("Cache-Control", "no-store"))
                        .withEntity(HttpEntities.create(
                                ContentTypes.parse("text/event-stream"),
                                stream(new Position(last, operations, request.key(), Instant.now())))));
    }

    private CompletionStage<Long> begin(ApiRequest request) {
        Optional<Long> last = lastEvent(request);
        Optional<Instant> since = request.query("since")
                .map(text -> Times.parse(text)
                        .orElseThrow(() -> ApiError.badField(
                                "since", "query parameter \"since\" must be a time like 2026-11-22T09:00:00Z")));
        return events.last().thenCompose(newest -> {
            feed.reached(newest);
            if (last.isPresent()) {
                return CompletableFuture.completedStage(Math.min(last.get(), newest));
            }
            return since.isPresent() ? events.lastBefore(since.get()) : CompletableFuture.completedStage(newest);
        });
    }

    /** What a client that comes back had last. */
    static Optional<Long> lastEvent(ApiRequest request) {
        return request.header("Last-Event-ID").map(EventRoutes::number);
    }

    private static long number(String id) {
        try {
            return Long.parseLong(id);
        } catch (NumberFormatException e) {
            throw ApiError.badField("Last-Event-ID", "header \"Last-Event-ID\" must be the id of an event");
        }
    }

    private Source<ByteString, NotUsed> stream(Position begin) {
        // Headers go with the first bytes: a client must not wait for the first event to know that it is heard.
        return Source.single(COMMENT)
                .concat(Source.unfoldAsync(begin, this::next).filter(bytes -> !bytes.isEmpty()))
                .keepAlive(KEEP_ALIVE, () -> COMMENT);
    }

    /** Empty, which ends the stream, if the key is no longer valid. */
    private CompletionStage<Optional<Pair<Position, ByteString>>> next(Position position) {
        return feed.after(position.last())
                .thenCompose(rows -> check(position)
                        .thenApply(checked -> checked.map(at -> {
                            long last = rows.isEmpty()
                                    ? position.last()
                                    : rows.getLast().id();
                            return Pair.create(
                                    new Position(last, at.operations(), at.key(), at.checkedAt()), bytes(rows, at));
                        })));
    }

    private CompletionStage<Optional<Position>> check(Position position) {
        Instant now = Instant.now();
        if (position.checkedAt().plus(KEY_CHECK).isAfter(now)) {
            return CompletableFuture.completedStage(Optional.of(position));
        }
        return keys.findValid(position.key().id())
                .thenApply(found -> found.map(key -> new Position(position.last(), position.operations(), key, now)));
    }

    private static ByteString bytes(List<EventRows.Row> rows, Position position) {
        ApiKey reader = position.key();
        StringBuilder text = new StringBuilder();
        rows.stream()
                .filter(row -> position.operations() || !row.kind().equals(Operation.KIND))
                .filter(row -> reader.scope() != Scope.TENANT
                        || row.tenantId().filter(reader::sees).isPresent())
                .forEach(row -> text.append("id: ")
                        .append(row.id())
                        .append("\ndata: ")
                        .append(row.json())
                        .append("\n\n"));
        return ByteString.fromString(text.toString());
    }
}
