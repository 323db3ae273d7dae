package io.spg99.control.idempotency;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.catalog.secret.Secrets;
import io.spg99.control.wiring.ControlApi;
import io.spg99.control.wiring.FakeDatabaseActors;
import io.spg99.control.wiring.TestApi;
import io.spg99.control.wiring.TestServices;
import io.spg99.testrules.Slow;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

/** Requests that come twice, or at the same time; and what is seen of them afterwards. */
@Slow.Control
class RepeatedRequestsTest {

    private static final String ROOT = new Secrets(new SecureRandom()).apiKey();
    private static final ControlApi SERVICES = TestServices.with(ROOT, TreeMap::new);
    private static final TestApi API = TestApi.serve(SERVICES, ROOT);

    @AfterAll
    static void stop() {
        API.close();
        SERVICES.catalog().close();
    }

    @Test
    void givenAnIdempotencyKey_whenThePostComesAgain_thenTheFirstAnswerComesAgain() {
        TestApi.Answer first = API.send("POST", "/v2/tenants", "{\"name\":\"once\"}", "Idempotency-Key", "a-1");
        assertEquals(201, first.status());
        TestApi.Answer again = API.send("POST", "/v2/tenants", "{\"name\":\"once\"}", "Idempotency-Key", "a-1");
        assertEquals(201, again.status());
        assertEquals(first.body(), again.body());
        assertEquals(409, API.post("/v2/tenants", "{\"name\":\"once\"}").status());
        assertEquals(
                409,
                API.send("POST", "/v2/tenants", "{\"name\":\"other\"}", "Idempotency-Key", "a-1")
                        .status());
        assertEquals(404, API.get("/v2/tenants/other").status());
        assertEquals(
                400,
                API.send("POST", "/v2/tenants", "{\"name\":\"x\"}", "Idempotency-Key", " ")
                        .status());
    }

    @Test
    void givenAnIdempotencyKey_whenItsOutcomeIsAskedFor_thenOnlyTheSameApiKeyLearnsIt() {
        String outcome = "/v2/keys/current/requests/a+b%2Fc%25";
        assertEquals("none", API.get(outcome).text("state"));
        API.send("POST", "/v2/tenants", "{\"name\":\"asked\"}", "Idempotency-Key", "a+b/c%");
        assertEquals("answered", API.get(outcome).text("state"));
        assertEquals(201, API.get(outcome).json().path("status").asInt());
        TestApi other = API.with(API.post("/v2/keys", "{\"name\":\"other\"}").text("secret"));
        assertEquals("none", other.get(outcome).text("state"));
        assertEquals(400, API.get("/v2/keys/current/requests/%00").status());
    }

    @Test
    void givenANulCharacterInAnyParameter_whenAsked_thenItIsRefusedInsteadOfBlamingTheCatalog() {
        API.post("/v2/tenants", "{\"name\":\"nul\"}");
        API.post("/v2/tenants/nul/dbs", "{\"name\":\"app\"}");
        for (String query : List.of("role-sharing?role=a%00", "logs?search=a%00")) {
            assertEquals(400, API.get("/v2/tenants/nul/dbs/app/" + query).status(), query);
        }
    }

    @Test
    void givenAnAnswerThatMayPass_whenThePostComesAgain_thenItIsTriedAgain() {
        assertEquals(201, API.post("/v2/tenants", "{\"name\":\"slow\"}").status());
        String path = "/v2/tenants/slow/dbs";
        String silent = "{\"name\":\"" + FakeDatabaseActors.SILENT + "\"}";
        assertEquals(
                503, API.send("POST", path, silent, "Idempotency-Key", "b-1").status());
        assertEquals(
                409, API.send("POST", path, silent, "Idempotency-Key", "b-1").status());
        assertEquals(
                409, API.send("POST", path, silent, "Idempotency-Key", "b-1").status());
    }

    @Test
    void givenPut_whenRepeated_thenMadeOnceAndMadeSo() {
        TestApi.Answer made = API.send("PUT", "/v2/tenants/wanted", "");
        assertEquals(201, made.status());
        assertTrue(made.json().hasNonNull("pg_password"));
        assertEquals(200, API.send("PUT", "/v2/tenants/wanted", "").status());
        String path = "/v2/tenants/wanted/dbs/shop";
        assertEquals(201, API.send("PUT", path, "{\"size\":\"L2\"}").status());
        TestApi.Answer same = API.send("PUT", path, "{\"idle_timeout\":\"1h\"}");
        assertEquals(200, same.status());
        assertEquals("L2 1h", same.text("size") + " " + same.text("idle_timeout"));
        assertEquals(400, API.send("PUT", "/v2/tenants/1a", "").status());
        assertEquals(404, API.send("PUT", "/v2/tenants/nobody/dbs/shop", "{}").status());
    }

