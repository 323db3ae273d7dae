package io.spg99.control.database;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.text.Digests;
import io.spg99.catalog.secret.Secrets;
import io.spg99.control.wiring.ControlApi;
import io.spg99.control.wiring.FakeDatabaseActors;
import io.spg99.control.wiring.TestApi;
import io.spg99.control.wiring.TestApi.Answer;
import io.spg99.control.wiring.TestServices;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.view.CurrentLoad;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

/** The routes of branches, restores and retention. Each test has a tenant of its own, with the database "app". */
@Slow.Control
class BranchesTest {

    private static final String ROOT = new Secrets(new SecureRandom()).apiKey();
    private static final ControlApi SERVICES = TestServices.with(ROOT, TreeMap::new);
    private static final FakeDatabaseActors DATABASES = (FakeDatabaseActors) SERVICES.databases();
    private static final TestApi API = TestApi.serve(SERVICES, ROOT);
    private static final AtomicInteger TENANTS = new AtomicInteger();

    private final String tenant = "t" + TENANTS.incrementAndGet();
    private final String dbs = "/v2/tenants/" + tenant + "/dbs";
    private final String tenantPassword =
            send("POST", "/v2/tenants", "{'name':'" + tenant + "'}").text("pg_password");
    private final String app = send(
                    "POST", dbs, "{'name':'app','pool_mode':'session','size':'L3','history_retention':'7d'}")
            .text("id");

    @AfterAll
    static void stop() {
        API.close();
        SERVICES.catalog().close();
    }

    /** The body has apostrophes for quotation marks. */
    private static Answer send(String method, String path, String body, String... headers) {
        return API.send(method, path, body.replace('\'', '"'), headers);
    }

    private Answer branch(String name, String from) {
        return send("POST", dbs, "{'name':'" + name + "','from':" + from + "}");
    }

    private static Answer expect(int status, Answer answer) {
        assertEquals(status, answer.status(), answer.body());
        return answer;
    }

    private static void assertRefused(int status, String words, Answer answer) {
        assertTrue(expect(status, answer).text("message").contains(words), answer.body());
    }

    private List<String> branchesOf(String parent) {
        return expect(200, API.get(dbs + "?parent=" + parent))
                .json()
                .path("items")
                .findValuesAsText("name");
    }

    private TestApi keyWith(String permissions) {
        return API.with(expect(
                        201,
                        send(
                                "POST",
                                "/v2/keys",
                                "{'name':'limited','scope':'account','permissions':[" + permissions + "]}"))
                .text("secret"));
    }

    private void remove(String databaseId) {
        SERVICES.catalog().databases().remove(databaseId).toCompletableFuture().join();
    }

    /** Operations are logged after their answer. */
    private JsonNode operation(String name, String database) {
        return Awaitility.await(name + " in the event log")
                .pollInterval(Duration.ofMillis(10))
                .until(
                        () -> API
                                .get("/v2/activity?kind=operation&limit=500")
                                .json()
                                .path("items")
                                .findParents("operation")
                                .stream()
                                .filter(one -> List.of(name, tenant, database)
                                        .equals(List.of(
                                                one.path("operation").asText(),
                                                one.path("tenant").asText(),
                                                one.path("name").asText())))
                                .findFirst(),
                        Optional::isPresent)
                .orElseThrow();
    }

    @Test
    void replicasAndLogicalReplicationAreStoredButNotInherited() {
        assertTrue(API.get(dbs + "/app").json().path("read_dsn").isNull());
        expect(200, send("PATCH", dbs + "/app", "{'replicas':2,'logical_replication':true}"));
        for (String wrong : List.of("-1", "6", "1.5", "true", "99999999999")) {
            assertRefused(400, "from 0 to 5", send("PATCH", dbs + "/app", "{'replicas':" + wrong + "}"));
        }

        expect(200, send("PUT", dbs + "/app", "{'size':'L2'}"));

        JsonNode listed = API.get(dbs).json().path("items").get(0);
        assertEquals(2, listed.path("replicas").asInt());
        assertTrue(listed.path("logical_replication").asBoolean());
        String withPassword = API.get(dbs + "/app/credentials").text("read_dsn");
        assertTrue(withPassword.contains(tenantPassword) && withPassword.contains("/app.read?"));
        assertEquals(
                withPassword.replace(":" + tenantPassword, ""),
                listed.path("read_dsn").asText());
        Answer branch = expect(201, branch("b", "{'database':'app'}"));
        assertEquals(List.of("0", "false"), List.of(branch.text("replicas"), branch.text("logical_replication")));
    }

