package io.spg99.control.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.catalog.access.NodeTokens;
import io.spg99.catalog.secret.Secrets;
import io.spg99.control.cluster.FakeAdmission;
import io.spg99.control.wiring.ControlApi;
import io.spg99.control.wiring.TestApi;
import io.spg99.control.wiring.TestServices;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Who may become a node: one machine for each token, with the roles that it was made for, in its time. */
class NodesTest {

    private static final String ROOT = new Secrets(new SecureRandom()).apiKey();
    private static final ControlApi SERVICES = TestServices.with(ROOT, TreeMap::new);
    private static final TestApi API = TestApi.serve(SERVICES, ROOT);

    @AfterAll
    static void stop() {
        API.close();
        SERVICES.catalog().close();
    }

    private static String token(String body) {
        TestApi.Answer made = API.post("/v2/nodes/tokens", body);
        assertEquals(201, made.status(), made.body());
        return made.text("token");
    }

    /** As a machine does it, which has no API key. */
    private static TestApi.Answer join(String token, String role) {
        return join(token, role, "{\"spg99-member\":\"request\"}");
    }

    private static TestApi.Answer join(String token, String role, String requests) {
        return API.with("none")
                .post(
                        "/v2/nodes",
                        "{\"token\":\"%s\",\"roles\":[\"%s\"],\"host\":\"db1.internal\",\"requests\":%s}"
                                .formatted(token, role, requests));
    }

    private static void assertRefused(String why, TestApi.Answer answer) {
        assertEquals(403, answer.status(), answer.body());
        assertTrue(answer.text("message").contains(why), answer.body());
        assertTrue(answer.text("message").contains("spg99 token create"), answer.body());
    }

    @Test
    void thePlatformsNodesAreShownToWhoeverSeesAllOfIt() {
        assertEquals(
                "{\"items\":[{\"name\":\"db1\",\"address\":\"db1.internal:17355\",\"roles\":[\"compute\",\"control\"],"
                        + "\"version\":\"1.2.3\",\"state\":\"up\",\"since\":\"1970-01-01T00:00:00Z\","
                        + "\"drained\":false,\"databases\":null,\"zone\":null}]}",
                API.get("/v2/nodes").body());
        assertEquals(401, API.with("none").get("/v2/nodes").status());
    }

    @Test
    void onlyAGlobalKeyReachesTheRotationOfKeys() {
        TestApi account = API.with(API.post("/v2/keys", "{\"name\":\"rotate\",\"scope\":\"account\"}")
                .text("secret"));

        assertEquals(403, account.get("/v2/rotation").status());
        assertEquals(403, account.post("/v2/rotation/master-key", "{}").status());
        assertEquals(
                403, account.post("/v2/rotation/ca", "{\"step\":\"begin\"}").status());
        // These services have no node, whose keys could be rotated.
        assertEquals(409, API.post("/v2/rotation/master-key", "{}").status());
    }

    @Test
    void aTokenSaysWhereThePlatformIsAndHowItIsKnown() {
        JoinToken token = JoinToken.parse(token("{}")).orElseThrow();
        assertEquals(FakeAdmission.FINGERPRINT, token.fingerprint());
        assertEquals(List.of("https://one:8443", "https://two:8443"), token.urls());
        assertEquals(Optional.of(token), JoinToken.parse(token.word()));
    }

    @Test
    void givenAToken_whenUsed_thenItIsGoodForNoOther() {
        String token = token("{}");
        TestApi.Answer first = join(token, "gateway");
        assertEquals(201, first.status(), first.body());
        assertEquals("request", first.json().at("/certificates/spg99-member").asText());
        assertRefused("was already used at", join(token, "gateway"));
    }

    @Test
    void givenAToken_whenManyComeAtOnce_thenOneIsLetIn() {
        String token = token("{}");
        List<CompletableFuture<TestApi.Answer>> answers = IntStream.range(0, 8)
                .mapToObj(i -> CompletableFuture.supplyAsync(() -> join(token, "gateway")))
                .toList();
        assertEquals(
                1,
                answers.stream().filter(answer -> answer.join().status() == 201).count());
    }

    @Test
    void givenAMistake_whenCorrected_thenTheTokenIsStillGood() {
        String token = token("{}");
        TestApi.Answer wrong = join(token, "gateway", "{}");
        assertEquals(400, wrong.status(), wrong.body());
        assertEquals("there is none", wrong.text("message"));
        assertEquals(201, join(token, "gateway").status());
    }

    @Test
    void givenATokenForSomeRoles_whenUsedForOthers_thenRefused() {
        String token = token("{\"roles\":[\"safekeeper\"]}");
        assertRefused("allows only the roles safekeeper", join(token, "gateway"));
        assertEquals(201, join(token, "safekeeper").status());
    }

