package io.spg99.control.integrity;

import static io.spg99.testrules.Waits.get;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.catalog.database.IntegrityRows;
import io.spg99.catalog.database.IntegrityRows.Claim;
import io.spg99.catalog.secret.Secrets;
import io.spg99.control.wiring.ControlApi;
import io.spg99.control.wiring.TestApi;
import io.spg99.control.wiring.TestServices;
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
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

/** Requests for a verification wait in the catalog until one node has claimed and ended them. */
class IntegrityTest {

    private static final String ROOT = new Secrets(new SecureRandom()).apiKey();
    private static final ControlApi SERVICES = TestServices.with(ROOT, TreeMap::new);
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
        Claim verify = get(ROWS.claimRequested()).orElseThrow();
        assertEquals(Optional.empty(), get(ROWS.claimRequested()));
        assertEquals("repairing", API.post(shop + "/repair", "").text("state"));
        assertEquals("repairing", API.post(shop + "/verify", "").text("state"));

        get(ROWS.complete(verify, INTACT, DAY));
        assertEquals("repairing", API.get(shop + "/integrity").text("state"));
        Claim repair = get(ROWS.claimRequested()).orElseThrow();
        assertEquals(Mode.REPAIR, repair.mode());
        get(ROWS.fail(repair, "no Pageserver", DAY));
        TestApi.Answer report = API.get(shop + "/integrity");
        assertEquals(
                List.of("idle", "verify", "no Pageserver"),
                List.of(report.text("state"), report.text("checked_by"), report.text("last_error")));
    }

    @Test
    void eachDatabaseIsDueOnceAfterAnIntervalAndASlowScrubHidesNoLaterReport() {
        String shop = create("due");
        assertEquals(Optional.empty(), get(ROWS.claimDue(DAY)));
        Map<String, Claim> claims = new HashMap<>();
        Optional<Claim> claim = get(ROWS.claimDue(Duration.ZERO));
        while (claim.isPresent()) {
            assertEquals(null, claims.put(claim.get().database().tenant(), claim.get()));
            claim = get(ROWS.claimDue(Duration.ZERO));
        }
        assertTrue(claims.keySet().containsAll(List.of("due", IntegrityRows.SYSTEM.tenant())), claims::toString);

        API.post(shop + "/repair", "");
        get(ROWS.complete(get(ROWS.claimRequested()).orElseThrow(), INTACT, DAY));
        get(ROWS.complete(Objects.requireNonNull(claims.get("due")), DAMAGED, DAY));
        assertEquals("0", API.get(shop + "/integrity").text("damaged"));
    }

    @Test
    void aTenantSeesOnlyItsOwnDamage() {
        String shop = create("damaged");
        create("other");
        API.post(shop + "/verify", "");
        get(ROWS.complete(get(ROWS.claimRequested()).orElseThrow(), DAMAGED, DAY));
        assertEquals(
                "layer",
                API.get("/v2/damage").json().at("/items/0/damage/0/kind").asText());

        TestApi other = API.with(API.post("/v2/keys", "{\"name\":\"other\",\"scope\":\"tenant\",\"tenant\":\"other\"}")
                .text("secret"));
        assertEquals("0", other.get("/v2/damage").text("total"));
        assertEquals(404, other.get(shop + "/integrity").status());
        assertEquals(403, other.get("/v2/system-database/integrity").status());
        assertEquals(403, other.post("/v2/system-database/repair", "").status());

        get(SERVICES.catalog().databases().remove(API.get(shop + "/integrity").text("database_id")));
        assertEquals("0", API.get("/v2/damage").text("total"));
    }
}