    @Test
    void aScriptIsCheckedAndNeverShownAndARepeatedPutMustAskForTheSame() {
        String from = "{'database':'app','prepare':'%s'}";
        assertRefused(400, "no SQL statement", branch("masked", from.formatted("\\uFEFF -- nothing\\r\\n;")));
        assertRefused(400, "zero byte", branch("masked", from.formatted("S\\u0000")));
        assertRefused(400, "48 KiB", branch("masked", from.formatted("x".repeat(PrepareField.MAX_BYTES + 1))));

        Answer made = expect(201, branch("masked", from.formatted("CALL mask()")));
        expect(201, branch("plain", "{'database':'app'}"));

        assertEquals(
                Digests.sha256Hex("CALL mask()"),
                made.json().at("/prepared/prepare_sha256").asText());
        assertFalse(made.body().contains("CALL mask"));
        String put = "{'from':" + from + "}";
        expect(200, send("PUT", dbs + "/masked", put.formatted("CALL mask()")));
        assertRefused(409, "not prepared in this way", send("PUT", dbs + "/masked", put.formatted("CALL other()")));
        assertRefused(409, "not prepared in this way", send("PUT", dbs + "/plain", put.formatted("CALL mask()")));
        expect(409, send("PUT", dbs + "/masked", "{'from':{'database':'app','schema_only':true}}"));
    }

    @Test
    void allowedAddressesAreCheckedStoredAndInherited() {
        String path = dbs + "/app";
        String ranges = "[\"10.0.0.0/8\",\"fd00::/8\"]";
        assertEquals("[]", allowedAddresses(API.get(path)));
        assertEquals(ranges, allowedAddresses(send("PATCH", path, "{'allowed_addresses':" + ranges + "}")));
        assertRefused(400, "allowed_addresses", send("PATCH", path, "{'allowed_addresses':['10.0.0.0/33']}"));
        expect(200, send("PATCH", path, "{'idle_timeout':'1m'}"));
        assertEquals(ranges, allowedAddresses(API.get(path)));

        expect(201, branch("preview", "{'database':'app'}"));
        assertEquals("[]", allowedAddresses(send("PATCH", path, "{'allowed_addresses':[]}")));
        assertEquals(ranges, allowedAddresses(API.get(dbs + "/preview")));
    }

    private static String allowedAddresses(Answer answer) {
        return expect(200, answer).json().path("allowed_addresses").toString();
    }

    @Test
    void aBranchHasItsOwnDsnAndTheDefaultsOfANewDatabaseExceptThePoolMode() {
        Answer made = expect(
                201,
                branch(
                        "preview",
                        "{'database':'" + tenant
                                + "/app','at':'2026-03-01 14:05:00.123456+01','keep_passwords':true}"));
        assertEquals(
                List.of("app", app, "2026-03-01T13:05:00.123456Z", "session", "L1", "1d"),
                List.of("parent", "parent_id", "branched_at", "pool_mode", "size", "history_retention").stream()
                        .map(made::text)
                        .toList());
        assertTrue(DATABASES.spec(made.text("id")).from().orElseThrow().keepPasswords());
        String password = made.text("pg_password");
        assertNotEquals(tenantPassword, password);
        assertEquals(
                "postgres://" + made.text("pg_user") + ":" + password + "@localhost:6432/preview?sslmode=require",
                made.text("dsn"));
        assertEquals(made.text("dsn"), API.get(dbs + "/preview/credentials").text("dsn"));
        assertEquals(tenantPassword, API.get(dbs + "/app/credentials").text("pg_password"));
        assertEquals(
                "2026-03-01T13:05:00.123456Z",
                operation("createDatabase", "preview").at("/source/at").asText());
        for (String path :
                List.of(dbs, dbs + "/preview", "/v2/dbs?search=" + tenant + "/preview", "/v2/activity?limit=500")) {
            String body = expect(200, API.get(path)).body();
            assertTrue(body.contains("\"preview\"") && !body.contains(password), path);
        }
        assertEquals(
                "app",
                API.get("/v2/dbs?search=" + tenant + "/preview")
                        .json()
                        .at("/items/0/parent")
                        .asText());
    }

