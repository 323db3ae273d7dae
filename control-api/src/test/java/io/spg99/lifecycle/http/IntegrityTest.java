package io.spg99.lifecycle.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.lifecycle.catalog.IntegrityRows;
import io.spg99.lifecycle.catalog.IntegrityRows.Claim;
import io.spg99.lifecycle.catalog.Secrets;
import io.spg99.storage.history.Inspection.Mode;
import io.spg99.storage.integrity.Damage;
import io.spg99.storage.integrity.IntegrityReport;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

/** Requests for a verification wait in the catalog until one node has claimed and ended them. */
class IntegrityTest {

    private static final String ROOT = new Secrets(new SecureRandom()).apiKey();
    private static final ApiServices SERVICES = TestServices.with(ROOT, TreeMap::new);
    private static final TestApi API = TestApi.serve(SERVICES, ROOT);
    private static final IntegrityRows ROWS = SERVICES.catalog().integrity();
    private static final Duration DAY = Duration.ofDays(1);
    private static final IntegrityReport INTACT = IntegrityReport.of(3, 100, List.of(), List.of());
    private static final IntegrityReport DAMAGED =
            INTACT.and(List.of(Damage.of("key", Damage.Kind.LAYER, "it is missing", Damage.Effect.DATA)), List.of());

    @AfterAll
    static void stop() {
        API.close();
        SERVICES.catalog().close();
    }

    private static <T> T await(CompletionStage<T> stage) {
        return stage.toCompletableFuture().join();
    }

    private static String create(String tenant) {
        assertEquals(
                201,
                API.post("/v2/tenants", "{\"name\":\"%s\"}".formatted(tenant)).status());
        assertEquals(
                201,
                API.post("/v2/tenants/%s/dbs".formatted(tenant), "{\"name\":\"shop\"}")
                        .status());
        return "/v2/tenants/%s/dbs/shop".formatted(tenant);
    }

    @Test
    void aRepairThatIsRequestedDuringAVerificationStillRuns() {
        String shop = create("queue");
        assertEquals("verifying", API.post(shop + "/verify", "").text("state"));
        Claim verify = await(ROWS.claimRequested()).orElseThrow();
        assertEquals(Optional.empty(), await(ROWS.claimRequested()));
        assertEquals("repairing", API.post(shop + "/repair", "").text("state"));
        assertEquals("repairing", API.post(shop + "/verify", "").text("state"));

        await(ROWS.complete(verify, INTACT, DAY));
        assertEquals("repairing", API.get(shop + "/integrity").text("state"));
        Claim repair = await(ROWS.claimRequested()).orElseThrow();
        assertEquals(Mode.REPAIR, repair.mode());
        await(ROWS.fail(repair, "no Pageserver", DAY));
        TestApi.Answer report = API.get(shop + "/integrity");
        assertEquals(
                List.of("idle", "verify", "no Pageserver"),
                List.of(report.text("state"), report.text("checked_by"), report.text("last_error")));
    }

    @Test
    void eachDatabaseIsDueOnceAfterAnIntervalAndASlowScrubHidesNoLaterReport() {
        String shop = create("due");
        assertEquals(Optional.empty(), await(ROWS.claimDue(DAY)));
        Map<String, Claim> claims = new HashMap<>();
        Optional<Claim> claim = await(ROWS.claimDue(Duration.ZERO));
        while (claim.isPresent()) {
            assertEquals(null, claims.put(claim.get().database().tenant(), claim.get()));
            claim = await(ROWS.claimDue(Duration.ZERO));
        }
        assertTrue(claims.keySet().containsAll(List.of("due", IntegrityRows.SYSTEM.tenant())), claims::toString);

        API.post(shop + "/repair", "");
        await(ROWS.complete(await(ROWS.claimRequested()).orElseThrow(), INTACT, DAY));
        await(ROWS.complete(Objects.requireNonNull(claims.get("due")), DAMAGED, DAY));
        assertEquals("0", API.get(shop + "/integrity").text("damaged"));
    }

    @Test
    void aTenantSeesOnlyItsOwnDamage() {
        String shop = create("damaged");
        create("other");
        API.post(shop + "/verify", "");
        await(ROWS.complete(await(ROWS.claimRequested()).orElseThrow(), DAMAGED, DAY));
        assertEquals(
                "layer",
                API.get("/v2/damage").json().at("/items/0/damage/0/kind").asText());

        TestApi other = API.with(API.post("/v2/keys", "{\"name\":\"other\",\"scope\":\"tenant\",\"tenant\":\"other\"}")
                .text("secret"));
        assertEquals("0", other.get("/v2/damage").text("total"));
        assertEquals(404, other.get(shop + "/integrity").status());
        assertEquals(403, other.get("/v2/system-database/integrity").status());
        assertEquals(403, other.post("/v2/system-database/repair", "").status());

        await(SERVICES.catalog().databases().remove(API.get(shop + "/integrity").text("database_id")));
        assertEquals("0", API.get("/v2/damage").text("total"));
    }
}
