package io.spg99.control.sql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.spg99.catalog.secret.Secrets;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ConnectionString;
import io.spg99.control.sql.runner.SqlLogin;
import io.spg99.control.wiring.ControlApi;
import io.spg99.control.wiring.TestApi;
import io.spg99.control.wiring.TestServices;
import java.net.URI;
import java.net.http.WebSocket;
import java.net.http.WebSocketHandshakeException;
import java.security.SecureRandom;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

/** What is refused before any Gateway is asked. What works is tried on a running platform, by {@code SqlIT}. */
class SqlRoutesTest {

    private static final String KEY = new Secrets(new SecureRandom()).apiKey();
    private static final ControlApi SERVICES = TestServices.with(KEY, TreeMap::new);
    private static final String PAGE = "https://app.example.com";
    private static final TestApi API = TestApi.serve(
            SERVICES, KEY, TestApi.SETTINGS, AllowedOrigins.SETTING + " = [\"https://App.example.com:443/\"]");
    private static final String DSN = "postgres://ada:s3cret@db.example.com/app";

    @AfterAll
    static void stop() {
        API.close();
        SERVICES.catalog().close();
    }

    private static void assertRefused(int status, String error, String field, TestApi.Answer answer) {
        assertEquals(status, answer.status(), answer.body());
        assertEquals(error, answer.text("error"));
        assertEquals(field, answer.json().at("/details/field").asText());
        assertEquals(PAGE, answer.header("Access-Control-Allow-Origin"), "a browser can read why");
        assertFalse(answer.body().contains("s3cret"), answer.body());
    }

    private static TestApi.Answer sql(String dsn, String body, String... headers) {
        String[] all = List.of(List.of(ConnectionString.HEADER, dsn, "Origin", PAGE), List.of(headers)).stream()
                .flatMap(List::stream)
                .toArray(String[]::new);
        return API.send("POST", "/sql", body, all);
    }

    @Test
    void givenWhatIsNoRequest_whenSent_thenTheFieldIsNamedAndNoPasswordRepeated() {
        assertRefused(
                400,
                "BadRequest",
                ConnectionString.HEADER,
                API.send("POST", "/sql", "{\"query\":\"SELECT 1\"}", "Origin", PAGE));
        assertRefused(400, "BadRequest", ConnectionString.HEADER, sql("ada:s3cret@db/app", "{}"));
        assertRefused(400, "BadRequest", "query", sql(DSN, "{}"));
        assertRefused(400, "BadRequest", "params", sql(DSN, "{\"query\":\"SELECT 1\",\"params\":1}"));
        assertRefused(400, "BadRequest", "queries", sql(DSN, "{\"queries\":1}"));
        assertRefused(400, "BadRequest", "query", sql(DSN, "{\"queries\":[1]}"));
        assertRefused(400, "BadRequest", "", sql(DSN, "SELECT 1"));
        assertRefused(400, "BadRequest", "", sql(DSN, "{\"params\":[" + "[],".repeat(1_000_000) + "1]}"));
        assertRefused(400, "BadRequest", "queries", sql(DSN, "{\"queries\":[" + "1,".repeat(10_000) + "1]}"));
        assertRefused(
                400,
                "BadRequest",
                "Neon-Batch-Isolation-Level",
                sql(DSN, "{\"queries\":[]}", "Neon-Batch-Isolation-Level", "Loose"));
        assertRefused(413, "TooLarge", "", sql(DSN, "x".repeat((10 << 20) + 1)));
        assertEquals(201, API.post("/v2/tenants", "{\"name\":\"acme\"}").status());
        for (String body :
                List.of("{\"script\":\" ; \"}", "{\"script\":1}", "{\"script\":\"" + "a;".repeat(10_001) + "\"}")) {
            TestApi.Answer answer = API.post("/v2/tenants/acme/dbs/app/sql", body);
            assertEquals("script", answer.json().at("/details/field").asText(), answer.body());
            assertEquals("", answer.header("Access-Control-Allow-Origin"), "cookies count here");
        }
    }

