package io.spg99.control.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.catalog.access.NodeTokens;
import io.spg99.catalog.access.Permission;
import io.spg99.catalog.record.EventRows;
import io.spg99.catalog.secret.Secrets;
import io.spg99.control.http.NodeSecret;
import io.spg99.control.http.Route;
import io.spg99.control.progress.Cancellations;
import io.spg99.control.wiring.ControlApi;
import io.spg99.control.wiring.TestApi;
import io.spg99.control.wiring.TestServices;
import io.spg99.lifecycle.view.LongOperation;
import io.spg99.lifecycle.view.StateChange;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

/** What each API key sees and may do, asked at every route that there is. */
class KeysTest {

    private static final String ROOT = new Secrets(new SecureRandom()).apiKey();
    private static final ControlApi SERVICES = TestServices.with(ROOT, TreeMap::new);
    private static final TestApi API = TestApi.serve(SERVICES, ROOT);

    @AfterAll
    static void stop() {
        API.close();
        SERVICES.catalog().close();
    }

    private static TestApi as(String body) {
        TestApi.Answer made = API.post("/v2/keys", body);
        assertEquals(201, made.status(), made.body());
        return API.with(made.text("secret"));
    }

    private static void tenant(String name) {
        assertEquals(201, API.post("/v2/tenants", "{\"name\":\"" + name + "\"}").status());
        assertEquals(
                201,
                API.post("/v2/tenants/" + name + "/dbs", "{\"name\":\"app\"}").status());
    }

    /** But for the one that lets a key be used in a browser, which gives it no more than it has. */
    private static List<Route> routes() {
        return API.describedRoutes(SERVICES).stream()
                .filter(route -> route.access() != Route.Access.OPEN)
                .filter(route -> !route.pattern().endsWith("/login-link"))
                .toList();
    }

    private static String path(Route route, String tenant) {
        return route.pattern()
                .replace("{tenant}", tenant)
                .replace("{database}", "app")
                .replace("{key}", "current")
                .replace("{restore}", "1")
                .replace("{node}", "db1")
                .replace("{group}", "1")
                .replace("{timeline}", "a".repeat(32))
                .replace("{point}", "v1")
                .replace("{operation}", "1")
                .replace("{client}", "1")
                .replace("{job}", "1")
                .replace("{request}", "1")
                .replace("{login}", "1")
                .replace("{grant}", "dev")
                .replace("{person}", "nobody")
                .replace("{query}", "1");
    }

    @Test
    void givenAKeyWithoutPermissions_whenItUsesEveryRoute_thenItOnlyLooks() {
        tenant("looked_at");
        TestApi reader = as("{\"name\":\"reader\"}");
        for (Route route : routes()) {
            if (route.pattern().equals("/v2/events")) {
                continue; // endless; it has a test of its own
            }
            String request = route.method().value() + " " + path(route, "looked_at");
            TestApi.Answer answer = reader.send(route.method().value(), path(route, "looked_at"), "{}");
            boolean looks = route.method().value().equals("GET")
                    && !route.pattern()
                            .matches(
                                    ".*(credentials|logins|required-script|rotation|timelines|erasure|diff|jobs|table-restores|role-sharing).*");
            // There is no such restore point or operation.
            int allowed = route.pattern().matches(".*\\{(point|grant|operation)}") ? 404 : 200;
            assertEquals(looks ? allowed : 403, answer.status(), () -> request + " -> " + answer.body());
            assertFalse(answer.body().contains("postgres://"), request);
        }
    }

    @Test
    void givenAKeyOfOneTenant_whenItUsesEveryRouteOfAnother_thenNothingIsThere() {
        tenant("own");
        tenant("other");
        TestApi key = as("{\"name\":\"own\",\"tenant\":\"own\",\"permissions\":[\"can_create_db\",\"can_scale\","
                + "\"can_delete\"]}");
        for (Route route : routes()) {
            if (!route.pattern().contains("{tenant}")) {
                continue;
            }
            String body = Stream.of("name", "profile", "at")
                    .filter(field -> route.body()
                            .filter(fields -> fields.contains(field))
                            .isPresent())
                    .findFirst()
                    .map(
                            Map.of(
                                    "name",
                                    "{\"name\":\"more\"}",
                                    "profile",
                                    "{\"profile\":\"L2\"}",
                                    "at",
                                    "{\"at\":\"now\"}")::get)
                    .orElse("{}");
            TestApi.Answer answer = key.send(route.method().value(), path(route, "other"), body);
            int expected = route.access() == Route.Access.ACCOUNT ? 403 : 404;
            assertEquals(
                    expected, answer.status(), () -> route.method().value() + " " + route.pattern() + answer.body());
        }
        assertEquals(1, key.get("/v2/tenants").json().path("total").asInt());
        assertEquals(200, key.get("/v2/tenants/own/credentials").status());
        assertEquals(202, key.post("/v2/tenants/own/dbs/app/start", "").status());
        assertEquals(403, key.post("/v2/tenants", "{\"name\":\"third\"}").status());
        for (String account : List.of("/v2/account", "/v2/keys")) {
            assertEquals(403, key.get(account).status());
        }
        assertEquals("own", key.get("/v2/keys/current").text("tenant"));
        assertEquals(200, API.get("/v2/tenants/other/dbs/app").status(), "nothing of the other one was deleted");
    }