    @Test
    void aBranchThatCannotBeMadeIsRefusedWithTheCause() {
        assertRefused(404, "\"nope\"", branch("b", "{'database':'nope'}"));
        assertRefused(400, "same tenant", branch("b", "{'database':'other/app'}"));
        assertRefused(400, "\"from.database\" is missing", branch("b", "{}"));
        assertRefused(400, "name or the id", branch("b", "{'database':'a\\u0000'}"));
        assertRefused(400, "must be an object", branch("b", "'app'"));
        assertRefused(400, "unknown field \"from.time\"", branch("b", "{'database':'app','time':'now'}"));
        assertRefused(400, "10 minutes ago", branch("b", "{'database':'app','at':'teatime'}"));
        assertRefused(400, "in the future", branch("b", "{'database':'app','at':'2999-01-01Z'}"));
        assertRefused(400, "LSN 9/0 is outside", branch("b", "{'database':'app','at':'9/0'}"));
        assertRefused(409, "already exists", branch("app", "{'database':'app'}"));
        Answer early = branch("b", "{'database':'app','at':'2020-01-01Z'}");
        assertRefused(400, "from 2026-01-01T00:00:00Z (LSN 0/1000000)", early);
        assertEquals(
                Set.of("field", "earliest", "latest", "earliest_lsn", "latest_lsn"),
                fields(early.json().path("details")));
        expect(200, send("PATCH", dbs + "/app", "{'history_retention':0}"));
        assertRefused(400, "history_retention is 0", branch("b", "{'database':'app','at':'2020-01-01Z'}"));
        assertEquals(List.of(), branchesOf("app"));
        assertRefused(409, "has left the history", branch(FakeDatabaseActors.REFUSED, "{'database':'app'}"));
    }

    @Test
    void aSlowBranchIsAnsweredWithItsDsn() {
        Answer made = expect(201, branch(FakeDatabaseActors.SILENT, "{'database':'app'}"));
        assertEquals("creating", made.text("state"));
        assertEquals(made.text("dsn"), API.get(dbs + "/silent/credentials").text("dsn"));
        assertEquals(List.of(FakeDatabaseActors.SILENT), branchesOf("app"));
    }

    @Test
    void aRepeatedRequestMakesOneBranchAndResetsNothing() {
        String body = "{'name':'once','from':{'database':'app'}}";
        Answer first = expect(201, send("POST", dbs, body, "Idempotency-Key", tenant));
        assertEquals(
                first.body(), send("POST", dbs, body, "Idempotency-Key", tenant).body());

        Answer put = expect(201, send("PUT", dbs + "/pr", "{'from':{'database':'app'},'expires_at':'24h'}"));
        Answer again = expect(200, send("PUT", dbs + "/pr", "{'from':{'database':'" + app + "','at':'1h ago'}}"));
        for (String field : List.of("id", "dsn", "branched_at", "expires_at")) {
            assertEquals(put.text(field), again.text(field), field);
        }
        assertFalse(DATABASES.restored.containsKey(put.text("id")));
        assertRefused(409, "a branch of another database", send("PUT", dbs + "/pr", "{'from':{'database':'once'}}"));
        assertRefused(409, "not a branch", send("PUT", dbs + "/app", "{'from':{'database':'once'}}"));
    }

    @Test
    void aLaterDatabaseWithTheNameOfADeletedParentIsNotTheParent() {
        expect(201, branch("child", "{'database':'app'}"));
        expect(201, branch("grandchild", "{'database':'child'}"));
        remove(app);
        assertEquals(List.of("child"), branchesOf("app"));
        expect(200, send("PUT", dbs + "/child", "{'from':{'database':'app'}}"));

        expect(201, send("POST", dbs, "{'name':'app'}"));
        assertEquals(List.of(), branchesOf("app"));
        assertEquals(List.of("child"), branchesOf(app));
        assertRefused(409, "\"app\" of this branch was deleted", send("POST", dbs + "/child/restore", "{'from':{}}"));
        expect(409, send("PUT", dbs + "/child", "{'from':{'database':'app'}}"));
    }

