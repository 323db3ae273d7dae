package io.spg99.control.audit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.catalog.secret.Secrets;
import io.spg99.control.http.ApiPaths;
import io.spg99.control.http.RequestOrigin;
import io.spg99.control.http.Route;
import io.spg99.control.openapi.OperationIds;
import io.spg99.control.wiring.ControlApi;
import io.spg99.control.wiring.TestApi;
import io.spg99.control.wiring.TestServices;
import io.spg99.gateway.login.AddressRanges;
import io.spg99.testrules.Slow;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.http.javadsl.model.AttributeKeys;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.RemoteAddress;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

/** The audit log, as seen from the socket, over a real catalog. */
@Slow.Control
class AuditTest {

    private static final String ROOT = new Secrets(new SecureRandom()).apiKey();
    private static final ControlApi SERVICES = TestServices.with(ROOT, TreeMap::new);
    private static final TestApi API = TestApi.serve(SERVICES, ROOT);

    private static final String ALL = "'permissions':['can_create_tenant','can_create_db','can_scale','can_delete']";

    /** It is also a valid name, as most passwords of the platform are. */
    private static final String PASSWORD = "PlantedPassword";

    private static final String API_KEY = "spg99_PlantedKey" + "x".repeat(33);

    @AfterAll
    static void stop() {
        API.close();
        SERVICES.catalog().close();
    }

    private static TestApi.Answer expect(int status, TestApi api, String method, String path, String body) {
        TestApi.Answer answer = api.send(method, path, body.replace('\'', '"'));
        assertEquals(status, answer.status(), answer.body());
        return answer;
    }

    private static TestApi key(String body) {
        return API.with(expect(201, API, "POST", "/v2/keys", body).text("secret"));
    }

    private static String database(String tenant) {
        expect(201, API, "POST", "/v2/tenants", "{'name':'" + tenant + "'}");
        expect(201, API, "POST", "/v2/tenants/" + tenant + "/dbs", "{'name':'app','size':'L2'}");
        return "/v2/tenants/" + tenant + "/dbs/app";
    }

    /** Follows the pages, and returns the entries oldest first. */
    private static List<JsonNode> entries(TestApi reader, String query) {
        List<JsonNode> entries = new ArrayList<>();
        for (String before = ""; ; ) {
            JsonNode page = expect(200, reader, "GET", "/v2/audit?" + query + before, "")
                    .json();
            page.path("items").forEach(entries::add);
            if (page.path("next_before").isNull()) {
                return entries.reversed();
            }
            before = "&before=" + page.path("next_before");
        }
    }

    private static List<String> lines(TestApi reader, String query) {
        return entries(reader, query).stream()
                .map(entry -> Stream.of("key_name", "action", "tenant", "database", "target", "result", "error")
                        .map(entry::path)
                        .filter(JsonNode::isTextual)
                        .map(JsonNode::asText)
                        .collect(Collectors.joining(" ")))
                .toList();
    }

