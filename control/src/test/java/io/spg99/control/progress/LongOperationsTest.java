package io.spg99.control.progress;

import static io.spg99.testrules.Waits.get;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.catalog.database.IntegrityRows;
import io.spg99.catalog.database.TableRestore;
import io.spg99.catalog.database.TableRestoreRows;
import io.spg99.catalog.secret.Secrets;
import io.spg99.control.wiring.ControlApi;
import io.spg99.control.wiring.FakeDatabaseActors;
import io.spg99.control.wiring.TestApi;
import io.spg99.control.wiring.TestServices;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.Loss;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.lifecycle.view.LongOperation;
import io.spg99.lifecycle.view.LongOperation.Kind;
import io.spg99.lifecycle.view.LongOperation.State;
import io.spg99.lifecycle.view.OperationReport;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

/** Each kind of runner leaves a record whose outcome stays, and a key sees only those of its own databases. */
class LongOperationsTest {

    private static final String ROOT = new Secrets(new SecureRandom()).apiKey();
    private static final ControlApi SERVICES = TestServices.with(ROOT, TreeMap::new);
    private static final TestApi API = TestApi.serve(SERVICES, ROOT);
    private static final Loss SLOT = new Loss("slot", "feed", "The slot is dropped.");

    @AfterAll
    static void stop() {
        API.close();
        SERVICES.catalog().close();
    }

    private static DatabaseSpec create(String tenant, String fields) {
        API.post("/v2/tenants", "{\"name\":\"%s\"}".formatted(tenant));
        TestApi.Answer made =
                API.post("/v2/tenants/%s/dbs".formatted(tenant), "{\"name\":\"shop\"%s}".formatted(fields));
        assertEquals(201, made.status(), made.body());
        return ((FakeDatabaseActors) SERVICES.databases()).spec(made.text("id"));
    }

    private static String path(DatabaseSpec database) {
        return "/v2/tenants/%s/dbs/shop".formatted(database.tenant());
    }

    private static LongOperation restore(DatabaseSpec database, String id) {
        return LongOperation.of(id, Kind.RESTORE, database, Optional.empty(), Instant.now());
    }

    private static void report(
            DatabaseSpec database,
            long sequence,
            Optional<OperationReport.Ended> afterStart,
            LongOperation... changed) {
        get(SERVICES.catalog()
                .databases()
                .project(
                        DatabaseView.of(database, "stopped", Instant.now()),
                        sequence,
                        new OperationReport(List.of(changed), afterStart)));
    }

    private static String outcome(String id) {
        TestApi.Answer operation = API.get("/v2/operations/" + id);
        return operation.text("state") + " " + operation.text("error") + " "
                + operation.json().path("losses").findValuesAsText("name");
    }

    private static JsonNode newest(DatabaseSpec database) {
        return API.get("/v2/operations?database=" + database.tenant() + "/shop")
                .json()
                .at("/items/0");
    }

    @Test
    void aRehearsalsSuccessIsListedOnlyUnderItsName() {
        create("rehearsed", "");
        String name = "shop_rehearsal_0123abcd";
        String id = API.post("/v2/tenants/rehearsed/dbs", "{\"name\":\"%s\"}".formatted(name))
                .text("id");
        DatabaseSpec branch = ((FakeDatabaseActors) SERVICES.databases()).spec(id);
        report(
                branch,
                5,
                Optional.empty(),
                restore(branch, "good").ended(State.SUCCEEDED, Optional.empty(), Instant.now()),
                restore(branch, "bad").ended(State.FAILED, Optional.of("no room"), Instant.now()));

        List<String> listed = API.get("/v2/operations?limit=500").json().findValuesAsText("id");

        assertEquals(
                List.of("bad"),
                listed.stream().filter(List.of("good", "bad")::contains).toList());
        assertEquals("2", API.get("/v2/operations?database=rehearsed/" + name).text("total"));
    }

