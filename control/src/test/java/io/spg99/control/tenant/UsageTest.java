package io.spg99.control.tenant;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.catalog.secret.Secrets;
import io.spg99.control.wiring.ControlApi;
import io.spg99.control.wiring.TestApi;
import io.spg99.control.wiring.TestServices;
import io.spg99.lifecycle.metrics.Figure;
import io.spg99.lifecycle.metrics.MeterBook;
import io.spg99.lifecycle.metrics.Sample;
import java.security.SecureRandom;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What was measured and used, as the API tells it, and what a plan forbids. */
class UsageTest {

    private static final String ROOT = new Secrets(new SecureRandom()).apiKey();
    private static final ControlApi SERVICES = TestServices.with(ROOT, TreeMap::new);
    private static final TestApi API = TestApi.serve(SERVICES, ROOT);
    private static final String PAGES = "/v2/account/usage/databases";

    private final MeterBook book = new MeterBook(SERVICES.catalog().metrics(), Clock.systemUTC());

    @AfterAll
    static void stop() {
        API.close();
        SERVICES.catalog().close();
    }

    @AfterEach
    void forget() {
        choose("standard_payg");
    }

    private static void choose(String plan) {
        assertEquals(
                plan,
                API.post("/v2/account/plan", "{\"plan\":\"" + plan + "\"}").text("plan"));
    }

    /** @return its id */
    private static String database(String tenant) {
        API.post("/v2/tenants", "{\"name\":\"" + tenant + "\"}");
        return API.post("/v2/tenants/" + tenant + "/dbs", "{\"name\":\"shop\"}").text("id");
    }

    private void write() {
        book.flush().toCompletableFuture().join();
    }

    @Test
    void givenMeasurements_whenAskedFor_thenTheyHaveTheNamesOfTheDescription() {
        String id = database("measured");
        book.measured(id, Sample.EMPTY.with(Figure.PROFILE, 2).with(Figure.AWAKE_SECONDS, 3));
        book.woke(id, Map.of("total", Duration.ofMillis(41)));
        write();
        JsonNode metrics =
                API.get("/v2/tenants/measured/dbs/shop/metrics?range=15m").json();
        assertEquals(10, metrics.path("step_seconds").asInt());
        JsonNode step = metrics.path("items").path(0);
        assertEquals("L2", step.path("profile").asText());
        assertEquals(3, step.path("awake_seconds").asDouble());
        assertTrue(step.path("transactions").isNull());
        assertEquals(
                0.041,
                metrics.path("wakes").path(0).path("phases").path("total").asDouble());
        JsonNode described = API.get("/v2/openapi.json").json().at("/components/schemas/MetricsStep/properties");
        step.fieldNames().forEachRemaining(name -> assertTrue(described.has(name), name));
        assertEquals(described.size(), step.size());
        TestApi.Answer wrong = API.get("/v2/tenants/measured/dbs/shop/metrics?range=1y");
        assertEquals(400, wrong.status());
        assertTrue(wrong.text("message").contains("from 15m to 30d"), wrong.body());
        assertEquals(404, API.get("/v2/tenants/measured/dbs/other/metrics").status());
    }

    @Test
    void givenUsage_whenAskedFor_thenItIsSummedByTenantAndKeptFromKeysOfOthers() {
        String id = database("used");
        book.used(id, 1800, 1000);
        write();
        JsonNode usage = API.get("/v2/account/usage").json();
        assertEquals("standard_payg", usage.path("plan").asText());
        assertTrue(usage.path("limits").isNull());
        assertTrue(usage.path("cu_hours").asDouble() >= 0.5);
        JsonNode database = StreamSupport.stream(usage.path("databases").spliterator(), false)
                .filter(one -> one.path("id").asText().equals(id))
                .findFirst()
                .orElseThrow();
        assertEquals(0.5, database.path("cu_hours").asDouble());
        assertEquals(1000, database.path("egress_bytes").asLong());
        API.post("/v2/tenants", "{\"name\":\"other\"}");
        String secret = API.post("/v2/keys", "{\"name\":\"other\",\"scope\":\"tenant\",\"tenant\":\"other\"}")
                .text("secret");
        JsonNode others = API.with(secret).get("/v2/account/usage").json();
        assertEquals(0, others.path("total").asInt());
        assertTrue(others.path("plan").isNull());
        JsonNode ofTenant = API.get("/v2/account/usage?tenant=used").json();
        assertEquals(List.of(id), ofTenant.path("databases").findValuesAsText("id"));
        assertEquals(0.5, ofTenant.path("cu_hours").asDouble());
        assertEquals(
                0,
                API.get("/v2/account/usage?tenant=other").json().path("total").asInt());
        TestApi.Answer unknown = API.get("/v2/account/usage?tenant=nobody");
        assertEquals(400, unknown.status());
        assertEquals(400, API.get("/v2/account/usage?tenant=%00").status());
        assertEquals(
                unknown.text("message"),
                API.with(secret).get("/v2/account/usage?tenant=used").text("message"));
        assertEquals(
                400,
                API.get("/v2/account/usage?from=2026-01-02T00:00:00Z&to=2026-01-01T00:00:00Z")
                        .status());
    }

