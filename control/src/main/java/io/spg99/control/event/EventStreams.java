package io.spg99.control.event;

import io.spg99.base.thread.Delay;
import io.spg99.catalog.access.ApiKeyRows;
import io.spg99.catalog.access.BrowserLogins;
import io.spg99.catalog.access.BrowserLogins.Session;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.SessionCookie;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.pekko.NotUsed;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.stream.KillSwitch;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.javadsl.Keep;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves server-sent events, and ends a stream when its API key or its Console session is no longer valid.
 *
 * <p>Another node may have revoked the key, so the catalog is polled: once for all streams of this node, and only while
 * there are any. Streams stay open while the catalog is unavailable, because their events come from the catalog too.
 */
public final class EventStreams {

    private static final Logger LOG = LoggerFactory.getLogger(EventStreams.class);

    private static final Duration CHECK_INTERVAL = Duration.ofMillis(500);

    /** A silent stream gets a comment after this time, which is less than proxies and the HTTP server wait. */
    private static final Duration KEEP_ALIVE = Duration.ofSeconds(15);

    private static final ByteString COMMENT = ByteString.fromString(":\n\n");

    /** @param session empty if the reader sent the key itself */
    private record Reader(String keyId, Optional<Session> session, KillSwitch stream) {}

    private final ApiKeyRows apiKeys;
    private final BrowserLogins browsers;
    private final Set<Reader> readers = new HashSet<>();

    /** A check is scheduled or running. */
    private boolean checking;

    public EventStreams(ApiKeyRows apiKeys, BrowserLogins browsers) {
        this.apiKeys = apiKeys;
        this.browsers = browsers;
    }

    /** @param events may have empty elements, which are not sent */
    public HttpResponse serve(ApiRequest request, Source<ByteString, NotUsed> events) {
        Optional<Session> session = session(request);
        // The headers are sent with the first bytes, and a client must not have to wait for the first event to get
        // them.
        Source<ByteString, NotUsed> guarded = Source.single(COMMENT)
                .concat(events.filter(bytes -> !bytes.isEmpty()))
                .keepAlive(KEEP_ALIVE, () -> COMMENT)
                .viaMat(KillSwitches.single(), Keep.right())
                .watchTermination((stream, ended) -> {
                    Reader reader = new Reader(request.key().id(), session, stream);
                    add(reader);
                    ended.whenComplete((done, failure) -> remove(reader));
                    return NotUsed.getInstance();
                });
        return HttpResponse.create()
                .addHeader(RawHeader.create("Cache-Control", "no-store"))
                .withEntity(HttpEntities.create(ContentTypes.parse("text/event-stream"), guarded));
    }

    private Optional<Session> session(ApiRequest request) {
        if (!request.fromConsole()) {
            return Optional.empty();
        }
        return Optional.of(
                SessionCookie.read(request.http()).flatMap(browsers::read).orElseThrow(ApiError::unauthorized));
    }

    private synchronized void add(Reader reader) {
        readers.add(reader);
        if (!checking) {
            scheduleCheck();
        }
    }

    public static String event(long id, String json) {
        return "id: " + id + "\ndata: " + json + "\n\n";
    }

    private synchronized void remove(Reader reader) {
        readers.remove(reader);
    }

    private synchronized void scheduleCheck() {
        checking = !readers.isEmpty();
        if (checking) {
            Delay.of(CHECK_INTERVAL).run(() -> check(currentReaders()));
        }
    }

    private synchronized List<Reader> currentReaders() {
        return List.copyOf(readers);
    }

    private void check(List<Reader> checked) {
        Set<String> keys = checked.stream().map(Reader::keyId).collect(Collectors.toSet());
        Set<Session> sessions =
                checked.stream().flatMap(reader -> reader.session().stream()).collect(Collectors.toSet());
        apiKeys.stillValid(keys)
                .thenAcceptBoth(
                        browsers.stillOpen(sessions),
                        (valid, open) -> checked.stream()
                                .filter(reader -> !valid.contains(reader.keyId())
                                        || !reader.session().map(open::contains).orElse(true))
                                .forEach(reader -> reader.stream().shutdown()))
                .whenComplete((done, failure) -> {
                    if (failure != null) {
                        LOG.debug("keys of streams not checked, trying again: {}", failure.toString());
                    }
                    scheduleCheck();
                });
    }

    /** Returns the ID of the last event that a returning client has received. */
    public static Optional<Long> lastEvent(ApiRequest request) {
        return request.header("Last-Event-ID").map(EventStreams::number);
    }

    private static long number(String id) {
        try {
            return Long.parseLong(id);
        } catch (NumberFormatException e) {
            throw ApiError.badField("Last-Event-ID", "header \"Last-Event-ID\" must be the id of an event");
        }
    }
}
