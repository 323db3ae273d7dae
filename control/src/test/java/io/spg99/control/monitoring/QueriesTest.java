package io.spg99.control.monitoring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.compute.statement.StatementFigures;
import io.spg99.control.wiring.ControlApi;
import io.spg99.control.wiring.FakeDatabaseActors;
import io.spg99.control.wiring.TestApi;
import io.spg99.control.wiring.TestServices;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** What statements did and do, as the API tells it; the catalog is real. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class QueriesTest {

    private static final String KEY = "spg99_bootstrap";

    private final AtomicReference<Instant> now = new AtomicReference<>(Instant.parse("2020-03-01T00:00:00Z"));
    private final InstantSource time = now::get;
    private final ControlApi services = TestServices.with(KEY, TreeMap::new, time.withZone(ZoneOffset.UTC));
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
        return "/v2/tenants/acme/dbs/" + name + "/queries";
    }

    private void save(String databaseId, StatementFigures... figures) {
        services.catalog()
                .forDatabases()
                .executed(databaseId, List.of(figures))
                .toCompletableFuture()
                .join();
    }

    @Test
    void givenStatementsOfTwoWriters_whenAsleep_thenTheirFiguresAreAddedUp() {
        String id = database("asleep");
        long large = Long.MIN_VALUE + 1;
        save(
                id,
                new StatementFigures(large, "SELECT $1", 3, 30, 20, 3, 5, 1),
                new StatementFigures(2, "x", 1, 1, 1, 0, 0, 0));
        save(id, new StatementFigures(large, "SELECT $1", 1, 50, 10, 1, 0, 1));
        save("gone", new StatementFigures(1, "SELECT $1", 1, 1, 1, 1, 0, 0));

        JsonNode queries = api.get(path("asleep")).json();
        assertFalse(queries.path("awake").asBoolean());
        assertEquals(0, queries.path("running").size());
        JsonNode first = queries.at("/items/0");
        assertEquals(Long.toString(large), first.path("id").asText());
        assertEquals(4, first.path("calls").asLong());
        assertEquals(80, first.path("total_ms").asDouble());
        assertEquals(20, first.path("mean_ms").asDouble());
        assertEquals(20, first.path("max_ms").asDouble());
        assertEquals(5, first.path("blocks_read").asLong());
        assertEquals(2, queries.path("items").size());
        assertEquals(
                1, api.get(path("asleep") + "?limit=1").json().path("items").size());
    }

    private void saveAt(String at, String databaseId, long calls) {
        now.set(Instant.parse(at));
        save(databaseId, new StatementFigures(1, "SELECT $1", calls, 2.0 * calls, 99, 3 * calls, 4 * calls, 5 * calls));
    }

    /** Returns the period that the answer covers, and its calls. */
    private String period(String name, String query) {
        JsonNode answer = api.get(path(name) + "?" + query).json();
        return "%s %s %d"
                .formatted(
                        answer.path("since").asText(),
                        answer.path("until").asText(),
                        answer.at("/items/0/calls").asLong());
    }

    @Test
    void givenStatementsOfManyDays_whenAPeriodIsAskedFor_thenItIsWidenedToStepsAndHasOnlyTheirFigures() {
        String id = database("periods");
        saveAt("2020-04-01T10:00:00Z", id, 100_000);
        saveAt("2020-05-10T08:00:00Z", id, 10_000);
        saveAt("2020-05-10T21:00:00Z", id, 20_000);
        saveAt("2020-05-19T23:10:00Z", id, 1000);
        saveAt("2020-05-19T23:50:00Z", id, 2000);
        saveAt("2020-05-20T11:49:59Z", id, 100);
        saveAt("2020-05-20T11:50:00Z", id, 10);
        saveAt("2020-05-20T11:54:00Z", id, 1);
        now.set(Instant.parse("2020-05-20T12:01:00Z"));

        assertEquals("null null 133111", period("periods", "limit=1"));
        assertEquals("2020-05-20T11:50:00Z 2020-05-20T12:01:00Z 11", period("periods", "since=2020-05-20T11:52:00Z"));
        assertEquals(
                "2020-05-20T11:45:00Z 2020-05-20T11:50:00Z 100",
                period("periods", "since=2020-05-20T11:45:00Z&until=2020-05-20T11:50:00Z"));
        assertEquals(
                "2020-05-19T23:00:00Z 2020-05-20T00:00:00Z 3000",
                period("periods", "since=2020-05-19T23:20:00Z&until=2020-05-19T23:30:00Z"));
        assertEquals(
                "2020-04-19T00:00:00Z 2020-05-11T00:00:00Z 30000", period("periods", "until=2020-05-10T09:00:00Z"));
        assertEquals("2020-04-19T00:00:00Z 2020-05-20T12:01:00Z 33111", period("periods", "since=2020-01-01"));
        assertEquals("2020-05-20T11:55:00Z 2020-05-20T12:01:00Z 0", period("periods", "since=2020-05-20T11:55:00Z"));

        JsonNode item = api.get(path("periods") + "?since=2020-05-10").json().at("/items/0");
        assertEquals(
                List.of(66_222L, 2L, 99_333L, 132_444L, 165_555L),
                Stream.of("total_ms", "mean_ms", "rows", "blocks_read", "blocks_hit")
                        .map(field -> item.path(field).asLong())
                        .toList());
        assertFalse(item.has("max_ms"), "the maximum may be from another period");

        // The database has slept since, so nothing has merged its last steps.
        now.set(Instant.parse("2020-05-30T12:00:00Z"));
        assertEquals("2020-05-20T00:00:00Z 2020-05-30T12:00:00Z 111", period("periods", "since=2020-05-20T11:52:00Z"));
        saveAt("2020-05-30T12:00:01Z", id, 1000);
        assertEquals("2020-05-20T00:00:00Z 2020-05-30T12:00:01Z 1111", period("periods", "since=2020-05-20T11:52:00Z"));

        for (String wrong : List.of("since=soon", "since=2999-01-01", "since=1h&until=2h", "platform=yes")) {
            assertEquals(400, api.get(path("periods") + "?" + wrong).status(), wrong);
        }
    }

    @Test
    void givenStatementsOfThePlatform_whenListed_thenTheyTakeNoPlaceUnlessTheyAreAskedFor() {
        String id = database("mixed");
        now.set(Instant.parse("2020-06-01T00:00:01Z"));
        String own = "SELECT pg_catalog.set_config($1, $2, $3), count(*) FROM item";
        save(
                id,
                new StatementFigures(1, "DISCARD ALL", 1, 9, 9, 0, 0, 0),
                new StatementFigures(2, "SELECT pg_catalog.set_config($1, $2, $3)", 1, 8, 8, 0, 0, 0),
                new StatementFigures(3, "/* spg99 */ SELECT relname\nFROM pg_class", 1, 7, 7, 0, 0, 0),
                new StatementFigures(4, own, 1, 1, 1, 0, 0, 0));

        for (String period : List.of("", "&since=2020-06-01")) {
            assertEquals(
                    List.of(own),
                    api.get(path("mixed") + "?limit=1" + period).json().findValuesAsText("query"));
            assertEquals(
                    4,
                    api.get(path("mixed") + "?platform=true" + period)
                            .json()
                            .path("items")
                            .size());
        }
    }

    @Test
    void givenManyStatements_whenMoreComeThanAreKept_thenThoseThatWereUsedLongAgoGo() {
        String id = database("many");
        save(id, new StatementFigures(-1, "first", 1, 1e9, 1, 0, 0, 0));
        now.updateAndGet(before -> before.plusSeconds(1));
        save(
                id,
                LongStream.range(0, 1000)
                        .mapToObj(i -> new StatementFigures(i, "SELECT " + i, 1, 1, 1, 0, 0, 0))
                        .toArray(StatementFigures[]::new));
        List<String> kept =
                api.get(path("many") + "?limit=500").json().path("items").findValuesAsText("query");
        assertEquals(500, kept.size());
        assertFalse(kept.contains("first"));
    }

    @Test
    void givenAStatementThatRuns_whenCancelled_thenOnlyAKeyThatMayDoesIt() {
        database(FakeDatabaseActors.BUSY);
        JsonNode running = api.get(path(FakeDatabaseActors.BUSY)).json().at("/running/0");
        assertEquals("SELECT 1", running.path("query").asText());
        assertEquals("Lock: relation", running.path("waits_for").asText());
        assertEquals("[5]", running.path("blocked_by").toString());
        assertTrue(running.path("transaction_started_at").isNull());

        String cancel = path(FakeDatabaseActors.BUSY) + "/" + running.path("id").asText() + "/cancel";
        String looks = api.post("/v2/keys", "{\"name\":\"looks\",\"scope\":\"tenant\",\"tenant\":\"acme\"}")
                .text("secret");
        String other = api.post(
                        "/v2/keys",
                        "{\"name\":\"other\",\"scope\":\"tenant\",\"tenant\":\"globex\",\"permissions\":[\"can_scale\"]}")
                .text("secret");
        assertEquals(200, api.with(looks).get(path(FakeDatabaseActors.BUSY)).status());
        assertEquals(403, api.with(looks).post(cancel, "").status());
        assertEquals(404, api.with(other).get(path(FakeDatabaseActors.BUSY)).status());
        assertEquals(404, api.with(other).post(cancel, "").status());
        assertEquals(
                404, api.post(path(FakeDatabaseActors.BUSY) + "/9.9/cancel", "").status());
        assertEquals(
                403, api.with(looks).post(cancel.replace("/cancel", "/end"), "").status());
        assertEquals(202, api.post(cancel, "").status());

        database(FakeDatabaseActors.OVERLOADED);
        String withoutList = cancel.replace(FakeDatabaseActors.BUSY, FakeDatabaseActors.OVERLOADED);
        // Like a writer of 0.6.0, the fake ignores the order to end a transaction.
        assertEquals(
                List.of(202, 503),
                List.of(
                        api.post(withoutList, "").status(),
                        api.post(cancel.replace("/cancel", "/end"), "").status()));
    }
}