    @Test
    void givenDeletedRehearsals_whenUsageIsAskedFor_thenTheyAreOneRowWithTheirCost() {
        book.used(database("rehearsed"), 2700, 0);
        for (String name :
                List.of("a_rehearsal_0123abcd", "b_rehearsal_89abcdef", "kept_rehearsal_00000000", "a_rehearsal")) {
            String id = API.post("/v2/tenants/rehearsed/dbs", "{\"name\":\"" + name + "\"}")
                    .text("id");
            book.used(id, name.startsWith("kept") ? 900 : 1800, 10);
            if (!name.startsWith("kept")) {
                SERVICES.catalog().databases().remove(id).toCompletableFuture().join();
            }
        }
        write();

        JsonNode usage = API.get("/v2/account/usage?tenant=rehearsed").json();

        assertEquals(
                List.of("(rehearsals)", "shop", "a_rehearsal", "kept_rehearsal_00000000"),
                usage.path("databases").findValuesAsText("name"));
        assertEquals(1, usage.at("/databases/0/cu_hours").asDouble());
        assertEquals(20, usage.at("/databases/0/egress_bytes").asLong());
        assertEquals(2.5, usage.path("cu_hours").asDouble());
        assertEquals(
                List.of("false", "false", "false", "true", "true"),
                API.get(PAGES + "?tenant=rehearsed").json().findValuesAsText("rehearsal").stream()
                        .sorted()
                        .toList());
    }

    @Test
    void givenLabelsAndPages_whenUsageIsAskedFor_thenEachDatabaseIsListedOnce() {
        book.used(database("billed"), 3600, 0);
        List<String> ids = new ArrayList<>();
        for (String name : List.of("a", "b", "c")) {
            String id = API.post(
                            "/v2/tenants/billed/dbs", "{\"name\":\"%s\",\"labels\":{\"plan\":\"pro\"}}".formatted(name))
                    .text("id");
            book.used(id, 1200, 10);
            ids.add(id);
        }
        write();
        SERVICES.catalog()
                .databases()
                .remove(ids.getLast())
                .toCompletableFuture()
                .join();

        JsonNode first = API.get(PAGES + "?label=plan=pro&limit=2").json();
        JsonNode second = API.get(PAGES + "?label=plan=pro&limit=2&after="
                        + first.path("next").asText())
                .json();
        assertEquals(
                ids.stream().sorted().toList(),
                Stream.of(first, second)
                        .flatMap(page -> page.findValuesAsText("id").stream())
                        .toList());
        assertTrue(second.path("next").isNull());
        JsonNode summary =
                API.get("/v2/account/usage?label=plan=pro&limit=2&offset=2").json();
        assertEquals(List.of("c"), summary.findValuesAsText("name"));
        assertEquals("pro", summary.at("/databases/0/labels/plan").asText(), "a purge keeps the last labels");
        assertEquals(3, summary.path("total").asInt());
        assertEquals(1, summary.path("total_tenants").asInt());
        assertEquals(0.999999, summary.path("cu_hours").asDouble(), "the sum of three rounded rows");

        for (String route : List.of("/v2/account/usage", PAGES)) {
            for (String database : List.of("c", ids.getLast())) {
                assertEquals(
                        List.of(ids.getLast()),
                        API.get(route + "?database=billed/" + database).json().findValuesAsText("id"));
            }
            for (String wrong : List.of("database=billed/d", "database=c", "label=plan", "after=%00", "limit=501")) {
                assertEquals(400, API.get(route + "?" + wrong).status(), wrong);
            }
        }
        API.post("/v2/tenants", "{\"name\":\"curious\"}");
        TestApi curious =
                API.with(API.post("/v2/keys", "{\"name\":\"curious\",\"scope\":\"tenant\",\"tenant\":\"curious\"}")
                        .text("secret"));
        assertEquals(
                "[]",
                curious.get(PAGES + "?label=plan=pro").json().path("items").toString());
        assertEquals(
                curious.get(PAGES + "?database=billed/d").body(),
                curious.get(PAGES + "?database=billed/a").body());
    }

    @Test
    void givenTheTrial_whenItsLimitsAreReached_thenTheAnswerSaysWhatToDo() {
        String id = database("trial");
        choose("trial");
        assertEquals(
                2, API.get("/v2/account/usage").json().at("/limits/databases").asInt());
        TestApi.Answer tenant = API.post("/v2/tenants", "{\"name\":\"second\"}");
        assertEquals(409, tenant.status());
        assertEquals("LimitExceeded", tenant.text("error"));
        assertTrue(tenant.text("message").contains("choose the plan standard_payg"), tenant.body());
        book.used(id, 10 * 3600, 0);
        write();
        SERVICES.catalog().metrics().tidy().toCompletableFuture().join();
        TestApi.Answer start = API.post("/v2/tenants/trial/dbs/shop/start", "");
        assertEquals("LimitExceeded", start.text("error"));
        assertEquals(
                "LimitExceeded",
                API.post("/v2/tenants/trial/dbs/shop/restart", "").text("error"));
        choose("standard_payg");
        assertEquals(202, API.post("/v2/tenants/trial/dbs/shop/start", "").status());
        assertEquals(400, API.post("/v2/account/plan", "{\"plan\":\"gold\"}").status());
    }
}
