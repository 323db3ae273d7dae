package io.spg99.tests.sql;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.testrules.Slow;
import io.spg99.tests.support.FirstColumn;
import io.spg99.tests.support.OwnTenant;
import io.spg99.tests.support.SharedDev;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The setting {@code preload_libraries} on a real platform, whose build has auto_explain and lacks pgaudit. */
@Slow.Sql
@ExtendWith(SharedDev.class)
class PreloadLibrariesIT {

    private static final String LOADED =
            "SELECT count(*) FROM pg_settings WHERE name = 'auto_explain.log_min_duration'";

    private final DevProcess dev;

    @AutoClose
    private final OwnTenant tenant;

    PreloadLibrariesIT(DevProcess dev) {
        this.dev = dev;
        this.tenant = OwnTenant.create(dev);
    }

    private void choose(String libraries) {
        tenant.put("app", "{\"preload_libraries\": %s}".formatted(libraries));
    }

    private String field(String name) {
        return tenant.get("app").body().path(name).asText();
    }

    @Test
    void aChangeIsAHandoff_andReplicasBranchesAndScriptsLoadTheLibraries() throws Exception {
        tenant.put("app", "{\"replicas\": 1}");
        try (Connection session = tenant.connect("app")) {
            assertEquals(0, FirstColumn.number(session, LOADED));
            choose("\"pg_cron, auto_explain\"");
            await().untilAsserted(() -> assertEquals(1, FirstColumn.number(session, LOADED)));
        }
        assertEquals(
                "[\"auto_explain\"]",
                tenant.get("app").body().path("preload_libraries").toString());
        tenant.execute("app", "SET auto_explain.log_min_duration = 0", "SELECT count(*) FROM generate_series(1, 7)");
        await().until(() -> dev.api()
                .get(tenant.path("app") + "/logs")
                .body()
                .toString()
                .contains("Function Scan on generate_series"));
        assertEquals("0", tenant.query("app", "SHOW auto_explain.log_parameter_max_length"));

        try (Connection replica =
                DriverManager.getConnection(dev.jdbcUrl("app.read"), tenant.user(), tenant.password())) {
            assertEquals("t", FirstColumn.text(replica, "SELECT pg_is_in_recovery()"));
            assertEquals(1, FirstColumn.number(replica, LOADED));
        }

        tenant.put(
                "masked",
                "{\"from\": {\"database\": \"app\", \"prepare\": \"CREATE TABLE seen AS %s\"}}".formatted(LOADED));
        assertEquals("1,1", tenant.query("masked", "TABLE seen UNION ALL " + LOADED));

        choose("[]");
        await().untilAsserted(() -> assertEquals("0", tenant.query("app", LOADED)));
    }

    @Test
    void aMissingLibraryIsNamed_andCanBeTakenOff() throws Exception {
        String missing = "the library pgaudit is not installed";
        choose("[\"pgaudit\"]");
        String refusal =
                assertThrows(SQLException.class, () -> tenant.connect("app")).toString();
        assertTrue(refusal.contains("last_error"), refusal);
        await().until(() -> field("last_error").contains(missing));
        choose("[]");
        await().ignoreExceptions().untilAsserted(() -> assertEquals("0", tenant.query("app", LOADED)));

        choose("[\"pgaudit\"]");
        await().until(() -> field("scale_state").equals("FAILED"));
        assertTrue(field("scale_failure_reason").contains(missing), () -> field("scale_failure_reason"));
        assertEquals("0", tenant.query("app", LOADED), "the old writer still serves");
        choose("[\"auto_explain\"]");
        await().untilAsserted(() -> assertEquals("1", tenant.query("app", LOADED)));
    }

    @Test
    void onlyTheOperatorsLibrariesCanBeChosen() {
        assertRefused("PATCH", "app", "[\"passwordcheck\"]", "which has: auto_explain, pg_hint_plan, pgaudit");
        assertRefused("PUT", "new", "\"timescaledb\"", "spg99.compute.preload-libraries");
        assertRefused("PATCH", "app", "\"pg_partman_bgw\"", "with pg_cron");
        assertRefused("PATCH", "app", "[\"../auto_explain\"]", "without paths");
        assertRefused("PATCH", "app", "\"\"", "must be none, or");
    }

    private void assertRefused(String method, String database, String libraries, String reason) {
        ApiClient.Answer answer =
                dev.api().call(method, tenant.path(database), "{\"preload_libraries\": %s}".formatted(libraries));
        assertEquals(400, answer.status(), answer::toString);
        assertTrue(answer.body().toString().contains(reason), answer::toString);
    }
}