    @Test
    void anOutcomeOutlastsLateReportsAndItsDatabase() {
        DatabaseSpec shop = create("late", "");
        LongOperation running = restore(shop, "a1");
        report(shop, 5, Optional.empty(), running.withLosses(List.of(SLOT)), restore(shop, "a2"));
        report(shop, 7, Optional.empty(), running.ended(State.SUCCEEDED, Optional.empty(), Instant.now()));

        report(shop, 7, Optional.empty(), running);
        get(SERVICES.catalog().databases().remove(shop.databaseId()));
        report(shop, 8, Optional.empty(), restore(shop, "a3"));

        assertEquals("succeeded null [feed]", outcome("a1"));
        assertEquals("cancelled the database was deleted []", outcome("a2"));
        assertEquals("2", API.get("/v2/operations?database=late/shop").text("total"));
        assertEquals(
                "1",
                API.get("/v2/operations?database=late/shop&state=cancelled&kind=restore")
                        .text("total"));
    }

    @Test
    void theNextActorEndsWhatALostOneHasNotReported() {
        DatabaseSpec shop = create("lost", "");
        report(
                shop,
                5,
                Optional.empty(),
                restore(shop, "b1"),
                restore(shop, "b2").withLosses(List.of(SLOT)),
                restore(shop, "b3"),
                restore(shop, "b4"));
        String verification = API.post(path(shop) + "/verify", "").text("operation_id");

        report(
                shop,
                9,
                Optional.of(new OperationReport.Ended(Set.of("b1"), Map.of("b2", "no vector"), Map.of(), Set.of())),
                restore(shop, "b4"));

        assertEquals(
                List.of(
                        "succeeded null []",
                        "failed no vector []",
                        "failed the node that ran the operation was lost []",
                        "running null []",
                        "running null []"),
                Stream.of("b1", "b2", "b3", "b4", verification)
                        .map(LongOperationsTest::outcome)
                        .toList());
        IntegrityRows rows = SERVICES.catalog().integrity();
        get(rows.fail(get(rows.claimRequested()).orElseThrow(), "no Pageserver", Duration.ofDays(1)));
        assertEquals("failed no Pageserver []", outcome(verification));
    }

    @Test
    void anImportHasTheOutcomeThatItsClientReports() {
        for (String status : List.of("complete", "failed")) {
            DatabaseSpec shop = create("import_" + status, ",\"import\":{\"source\":\"old:5432/shop\"}");
            assertEquals(
                    "running old:5432/shop",
                    newest(shop).path("state").asText() + " "
                            + newest(shop).path("target").asText());

            API.send(
                    "PUT",
                    path(shop) + "/import-status",
                    "{\"database_id\":\"%s\",\"status\":\"%s\",\"error\":\"no room\"}"
                            .formatted(shop.databaseId(), status));

            assertEquals(
                    status.equals("failed") ? "failed no room []" : "succeeded null []",
                    outcome(newest(shop).path("id").asText()));
        }
    }

    @Test
    void theDrainOfANodeEndsWhenTheNodeIsUndrained() {
        String drain = API.post("/v2/nodes/db1/drain", "").text("operation_id");
        assertEquals("running null []", outcome(drain));

        API.post("/v2/nodes/db1/undrain", "");

        assertEquals("cancelled the node was undrained []", outcome(drain));
    }

    private static TestApi.Answer cancel(TestApi caller, String id) {
        return caller.post("/v2/operations/" + id + "/cancel", "");
    }