    @Test
    void aRestoreRepeatsItsMomentAndIsLogged() {
        Answer byTime = expect(202, send("POST", dbs + "/app/restore", "{'at':'2026-03-01 14:05+01'}"));
        assertEquals(List.of("2026-03-01T13:05:00Z", "null"), List.of(byTime.text("at"), byTime.text("at_lsn")));
        JsonNode logged = operation("restoreDatabase", "app");
        assertEquals("bootstrap", logged.path("by").asText());
        assertEquals("2026-03-01T13:05:00Z", logged.at("/source/at").asText());
        Answer byLsn = expect(202, send("POST", dbs + "/app/restore", "{'at':'0/2a00000'}"));
        assertEquals(List.of("null", "0/2A00000"), List.of(byLsn.text("at"), byLsn.text("at_lsn")));

        assertRefused(400, "/restore", send("PATCH", dbs + "/app", "{'from':{}}"));
        assertRefused(400, "either", send("POST", dbs + "/app/restore", "{}"));
        assertRefused(400, "either", send("POST", dbs + "/app/restore", "{'at':'now','from':{}}"));
        assertRefused(400, "outside the history", send("POST", dbs + "/app/restore", "{'at':'2020-01-01Z'}"));
        assertRefused(409, "not a branch", send("POST", dbs + "/app/restore", "{'from':{}}"));
        assertRefused(
                403,
                "can_delete",
                keyWith("'can_create_db','can_scale'").post(dbs + "/app/restore", "{\"at\":\"1h\"}"));
    }

    @Test
    void aResetCopiesTheParentAndKeepsThePasswordWhichOnlyARotationChanges() {
        Answer made = branch("preview", "{'database':'app'}");
        expect(202, send("POST", dbs + "/preview/restore", "{'from':{}}"));
        Copy copy = Objects.requireNonNull(DATABASES.restored.get(made.text("id")));
        assertEquals(app, copy.source().databaseId());
        assertFalse(copy.keepPasswords());
        assertEquals(made.text("dsn"), API.get(dbs + "/preview/credentials").text("dsn"));

        Answer rotated = expect(200, API.post(dbs + "/preview/credentials/rotate", ""));
        assertNotEquals(made.text("dsn"), rotated.text("dsn"));
        assertEquals(rotated.body(), API.get(dbs + "/preview/credentials").body());
        assertRefused(409, "not a branch", API.post(dbs + "/app/credentials/rotate", ""));
        TestApi other = keyWith("'can_scale','can_delete'");
        expect(403, other.get(dbs + "/preview/credentials"));
        expect(403, other.post(dbs + "/preview/credentials/rotate", ""));
    }

    @Test
    void aResetNeedsThePermissionThatGivesAccessToTheDataOfItsSource() {
        String preview = branch("preview", "{'database':'app'}").text("id");
        expect(201, send("POST", dbs, "{'name':'payroll'}"));
        String path = dbs + "/preview/restore";
        TestApi key = keyWith("'can_scale','can_delete'");

        for (String from : List.of("{}", "{\"database\":\"app\"}", "{\"database\":\"payroll\"}")) {
            assertRefused(403, "can_create_db", key.post(path, "{\"from\":" + from + "}"));
        }

        assertFalse(DATABASES.restored.containsKey(preview));
        expect(202, key.post(path, "{\"from\":{\"database\":\"preview\"}}"));
        expect(202, keyWith("'can_create_db','can_delete'").post(path, "{\"from\":{}}"));
    }

    @Test
    @Ci
    void noRouteGuessesTheZoneOfAMomentOrAnExpiry() {
        expect(201, branch("b", "{'database':'app'}"));
        for (String time : List.of("2026-02-01", "2026-02-01T14:05")) {
            String at = "'at':'" + time + "'";
            String expiry = "'expires_at':'" + time.replace("2026", "2099") + "'";
            List.of(
                            branch("c", "{'database':'app'," + at + "}"),
                            send("POST", dbs + "/app/restore", "{" + at + "}"),
                            send("POST", dbs + "/b/restore", "{'from':{" + at + "}}"),
                            send("POST", dbs + "/app/table-restores", "{'table':'sale'," + at + "}"),
                            API.get(dbs + "/b/diff?at=" + time),
                            send("POST", dbs + "/app/restore-points", "{'name':'v1'," + at + "}"),
                            send("POST", dbs + "/app/restore-points", "{'name':'v1'," + expiry + "}"),
                            send("PATCH", dbs + "/app", "{" + expiry + "}"))
                    .forEach(answer -> assertRefused(400, "with a zone", answer));
        }
    }