    @Test
    void givenEachPermission_whenTheKeyHasIt_thenItMayDoThatAlone() {
        tenant("shared");
        for (Permission permission : Permission.values()) {
            TestApi key = as("{\"name\":\"one\",\"permissions\":[\"" + permission.word() + "\"]}");
            assertEquals(
                    permission == Permission.CAN_SCALE ? 202 : 403,
                    key.post("/v2/tenants/shared/dbs/app/start", "").status());
            assertEquals(
                    permission == Permission.CAN_CREATE_TENANT ? 409 : 403,
                    key.post("/v2/tenants", "{\"name\":\"shared\"}").status());
            assertEquals(
                    permission == Permission.CAN_CREATE_DB ? 409 : 403,
                    key.post("/v2/tenants/shared/dbs", "{\"name\":\"app\"}").status());
            assertEquals(
                    permission == Permission.CAN_DELETE ? 409 : 403,
                    key.delete("/v2/tenants/shared").status());
        }
    }

    /** A route that changes something and asks for no permission would be open to every key. */
    @Test
    void everyRouteThatChangesSomethingNeedsAPermission() {
        for (Route route : routes()) {
            // The permissions of a cancellation depend on the operation, and those of a revocation on the key.
            boolean needsOne = route.pattern().equals("/v2/operations/{operation}/cancel")
                    ? Stream.of(LongOperation.Kind.values())
                            .noneMatch(kind -> Cancellations.needs(kind).isEmpty())
                    : !route.needs().isEmpty() || route.pattern().equals("/v2/keys/{key}");
            assertTrue(
                    route.method().value().equals("GET") || needsOne,
                    () -> route.method().value() + " " + route.pattern());
        }
    }

    @Test
    void givenAKey_whenListedUsedAndRevoked_thenItsSecretIsShownOnceAndItEnds() {
        TestApi.Answer made = API.post("/v2/keys", "{\"name\":\"to be revoked\",\"scope\":\"account\"}");
        String id = made.text("id");
        TestApi key = API.with(made.text("secret"));
        assertTrue(API.get("/v2/keys/" + id).json().path("last_used_at").isNull());
        assertEquals(200, key.get("/v2/account").status());
        assertTrue(API.get("/v2/keys/" + id).json().hasNonNull("last_used_at"));
        TestApi.Answer list = API.get("/v2/keys?limit=500");
        assertTrue(list.body().contains(id));
        assertFalse(list.body().contains(made.text("secret")));
        assertEquals(200, API.delete("/v2/keys/" + id).status());
        assertEquals(401, key.get("/v2/account").status());
        assertEquals(404, API.delete("/v2/keys/" + id).status());
        assertEquals(409, API.delete("/v2/keys/current").status(), "nobody locks themselves out");
    }

    @Test
    void givenAnAccountKey_whenItManagesKeys_thenGlobalOnesAreOutOfItsReach() {
        String all = Arrays.stream(Permission.values())
                .map(permission -> "\"" + permission.word() + "\"")
                .toList()
                .toString();
        TestApi account = as("{\"name\":\"account\",\"permissions\":" + all + "}");
        assertEquals(
                403,
                account.post("/v2/keys", "{\"name\":\"x\",\"scope\":\"global\"}")
                        .status());
        String bootstrap = API.get("/v2/keys/current").text("id");
        assertEquals(404, account.delete("/v2/keys/" + bootstrap).status());
        assertFalse(account.get("/v2/keys?limit=500").body().contains(bootstrap));
        assertEquals(201, account.post("/v2/keys", "{\"name\":\"x\"}").status());
    }

    @Test
    void givenAnExpiredKey_whenUsed_thenRefused() {
        String secret = SERVICES.catalog()
                .apiKeys()
                .create(
                        "old",
                        io.spg99.catalog.access.KeyScope.ACCOUNT,
                        java.util.Optional.empty(),
                        EnumSet.allOf(Permission.class),
                        java.util.Optional.of(Instant.now().minusSeconds(1)),
                        Optional.empty())
                .toCompletableFuture()
                .join()
                .secret();
        assertEquals(401, API.with(secret).get("/v2/tenants").status());
    }

