package io.spg99.tests.sql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.SharedDev;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** SQL over HTTP against a running platform. What the npm package makes of it, {@link ClientsIT} shows. */
@ExtendWith(SharedDev.class)
class SqlIT {

    private static final String DATABASE = "over_http";

    private static final ObjectMapper JSON = new ObjectMapper();

    private static DevProcess dev;
    private static String path;

    @BeforeAll
    static void start(DevProcess shared) {
        dev = shared;
        String databases = "/v2/tenants/" + dev.get("tenant") + "/dbs";
        path = databases + "/" + DATABASE + "/sql";
        assertEquals(
                201,
                dev.api().post(databases, "{\"name\":\"" + DATABASE + "\"}").status());
    }

    private static JsonNode ask(String body) {
        ApiClient.Answer answer = dev.api().post(path, body);
        assertEquals(200, answer.status(), answer.toString());
        return answer.body();
    }

    private static String value(String query) {
        return ask("{\"query\":\"" + query + "\"}").at("/rows/0/v").asText();
    }

    private static HttpRequest request(String password, String query) {
        String dsn = "postgres://" + dev.user() + ":" + password + "@elsewhere.example.com/" + DATABASE;
        return HttpRequest.newBuilder(URI.create(dev.get("api_url") + "/sql"))
                .header("Neon-Connection-String", dsn)
                .POST(HttpRequest.BodyPublishers.ofString("{\"query\":\"" + query + "\"}"))
                .build();
    }

    @Test
    void givenASleepingDatabase_whenAsked_thenItWakesAndAnswersAsTheTenantsUser() {
        assertEquals(dev.user(), value("SELECT current_user AS v"));
        dev.api().stop(dev.get("tenant"), DATABASE);
        assertEquals("1", value("SELECT 1 AS v"));
        assertEquals("0", value("SELECT count(*) AS v FROM pg_roles WHERE rolname = current_user AND rolsuper"));
    }

    @Test
    void givenAScript_whenAStatementFails_thenTheResultsBeforeItStandAndItsPlaceIsTold() {
        String script =
                "CREATE TABLE t AS SELECT generate_series(1, 5) AS v; SELECT 'é𝄞', v FROM t; SELECT nothing; DROP TABLE t";
        JsonNode answer = ask("{\"script\":\"" + script + "\",\"max_rows\":3}");
        assertEquals(2, answer.path("results").size());
        assertEquals(3, answer.at("/results/1/rows").size());
        assertTrue(answer.at("/results/1/truncated").asBoolean());
        assertEquals(
                script.codePointCount(0, script.indexOf("nothing")) + 1,
                answer.at("/error/position").asInt());
        assertEquals("5", value("SELECT count(*) AS v FROM t"));

        JsonNode refused = ask("{\"script\":\"SELECT 1; DROP TABLE t\",\"read_only\":true}");
        assertEquals("25006", refused.at("/error/code").asText());
        JsonNode told =
                ask("{\"script\":\"DO $$ BEGIN RAISE NOTICE 'hello; there'; END $$; BEGIN; DROP TABLE t; ROLLBACK\"}");
        assertEquals("hello; there", told.at("/notices/0/message").asText());
        assertEquals(4, told.path("results").size());
        assertEquals("5", value("SELECT count(*) AS v FROM t"));
    }

    @Test
    void givenAQueryThatRuns_whenItsClientGoes_thenItIsCancelled() {
        String running =
                "SELECT count(*) AS v FROM pg_stat_activity WHERE query = 'SELECT pg_sleep(3600)' AND state = 'active'";
        try (HttpClient client = HttpClient.newHttpClient()) {
            CompletableFuture<HttpResponse<String>> asked = client.sendAsync(
                    request(dev.password(), "SELECT pg_sleep(3600)"), HttpResponse.BodyHandlers.ofString());
            Awaitility.await("the query runs")
                    .atMost(WaitLimits.HANG)
                    .until(() -> value(running).equals("1"));
            asked.cancel(true);
            Awaitility.await("the query is cancelled")
                    .atMost(WaitLimits.HANG)
                    .until(() -> value(running).equals("0"));
        }
    }

