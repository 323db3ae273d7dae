package io.spg99.control.wiring;

import static io.spg99.testrules.Texts.assertContains;
import static io.spg99.testrules.WaitLimits.HANG;
import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.thread.Delay;
import io.spg99.catalog.secret.Secrets;
import io.spg99.compute.sibling.SiblingAnswer;
import io.spg99.compute.sibling.SiblingRequest;
import io.spg99.compute.sibling.SiblingRequest.Kind;
import io.spg99.control.audit.AuditRecorder;
import io.spg99.control.audit.OperationLog;
import io.spg99.control.audit.StatementLog;
import io.spg99.control.cluster.ClusterGateways;
import io.spg99.control.openapi.OperationIds;
import io.spg99.control.sibling.SiblingStatements;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The rules of statements about other databases that concern a whole platform, over a real catalog. */
class SiblingApiTest {

    private final String root = new Secrets(new SecureRandom()).apiKey();
    private final ControlApi services = TestServices.with(root, TreeMap::new);
    private final TestApi api = TestApi.serve(services, root);
    private final JsonNode tenant =
            api.post("/v2/tenants", "{\"name\":\"acme\"}").json();
    private final String app =
            api.post("/v2/tenants/acme/dbs", "{\"name\":\"app\"}").text("id");

    @AfterEach
    void stop() {
        api.close();
        services.catalog().close();
    }

    /** Each call acts as another control node, which knows nothing of earlier requests. */
    private SiblingAnswer answer(SiblingRequest request, boolean enabled, boolean repeated) {
        OperationIds names = new OperationIds();
        StatementLog log = new StatementLog(
                new AuditRecorder(api.kit().system(), services.catalog().audit(), services.meters(), names),
                new OperationLog(services.catalog().events(), names),
                services.catalog().sqlLogins());
        SiblingApi shared = new SiblingApi(api.operations(services), log);
        return new SiblingStatements(
                        services.catalog().siblings(),
                        services.catalog().roles(),
                        services.catalog().tenants(),
                        new ClusterGateways(api.kit().system(), services.nodes()),
                        shared,
                        enabled)
                .answer(request, repeated)
                .toCompletableFuture()
                .join();
    }

    private String state(SiblingRequest request, boolean enabled, boolean repeated) {
        return answer(request, enabled, repeated)
                .message()
                .map(SiblingAnswer.Message::sqlState)
                .orElse("ok");
    }

    private SiblingRequest request(String id, Kind kind, String database) {
        return new SiblingRequest(id, app, kind, database, Map.of());
    }

    private SiblingRequest login(String database, String client) {
        return new SiblingRequest(
                "login", tenant.path("pg_user").asText(), Kind.OPEN, database, Map.of("client", client));
    }

    @Test
    void givenTheTrialPlan_whenSqlCreatesDatabases_thenAllButTheMaintenanceDatabasesCount() {
        api.post("/v2/account/plan", "{\"plan\":\"trial\"}");

        assertEquals("ok", state(login("postgres", "192.0.2.1"), true, false));
        assertEquals("ok", state(request("1", Kind.CREATE, "second"), true, false));
        assertEquals("53400", state(request("2", Kind.CREATE, "third"), true, false));
        assertEquals("ok", state(login("template1", "192.0.2.1"), true, false));
    }

    @Test
    void givenARequestThatALostNodeCompleted_whenAnotherNodeGetsIt_thenItSucceedsAgain() {
        assertEquals("ok", state(request("1", Kind.CREATE, "second"), true, false));

        assertEquals("ok", state(request("1", Kind.CREATE, "second"), true, true));
        assertEquals("42P04", state(request("2", Kind.CREATE, "second"), true, true));
        assertEquals("ok", state(request("3", Kind.DROP, "gone"), true, true));
        assertEquals("3D000", state(request("4", Kind.DROP, "gone"), true, false));
    }

    @Test
    void givenADropThatALostNodeCompleted_whenAnotherNodeGetsIt_thenALaterDatabaseOfThatNameStays() {
        ((FakeDatabaseActors) services.databases()).keeps = true;
        assertEquals("ok", state(request("1", Kind.CREATE, "second"), true, false));
        String notice = answer(request("2", Kind.DROP, "second"), true, false)
                .message()
                .orElseThrow()
                .text();
        assertTrue(notice.startsWith("database \"second\" can be undeleted until 2"), notice);
        assertEquals("ok", state(request("3", Kind.CREATE, "second"), true, false));

        assertEquals("ok", state(request("2", Kind.DROP, "second"), true, true));
        assertEquals("stopped", api.get("/v2/tenants/acme/dbs/second").text("state"));
    }

    /** Only its first poll comes while a test runs. */
    private CompletableFuture<Boolean> awaitUnlisted(String databaseId, Duration limit) {
        return services.catalog()
                .databases()
                .awaitUnlisted(databaseId, Delay.of(Duration.ofDays(1)), limit)
                .toCompletableFuture();
    }

    @Test
    void givenAWaitForAFreeName_whenThisNodeHidesOrRemovesTheDatabase_thenItEndsWithoutAPoll() throws Exception {
        ((FakeDatabaseActors) services.databases()).keeps = true;
        String other = api.post("/v2/tenants/acme/dbs", "{\"name\":\"other\"}").text("id");
        CompletableFuture<Boolean> hidden = awaitUnlisted(app, HANG);
        CompletableFuture<Boolean> removed = awaitUnlisted(other, HANG);
        assertFalse(awaitUnlisted(app, Duration.ZERO).join());

        assertEquals(202, api.send("DELETE", "/v2/tenants/acme/dbs/app", "").status());
        assertTrue(hidden.get(HANG_SECONDS, TimeUnit.SECONDS));
        assertFalse(removed.isDone());

        services.catalog().databases().remove(other).toCompletableFuture().join();
        assertTrue(removed.get(HANG_SECONDS, TimeUnit.SECONDS));
        assertTrue(awaitUnlisted(app, Duration.ZERO).join(), "a later wait reads the catalog");
    }