    @Test
    void givenAnETag_whenSomebodyElseChangesTheSettings_thenThePatchIsRefused() {
        assertEquals(201, API.send("PUT", "/v2/tenants/tagged", "").status());
        String path = "/v2/tenants/tagged/dbs/app";
        assertEquals(201, API.send("PUT", path, "{}").status());
        String tag = API.get(path).header("ETag");
        assertEquals(202, API.post(path + "/start", "").status());
        assertEquals(tag, API.get(path).header("ETag"), "use does not change settings");
        TestApi.Answer changed = API.send("PATCH", path, "{\"idle_timeout\":\"1h\"}", "If-Match", tag);
        assertEquals(200, changed.status());
        assertNotEquals(tag, changed.header("ETag"));
        assertEquals(
                412,
                API.send("PATCH", path, "{\"idle_timeout\":\"2h\"}", "If-Match", tag)
                        .status());
        assertEquals("1h", API.get(path).text("idle_timeout"));
        assertEquals(
                200,
                API.send("PATCH", path, "{\"idle_timeout\":\"2h\"}", "If-Match", "*")
                        .status());
    }

    /** Each sends one field; none may undo another's. */
    @Test
    void givenPatchesAtTheSameTime_whenDone_thenEachIsInTheResult() {
        assertEquals(201, API.send("PUT", "/v2/tenants/crowd", "").status());
        String path = "/v2/tenants/crowd/dbs/app";
        assertEquals(201, API.send("PUT", path, "{}").status());
        List<CompletableFuture<TestApi.Answer>> patches = new ArrayList<>();
        for (String field : List.of(
                "\"idle_timeout\":\"7m\"",
                "\"autoscale\":true",
                "\"max_profile\":\"L4\"",
                "\"pool_mode\":\"session\"")) {
            patches.add(CompletableFuture.supplyAsync(() -> API.send("PATCH", path, "{" + field + "}")));
        }
        patches.forEach(patch -> assertEquals(200, patch.join().status()));
        JsonNode database = API.get(path).json();
        assertEquals(
                "7m true L4 session",
                Stream.of("idle_timeout", "autoscale", "max_profile", "pool_mode")
                        .map(field -> database.path(field).asText())
                        .reduce((a, b) -> a + " " + b)
                        .orElseThrow());
    }

    @Test
    void givenDatabasesOfSeveralTenants_whenSearched_thenFoundSortedAndCounted() {
        for (String tenant : List.of("north", "south")) {
            assertEquals(201, API.send("PUT", "/v2/tenants/" + tenant, "").status());
            IntStream.range(0, 3)
                    .forEach(i -> assertEquals(
                            201,
                            API.send("PUT", "/v2/tenants/" + tenant + "/dbs/Find" + i, "{}")
                                    .status()));
        }
        assertEquals(202, API.post("/v2/tenants/north/dbs/Find1/start", "").status());
        JsonNode found = API.get("/v2/dbs?search=TH/find&limit=2&sort=-tenant").json();
        assertEquals(6, found.path("total").asInt());
        assertEquals(2, found.path("items").size());
        assertEquals("south", found.at("/items/0/tenant").asText());
        assertEquals("{\"booting\":1,\"stopped\":5}", found.path("states").toString());
        assertEquals(
                1,
                API.get("/v2/dbs?search=find&state=booting")
                        .json()
                        .path("total")
                        .asInt());
        String id = found.at("/items/0/id").asText();
        JsonNode byId = API.get("/v2/dbs?search=" + id).json();
        assertEquals(1, byId.path("total").asInt());
        assertEquals(id, byId.at("/items/0/id").asText());
        assertEquals(0, API.get("/v2/dbs?search=%25").json().path("total").asInt());
        assertEquals(6, API.get("/v2/dbs?&search=find&").json().path("total").asInt());
        assertEquals(
                3,
                API.get("/v2/dbs?search=north%20/%20find").json().path("total").asInt());
        assertEquals(3, API.get("/v2/dbs?tenant=north").json().path("total").asInt());
        assertEquals(404, API.get("/v2/dbs?tenant=orth").status());
        String southern = API.post("/v2/keys", "{\"name\": \"south\", \"tenant\": \"south\"}")
                .json()
                .path("secret")
                .asText();
        assertEquals(404, API.with(southern).get("/v2/dbs?tenant=north").status());
        for (String bad :
                List.of("tenant=%00", "sort=colour", "state=asleep", "search=" + "a".repeat(201), "search=%00")) {
            assertEquals(400, API.get("/v2/dbs?" + bad).status(), bad);
        }
    }

    @Test
    void givenAChange_whenLookedBack_thenItSaysWhoDidIt() throws Exception {
        try (Stream<JsonNode> events = API.events("/v2/events?operations=true", null)) {
            assertEquals(201, API.send("PUT", "/v2/tenants/watched", "").status());
            assertTrue(events.anyMatch(event -> event.path("tenant").asText().equals("watched")));
        }
        JsonNode last = API.get("/v2/activity?kind=operation&limit=500").json();
        JsonNode mine = last.path("items")
                .valueStream()
                .filter(item -> item.path("tenant").asText().equals("watched"))
                .findFirst()
                .orElseThrow();
        assertEquals(
                "ensureTenant bootstrap api",
                mine.path("operation").asText() + " " + mine.path("by").asText() + " "
                        + mine.path("via").asText());
        long id = mine.path("id").asLong();
        assertTrue(API.get("/v2/activity?before=" + id)
                .json()
                .path("items")
                .valueStream()
                .allMatch(item -> item.path("id").asLong() < id));
        assertEquals(400, API.get("/v2/activity?kind=gossip").status());
    }
}