    @Test
    void givenAnAnswerWithoutEnd_whenItIsTooLarge_thenItIsRefusedAndItsQueryEnds() {
        String endless = "SELECT repeat('x', 1000), generate_series(1, 1000000000)";
        assertEquals(
                413, dev.api().post(path, "{\"query\":\"" + endless + "\"}").status());
        Awaitility.await("the query has ended")
                .atMost(WaitLimits.HANG)
                .until(() -> value(
                                "SELECT count(*) AS v FROM pg_stat_activity WHERE query LIKE 'SELECT repeat%' AND state = 'active'")
                        .equals("0"));
    }

    @Test
    void givenNumbersAsParameters_whenSent_thenPostgresGetsTheirDigits() {
        for (String number : List.of("19.90", "100.0", "1e3", "-0.0", "0.00000001", "9".repeat(1200))) {
            JsonNode row = ask("""
                    {"query": "SELECT $1::text AS plain, ($2::text[])[1] AS element, $3::json ->> 'n' AS field",
                     "params": [%1$s, [%1$s], {"n": %1$s}]}""".formatted(number)).at("/rows/0");
            assertEquals(3, row.size());
            row.forEach(value -> assertEquals(number, value.asText()));
        }
    }

    @Test
    void givenABodyJustBelowTheLimit_whenSent_thenAllOfItArrives() {
        int length = (10 << 20) - 100;
        JsonNode answer = ask("{\"query\":\"SELECT length($1) AS v\",\"params\":[\"" + "a".repeat(length) + "\"]}");
        assertEquals(length, answer.at("/rows/0/v").asInt());
    }

    private static HttpResponse<String> askOnce(String key, String query) throws Exception {
        try (HttpClient client = HttpClient.newHttpClient()) {
            return client.send(
                    HttpRequest.newBuilder(URI.create(dev.get("api_url") + path))
                            .header("Authorization", "Bearer " + dev.get("api_key"))
                            .header("Idempotency-Key", key)
                            .POST(HttpRequest.BodyPublishers.ofString("{\"query\":\"" + query + "\"}"))
                            .build(),
                    HttpResponse.BodyHandlers.ofString());
        }
    }

    @Test
    void givenAnIdempotencyKey_whenTheRequestIsRepeated_thenItIsCommittedOnce() throws Exception {
        String insert = "INSERT INTO payment DEFAULT VALUES RETURNING id";
        assertEquals(400, askOnce("first", insert).statusCode());
        value("CREATE TABLE payment (id serial)");
        HttpResponse<String> done = askOnce("first", insert);
        assertEquals(200, done.statusCode(), "an error that changed nothing has released the key");
        assertEquals(done.body(), askOnce("first", insert).body());
        assertEquals(409, askOnce("first", "SELECT 1").statusCode());

        String large = insert + ", repeat('x', 300000)";
        assertEquals(200, askOnce("second", large).statusCode());
        assertEquals(409, askOnce("second", large).statusCode());
        assertEquals("2", value("SELECT count(*) AS v FROM payment"));
    }

    @Test
    void givenAWrongPassword_whenAsked_thenItIsRefusedAsEverywhere() throws Exception {
        try (HttpClient client = HttpClient.newHttpClient()) {
            HttpResponse<String> refused =
                    client.send(request("wrong", "SELECT 1"), HttpResponse.BodyHandlers.ofString());
            assertEquals(400, refused.statusCode());
            assertEquals("28P01", JSON.readTree(refused.body()).path("code").asText());
            HttpResponse<String> right =
                    client.send(request(dev.password(), "SELECT 1 AS v"), HttpResponse.BodyHandlers.ofString());
            assertEquals(1, JSON.readTree(right.body()).at("/rows/0/v").asInt(), right.body());
        }
    }
}