    @Test
    void retentionAndExpiryAreSettingsThatOtherChangesLeaveAlone() {
        String tag = API.get(dbs + "/app").header("ETag");
        Answer changed =
                expect(200, send("PATCH", dbs + "/app", "{'history_retention':'36h','expires_at':'2099-01-01Z'}"));
        assertEquals(
                List.of("history_retention", "expires_at"),
                operation("changeDatabase", "app").findValuesAsText("setting"));
        expect(412, send("PATCH", dbs + "/app", "{}", "If-Match", tag));
        for (Answer later : List.of(
                send("PATCH", dbs + "/app", "{'autoscale':true}", "If-Match", changed.header("ETag")),
                send("POST", dbs + "/app/scale", "{'profile':'L2'}"),
                send("PUT", dbs + "/app", "{'idle_timeout':'1h'}"))) {
            assertEquals(
                    List.of("36h", "2099-01-01T00:00:00Z"),
                    List.of(later.text("history_retention"), later.text("expires_at")),
                    later.body());
        }
        assertEquals("null", send("PATCH", dbs + "/app", "{'expires_at':null}").text("expires_at"));
        Instant inTwoDays = Instant.now().plus(Duration.ofDays(2)).minusSeconds(1);
        assertTrue(Instant.parse(send("PATCH", dbs + "/app", "{'expires_at':'in 2 days'}")
                        .text("expires_at"))
                .isAfter(inTwoDays));
        for (String wrong : List.of("'36d'", "7", "'-1h'", "'PT0.5S'", "true", "{}")) {
            assertRefused(400, "at most 35 days", send("PATCH", dbs + "/app", "{'history_retention':" + wrong + "}"));
        }
        for (String wrong : List.of("'2020-01-01Z'", "'0s'", "'2h ago'", "''", "1")) {
            assertRefused(400, "in the future", send("PATCH", dbs + "/app", "{'expires_at':" + wrong + "}"));
        }
    }

    @Test
    void onlyAKeyThatMayDeleteCanShortenTheLifeOfData() {
        TestApi key = keyWith("'can_create_db','can_scale'");
        expect(201, key.post(dbs, "{\"name\":\"own\",\"history_retention\":\"0\",\"expires_at\":\"24h\"}"));
        for (String method : List.of("PATCH", "PUT")) {
            assertRefused(403, "can_delete", key.send(method, dbs + "/app", "{\"history_retention\":\"6d\"}"));
            assertRefused(403, "can_delete", key.send(method, dbs + "/app", "{\"history_retention\":\"default\"}"));
            assertRefused(403, "can_delete", key.send(method, dbs + "/app", "{\"expires_at\":\"2099-01-01Z\"}"));
            assertRefused(403, "can_delete", key.send(method, dbs + "/own", "{\"expires_at\":\"1h\"}"));
        }
        expect(200, key.send("PATCH", dbs + "/own", "{\"expires_at\":\"48h\",\"history_retention\":\"2d\"}"));
        expect(200, key.send("PATCH", dbs + "/own", "{\"expires_at\":null}"));
    }

    @Test
    void theHistoryIsPagedAndAnswersHaveTheFieldsOfTheDescription() {
        JsonNode history = expect(200, keyWith("").get(dbs + "/app/history?limit=2&before=0/3000000"))
                .json();
        assertEquals(List.of("0/3000000", "0/3000000"), history.findValuesAsText("before_lsn"));
        assertRefused(400, "must be an LSN", API.get(dbs + "/app/history?before=today"));
        expect(404, API.get(dbs + "/nope/history"));

        JsonNode schemas = API.get("/v2/openapi.json").json().at("/components/schemas");
        assertEquals(fields(schemas.at("/History/properties")), fields(history));
        assertEquals(fields(schemas.at("/Restore/properties")), fields(history.at("/restores/0")));
        assertEquals(fields(schemas.at("/BroughtBack/properties")), fields(history.at("/restores/0/brought_back")));
        assertEquals(fields(schemas.at("/NotableCommit/properties")), fields(history.at("/notable_commits/0")));
        assertEquals(
                fields(schemas.at("/NotableChange/properties")), fields(history.at("/notable_commits/0/changes/0")));
        Set<String> ofDatabase = fields(branch("preview", "{'database':'app'}").json());
        ofDatabase.addAll(
                fields(send("POST", dbs + "/preview/restore", "{'from':{}}").json()));
        // Only a deleted database has this one.
        ofDatabase.add("purge_needs_id");
        // Only a limited key gets this one.
        ofDatabase.add("login");
        // Only the GET of one database has these, if it is awake or was slowed.
        ofDatabase.addAll(List.of("awake_because", "estimated_recovery_seconds", "writes_slowed"));
        // Only an awake database has these.
        CurrentLoad load = new CurrentLoad(0, 0, 0, 0, Optional.of("it is held back"));
        ofDatabase.addAll(LoadField.all(Optional.of(load)).keySet());
        assertEquals(fields(schemas.at("/Database/properties")), ofDatabase);
    }

    private static Set<String> fields(JsonNode object) {
        Set<String> names = new TreeSet<>();
        object.fieldNames().forEachRemaining(names::add);
        return names;
    }
}
