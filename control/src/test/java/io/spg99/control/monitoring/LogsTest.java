package io.spg99.control.monitoring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.compute.log.LogLine;
import io.spg99.compute.log.SlowedWrites;
import io.spg99.control.wiring.ControlApi;
import io.spg99.control.wiring.TestApi;
import io.spg99.control.wiring.TestServices;
import java.io.IOException;
import java.time.Instant;
import java.util.Iterator;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** What servers have logged, as the API tells it; the catalog is real. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class LogsTest {

    private static final String KEY = "spg99_bootstrap";
    private static final Instant NOON = Instant.parse("2026-12-18T12:00:00Z");

    private final ControlApi services = TestServices.with(KEY, TreeMap::new);
    private final TestApi api = TestApi.serve(services, KEY);

    @BeforeAll
    void tenants() {
        api.post("/v2/tenants", "{\"name\":\"acme\"}");
        api.post("/v2/tenants", "{\"name\":\"globex\"}");
    }

    @AfterAll
    void close() {
        api.close();
        services.catalog().close();
    }

    private String database(String name) {
        return api.post("/v2/tenants/acme/dbs", "{\"name\":\"" + name + "\"}").text("id");
    }

    private static String path(String name) {
        return "/v2/tenants/acme/dbs/" + name + "/logs";
    }

    private static LogLine line(int second, String message) {
        return new LogLine(NOON.plusSeconds(second), "ERROR", "42P01", 7, message);
    }

    private void log(String databaseId, LogLine... lines) {
        services.catalog().forDatabases().logged(databaseId, List.of(lines));
    }

    private List<String> messages(String path) {
        return api.get(path).json().path("items").findValuesAsText("message");
    }

    /** Lines are written soon, not at once: whoever follows is told when they are there. */
    private Iterator<JsonNode> follow(String path) throws IOException, InterruptedException {
        Stream<JsonNode> events = api.events(path, null);
        return events.iterator();
    }

    @Test
    void givenLines_whenReadSearchedAndDownloaded_thenTheyAreThereInOrder() throws Exception {
        String id = database("read");
        log(id, line(1, "one"), line(2, "Two\nlines"), line(3, "three"));
        Iterator<JsonNode> followed = follow(path("read") + "?follow=true&since=" + NOON);
        IntStream.range(0, 3).forEach(i -> followed.next());

        JsonNode first = api.get(path("read") + "?limit=3").json().at("/items/0");
        assertEquals("one", first.path("message").asText());
        assertEquals("2026-12-18T12:00:01Z", first.path("at").asText());
        assertEquals("42P01", first.path("code").asText());
        assertEquals(List.of("Two\nlines", "three"), messages(path("read") + "?limit=2"));
        assertEquals(List.of("Two\nlines"), messages(path("read") + "?search=error%2042p01%20two"));
        assertEquals(List.of("three"), messages(path("read") + "?since=2026-12-18T12:00:03Z"));
        assertEquals(List.of("three"), messages(path("read") + "?since=2026-12-18T14:00:03+02:00"));
        assertEquals(List.of(), messages(path("read") + "?since=2026-12-19"));
        assertEquals(List.of("one"), messages(path("read") + "?until=2026-12-18T12:00:02Z"));
        assertEquals(
                "2026-12-18T12:00:01Z ERROR 42P01 one\n",
                api.get(path("read") + "?format=text&until=2026-12-18T12:00:02Z")
                        .body());
        assertEquals(400, api.get(path("read") + "?follow=true&until=1h").status());
        JsonNode newest = api.get(path("read") + "?limit=1").json().at("/items/0");
        assertEquals(
                List.of("Two\nlines"),
                messages(path("read") + "?limit=1&before=" + newest.path("id").asText()));

        TestApi.Answer file = api.get(path("read") + "?format=text&search=two");
        assertEquals("2026-12-18T12:00:02Z ERROR 42P01 Two\n\tlines\n", file.body());
        assertEquals("attachment; filename=\"acme-read.log\"", file.header("Content-Disposition"));
        assertEquals(400, api.get(path("read") + "?format=xml").status());
        assertEquals(400, api.get(path("read") + "?since=yesterday").status());
    }

    @Test
    void givenALineThatAWrongClockHasDatedBack_whenRecentLinesAreFollowed_thenThoseBeforeItCome() throws Exception {
        String id = database("dated");
        log(id, line(-9, "old"), line(1, "recent"), line(-9000, "dated back"), line(2, "newest"));
        Iterator<JsonNode> all = follow(path("dated") + "?follow=true&since=" + NOON.minusSeconds(9000));
        IntStream.range(0, 4).forEach(i -> all.next());

        Iterator<JsonNode> followed = follow(path("dated") + "?follow=true&since=" + NOON);

        assertEquals("recent", followed.next().path("message").asText());
    }

    @Test
    void givenLinesAboutSlowedWrites_thenTheDatabaseShowsTheNewestOfThePlatform() throws Exception {
        String id = database("slowed");
        assertEquals("", api.get("/v2/tenants/acme/dbs/slowed").text("writes_slowed"));

        log(
                id,
                new LogLine(NOON, "LOG", SlowedWrites.CODE, 0, "earlier"),
                new LogLine(NOON, "LOG", SlowedWrites.CODE, 0, "later"),
                new LogLine(NOON, "ERROR", SlowedWrites.CODE, 7, "of a session"));
        Iterator<JsonNode> followed = follow(path("slowed") + "?follow=true&since=" + NOON);
        IntStream.range(0, 3).forEach(i -> followed.next());

        assertEquals("later", api.get("/v2/tenants/acme/dbs/slowed").text("writes_slowed"));
    }

    @Test
    void givenOneWhoFollows_whenLinesCome_thenThoseThatAreLookedForArriveOnce() throws Exception {
        String id = database("followed");
        log(id, line(1, "wanted one"));
        Iterator<JsonNode> followed = follow(path("followed") + "?follow=true&search=WANTED&since=" + NOON);
        assertEquals("wanted one", followed.next().path("message").asText());
        log(id, line(2, "another"));
        log(id, line(3, "wanted two"));
        JsonNode second = followed.next();
        assertEquals("wanted two", second.path("message").asText());
        log(id, line(4, "wanted three"));
        assertEquals("wanted three", followed.next().path("message").asText());
        assertEquals(
                "wanted three",
                api.events(path("followed") + "?follow=true", second.path("id").asText())
                        .findFirst()
                        .orElseThrow()
                        .path("message")
                        .asText());
    }

    @Test
    void givenAKeyOfAnotherTenant_whenItAsks_thenThereIsNothing() {
        database("secret");
        String other = api.post("/v2/keys", "{\"name\":\"other\",\"scope\":\"tenant\",\"tenant\":\"globex\"}")
                .text("secret");
        String own = api.post("/v2/keys", "{\"name\":\"own\",\"scope\":\"tenant\",\"tenant\":\"acme\"}")
                .text("secret");
        for (String query : List.of("", "?follow=true", "?format=text")) {
            assertEquals(404, api.with(other).get(path("secret") + query).status(), query);
        }
        assertEquals(200, api.with(own).get(path("secret")).status());
        assertEquals(404, api.get(path("missing")).status());
    }

    @Test
    void givenMoreLinesThanFit_whenTheyComeAtOnce_thenTheRestIsCounted() throws Exception {
        String id = database("flood");
        Iterator<JsonNode> followed = follow(path("flood") + "?follow=true&since=" + NOON);
        LogLine[] lines =
                IntStream.range(0, 2500).mapToObj(i -> line(1, "line " + i)).toArray(LogLine[]::new);
        log(id, lines);
        String last = "";
        for (int i = 0; i <= 2000; i++) {
            last = followed.next().path("message").asText();
        }
        assertEquals("500 log lines were dropped because too many arrived", last);
        log(id, line(2, "afterwards"));
        assertEquals("afterwards", followed.next().path("message").asText());
    }

    @Test
    void givenADatabaseThatIsGone_whenItsLastLinesCome_thenTheyHinderNobody() throws Exception {
        String id = database("stays");
        log("gone", line(1, "of nobody"));
        log(id, line(1, "of somebody"));
        Iterator<JsonNode> followed = follow(path("stays") + "?follow=true&since=" + NOON);
        assertTrue(followed.next().path("message").asText().contains("somebody"));
    }
}
