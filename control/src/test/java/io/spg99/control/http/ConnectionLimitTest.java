package io.spg99.control.http;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.concurrent.CompletableFuture;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.junit.jupiter.api.Test;

class ConnectionLimitTest {
    private static final int MOST = 40;

    private final ConnectionLimit limit = new ConnectionLimit(MOST);

    private static HttpResponse ask(ConnectionLimit.Client client, HttpRequest request) {
        return client.answer(request, any -> CompletableFuture.completedStage(HttpResponse.create()))
                .toCompletableFuture()
                .join();
    }

    private int status(HttpRequest request) {
        return ask(limit.connect(), request).status().intValue();
    }

    /** Returns the last connection that was admitted. */
    private ConnectionLimit.Client fill(HttpRequest request) {
        for (int count = 1; count < MOST; count++) {
            assertEquals(200, status(request));
        }
        ConnectionLimit.Client last = limit.connect();
        assertEquals(200, ask(last, request).status().intValue());
        assertEquals(429, status(request));
        return last;
    }

    private static HttpRequest withKey(String path, String key) {
        return HttpRequest.create(path).addHeader(RawHeader.create("Authorization", "Bearer " + key));
    }

    private static HttpRequest sql(String user, String database) {
        return HttpRequest.POST("/sql")
                .addHeader(RawHeader.create(ConnectionString.HEADER, "postgres://" + user + ":p@host/" + database));
    }

    @Test
    void givenTheMostConnections_whenAnotherAsks_thenItGets429UntilOneEnds() {
        HttpRequest request = HttpRequest.create("/v2/health");
        ConnectionLimit.Client last = fill(request);

        assertEquals(
                "close",
                ask(limit.connect(), request)
                        .getHeader("Connection")
                        .orElseThrow()
                        .value());
        assertEquals(200, ask(last, request).status().intValue());
        last.close();
        assertEquals(200, status(request));
    }

    @Test
    void givenLeakedEventStreams_thenOtherKeysAndOtherPathsAreServed() {
        fill(withKey("/v2/events", "loud"));

        assertEquals(200, status(withKey("/v2/events", "quiet")));
        assertEquals(200, status(withKey("/v2/dbs", "loud")));
    }

    @Test
    void givenAllConnectionsConcernOneDatabase_thenItsSiblingAndAnotherTenantAreServed() {
        fill(withKey("/v2/tenants/loud/dbs/shop/logs", "same"));

        assertEquals(429, status(withKey("/v2/tenants/loud/dbs/shop/sql", "same")));
        assertEquals(200, status(withKey("/v2/tenants/loud/dbs/blog/logs", "same")));
        assertEquals(200, status(withKey("/v2/tenants/quiet/dbs/shop/logs", "same")));
    }

    @Test
    void givenLeakedConnectionsOfSql_thenOtherDatabasesAreServed() {
        fill(sql("tnt_loud", "shop"));

        assertEquals(429, status(sql("reader.tnt_loud", "shop.read")));
        assertEquals(200, status(sql("tnt_loud", "blog")));
        assertEquals(200, status(sql("tnt_quiet", "shop")));
    }
}