    @Test
    void givenARequestThatCouldRunOnlyInPart_whenSent_thenItIsRefusedBeforeAnythingRuns() {
        assertRefused(400, "BadRequest", "queries", sql(DSN, "{\"query\":\"SELECT 1\",\"queries\":[]}"));
        assertRefused(400, "BadRequest", "", sql(DSN, "{\"query\":\"SELECT 1\"} {\"query\":\"SELECT 2\"}"));
        assertRefused(400, "BadRequest", "query", sql(DSN, "{\"query\":\"DELETE FROM t\\u0000 WHERE false\"}"));
        assertRefused(400, "BadRequest", "params", sql(DSN, "{\"query\":\"SELECT $1\",\"params\":[\"\\ud83d\"]}"));
        assertRefused(
                400, "BadRequest", "queries", sql(DSN, "{\"queries\":[{\"query\":\"end\"},{\"query\":\"SELECT 1\"}]}"));
        assertRefused(
                400, "BadRequest", "Idempotency-Key", sql(DSN, "{\"query\":\"SELECT 1\"}", "Idempotency-Key", "one"));
    }

    @Test
    void givenAPageThatIsNotListed_thenItRunsNoSqlOverHttpOrAWebSocket() {
        for (String page : List.of(
                "https://other.example",
                "null",
                "http://app.example.com",
                PAGE + ".other.example",
                PAGE + ":8443",
                "http://127.0.0.1:1")) {
            for (TestApi.Answer answer : List.of(
                    API.send("OPTIONS", "/sql", "", "Origin", page),
                    API.send("POST", "/sql", "{}", ConnectionString.HEADER, DSN, "Origin", page))) {
                assertEquals(403, answer.status(), page);
                assertTrue(answer.body().contains(AllowedOrigins.SETTING), answer.body());
                assertEquals("", answer.header("Access-Control-Allow-Origin"));
            }
            CompletionException refused = assertThrows(CompletionException.class, () -> openWebSocket(page));
            assertEquals(
                    403,
                    assertInstanceOf(WebSocketHandshakeException.class, refused.getCause())
                            .getResponse()
                            .statusCode());
        }
        openWebSocket(PAGE).abort();
        assertEquals(400, API.post("/sql", "{}").status(), "a program gets as far as the check of its request");
    }

    private static WebSocket openWebSocket(String page) {
        return API.client()
                .newWebSocketBuilder()
                .header("Origin", page)
                .buildAsync(URI.create("ws://127.0.0.1:" + API.port().number() + "/v2"), new WebSocket.Listener() {})
                .join();
    }

    @Test
    void givenAPageWhoseDnsNameLeadsToTheApi_thenItIsNotTakenForTheApisOwn() {
        AllowedOrigins none = origins("[]");
        assertThrows(ApiError.class, () -> none.admit(fromItsOwnPage("other.example:8080")));
        assertFalse(none.admit(fromItsOwnPage("127.0.0.1:8080")).isEmpty());
        assertFalse(origins("[\"*\"]").admit(fromItsOwnPage("other.example")).isEmpty());
        assertThrows(IllegalArgumentException.class, () -> origins("[app.example.com]"));
    }

    private static AllowedOrigins origins(String list) {
        return new AllowedOrigins(ConfigFactory.parseString(AllowedOrigins.SETTING + " = " + list));
    }

    private static HttpRequest fromItsOwnPage(String host) {
        return HttpRequest.POST("/sql")
                .addHeader(HttpHeader.parse("Host", host))
                .addHeader(HttpHeader.parse("Origin", "http://" + host));
    }

    @Test
    void givenAListedPage_whenItsBrowserAsks_thenItMaySendWhatThePackageSends() {
        TestApi.Answer answer = API.send(
                "OPTIONS",
                "/sql",
                "",
                "Origin",
                PAGE,
                "Access-Control-Request-Headers",
                "neon-connection-string,neon-array-mode",
                "Access-Control-Request-Method",
                "POST");
        assertEquals(204, answer.status());
        assertEquals(PAGE, answer.header("Access-Control-Allow-Origin"));
        assertEquals("", answer.header("Access-Control-Allow-Credentials"));
        assertTrue(answer.header("Access-Control-Allow-Headers").contains("neon-connection-string"));
        assertEquals(404, API.get("/v2").status(), "without a WebSocket there is nothing");
    }

    @Test
    void givenADsn_whenRead_thenOnlyWhatIsForTheServerIsTaken() {
        assertEquals(
                new SqlLogin(
                        "a b",
                        "p@ss+/:w",
                        "app",
                        Map.of("application_name", "spg99_http", "options", "-c work_mem=1MB")),
                ConnectionString.parse(
                        "postgresql://a%20b:p@ss+%2F:w@[::1]:5432/app?sslmode=require&options=-c%20work_mem%3D1MB&user=eve"));
        for (String wrong : List.of(
                "postgres://ada@host/app", "postgres://ada:x@host/", "http://a:b@c/d", "postgres://a:%zz@c/d")) {
            assertThrows(ApiError.class, () -> ConnectionString.parse(wrong), wrong);
        }
    }
}