    @Test
    void givenChangesAndRefusals_whenAllThatTheyNameIsDeleted_thenTheirEntriesRemain() {
        String app = database("gone");
        TestApi deploy = key("{'name':'deploy','tenant':'gone','permissions':['can_scale']}");
        String keyId = deploy.get("/v2/keys/current").text("id");
        String byId = "/v2/tenants/" + API.get("/v2/tenants/gone").text("id") + "/dbs/"
                + API.get(app).text("id");
        expect(200, deploy, "PATCH", byId, "{'idle_timeout':'1h'}");
        expect(403, deploy, "DELETE", app, "");
        expect(200, API, "GET", app + "/credentials", "");
        expect(409, API, "POST", "/v2/tenants", "{'name':'gone'}");
        expect(200, API, "DELETE", "/v2/keys/" + keyId, "");
        expect(202, API, "DELETE", "/v2/tenants/gone?cascade=true", "");

        assertEquals(
                List.of(
                        "bootstrap createTenant gone ok",
                        "bootstrap createDatabase gone app ok",
                        "bootstrap createKey gone deploy ok",
                        "deploy changeDatabase gone app ok",
                        "deploy deleteDatabase gone app refused Forbidden",
                        "bootstrap getDatabaseCredentials gone app ok",
                        "bootstrap createTenant gone refused Conflict",
                        "bootstrap revokeKey gone deploy ok",
                        "bootstrap deleteTenant gone ok"),
                lines(API, "tenant=gone&limit=2&since=1h"));
        JsonNode change =
                entries(API, "database=gone/app&result=ok&key=" + keyId).getFirst();
        assertEquals(
                "[{\"to\":\"1h\",\"from\":\"5m\",\"setting\":\"idle_timeout\"}]",
                change.path("changes").toString());
        assertEquals(
                "127.0.0.1 api",
                change.path("address").asText() + " " + change.path("client").asText());
        assertEquals(
                "{\"name\":\"size\",\"value\":\"L2\"}",
                entries(API, "tenant=gone&action=createdatabase")
                        .getFirst()
                        .at("/fields/0")
                        .toString());
        assertEquals(List.of(), lines(API, "tenant=gone&until=1h"));
        for (String search : List.of("database=gone/app", "name=app&tenant=gone", "name=gone")) {
            assertEquals("bootstrap deleteTenant gone ok", lines(API, search).getLast(), search);
        }
        assertEquals(List.of(), lines(API, "database=gone/other"));
        assertEquals(
                List.of("bootstrap createKey gone deploy ok", "bootstrap revokeKey gone deploy ok"),
                lines(API, "name=deploy&tenant=gone"));
        for (String wrong : List.of("since=soon", "result=good", "key=a%00b", "tenant=a&database=b/c", "limit=0")) {
            expect(400, API, "GET", "/v2/audit?" + wrong, "");
        }
    }

    @Test
    void givenKeysOfEachScope_thenEachSeesOnlyItsOwnPart() {
        expect(201, API, "POST", "/v2/tenants", "{'name':'reused'}");
        expect(202, API, "DELETE", "/v2/tenants/reused", "");
        String own = database("reused");
        String other = database("neighbour");
        TestApi tenant = key("{'name':'own','tenant':'reused','permissions':['can_scale']}");
        TestApi neighbour = key("{'name':'next','tenant':'neighbour','permissions':['can_scale']}");
        TestApi account = key("{'name':'auditor'}");
        expect(202, tenant, "POST", own + "/start", "");
        expect(404, tenant, "POST", other + "/start", "");
        expect(404, neighbour, "POST", own + "/start", "");
        key("{'name':'second admin','scope':'global'}");

        assertEquals(
                List.of(
                        "bootstrap createTenant reused ok",
                        "bootstrap createDatabase reused app ok",
                        "bootstrap createKey reused own ok",
                        "own startDatabase reused app ok"),
                lines(tenant, "limit=500"));
        assertEquals(List.of(), lines(tenant, "tenant=neighbour"));
        assertEquals(List.of("next startDatabase reused app refused NotFound"), lines(account, "key=next"));
        String global = "bootstrap createKey second admin ok";
        assertTrue(lines(API, "limit=500").contains(global));
        assertFalse(lines(account, "limit=500").contains(global));
        expect(403, key("{'name':'ci','tenant':'reused','database':'app'}"), "GET", "/v2/audit", "");
    }

    @Test
    void givenAConsoleSession_thenItsLoginItsChangesAndItsLogoutNameTheKey() {
        String secret = key("{'name':'browser'," + ALL + "}").key();
        String cookie = browser("POST", "/console/session", "{\"key\":\"" + secret + "\"}", "a=b")
                .header("Set-Cookie")
                .replaceFirst(";.*", "");
        assertEquals(201, browser("PUT", "/v2/tenants/clicked", "", cookie).status());
        assertEquals(204, browser("DELETE", "/console/session", "", cookie).status());

        assertEquals(
                List.of("browser logIn ok", "browser ensureTenant clicked ok", "browser logOut ok"),
                lines(API, "key=browser"));
        entries(API, "key=browser")
                .forEach(entry -> assertEquals("console", entry.path("client").asText()));
    }