    @Test
    void givenAnExpiredOrUnknownToken_whenUsed_thenRefused() {
        SERVICES.catalog()
                .nodeTokens()
                .add(
                        "old",
                        new NodeTokens.Terms(
                                Set.of(), Instant.now().minusSeconds(1), Optional.empty(), Optional.empty()))
                .toCompletableFuture()
                .join();
        assertRefused("expired at", join("old", "gateway"));
        assertRefused("token is unknown", join("never made", "gateway"));
    }

    /** Those that a control node gets; this API has no TLS. */
    @Test
    void thePlatformsKeysDoNotTravelInTheOpen() {
        TestApi.Answer answer = join(token("{}"), "control");
        assertEquals(409, answer.status(), answer.body());
        assertTrue(answer.text("message").contains("does not use TLS"), answer.body());
    }

    @Test
    void onlyAGlobalKeyManagesNodes() {
        TestApi.Answer key = API.post(
                "/v2/keys",
                "{\"name\":\"all\",\"permissions\":[\"can_create_tenant\",\"can_create_db\",\"can_scale\",\"can_delete\"]}");
        TestApi.Answer answer = API.with(key.text("secret")).post("/v2/nodes/tokens", "{}");
        assertEquals(403, answer.status(), answer.body());
        assertEquals(
                403,
                API.with(key.text("secret")).post("/v2/nodes/db1/drain", "").status());
        assertEquals(403, API.with(key.text("secret")).delete("/v2/nodes/db1").status());
    }

    @ParameterizedTest
    @CsvSource({"POST, /drain, DRAIN, 202", "POST, /undrain, UNDRAIN, 202", "DELETE, '', REMOVE, 200"})
    void aChangeIsAnsweredWithTheNodeOrTheReason(String method, String path, String change, int status) {
        TestApi.Answer done = API.send(method, "/v2/nodes/db1" + path, "");
        assertEquals(status, done.status(), done.body());
        assertEquals("db1", done.text("name"));
        assertEquals(change.equals("REMOVE"), done.body().contains("Rotate the CA."), done.body());
        TestApi.Answer refused = API.send(method, "/v2/nodes/in%20use" + path, "");
        assertEquals(409, refused.status(), refused.body());
        assertEquals("cannot " + change, refused.text("message"));
        assertEquals(404, API.send(method, "/v2/nodes/db9" + path, "").status());
    }

    @Test
    void aTenantsKeyGetsTheGatewaysButNotTheNodes() {
        API.post("/v2/tenants", "{\"name\":\"acme\"}");
        API.post("/v2/tenants/acme/dbs", "{\"name\":\"shop\"}");
        TestApi.Answer key = API.post(
                "/v2/keys",
                "{\"name\":\"app\",\"scope\":\"tenant\",\"tenant\":\"acme\",\"permissions\":[\"can_create_db\"]}");
        TestApi tenant = API.with(key.text("secret"));
        TestApi.Answer credentials = tenant.get("/v2/tenants/acme/dbs/shop/credentials");
        assertEquals(
                "[\"db1.internal:6432\"]", credentials.json().path("gateways").toString(), credentials.body());
        assertEquals(403, tenant.get("/v2/nodes").status());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{\"roles\":[\"king\"]}",
                "{\"roles\":\"gateway\"}",
                "{\"expires_at\":\"2020-01-01T00:00:00Z\"}",
                "{\"expires_at\":\"2999-01-01T00:00:00Z\"}"
            })
    void givenABadWish_whenATokenIsMade_thenToldWhy(String body) {
        assertEquals(400, API.post("/v2/nodes/tokens", body).status());
    }

    @ParameterizedTest
    @CsvSource({
        "host, a b",
        "host, https://db1",
        "gateway_host, db1:6432",
        "requests, none",
        "roles, gateway",
        "name, db1",
    })
    void givenABadField_whenJoining_thenItIsNamed(String field, String value) {
        TestApi.Answer answer = API.post(
                "/v2/nodes",
                "{\"token\":\"x\"%s%s,\"%s\":\"%s\"}"
                        .formatted(
                                field.equals("roles") ? "" : ",\"roles\":[\"gateway\"]",
                                field.equals("host") ? "" : ",\"host\":\"db1\"",
                                field,
                                value));
        assertEquals(400, answer.status(), answer.body());
        assertEquals(field, answer.json().at("/details/field").asText(), answer.body());
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "abc", "spg99_key", "secret.fingerprint.https://one"})
    void whatIsNoTokenIsNotTakenForOne(String word) {
        assertEquals(Optional.empty(), JoinToken.parse(word));
    }

    @Test
    void anHourIsTheDefault() {
        Instant end = Instant.parse(API.post("/v2/nodes/tokens", "{}").text("expires_at"));
        Duration life = Duration.between(Instant.now(), end);
        assertTrue(life.toMinutes() >= 58 && life.toMinutes() <= 60, life.toString());
    }
}