    @Test
    void aCancellationNeedsTheRightsOfItsOperation_andIsInTheAuditLogOfItsTenant() {
        DatabaseSpec shop = create("stop", "");
        report(shop, 5, Optional.empty(), restore(shop, "d1"), restore(shop, "d2"));
        String verification = API.post(path(shop) + "/verify", "").text("operation_id");
        TestApi scaler = API.with(
                API.post("/v2/keys", "{\"name\":\"scaler\",\"tenant\":\"stop\",\"permissions\":[\"can_scale\"]}")
                        .text("secret"));
        report(
                shop,
                9,
                Optional.of(new OperationReport.Ended(
                        Set.of("d1"), Map.of("d2", "it was cancelled"), Map.of(), Set.of("d2"))));
        IntegrityRows rows = SERVICES.catalog().integrity();
        IntegrityRows.Claim claim = get(rows.claimRequested()).orElseThrow();
        assertTrue(get(rows.isRequested(claim.database(), claim.mode())));

        assertEquals(403, cancel(scaler, "d2").status());
        assertEquals(200, cancel(API, "d2").status());
        assertEquals(
                "it is too late to cancel: the operation has succeeded already",
                cancel(API, "d1").text("message"));
        assertEquals("cancelled", cancel(scaler, verification).text("state"));

        assertFalse(get(rows.isRequested(claim.database(), claim.mode())));
        Awaitility.await("the audit log")
                .until(() -> API.get("/v2/audit?tenant=stop").body().contains(verification));
    }

    @Test
    void aCancelledDrainIsUndrained_andAnImportNamesItsOwnWay() {
        String drain = API.post("/v2/nodes/db1/drain", "").text("operation_id");
        DatabaseSpec shop = create("imported", ",\"import\":{\"source\":\"old:5432/shop\"}");

        assertEquals("the node was undrained", cancel(API, drain).text("error"));
        assertTrue(cancel(API, newest(shop).path("id").asText())
                .text("message")
                .contains("'spg99 db delete imported/shop'"));
    }

    @Test
    void aTableRestoreEitherCommitsOrIsCancelled() {
        DatabaseSpec shop = create("tables", "");
        TableRestoreRows rows = SERVICES.catalog().tableRestores();
        TableRestore late = TableRestore.begun("e2", "sale", "branch");
        get(rows.write(shop.databaseId(), TableRestore.begun("e1", "sale", "branch")));
        get(rows.write(shop.databaseId(), late));
        assertTrue(get(rows.beginCommit("e2")));
        get(rows.write(shop.databaseId(), late));

        assertEquals(200, cancel(API, "e1").status());
        assertEquals(409, cancel(API, "e2").status());

        assertFalse(get(rows.beginCommit("e1")));
        assertEquals("failed", API.get(path(shop) + "/table-restores/e1").text("state"));
    }

    @Test
    void aKeySeesOnlyTheOperationsOfItsTenant_andABranchKeyThoseOfItsBranches() {
        DatabaseSpec own = create("own", "");
        DatabaseSpec other = create("other", "");
        report(own, 5, Optional.empty(), restore(own, "c1"));
        report(other, 5, Optional.empty(), restore(other, "c2"));
        TestApi tenant = API.with(API.post("/v2/keys", "{\"name\":\"own\",\"scope\":\"tenant\",\"tenant\":\"own\"}")
                .text("secret"));
        TestApi branchKey = API.with(API.post("/v2/keys", "{\"name\":\"ci\",\"tenant\":\"own\",\"database\":\"shop\"}")
                .text("secret"));

        DatabaseSpec branch = ((FakeDatabaseActors) SERVICES.databases())
                .spec(branchKey
                        .post("/v2/tenants/own/dbs", "{\"name\":\"pr\",\"from\":{\"database\":\"shop\"}}")
                        .text("id"));
        report(branch, 5, Optional.empty(), restore(branch, "c3"));
        get(SERVICES.catalog().databases().remove(branch.databaseId()));

        assertEquals("cancelled", branchKey.get("/v2/operations/c3").text("state"));
        assertEquals(400, API.get("/v2/operations?database=own/%00").status());
        assertEquals(List.of("c3", "c1"), tenant.get("/v2/operations").json().findValuesAsText("id"));
        assertEquals("0", tenant.get("/v2/operations?database=other/shop").text("total"));
        assertEquals(
                List.of(200, 404, 404, 403, 400),
                Stream.of(
                                tenant.get("/v2/operations/c1"),
                                tenant.get("/v2/operations/c2"),
                                branchKey.get("/v2/operations/c1"),
                                branchKey.get("/v2/operations"),
                                API.get("/v2/operations?state=done"))
                        .map(TestApi.Answer::status)
                        .toList());
    }
}