    private static TestApi.Answer browser(String method, String path, String body, String cookie) {
        return API.send(java.net.http.HttpRequest.newBuilder(API.uri(path))
                .method(method, java.net.http.HttpRequest.BodyPublishers.ofString(body))
                .headers("Sec-Fetch-Site", "same-origin", "Cookie", cookie)
                .build());
    }

    @Test
    void givenARepeatedRequest_thenItsEntrySaysThatItDidNothing() {
        for (int i = 0; i < 2; i++) {
            API.send("POST", "/v2/tenants", "{\"name\":\"twice\"}", "Idempotency-Key", "one");
        }
        assertEquals(
                List.of(false, true),
                entries(API, "tenant=twice").stream()
                        .map(entry -> entry.findValuesAsText("name").contains("replayed"))
                        .toList());
    }

    @Test
    void givenSecretsInEveryPlaceOfEveryRoute_thenEachRouteIsRecordedAndNoSecretIs() {
        String app = database("secrets");
        List<Route> routes = Stream.concat(API.describedRoutes(SERVICES).stream(), API.consoleRoutes(SERVICES).stream())
                .filter(AuditRecorder::isRecorded)
                .toList();
        routes.forEach(AuditTest::plantEverywhere);

        String dsn = "postgres://ada:" + PASSWORD + "@db.example.com/app";
        String sql = "SELECT $$" + PASSWORD + "$$";
        String dbs = "/v2/tenants/secrets/dbs";
        List<String> issued = new ArrayList<>(List.of(ROOT, TestApi.NODE_SECRET, "Planted"));
        issued.add(expect(201, API, "POST", dbs, "{'name':'b','from':{'database':'app','prepare':'" + sql + "'}}")
                .text("pg_password"));
        expect(200, API, "PUT", app + "/required-script", "{'sql':'" + sql + "'}");
        String id = expect(201, API, "POST", dbs, "{'name':'imported','import':{'source':'" + PASSWORD + "'}}")
                .text("id");
        expect(
                204,
                API,
                "PUT",
                dbs + "/imported/import-status",
                "{'database_id':'" + id + "','status':'failed','error':'" + dsn + "'}");
        issued.add(
                expect(201, API, "POST", "/v2/keys", "{'name':'" + dsn + "'}").text("secret"));
        issued.add(expect(201, API, "POST", "/v2/nodes/tokens", "{}").text("token"));
        issued.add(expect(200, API, "POST", "/v2/tenants/secrets/credentials/rotate", "")
                .text("pg_password"));
        issued.add(expect(201, API, "POST", "/v2/keys/current/login-link", "")
                .text("path")
                .replace("/#login=", ""));
        issued.add(API.send("POST", "/v2/admin-keys", "{}", "Spg99-Node-Secret", TestApi.NODE_SECRET)
                .text("secret"));
        API.with(API_KEY).delete("/v2/tenants/" + PASSWORD);

        List<JsonNode> log = entries(API, "limit=500");
        for (String secret : issued) {
            assertEquals(
                    List.of(),
                    log.stream()
                            .filter(entry -> entry.toString().contains(secret))
                            .toList());
        }
        OperationIds ids = new OperationIds();
        Set<String> missing =
                routes.stream().flatMap(route -> ids.of(route).stream()).collect(Collectors.toCollection(TreeSet::new));
        log.forEach(entry -> missing.remove(entry.path("action").asText()));
        assertEquals(Set.of(), missing);
    }

