package io.spg99.lifecycle.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.compute.statement.StatementFigures;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** What statements did and do, as the API tells it; the catalog is real. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class QueriesTest {

    private static final String KEY = "spg99_bootstrap";

    private final ApiServices services = TestServices.with(KEY, TreeMap::new);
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
                .databases()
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

    @Test
    void givenManyStatements_whenMoreComeThanAreKept_thenThoseThatWereUsedLongAgoGo() {
        String id = database("many");
        save(id, new StatementFigures(-1, "first", 1, 1e9, 1, 0, 0, 0));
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
        database(FakeDatabases.BUSY);
        JsonNode running = api.get(path(FakeDatabases.BUSY)).json().at("/running/0");
        assertEquals("SELECT 1", running.path("query").asText());
        assertEquals("Lock: relation", running.path("waits_for").asText());
        assertTrue(running.path("transaction_started_at").isNull());

        String cancel = path(FakeDatabases.BUSY) + "/" + running.path("id").asText() + "/cancel";
        String looks = api.post("/v2/keys", "{\"name\":\"looks\",\"scope\":\"tenant\",\"tenant\":\"acme\"}")
                .text("secret");
        String other = api.post(
                        "/v2/keys",
                        "{\"name\":\"other\",\"scope\":\"tenant\",\"tenant\":\"globex\",\"permissions\":[\"can_scale\"]}")
                .text("secret");
        assertEquals(200, api.with(looks).get(path(FakeDatabases.BUSY)).status());
        assertEquals(403, api.with(looks).post(cancel, "").status());
        assertEquals(404, api.with(other).get(path(FakeDatabases.BUSY)).status());
        assertEquals(404, api.with(other).post(cancel, "").status());
        assertEquals(404, api.post(path(FakeDatabases.BUSY) + "/9.9/cancel", "").status());
        assertEquals(202, api.post(cancel, "").status());
    }
}
