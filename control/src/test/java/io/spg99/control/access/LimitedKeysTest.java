package io.spg99.control.access;

import static java.util.concurrent.CompletableFuture.completedStage;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.access.SqlAccess;
import io.spg99.catalog.secret.Secrets;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.Route;
import io.spg99.control.rule.Refused;
import io.spg99.control.wiring.ControlApi;
import io.spg99.control.wiring.TestApi;
import io.spg99.control.wiring.TestServices;
import java.security.SecureRandom;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** What a limited key may ask of the API. {@code LimitedKeyIT} shows what its logins open. */
class LimitedKeysTest {

    private static final String ROOT = new Secrets(new SecureRandom()).apiKey();
    private static final ControlApi SERVICES = TestServices.with(ROOT, TreeMap::new);
    private static final TestApi API = TestApi.serve(SERVICES, ROOT);

    private static final String ALL =
            "'scope':'global','permissions':['can_create_tenant','can_create_db','can_scale','can_delete']";
    private static final String TENANT = "/v2/tenants/shop";
    private static final String APP = TENANT + "/dbs/app";

    private static String password = "";

    @BeforeAll
    static void createTheDatabase() {
        password = expect(201, API, "POST", "/v2/tenants", "{'name':'shop'}").text("pg_password");
        expect(201, API, "PUT", APP, "{}");
    }

    @AfterAll
    static void stop() {
        API.close();
        SERVICES.catalog().close();
    }

    private static TestApi.Answer expect(int status, TestApi api, String method, String path, String body) {
        TestApi.Answer answer = api.send(method, path, body.replace('\'', '"'));
        assertEquals(status, answer.status(), () -> method + " " + path + " " + body + ": " + answer.body());
        return answer;
    }

    private static TestApi key(String fields) {
        return API.with(expect(201, API, "POST", "/v2/keys", "{'name':'limited'," + fields + "}")
                .text("secret"));
    }

    private static ApiKey stored(String fields) {
        return SERVICES.catalog()
                .apiKeys()
                .find(key(fields).key())
                .toCompletableFuture()
                .join()
                .orElseThrow();
    }

