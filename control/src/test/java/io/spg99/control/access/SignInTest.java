package io.spg99.control.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.typesafe.config.ConfigFactory;
import io.spg99.base.text.Digests;
import io.spg99.base.text.Quoting;
import io.spg99.catalog.access.Grant;
import io.spg99.catalog.access.Person;
import io.spg99.catalog.secret.Secrets;
import io.spg99.catalog.sql.CatalogConflict;
import io.spg99.control.openid.ProviderSettings;
import io.spg99.control.openid.TestProvider;
import io.spg99.control.openid.WideGrants;
import io.spg99.control.wiring.ControlApi;
import io.spg99.control.wiring.TestApi;
import io.spg99.control.wiring.TestApi.Answer;
import io.spg99.control.wiring.TestServices;
import io.spg99.lifecycle.model.ApiJson;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Grants, sign-ins and people, as seen from the sockets of two control nodes with one catalog. */
class SignInTest {

    private static final String ROOT = new Secrets(new SecureRandom()).apiKey();
    private static final String ALL = "'permissions':['can_create_tenant','can_create_db','can_scale','can_delete']";
    private static final String CURRENT = "/v2/keys/current";
    private static final String LOGINS = "/v2/tenants/shop/dbs/main/logins";

    /** How far the catalog's clock is ahead. */
    private static final AtomicReference<Duration> LEAD = new AtomicReference<>(Duration.ZERO);

    private static final InstantSource CLOCK = () -> Instant.now().plus(LEAD.get());
    private static final TestProvider PROVIDER = new TestProvider();
    private static final String PROVIDERS =
            """
            spg99.sign-in.providers {
              company { issuer = "%1$s", client-id = %2$s }
              jobs { issuer = "%1$s", audience = "%3$s" }
            }
            """.formatted(PROVIDER.issuer(), TestProvider.CLIENT, TestProvider.AUDIENCE);
    private static final ControlApi SERVICES = TestServices.with(ROOT, TreeMap::new, CLOCK.withZone(ZoneOffset.UTC));
    private static final TestApi API = serve("");
    private static final TestApi OTHER_NODE = serve("");

    private static TestApi serve(String more) {
        return TestApi.serve(SERVICES, ROOT, TestApi.SETTINGS, PROVIDERS + more);
    }

    @BeforeAll
    static void createShop() {
        expect(201, send(API, "POST", "/v2/tenants", "{'name':'shop'}"));
        expect(201, send(API, "POST", "/v2/tenants/shop/dbs", "{'name':'main'}"));
    }

    @BeforeEach
    void resetClock() {
        LEAD.set(Duration.ZERO);
    }

    @AfterAll
    static void stop() {
        API.close();
        OTHER_NODE.close();
        PROVIDER.close();
        SERVICES.catalog().close();
    }

    private static Answer send(TestApi api, String method, String path, String json) {
        return api.send(method, path, json.replace('\'', '"'));
    }

    private static Answer expect(int status, Answer answer) {
        assertEquals(status, answer.status(), answer.body());
        return answer;
    }

    private static void assertRefused(int status, String reason, Answer answer) {
        assertTrue(expect(status, answer).text("message").contains(reason), answer.body());
    }

    /** Stores a grant for the group of the same name. It has all tenants, unless {@code more} has a scope. */
    private static Answer grant(String name, String provider, String more) {
        String scope = more.contains("'scope'") || more.contains("'tenant'") ? "" : ",'scope':'account'";
        String body = "{'provider':'%s','claims':{'groups':'%s'}%s%s}"
                .formatted(provider, name, scope, more.isEmpty() ? "" : "," + more);
        Answer answer = send(API, "PUT", "/v2/grants/" + name, body);
        assertEquals(2, answer.status() / 100, answer.body());
        return answer;
    }

    private static Answer signIn(TestApi node, Map<String, String> body) {
        return node.send(HttpRequest.newBuilder(node.uri("/v2/sign-ins"))
                .POST(HttpRequest.BodyPublishers.ofString(ApiJson.write(body)))
                .build());
    }

    private static Answer job(String grant, Map<String, ?> claims) {
        return signIn(API, Map.of("grant", grant, "id_token", PROVIDER.token(claims)));
    }

    private static TestApi keyOfJob(String grant) {
        return API.with(
                expect(201, job(grant, Map.of("sub", grant, "groups", grant))).text("api_key"));
    }

    private static TestApi storedKey(String fields) {
        return API.with(expect(201, send(API, "POST", "/v2/keys", "{'name':'k'," + fields + "}"))
                .text("secret"));
    }

    private static Duration lifetime(Answer key) {
        return Duration.between(Instant.parse(key.text("created_at")), Instant.parse(key.text("expires_at")))
                .plusMillis(500)
                .truncatedTo(ChronoUnit.SECONDS);
    }

    private static String person(String name) {
        return "/v2/people/" + Quoting.url(name);
    }

    private static List<JsonNode> audit(String query) {
        return expect(200, API.get("/v2/audit?limit=500&" + query))
                .json()
                .path("items")
                .valueStream()
                .toList();
    }