    @Test
    void givenARenameBySql_thenItsRefusalNamesTheCommand_andItsAuditEntryHasBothNamesAndTheId() {
        String id = api.post("/v2/tenants/acme/dbs", "{\"name\":\"shop\"}").text("id");
        for (String name : List.of("app", "shop")) {
            SiblingRequest refused = new SiblingRequest(name, app, Kind.RENAME, name, Map.of("to", "store"));
            assertContains(
                    answer(refused, true, false).message().orElseThrow().hint(),
                    "'spg99 db rename acme/" + name + " NEW_NAME'");
        }

        api.send("PATCH", "/v2/tenants/acme/dbs/shop", "{\"sql_managed\":true}");
        assertEquals(
                "ok", state(new SiblingRequest("1", app, Kind.RENAME, "shop", Map.of("to", "store")), true, false));

        assertContains(api.get("/v2/audit?action=renameDatabase").body(), "\"from\":\"shop\"", "\"to\":\"store\"", id);
    }

    @Test
    void givenAProtectedDatabase_whenSqlDropsRenamesOrClosesIt_thenEachIsRefused() {
        api.post("/v2/tenants/acme/dbs", "{\"name\":\"shop\",\"sql_managed\":true,\"protected\":true}");
        for (SiblingRequest request : List.of(
                request("1", Kind.DROP, "shop"),
                new SiblingRequest("2", app, Kind.RENAME, "shop", Map.of("to", "old")),
                new SiblingRequest("3", app, Kind.ALTER, "shop", Map.of("allow_connections", "false")),
                new SiblingRequest("4", app, Kind.ALTER, "shop", Map.of("connection_limit", "0")))) {
            assertEquals(
                    "Database \"shop\" is protected.",
                    answer(request, true, false).message().orElseThrow().detail());
        }
    }

    @Test
    void givenABranchKeysTemplate1OfAnEarlierRelease_whenSqlCreatesADatabase_thenThatIsEmpty() {
        String key = api.post("/v2/keys", "{\"name\":\"ci\",\"tenant\":\"acme\",\"database\":\"app\"}")
                .text("secret");
        String branch = api.with(key)
                .post("/v2/tenants/acme/dbs", "{\"name\":\"ci\",\"from\":{\"database\":\"app\"}}")
                .text("id");
        services.catalog()
                .databases()
                .rename(branch, "ci", "template1")
                .toCompletableFuture()
                .join();

        assertEquals("ok", state(request("1", Kind.CREATE, "payroll"), true, false));
        assertTrue(api.get("/v2/tenants/acme/dbs/payroll").json().path("parent").isNull());
    }

    @Test
    void givenStatements_whenTheyAreAcceptedOrRefusedAtAnyStep_thenEachHasOneEntryInTheAuditLog() {
        assertEquals("ok", state(request("1", Kind.CREATE, "second"), true, false));
        assertEquals("42P04", state(request("2", Kind.CREATE, "second"), true, false));
        assertEquals(
                "0A000",
                state(new SiblingRequest("3", app, Kind.CREATE, "third", Map.of("encoding", "latin1")), true, false));
        assertEquals("42501", state(request("4", Kind.DROP, "app"), true, false));

        await().untilAsserted(() -> assertEquals(
                List.of(
                        "createDatabase second 201 ok",
                        "createDatabase second 409 refused",
                        "createDatabase third 400 refused",
                        "deleteDatabase app 403 refused"),
                api.get("/v2/audit?tenant=acme")
                        .json()
                        .path("items")
                        .valueStream()
                        .filter(entry -> entry.path("client").asText().equals("sql"))
                        .map(entry -> Stream.of("action", "database", "status", "result")
                                .map(field -> entry.path(field).asText())
                                .collect(Collectors.joining(" ")))
                        .sorted()
                        .toList()));
    }

    @Test
    void givenThatAnOperatorTurnedItOff_whenSessionsAsk_thenNothingIsCreatedAndAListSaysWhatItLacks() {
        api.post("/v2/tenants/acme/dbs", "{\"name\":\"other\",\"sql_managed\":true}");

        assertEquals("42501", state(request("1", Kind.CREATE, "second"), false, false));
        assertEquals("42501", state(request("2", Kind.DROP, "other"), false, false));
        assertEquals("3D000", state(login("postgres", "192.0.2.1"), false, false));
        SiblingAnswer list = answer(request("3", Kind.LIST, ""), false, false);
        assertTrue(list.databases().isEmpty() && list.message().isPresent(), list::toString);
        assertEquals(2, api.get("/v2/tenants/acme/dbs").json().path("total").asInt());
    }

    @Test
    void givenAnAddressThatNoDatabaseAllows_whenItLogsInToPostgres_thenNothingIsCreated() {
        api.send("PATCH", "/v2/tenants/acme/dbs/app", "{\"allowed_addresses\":[\"10.0.0.0/8\"]}");

        assertEquals("3D000", state(login("postgres", "192.0.2.1"), true, false));
        assertEquals(404, api.get("/v2/tenants/acme/dbs/postgres").status());
        assertEquals("ok", state(login("postgres", "10.1.2.3"), true, false));
    }
}