    /**
     * Each route gets a key of its own, so that no refusal loses its details because there are too many. There is no
     * Gateway here, so the routes that run SQL get a key that they refuse. {@code AuditIT} lets them run.
     */
    private static void plantEverywhere(Route route) {
        boolean runsSql = route.isRaw() || route.pattern().startsWith(ApiPaths.JOBS);
        TestApi caller = key("{'name':'planter','scope':'global'" + (runsSql ? "" : "," + ALL) + "}");
        Map<String, String> existing = Map.of("tenant", "secrets", "database", "app");
        Pattern part = Pattern.compile("\\{(\\w+)}");
        String pattern = route.pattern();
        String method = route.method().value();
        for (String planted :
                part.matcher(pattern).results().map(found -> found.group(1)).toList()) {
            // A name that is given to a new object is public, so only what looks like a secret can be hidden there.
            String secret = method.equals("PUT") && pattern.endsWith("{" + planted + "}") ? API_KEY : PASSWORD;
            String path = part.matcher(pattern)
                    .replaceAll(found ->
                            found.group(1).equals(planted) ? secret : existing.getOrDefault(found.group(1), "x"));
            plant(caller, method, path, "{}");
        }
        String path = part.matcher(pattern).replaceAll(found -> existing.getOrDefault(found.group(1), "x"));
        plant(caller, method, path + "?" + PASSWORD + "=" + PASSWORD, "{}");
        route.query().forEach(name -> plant(caller, method, path + "?" + name + "=" + PASSWORD, PASSWORD));
        route.body().ifPresent(fields -> {
            plant(caller, method, path, "{\"" + PASSWORD + "\":1}");
            for (String field : fields) {
                String secret = field.equals("name") ? API_KEY : PASSWORD;
                plant(caller, method, path, "{\"" + field + "\":\"" + secret + "\"}");
            }
        });
    }

    private static void plant(TestApi caller, String method, String path, String body) {
        String[] headers = Stream.of(
                        "User-Agent", "X-Forwarded-For", "Cookie", "Neon-Connection-String", "Spg99-Node-Secret")
                .flatMap(name -> Stream.of(name, PASSWORD))
                .toArray(String[]::new);
        caller.send(method, path, body, headers);
    }

    @Test
    void givenOldEntriesAndManyOfStrangers_whenPruned_thenTheOthersRemain() {
        database("old");
        Instant between = Instant.now();
        database("recent");
        TestApi stranger = API.with("wrong");
        expect(401, stranger, "POST", "/v2/system-database/verify", "");
        expect(401, stranger, "POST", "/v2/system-database/repair", "");
        API.send("POST", "/v2/admin-keys", "{\"name\":\"rescue\"}", "Spg99-Node-Secret", TestApi.NODE_SECRET);

        SERVICES.catalog()
                .audit()
                .prune(between.plusSeconds(60), Duration.ofMinutes(1), 1)
                .toCompletableFuture()
                .join();

        assertEquals(
                List.of(
                        "bootstrap createTenant recent ok",
                        "bootstrap createDatabase recent app ok",
                        "repairSystemDatabase refused Unauthorized",
                        "recoverKey rescue ok"),
                lines(API, "limit=500"));
    }

    private static Optional<String> forwardedFor(String peer, String header) throws UnknownHostException {
        RequestOrigin origin = RequestOrigin.of(
                HttpRequest.create("/")
                        .addAttribute(AttributeKeys.remoteAddress, RemoteAddress.create(InetAddress.getByName(peer)))
                        .addHeader(RawHeader.create("X-Forwarded-For", header)),
                AddressRanges.parse(List.of("10.0.5.0/24")));
        assertEquals(Optional.of(peer), origin.address());
        return origin.forwardedFor();
    }

    @Test
    void givenAForwardedAddress_thenOnlyWhatATrustedProxyAddedIsRecorded() throws UnknownHostException {
        assertEquals(Optional.empty(), forwardedFor("192.0.2.1", "203.0.113.7"));
        assertEquals(Optional.of("203.0.113.7"), forwardedFor("10.0.5.1", "192.0.2.9, 203.0.113.7:4711, 10.0.5.2"));
        assertEquals(Optional.of("2001:db8::1"), forwardedFor("10.0.5.1", "[2001:db8:0:0::1]:443"));
        assertEquals(Optional.empty(), forwardedFor("10.0.5.1", "203.0.113.7, " + PASSWORD));
    }
}