    @Test
    void givenBadKeys_whenMade_thenToldWhy() {
        for (String bad : List.of(
                "{}",
                "{\"name\":\" \"}",
                "{\"name\":\"a\\nb\"}",
                "{\"name\":\"a\",\"scope\":\"all\"}",
                "{\"name\":\"a\",\"scope\":\"tenant\"}",
                "{\"name\":\"a\",\"tenant\":\"nobody\"}",
                "{\"name\":\"a\",\"scope\":\"account\",\"tenant\":\"nobody\"}",
                "{\"name\":\"a\",\"permissions\":\"can_scale\"}",
                "{\"name\":\"a\",\"permissions\":[\"can_fly\"]}",
                "{\"name\":\"a\",\"expires_at\":\"2020-01-01T00:00:00Z\"}",
                "{\"name\":\"a\",\"expires_at\":\"tomorrow\"}")) {
            assertEquals(400, API.post("/v2/keys", bad).status(), bad);
        }
    }

    @Test
    void givenAContact_whenSaid_thenTheAccountShowsIt() {
        assertEquals(
                "ada@example.com",
                API.post("/v2/account/contact", "{\"email\":\"ada@example.com\",\"company\":\"Engines\"}")
                        .text("email"));
        assertEquals("Engines", API.get("/v2/account").text("company"));
        assertEquals(400, API.post("/v2/account/contact", "{\"email\":\"ada\"}").status());
    }

    @Test
    void givenAKeyOfOneTenant_whenItFollowsEvents_thenItHearsOfNobodyElse() throws Exception {
        tenant("heard");
        tenant("unheard");
        TestApi key = as("{\"name\":\"listener\",\"tenant\":\"heard\"}");
        EventRows events = SERVICES.catalog().events();
        try (Stream<JsonNode> heard = key.events(null)) {
            for (String tenant : List.of("unheard", "heard", "unheard", "heard")) {
                events.add(new StateChange(
                                Instant.now(),
                                "state",
                                "gone",
                                tenant,
                                "app",
                                "stopped",
                                "booting",
                                "x",
                                Optional.empty()))
                        .toCompletableFuture()
                        .join();
            }
            assertEquals(
                    List.of("heard", "heard"),
                    heard.limit(2).map(event -> event.path("tenant").asText()).toList());
        }
    }

    /** An id that no event has must not make others deaf. */
    @Test
    void givenAFollowerFromTheFuture_whenThingsHappen_thenEverybodyHearsThem() throws Exception {
        try (Stream<JsonNode> odd = API.events("999999999");
                Stream<JsonNode> heard = API.events(null)) {
            SERVICES.catalog()
                    .events()
                    .add(new StateChange(
                            Instant.now(), "state", "db", "future", "app", "stopped", "booting", "x", Optional.empty()))
                    .toCompletableFuture()
                    .join();
            for (Stream<JsonNode> follower : List.of(odd, heard)) {
                assertTrue(
                        follower.anyMatch(event -> event.path("tenant").asText().equals("future")));
            }
        }
    }

    @Test
    void givenARevokedBootstrapKey_whenANodeInsertsItAgain_thenItAndItsJoinTokensStayInvalid() {
        String secret = SERVICES.secrets().apiKey();
        SERVICES.catalog()
                .apiKeys()
                .ensure("bootstrap", secret)
                .toCompletableFuture()
                .join();
        TestApi first = API.with(secret);
        String token = first.post("/v2/nodes/tokens", "{}").text("token");
        assertEquals(new NodeTokens.Verdict.Good(), verdict(token));

        assertEquals(
                200,
                API.delete("/v2/keys/" + first.get("/v2/keys/current").text("id"))
                        .status());
        SERVICES.catalog()
                .apiKeys()
                .ensure("bootstrap", secret)
                .toCompletableFuture()
                .join();

        assertEquals(401, first.get("/v2/keys/current").status());
        assertEquals(new NodeTokens.Verdict.Unknown(), verdict(token));
    }

    private static NodeTokens.Verdict verdict(String token) {
        return SERVICES.catalog()
                .nodeTokens()
                .check(token, Set.of("compute"))
                .toCompletableFuture()
                .join();
    }

    @Test
    void onlyTheNodeSecretRecoversAnAdminKey_andTheEventLogHasIt() {
        assertEquals(403, API.post("/v2/admin-keys", "{}").status());
        assertEquals(
                403,
                API.send("POST", "/v2/admin-keys", "{}", NodeSecret.HEADER, "wrong")
                        .status());

        TestApi.Answer made =
                API.with("lost").send("POST", "/v2/admin-keys", "{}", NodeSecret.HEADER, TestApi.NODE_SECRET);

        assertEquals(
                "global", API.with(made.text("secret")).get("/v2/keys/current").text("scope"));
        assertTrue(SERVICES.catalog().events().after(0, Integer.MAX_VALUE).toCompletableFuture().join().stream()
                .anyMatch(event -> event.json().contains("recoverKey")));
    }
}