    /** Keeps cookies, and sends its requests to the two control nodes in turn, as a load balancer would. */
    private static final class Browser {

        final Map<String, String> cookies = new HashMap<>();
        private final List<TestApi> nodes;
        private int sent;

        Browser() {
            this(API, OTHER_NODE);
        }

        Browser(TestApi first, TestApi second) {
            nodes = List.of(first, second);
        }

        Answer send(String method, String path, Map<String, String> body) {
            TestApi node = nodes.get(sent++ % 2);
            HttpRequest.Builder request = HttpRequest.newBuilder(node.uri(path))
                    .method(method, HttpRequest.BodyPublishers.ofString(body.isEmpty() ? "" : ApiJson.write(body)))
                    .header("Sec-Fetch-Site", "same-origin")
                    .header("Origin", "https://console.example.com");
            if (!cookies.isEmpty()) {
                request.header(
                        "Cookie",
                        cookies.entrySet().stream()
                                .map(cookie -> cookie.getKey() + node.port().number() + "=" + cookie.getValue())
                                .collect(Collectors.joining("; ")));
            }
            Answer answer = node.send(request.build());
            for (String cookie : answer.raw().headers().allValues("Set-Cookie")) {
                assertTrue(cookie.contains("; HttpOnly; SameSite=Strict"), cookie);
                cookies.put(cookie.replaceFirst("\\d+=.*", ""), cookie.replaceFirst("[^=]*=([^;]*).*", "$1"));
            }
            cookies.values().removeIf(String::isEmpty);
            return answer;
        }

        Answer current() {
            return send("GET", CURRENT, Map.of());
        }

        /** Returns what the provider's redirect has. */
        Map<String, String> visitProvider(Map<String, ?> claims) {
            return visitProvider("company", claims);
        }

        Map<String, String> visitProvider(String provider, Map<String, ?> claims) {
            String url = expect(200, send("POST", "/console/sign-in", Map.of("provider", provider)))
                    .text("url");
            Map<String, String> query = TestProvider.query(url);
            assertEquals("https://console.example.com/", query.get("redirect_uri"));
            return Map.of("code", PROVIDER.authorize(url, claims, Map.of()), "state", query.getOrDefault("state", ""));
        }

        Answer session(Map<String, String> body) {
            return send("POST", "/console/session", body);
        }

        Answer signIn(String name, String... groups) {
            return session(visitProvider(Map.of(
                    "sub", name, "email", name + "@example.com", "email_verified", true, "groups", List.of(groups))));
        }

        Answer confirm(String secret) {
            byte[] hash = Digests.sha256().digest(secret.getBytes(StandardCharsets.UTF_8));
            return send(
                    "POST",
                    "/console/login-codes",
                    Map.of("challenge", HexFormat.of().formatHex(hash)));
        }

        Answer logInCommand(String grant) {
            String code = expect(201, confirm("secret")).text("code");
            return SignInTest.signIn(API, Map.of("code", code, "secret", "secret", "grant", grant));
        }
    }

    @Test
    void givenAJobsToken_whenItMatchesTheGrant_thenItGetsAKeyOfAnHourWithTheGrantsName() {
        String id = grant("ci", "jobs", "'tenant':'shop','database':'main','sql':'owner'")
                .text("id");

        Answer key = expect(201, job("ci", Map.of("sub", "repo:a/b:pull_request", "groups", "ci", "run_id", "77")));

        assertEquals(
                List.of("ci", "branches", "main", "owner", "false", "jobs:repo:a/b:pull_request", id, "77"),
                List.of("name", "scope", "database", "sql", "lasting", "person", "grant_id", "run").stream()
                        .map(key::text)
                        .toList());
        assertEquals(Duration.ofHours(1), lifetime(key));
        TestApi api = API.with(key.text("api_key"));
        expect(200, api.get(CURRENT));
        LEAD.set(Duration.ofHours(1));
        expect(401, api.get(CURRENT));
    }

