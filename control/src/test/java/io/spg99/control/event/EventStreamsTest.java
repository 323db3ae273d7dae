package io.spg99.control.event;

import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.compute.log.LogLine;
import io.spg99.control.wiring.ControlApi;
import io.spg99.control.wiring.TestApi;
import io.spg99.control.wiring.TestServices;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Streams are read from one node while another node, which shares only the catalog, ends their keys and sessions. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class EventStreamsTest {

    private static final String ROOT = "spg99_bootstrap";
    private final AtomicReference<Duration> skipped = new AtomicReference<>(Duration.ZERO);
    private final InstantSource time = () -> Instant.now().plus(skipped.get());
    private final ControlApi services = TestServices.with(ROOT, TreeMap::new, time.withZone(ZoneOffset.UTC));
    private final TestApi read = TestApi.serve(services, ROOT);
    private final TestApi other = TestApi.serve(services, ROOT);

    @AfterAll
    void stop() {
        read.close();
        other.close();
        services.catalog().close();
    }

    /** Returns the id of the new tenant's database. */
    private String tenant(String name) {
        other.send("PUT", "/v2/tenants/" + name, "");
        return other.send("PUT", "/v2/tenants/" + name + "/dbs/app", "{}").text("id");
    }

    private Stream<String> open(String path, String header, String value) {
        HttpResponse<Stream<String>> response = read.client()
                .sendAsync(
                        HttpRequest.newBuilder(read.uri(path))
                                .header(header, value)
                                .build(),
                        HttpResponse.BodyHandlers.ofLines())
                .join();
        assertEquals(200, response.statusCode(), path);
        return response.body();
    }

    private static String logs(String tenant) {
        return "/v2/tenants/" + tenant + "/dbs/app/logs?follow=true";
    }

    private List<Stream<String>> openBoth(String tenant, String header, String value) {
        return List.of(open("/v2/events", header, value), open(logs(tenant), header, value));
    }

    private List<Stream<String>> openBoth(String tenant, TestApi.Answer key) {
        return openBoth(tenant, "Authorization", "Bearer " + key.text("secret"));
    }

    private static void assertEnd(List<Stream<String>> streams) throws Exception {
        for (Stream<String> stream : streams) {
            CompletableFuture.supplyAsync(stream::toList).get(HANG_SECONDS, TimeUnit.SECONDS);
        }
    }

    private void assertGoesOn(Stream<String> logs, String databaseId) {
        LogLine line = new LogLine(Instant.now(), "ERROR", "", 7, "afterwards");
        services.catalog().forDatabases().logged(databaseId, List.of(line));
        try (logs) {
            assertTrue(logs.anyMatch(text -> text.contains("afterwards")));
        }
    }

    @Test
    void givenOpenStreams_whenTheirKeysEnd_thenTheyEndAndOthersGoOn() throws Exception {
        String database = tenant("stays");
        tenant("goes");
        Stream<String> bystander = open(logs("stays"), "Authorization", "Bearer " + ROOT);
        TestApi.Answer revoked = other.post("/v2/keys", "{\"name\":\"revoked\"}");
        TestApi.Answer orphan = other.post("/v2/keys", "{\"name\":\"orphan\",\"tenant\":\"goes\"}");
        List<Stream<String>> streams = new ArrayList<>(openBoth("stays", revoked));
        streams.addAll(openBoth("goes", orphan));
        Instant soon = time.instant().plus(Duration.ofDays(1));
        streams.addAll(
                openBoth("stays", other.post("/v2/keys", "{\"name\":\"brief\",\"expires_at\":\"" + soon + "\"}")));

        skipped.set(Duration.ofDays(2));
        assertEquals(200, other.delete("/v2/keys/" + revoked.text("id")).status());
        // Its database stays in the state "deleting" here, and so does the tenant.
        assertEquals(202, other.delete("/v2/tenants/goes?cascade=true").status());

        assertEnd(streams);
        assertEquals(401, read.with(orphan.text("secret")).get("/v2/events").status());
        assertGoesOn(bystander, database);
    }

    private static TestApi.Answer browser(TestApi node, String method, String path, String body, String session) {
        return node.send(HttpRequest.newBuilder(node.uri(path))
                .method(method, HttpRequest.BodyPublishers.ofString(body))
                .header("Sec-Fetch-Site", "same-origin")
                .header("Cookie", cookie(node, session))
                .build());
    }

    private static String cookie(TestApi node, String session) {
        return "spg99_session_" + node.port().number() + "=" + session;
    }

    private String login() {
        String cookie = browser(other, "POST", "/console/session", "{\"key\":\"" + ROOT + "\"}", "none")
                .header("Set-Cookie");
        return cookie.substring(cookie.indexOf('=') + 1, cookie.indexOf(';'));
    }

    @Test
    void givenTwoSessionsOfAKey_whenOneLogsOut_thenOnlyItsStreamsAndItsCookieEnd() throws Exception {
        String database = tenant("browsed");
        String session = login();
        Stream<String> bystander = open(logs("browsed"), "Cookie", cookie(read, login()));
        List<Stream<String>> streams = openBoth("browsed", "Cookie", cookie(read, session));

        assertEquals(
                204, browser(other, "DELETE", "/console/session", "", session).status());

        assertEnd(streams);
        assertEquals(401, browser(read, "GET", "/v2/keys/current", "", session).status());
        assertGoesOn(bystander, database);
    }

    @Test
    void givenCharactersThatCommandATerminal_whenAnAnswerRepeatsThem_thenTheyAreEscaped() {
        TestApi.Answer refused = read.post("/v2/keys", "{\"a\\u009b\\u202e\\u001b\": 1}");
        assertEquals("a\u009b\u202e\u001b", refused.json().at("/details/field").asText());
        assertFalse(refused.body().chars().anyMatch(c -> c < ' ' || c > '~'), refused.body());
    }
}