    /** Returns the routes that admit the first key and refuse the second. */
    private static Set<String> difference(String more, String less) {
        ApiKey stronger = stored(more);
        ApiKey weaker = stored(less);
        return API.describedRoutes(SERVICES).stream()
                .filter(route -> admits(route, stronger) && !admits(route, weaker))
                .map(route -> route.method().value() + " "
                        + route.pattern().replace("/v2/tenants/{tenant}/dbs/{database}/", ""))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static boolean admits(Route route, ApiKey key) {
        try {
            KeyRights.check(route, key);
            return true;
        } catch (ApiError | Refused e) {
            return false;
        }
    }

    private static Set<String> routes(String list) {
        return new TreeSet<>(List.of(list.strip().split(",\\s+", -1)));
    }

    @Test
    void theSqlAccessAloneDecidesOnSqlCsvDiffsAndTableRestores() {
        String anyLogin = "GET credentials, POST sql, POST export, POST logins, GET logins, DELETE logins/{login}, ";
        String readsAll = "GET diff, GET jobs, GET jobs/{job}/runs, GET role-sharing, GET required-script,"
                + " GET table-restores/{restore}, ";

        assertEquals(routes(anyLogin + readsAll.replaceFirst(", $", "")), difference("'sql':'read'", "'sql':'none'"));
        assertEquals(routes(anyLogin + "POST import"), difference("'sql':'role:app'", "'sql':'none'"));
        assertEquals(
                routes(anyLogin + readsAll + "POST import, POST table-restores, GET /v2/tenants/{tenant}/credentials"),
                difference("'sql':'owner'", "'sql':'none'"));
        Set<String> ofPermissions = difference(ALL + ",'sql':'none'", "'scope':'global','sql':'none'");
        assertFalse(ofPermissions.removeAll(difference("'sql':'owner'", "'sql':'none'")), ofPermissions::toString);
    }

    @Test
    void onlyALastingKeyWithTheOwnersSqlCreatesWhatOutlivesIt() {
        Set<String> outliving = routes("POST /v2/keys, POST /v2/nodes/tokens, POST /v2/grants, PUT /v2/grants/{grant}");

        assertEquals(outliving, difference(ALL, ALL + ",'sql':'owner'"));
        assertEquals(Set.of(), difference(ALL, ALL + ",'sql':'owner','lasting':true"));
        assertTrue(difference(ALL, ALL + ",'sql':'read','lasting':true").containsAll(outliving));
    }

    @Test
    void aNewRouteForWhoeverReadsPasswords_refusesALimitedKeyUnlessItIsMarked() {
        Route route = Route.post("/new", request -> completedStage(HttpResponse.create()))
                .forAdmins();
        ApiKey limited = stored(ALL + ",'sql':'owner'");

        assertThrows(ApiError.class, () -> KeyRights.check(route, limited));
        assertEquals(limited, KeyRights.check(route.forLimitedKeys(), limited));
    }

    @Test
    void aKeyThatExpiresSeesNoStoredPasswordUnlessItIsLasting() {
        TestApi key = key(ALL + ",'expires_at':'1h'");
        expect(403, key, "GET", TENANT + "/credentials", "");
        expect(403, key, "POST", "/v2/keys", "{'name':'heir'}");
        TestApi.Answer login = expect(200, key, "GET", APP + "/credentials", "");
        assertFalse(login.body().contains(password));
        assertEquals("owner", login.json().at("/login/sql").asText());
        assertFalse(stored("'tenant':'shop','database':'app','expires_at':'1h'").seesPasswords());

        assertEquals(
                SqlAccess.NONE,
                stored("'permissions':['can_scale'],'expires_at':'1h'").sql());
        assertTrue(stored(ALL + ",'expires_at':'1h','lasting':true").seesPasswords());
    }

    @Test
    void onlyALastingKeyWithTheOwnersSqlSeesAStoredPassword() {
        for (String fields :
                List.of("'sql':'owner'", "'sql':'read','lasting':true", "'sql':'role:app','lasting':true")) {
            TestApi key = key(ALL + "," + fields);
            expect(403, key, "GET", TENANT + "/credentials", "");
            TestApi.Answer login = expect(200, key, "GET", APP + "/credentials", "");
            assertFalse(login.body().contains(password), fields);
            assertEquals(
                    key.get("/v2/keys/current").text("sql"),
                    login.json().at("/login/sql").asText());
        }
        TestApi lasting = key("'sql':'owner','lasting':true");
        assertEquals(password, lasting.get(TENANT + "/credentials").text("pg_password"));
        assertEquals(password, lasting.get(APP + "/credentials").text("pg_password"));
    }

    @Test
    void aLoginInPlaceOfAPassword_endsWithTheKeyAtTheLatest() {
        TestApi key = key("'sql':'read','expires_at':'10m'");

        assertEquals(
                key.get("/v2/keys/current").text("expires_at"),
                key.get(APP + "/credentials").json().at("/login/expires_at").asText());
    }

    @Test
    void givenNoOwnersSql_thenNoScriptOrImportRunsForTheKey() {
        String from = "{'from':{'database':'app','prepare':'CREATE USER kept PASSWORD $$kept$$'}}";
        for (String sql : List.of("none", "read", "role:app")) {
            TestApi key = key(ALL + ",'sql':'" + sql + "'");
            Map.of(
                            "PUT " + TENANT + "/dbs/copy",
                            from,
                            "POST " + APP + "/restore",
                            from,
                            "PUT " + APP + "/required-script",
                            "{'sql':'SELECT 1'}",
                            "POST " + TENANT + "/dbs",
                            "{'name':'copy','import':{'source':'a file'}}")
                    .forEach((request, body) -> {
                        String[] words = request.split(" ", 2);
                        JsonNode refusal =
                                expect(403, key, words[0], words[1], body).json();
                        assertEquals(sql, refusal.at("/details/sql").asText(), request);
                    });
        }
    }

    @Test
    void givenAKeyThatCannotReadEverything_thenItCopiesNoRowsIntoAnotherDatabase() {
        String known = TENANT + "/dbs/known";
        expect(201, API, "PUT", known, "{}");
        for (String sql : List.of("none", "role:app")) {
            TestApi key = key(ALL + ",'sql':'" + sql + "'");

            TestApi.Answer refusal = expect(403, key, "POST", known + "/restore", "{'from':{'database':'app'}}");

            assertEquals(sql, refusal.json().at("/details/sql").asText());
        }
    }

    @Test
    void aLimitedKeyRevokesItself_butNoOtherKey() {
        String other = key("'sql':'none'").get("/v2/keys/current").text("id");
        for (String fields : List.of(
                "'sql':'none'", "'sql':'read','tenant':'shop'", "'sql':'owner','tenant':'shop','database':'app'")) {
            TestApi key = key(fields);
            expect(403, key, "DELETE", "/v2/keys/" + other, "");
            assertEquals(
                    200,
                    key.send("DELETE", "/v2/keys/current", "", "Idempotency-Key", "logout")
                            .status());
            expect(401, key, "GET", "/v2/keys/current", "");
        }
        expect(403, key("'tenant':'shop'"), "DELETE", "/v2/keys/current", "");
        expect(200, key(ALL + ",'sql':'none'"), "DELETE", "/v2/keys/" + other, "");
    }

    @Test
    void aKeyShowsItsLimits_andWrongOnesAreRefusedWithTheirField() {
        JsonNode limited = key("'sql':'role:app'").get("/v2/keys/current").json();
        assertEquals("role:app false", limited.path("sql").asText() + " " + limited.path("lasting"));
        JsonNode unlimited = API.get("/v2/keys/current").json();
        assertEquals("null true", unlimited.path("sql") + " " + unlimited.path("lasting"));

        for (String sql : List.of("write", "", "role:", "role:spg99", "role:a\\u0000", "role:" + "x".repeat(64))) {
            JsonNode refusal = expect(400, API, "POST", "/v2/keys", "{'name':'a','sql':'" + sql + "'}")
                    .json();
            assertEquals("sql", refusal.at("/details/field").asText());
        }
        expect(400, API, "POST", "/v2/keys", "{'name':'a','lasting':false}");
    }

    @Test
    void theAuditLogHasTheSqlAccessOfANewKey_butNoScript() {
        key("'sql':'role:audited'");
        expect(200, API, "PUT", APP + "/required-script", "{'sql':'SELECT $$planted$$'}");
        expect(200, API, "DELETE", APP + "/required-script", "");

        String entries = API.get("/v2/audit?limit=500").body();
        assertTrue(entries.contains("role:audited") && entries.contains("requireScript"), entries);
        assertFalse(entries.contains("planted"), entries);
    }
}