    @Test
    void givenATokenOrAGrantThatDoesNotFit_whenAJobSignsIn_thenItIsToldWhyAndGetsNoKey() {
        grant("hidden-value", "jobs", "");
        grant("humans", "company", "");
        Map<String, String> right = Map.of("sub", "unfit", "groups", "hidden-value");

        Answer mismatch = job("hidden-value", Map.of("sub", "unfit", "groups", "other"));
        assertRefused(403, "claim \"groups\"", mismatch);
        assertFalse(mismatch.body().contains("hidden-value"), mismatch.body());
        assertRefused(403, "no grant", job("unknown", right));
        assertRefused(403, "no grant", job("humans", Map.of("groups", "humans", "aud", TestProvider.CLIENT)));
        assertRefused(
                401, "audience", job("hidden-value", Map.of("groups", "hidden-value", "aud", TestProvider.CLIENT)));
        assertRefused(401, "expired", job("hidden-value", Map.of("groups", "hidden-value", "exp", 1)));
        assertRefused(400, "\"grant\" is missing", signIn(API, Map.of("id_token", PROVIDER.token(right))));
        assertRefused(400, "name of a grant", job("a\u0000", right));
        assertRefused(400, "either", signIn(API, Map.of("grant", "hidden-value")));

        assertFalse(API.get("/v2/people?limit=500").body().contains("unfit"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            'provider':'jobs'                                                         | names an owner
            'provider':'jobs','claims':{}                                             | names an owner
            'provider':'jobs','claims':{'iss':'x','aud':'y'}                          | names an owner
            'provider':'jobs','claims':{'ref':'refs/heads/main','environment':'live'} | names an owner
            'provider':'jobs','claims':{'team':'payments'},'scope':'account'          | identifying-claims
            'provider':'company','claims':{'preferred_username':'a'},'scope':'account' | names an owner
            'provider':'jobs','claims':{'a':['x','y']}                                | one value
            'provider':'jobs','claims':{'a':' '}                                      | one value
            'provider':'jobs','claims':{'a':'\\u0000'}                                 | one value
            'provider':'jobs','claims':{'sub':'repo:acme/shop:*'}                     | no wildcards
            'provider':'company','claims':{'email':'*@example.com'}                   | no wildcards
            'provider':'jobs','claims':'a=b'                                          | must be an object
            'claims':{'a':'b'}                                                        | is missing
            'provider':'other','claims':{'a':'b'}                                     | one of company, jobs
            'provider':'jobs','claims':{'sub':'b'},'key_lifetime':'25h'                 | from 1s to 24h
            'provider':'jobs','claims':{'sub':'b'},'key_lifetime':8                     | with a unit
            'provider':'jobs','claims':{'sub':'b'},'sql':'write'                        | none, read, owner
            'provider':'jobs','claims':{'sub':'b'},'sql':'role:spg99_admin'             | reserved
            'provider':'jobs','claims':{'sub':'b'},'tenant':'none'                      | existing tenant
            'provider':'jobs','claims':{'sub':'b'},'scope':'account','tenant':'shop'    | only with scope tenant
            'provider':'jobs','claims':{'sub':'b'},'tenant':'shop','database':'none'    | has no database
            'provider':'jobs','claims':{'sub':'b'},'tenant':'shop','scope':'branches'   | must name the parent
            'provider':'jobs','claims':{'sub':'b'},'tenant':'shop','permissions':['can_create_tenant'] | one tenant
            'provider':'jobs','claims':{'sub':'b'},'tenant':'shop','database':'main','permissions':['can_scale'] | fixed
            'provider':'jobs','claims':{'sub':'b'}                                    | needs a scope
            'provider':'jobs','claims':{'sub':'b'},'scope':null,'tenant':null           | needs a scope
            'provider':'jobs','claims':{'sub':'b'},'scope':'account','name':'other'     | name in the path
            """)
    void givenAnInvalidGrant_whenItIsStored_thenTheRefusalNamesTheCause(String fields, String reason) {
        assertRefused(400, reason, send(API, "PUT", "/v2/grants/invalid", "{" + fields + "}"));
        expect(404, API.get("/v2/grants/invalid"));
    }

    /** The file of keys keeps the node from calling GitHub. */
    @Test
    void givenGitHubsSharedIssuer_whenAGrantNamesNoOwner_thenItIsRefused(@TempDir Path directory) throws IOException {
        String issuer = "https://token.actions.githubusercontent.com";
        String workflow = "shop/workflows/.github/workflows/migrate.yml@refs/heads/main";
        String body = "{'provider':'github','tenant':'shop','claims':{%s}}";
        try (TestApi node =
                serve("spg99.sign-in.providers.github { issuer = \"%s\", audience = db, keys-file = \"%s\" }"
                        .formatted(issuer, Files.writeString(directory.resolve("keys.json"), PROVIDER.keys())))) {
            for (String claims : List.of(
                    "'repo_property_team':'payments'",
                    "'job_workflow_ref':'" + workflow + "','ref':'refs/heads/main'",
                    "'sub':'job_workflow_ref:" + workflow + "'")) {
                assertRefused(400, "repository_id", send(node, "PUT", "/v2/grants/own", body.formatted(claims)));
            }
            expect(
                    201,
                    send(node, "PUT", "/v2/grants/own", body.formatted("'repository_id':4711,'environment':'live'")));
            BiFunction<String, String, Answer> job = (id, environment) -> signIn(
                    node,
                    Map.of(
                            "grant",
                            "own",
                            "id_token",
                            PROVIDER.token(Map.of(
                                    "iss", issuer, "aud", "db", "repository_id", id, "environment", environment))));

            expect(201, job.apply("4711", "live"));
            assertRefused(403, "claim \"environment\"", job.apply("4711", "test"));
            // Otherwise a stranger could find the other values by trying.
            assertRefused(403, "claim \"repository_id\"", job.apply("815", "live"));
            assertRefused(403, "claim \"repository_id\"", job.apply("815", "test"));
        }
    }

    @Test
    void givenAGrantThatHasBecomeTooWide_whenANodeChecksIt_thenItsKeysEndAndItAdmitsNobodyUntilItIsMended() {
        String lenient = """
                spg99.sign-in.providers.company.identifying-claims = [team, groups]
                spg99.sign-in.providers.jobs.identifying-claims = [team, groups]
                """;
        String body = "{'provider':'%s','tenant':'shop','sql':'read','claims':{'team':'payments'%s}}";
        Map<String, ?> claims = Map.of("sub", "payer", "team", "payments", "groups", "payers");
        grant("payers", "company", "");
        try (TestApi earlier = serve(lenient)) {
            expect(201, send(earlier, "PUT", "/v2/grants/team-jobs", body.formatted("jobs", "")));
            expect(201, send(earlier, "PUT", "/v2/grants/team-people", body.formatted("company", "")));
            TestApi key = API.with(expect(
                            201, signIn(earlier, Map.of("grant", "team-jobs", "id_token", PROVIDER.token(claims))))
                    .text("api_key"));
            String login = expect(201, key.post(LOGINS, "{}")).text("user");
            Browser browser = new Browser(earlier, earlier);
            expect(200, browser.session(browser.visitProvider(claims)));
            expect(200, browser.session(Map.of("grant", "payers")));
            Browser choosing = new Browser(earlier, earlier);
            expect(200, choosing.session(choosing.visitProvider(claims)));

            assertEquals(List.of("team-jobs", "team-people"), revokeKeysOfWideGrants());

            expect(401, key.get(CURRENT));
            assertFalse(API.get(LOGINS).body().contains(login));
            expect(200, browser.current());
            assertRefused(409, "does not apply", browser.logInCommand("team-people"));
            assertRefused(409, "does not apply", choosing.session(Map.of("grant", "team-people")));
        }
        assertRefused(403, "admits nobody", job("team-jobs", claims));
        assertRefused(403, "admits nobody", signInAt(API, "company", Map.of("team", "payments")));
        assertEquals("true", API.get("/v2/grants/team-jobs").text("too_wide"));

        expect(200, API.delete("/v2/grants/team-people"));
        Answer mended = send(API, "PUT", "/v2/grants/team-jobs", body.formatted("jobs", ",'sub':'payer'"));

        assertEquals("false", expect(200, mended).text("too_wide"));
        TestApi key = API.with(expect(201, job("team-jobs", claims)).text("api_key"));
        assertEquals(List.of(), revokeKeysOfWideGrants());
        expect(200, key.get(CURRENT));
    }

    private static List<String> revokeKeysOfWideGrants() {
        return new WideGrants(ProviderSettings.all(ConfigFactory.parseString(PROVIDERS)))
                .revokeKeys(SERVICES.catalog().grants())
                .toCompletableFuture()
                .join();
    }

    /** Entra ID sends no email_verified, and a pointer in place of more than 200 groups. */
    @Test
    void givenTheTokensOfEntraId_whenNoGrantApplies_thenTheRefusalNamesTheCauseButNoValue() {
        String body = "{'provider':'entra','tenant':'shop','claims':{%s}}";
        try (TestApi node = serveForPeople("entra")) {
            expect(201, send(node, "PUT", "/v2/grants/entra-1", body.formatted("'email':'lead@example.com'")));
            expect(201, send(node, "PUT", "/v2/grants/entra-2", body.formatted("'groups':'93e8f556-8661'")));
            expect(201, send(node, "PUT", "/v2/grants/entra-3", body.formatted("'roles':'Shop.Reader'")));
            Map<String, ?> sources = Map.of("src1", Map.of("endpoint", "https://graph.example.com/getMemberObjects"));

            Answer refused = signInAt(
                    node,
                    "entra",
                    Map.of(
                            "email",
                            "lead@example.com",
                            "_claim_names",
                            Map.of("groups", "src1"),
                            "_claim_sources",
                            sources));

            for (String cause :
                    List.of("not verified", "xms_edov", "200 groups", "app role", "lacks the claim \"roles\"")) {
                assertRefused(403, cause, refused);
            }
            assertFalse(refused.body().matches("(?s).*(93e8f556|Shop.Reader|lead@|entra-\\d).*"), refused.body());
            assertEquals(
                    "entra-1",
                    expect(200, signInAt(node, "entra", Map.of("email", "lead@example.com", "xms_edov", true)))
                            .text("name"));
            assertEquals(
                    "entra-3",
                    expect(200, signInAt(node, "entra", Map.of("roles", List.of("Shop.Reader"))))
                            .text("name"));
        }
    }

    /** Zitadel maps each role to the organizations that have given it, and adds the project to the audience. */
    @Test
    void givenTheTokensOfZitadel_whenAGrantNamesARoleAndItsOrganization_thenOnlyThatOrganizationGetsIn() {
        String roles = "urn:zitadel:iam:org:project:roles";
        String body = "{'provider':'zitadel','tenant':'shop','claims':{'%s':'%s'}}";
        try (TestApi node = serveForPeople("zitadel")) {
            assertRefused(
                    400, roles + ".….…", send(node, "PUT", "/v2/grants/zitadel", body.formatted(roles, "developer")));
            expect(
                    201,
                    send(
                            node,
                            "PUT",
                            "/v2/grants/zitadel",
                            body.formatted(roles + ".developer.4711", "shop.example.com")));
            Function<Map<String, String>, Answer> givenBy = organizations -> signInAt(
                    node,
                    "zitadel",
                    Map.of(
                            "aud",
                            List.of(TestProvider.CLIENT, "2020"),
                            "azp",
                            TestProvider.CLIENT,
                            roles,
                            Map.of("developer", organizations)));

            expect(200, givenBy.apply(Map.of("4711", "shop.example.com")));
            Answer refused = givenBy.apply(Map.of("815", "other.example.com"));

            assertRefused(403, "claim \"" + roles + "\"", refused);
            assertFalse(refused.body().matches("(?s).*(developer|4711|shop\\.example).*"), refused.body());
        }
    }

    private static TestApi serveForPeople(String provider) {
        return serve("spg99.sign-in.providers.%s { issuer = \"%s\", client-id = %s }"
                .formatted(provider, PROVIDER.issuer(), TestProvider.CLIENT));
    }

    private static Answer signInAt(TestApi node, String provider, Map<String, ?> claims) {
        Browser browser = new Browser(node, node);
        return browser.session(browser.visitProvider(provider, claims));
    }

    @Test
    void givenAnyKeyButALastingGlobalOneWithAllPermissions_whenItChangesAGrant_thenItIsRefused() {
        grant("admins", "jobs", "'scope':'global','sql':'owner'," + ALL);
        String body = "{'name':'taken','provider':'jobs','claims':{'repository_id':4711},'scope':'account'}";
        assertEquals(
                "4711",
                expect(201, send(API, "POST", "/v2/grants", body))
                        .json()
                        .at("/claims/repository_id")
                        .textValue());
        expect(409, send(API, "POST", "/v2/grants", body));
        TestApi account = storedKey(ALL);

        for (TestApi key : List.of(account, storedKey("'scope':'global','permissions':['can_delete']"))) {
            expect(403, send(key, "POST", "/v2/grants", body));
            expect(403, send(key, "PUT", "/v2/grants/taken", body));
            expect(403, key.delete("/v2/grants/taken"));
        }
        assertRefused(403, "outlive", send(keyOfJob("admins"), "PUT", "/v2/grants/taken", body));

        expect(200, account.get("/v2/grants/taken"));
        expect(404, account.get("/v2/grants/admins"));
        assertFalse(account.get("/v2/grants?limit=500").body().contains("admins"));
        expect(403, storedKey("'tenant':'shop'").get("/v2/grants"));
        expect(200, keyOfJob("admins").delete("/v2/grants/taken"));
    }

    @Test
    void givenAGrantWithKeys_whenItIsChangedOrDeleted_thenItsKeysAndLoginsEnd() {
        String terms = "'tenant':'shop','sql':'read','key_lifetime':'90m'";
        Answer stored = grant("changing", "jobs", terms);
        grant("staying", "jobs", terms);
        TestApi first = keyOfJob("changing");
        TestApi bystander = keyOfJob("staying");
        String login = expect(201, first.post(LOGINS, "{}")).text("user");
        assertEquals(Duration.ofMinutes(90), lifetime(first.get(CURRENT)));

        assertEquals(stored.body(), grant("changing", "jobs", terms).body());
        expect(200, first.get(CURRENT));

        assertEquals(
                stored.text("id"), grant("changing", "jobs", "'tenant':'shop'").text("id"));
        expect(401, first.get(CURRENT));
        assertFalse(API.get(LOGINS).body().contains(login));

        TestApi second = keyOfJob("changing");
        expect(200, API.delete("/v2/grants/changing"));
        expect(401, second.get(CURRENT));
        expect(404, API.delete("/v2/grants/changing"));
        expect(200, bystander.get(CURRENT));
    }

    @Test
    void givenASignInThatHasMatchedAGrant_whenTheGrantChangesFirst_thenItGetsNoKey() {
        grant("racing", "jobs", "");
        Grant matched = SERVICES.catalog()
                .grants()
                .find("racing")
                .toCompletableFuture()
                .join()
                .orElseThrow();
        grant("racing", "jobs", "'sql':'owner'");

        Person job = new Person(PROVIDER.issuer(), "racer", "jobs:racer", Optional.empty());
        assertInstanceOf(
                CatalogConflict.class,
                assertThrows(
                                CompletionException.class,
                                () -> SERVICES.catalog()
                                        .signIns()
                                        .forJob(job, matched)
                                        .toCompletableFuture()
                                        .join())
                        .getCause());
    }

    @Test
    void givenOneGrant_whenAPersonSignsInAndLogsOut_thenTheKeyOfEightHoursIsDeleted() {
        grant("readers", "company", "'tenant':'shop','sql':'read'");
        Browser browser = new Browser();

        Answer key = expect(200, browser.signIn("reader", "readers"));

        assertEquals("reader@example.com", key.text("person"));
        assertEquals(Duration.ofHours(8), lifetime(key));
        assertFalse(key.body().contains("spg99_"), key.body());
        assertEquals(List.of("spg99_session_"), List.copyOf(browser.cookies.keySet()));
        assertEquals(key.text("id"), browser.current().text("id"));
        expect(204, browser.send("DELETE", "/console/session", Map.of()));
        expect(404, API.get("/v2/keys/" + key.text("id")));
    }

    @Test
    void givenNoGrantOrAnUnverifiedAddress_whenAPersonSignsIn_thenThereIsNoKeyButAnEntry() {
        String body = "{'provider':'company','claims':{'email':'owner@example.com'},'scope':'account'}";
        expect(201, send(API, "PUT", "/v2/grants/by-address", body));
        grant("only-for-jobs", "jobs", "");
        Browser browser = new Browser();

        assertRefused(403, "no grant applies to stranger@example.com", browser.signIn("stranger", "only-for-jobs"));
        assertRefused(
                403,
                "no grant applies to company:pretender",
                browser.session(browser.visitProvider(Map.of("sub", "pretender", "email", "owner@example.com"))));

        expect(401, browser.current());
        JsonNode entry = audit("person=stranger@example.com").getFirst();
        assertEquals(
                "signIn refused",
                entry.path("action").asText() + " " + entry.path("result").asText());
        expect(200, browser.signIn("owner"));
    }

    @Test
    void givenARedirectThatThisBrowserHasNotAskedFor_whenItIsPosted_thenItIsRefused() {
        grant("visitors", "company", "");
        Map<String, ?> claims = Map.of("groups", "visitors");
        Browser browser = new Browser();
        Map<String, String> foreign = new Browser().visitProvider(claims);

        assertRefused(401, "not begun in this browser", browser.session(foreign));
        Map<String, String> own = browser.visitProvider(claims);
        assertRefused(401, "not begun in this browser", browser.session(foreign));
        assertRefused(401, "not begun in this browser", browser.session(Map.of("grant", "visitors")));
        LEAD.set(Duration.ofMinutes(15));
        assertRefused(401, "has expired", browser.session(own));
        LEAD.set(Duration.ZERO);
        assertRefused(
                401, "nonce", browser.session(browser.visitProvider(Map.of("groups", "visitors", "nonce", "old"))));
        assertRefused(400, "for people", browser.send("POST", "/console/sign-in", Map.of("provider", "jobs")));
        for (String path : List.of("/console/sign-in", "/console/session")) {
            assertRefused(403, "own page", API.send("POST", path, "{}", "Sec-Fetch-Site", "cross-site"));
        }
        expect(401, browser.current());
    }

    @Test
    void givenAGrantForBranches_whenThePersonChooses_thenOneThatOpensTheConsoleIsOfferedFirst() {
        grant("a-branches", "company", "'tenant':'shop','database':'main'");
        grant("b-tenant", "company", "'tenant':'shop'");

        Answer offer = expect(200, new Browser().signIn("hasty", "a-branches", "b-tenant"));

        assertEquals(
                List.of("b-tenant", "a-branches"), offer.json().path("choose").findValuesAsText("name"));
    }

    @Test
    void givenSeveralGrants_whenThePersonChooses_thenTheChoiceWorksOnceAndOnlyForTheirOwn() {
        grant("first", "company", "'tenant':'shop'");
        grant("second", "company", "'tenant':'shop','database':'main'");
        grant("foreign", "company", "");
        Browser browser = new Browser();

        Answer offer = expect(200, browser.signIn("chooser", "first", "second"));
        Map<String, String> beforeChoice = Map.copyOf(browser.cookies);

        assertEquals(List.of("first", "second"), offer.json().path("choose").findValuesAsText("name"));
        expect(401, browser.current());
        assertRefused(409, "choose from first, second", browser.session(Map.of("grant", "foreign")));
        assertEquals(
                "branches",
                expect(200, browser.session(Map.of("grant", "second"))).text("scope"));
        browser.cookies.putAll(beforeChoice);
        expect(401, browser.session(Map.of("grant", "first")));

        expect(200, browser.signIn("chooser", "first", "second"));
        grant("first", "company", "'sql':'owner'");
        assertRefused(409, "has changed", browser.session(Map.of("grant", "first")));
        LEAD.set(Duration.ofMinutes(5));
        assertRefused(401, "has expired", browser.session(Map.of("grant", "second")));
    }

    @Test
    void givenACode_whenItIsRedeemed_thenItWorksOnceBrieflyAndOnlyWithItsSecret() {
        grant("typists", "company", "'tenant':'shop'");
        Browser browser = new Browser();
        Answer session = expect(200, browser.signIn("typist", "typists"));
        LEAD.set(Duration.ofHours(7));
        String code = expect(201, browser.confirm("secret")).text("code");

        assertRefused(401, "another link", signIn(API, Map.of("code", code, "secret", "guessed")));
        Answer key = expect(201, signIn(OTHER_NODE, Map.of("code", " " + code.replace('-', ' '), "secret", "secret")));

        assertNotEquals(session.text("id"), key.text("id"));
        assertEquals("typist@example.com", key.text("person"));
        assertFalse(Instant.parse(key.text("expires_at")).isAfter(Instant.parse(session.text("expires_at"))));
        expect(401, signIn(API, Map.of("code", code, "secret", "secret")));
        String late = expect(201, browser.confirm("secret")).text("code");
        LEAD.set(Duration.ofHours(7).plusMinutes(5));
        expect(401, signIn(API, Map.of("code", late, "secret", "secret")));
        assertRefused(400, "whole link", browser.send("POST", "/console/login-codes", Map.of("challenge", "abc")));

        expect(204, browser.send("DELETE", "/console/session", Map.of()));
        expect(200, API.with(key.text("api_key")).get(CURRENT));
    }

    @Test
    void givenTheKeyOfACommand_whenItOpensASession_thenItCannotMakeAnotherKey() {
        grant("long", "company", "'key_lifetime':'24h'");
        grant("short", "company", "'key_lifetime':'1h'");
        grant("not-theirs", "company", "");
        Browser browser = new Browser();
        expect(200, browser.signIn("renewer", "long", "short"));
        expect(200, browser.session(Map.of("grant", "short")));

        Answer key = expect(201, browser.logInCommand("long"));

        assertEquals("long", key.text("name"));
        assertEquals(browser.current().text("expires_at"), key.text("expires_at"));
        assertRefused(409, "does not apply", browser.logInCommand("not-theirs"));
        for (String secret : List.of(key.text("api_key"), ROOT)) {
            Browser other = new Browser();
            expect(200, other.session(Map.of("key", secret)));
            assertRefused(403, "only a session from a sign-in", other.confirm("secret"));
            expect(204, other.send("DELETE", "/console/session", Map.of()));
            expect(200, API.with(secret).get(CURRENT));
        }
    }

    @Test
    void givenAPersonWithEveryKindOfAccess_whenTheyAreRevoked_thenNoneIsLeft() {
        grant("leavers", "company", "'tenant':'shop','sql':'read'");
        grant("leavers-too", "company", "");
        Browser earlier = new Browser();
        expect(200, earlier.session(earlier.visitProvider(Map.of("sub", "a+leaver", "groups", "leavers"))));
        Browser browser = new Browser();
        expect(200, browser.signIn("a+leaver", "leavers"));
        TestApi command = API.with(expect(201, browser.logInCommand("leavers")).text("api_key"));
        String login = expect(201, command.post(LOGINS, "{}")).text("user");
        String code = expect(201, browser.confirm("secret")).text("code");
        Browser choosing = new Browser();
        expect(200, choosing.signIn("a+leaver", "leavers", "leavers-too"));
        Browser colleague = new Browser();
        expect(200, colleague.signIn("colleague", "leavers"));
        JsonNode listed = API.get("/v2/people?limit=500")
                .json()
                .path("items")
                .valueStream()
                .filter(item -> item.path("subject").asText().equals("a+leaver"))
                .findFirst()
                .orElseThrow();
        assertEquals("a+leaver@example.com", listed.path("person").asText());
        assertEquals(List.of("leavers", "leavers", "leavers"), listed.findValuesAsText("grant"));
        assertEquals(1, listed.path("logins").asInt());

        Answer revoked = expect(200, API.delete("/v2/people/A+Leaver@example.com"));

        assertEquals("3 1", revoked.text("keys") + " " + revoked.text("logins"));
        expect(401, earlier.current());
        expect(401, browser.current());
        expect(401, command.get(CURRENT));
        expect(401, signIn(API, Map.of("code", code, "secret", "secret")));
        expect(401, choosing.session(Map.of("grant", "leavers")));
        assertFalse(API.get(LOGINS).body().contains(login));
        expect(200, colleague.current());
        expect(404, API.delete(person("a+leaver@example.com")));
        expect(404, API.delete(person("a\u0000")));
    }

    @Test
    void givenAJobWithAGlobalKey_whenAnAccountKeyRevokesIt_thenItIsRefusedAsAWhole() {
        grant("wide", "jobs", "'scope':'global'");
        grant("narrow", "jobs", "");
        String name = "jobs:repo:a/b c:ref:refs/heads/100%";
        Map<String, ?> claims = Map.of("sub", name.substring("jobs:".length()), "groups", List.of("wide", "narrow"));
        Answer wide = expect(201, job("wide", claims));
        TestApi narrow = API.with(expect(201, job("narrow", claims)).text("api_key"));
        TestApi account = storedKey(ALL);

        assertFalse(account.get("/v2/people?limit=500").body().contains(wide.text("id")));
        assertRefused(403, "global key", account.delete(person(name)));
        expect(403, storedKey("'scope':'global'").delete(person(name)));
        expect(200, narrow.get(CURRENT));

        assertEquals("2", expect(200, API.delete(person(name))).text("keys"));
        assertEquals(
                name,
                audit("action=revokePerson&result=ok").getFirst().path("target").asText());
    }

    @Test
    void givenASignInAndItsRequests_whenTheAuditLogIsRead_thenItNamesThePersonAndNoToken() {
        grant("audited", "jobs", "'tenant':'shop','sql':'read'");
        grant("audited-people", "company", "");
        String token = PROVIDER.token(Map.of("sub", "audited", "groups", "audited", "run_id", "4711"));
        Answer key = expect(201, signIn(API, Map.of("grant", "audited", "id_token", token)));
        expect(201, API.with(key.text("api_key")).post(LOGINS, "{}"));
        expect(401, signIn(API, Map.of("grant", "audited", "id_token", token + "x")));
        expect(400, signIn(API, Map.of("grant", token, "id_token", "audited")));
        Browser browser = new Browser();
        expect(200, browser.signIn("watched", "audited-people"));
        String code = expect(201, browser.confirm("the-secret")).text("code");
        expect(201, signIn(API, Map.of("code", code, "secret", "the-secret")));

        assertEquals(
                List.of("createLogin", "signIn").stream()
                        .map(action -> List.of(
                                action, "audited", "jobs:audited", PROVIDER.issuer(), "audited", "4711", "shop"))
                        .toList(),
                audit("person=JOBS:audited").stream()
                        .map(entry ->
                                List.of("action", "key_name", "person", "issuer", "subject", "run", "tenant").stream()
                                        .map(field -> entry.path(field).asText())
                                        .toList())
                        .toList());
        assertEquals(
                List.of("signIn api", "confirmLogin console", "signIn console"),
                audit("person=watched").stream()
                        .map(entry -> entry.path("action").asText() + " "
                                + entry.path("client").asText())
                        .toList());
        assertFalse(audit("action=putGrant").getFirst().has("person"));
        assertTrue(audit("action=putGrant").getFirst().toString().contains("{\\\"groups\\\":\\\"audited-people\\\"}"));
        String all = audit("").toString();
        for (String secret : List.of("eyJ", "code-", code, "the-secret", key.text("api_key"))) {
            assertFalse(all.contains(secret), secret);
        }
    }

    @Test
    void givenTheProviderIsDown_whenANodeStarts_thenKeysSessionsAndRecoveryWork() {
        grant("steady", "company", "");
        grant("steady-jobs", "jobs", "");
        Browser browser = new Browser();
        expect(200, browser.signIn("steady", "steady"));
        String key = keyOfJob("steady-jobs").key();
        PROVIDER.failures.put("/.well-known/openid-configuration", 503);
        PROVIDER.failures.put("/keys", 503);
        PROVIDER.requests.clear();
        try (TestApi node = serve("spg99.sign-in.provider-timeout = 2s")) {
            expect(200, node.with(key).get(CURRENT));
            expect(200, browser.current());
            expect(201, browser.logInCommand("steady"));
            expect(201, node.send("POST", "/v2/admin-keys", "{}", "Spg99-Node-Secret", TestApi.NODE_SECRET));
            assertEquals(
                    "{\"providers\":[{\"name\":\"company\"}]}",
                    node.get("/v2/sign-ins/providers").body());
            assertEquals(List.of(), PROVIDER.requests);

            assertRefused(
                    503,
                    "the provider jobs cannot be used",
                    signIn(node, Map.of("grant", "steady-jobs", "id_token", PROVIDER.token(Map.of()))));
        } finally {
            PROVIDER.failures.clear();
        }
    }

    @Test
    void givenTooManyOrTooLargeSignIns_whenTheyArrive_thenTheyAreRefusedAndKeysStillWork() {
        try (TestApi node = serve("spg99.sign-in.requests-per-minute = 1")) {
            String[] ownPage = {"Sec-Fetch-Site", "same-origin", "X-Forwarded-For", "192.0.2.1"};
            for (String path : List.of("/v2/sign-ins", "/console/sign-in", "/console/session")) {
                expect(413, node.send("POST", path, "{\"code\":\"" + "x".repeat(70_000) + "\"}", ownPage));
            }
            expect(401, signIn(node, Map.of("code", "a", "secret", "b")));
            expect(
                    200,
                    node.send(
                            "POST", "/console/sign-in", "{\"provider\":\"company\"}", "Sec-Fetch-Site", "same-origin"));

            assertEquals(
                    "2",
                    expect(429, node.send("POST", "/v2/sign-ins", "{}", ownPage))
                            .header("Retry-After"));
            expect(429, node.send("POST", "/console/sign-in", "{\"provider\":\"company\"}", ownPage));
            expect(429, node.send("POST", "/console/session", "{\"code\":\"a\",\"state\":\"b\"}", ownPage));
            expect(200, node.send("POST", "/console/session", "{\"key\":\"" + ROOT + "\"}", ownPage));
        }
    }

    @Test
    void givenNoProvider_whenAGrantIsAskedFor_thenItIsRefused() {
        ControlApi services = TestServices.with(ROOT, TreeMap::new);
        try (TestApi node = TestApi.serve(services, ROOT)) {
            assertEquals(
                    "{\"providers\":[]}", node.get("/v2/sign-ins/providers").body());
            assertRefused(
                    400, "has no provider", send(node, "PUT", "/v2/grants/a", "{'provider':'a','claims':{'a':'b'}}"));
            assertRefused(403, "no grant", signIn(node, Map.of("grant", "a", "id_token", PROVIDER.token(Map.of()))));
            assertEquals("0", node.get("/v2/people").text("total"));
        } finally {
            services.catalog().close();
        }
    }
}
