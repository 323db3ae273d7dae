package io.spg99.tests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.client.ApiClient;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.ledger.Ledger;
import java.io.UncheckedIOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;

/** The {@code bootstrap} key is revoked, and then all machines lose power. The first seed comes back last. */
final class PowerFailure {

    private static final String ADMIN = """
            {"name": "admin", "scope": "global",
             "permissions": ["can_create_tenant", "can_create_db", "can_scale", "can_delete"]}""";

    private final ThreeMachines cluster;
    private final String bootstrap;

    PowerFailure(ThreeMachines cluster) {
        this.cluster = cluster;
        this.bootstrap = cluster.key();
    }

    void survive() throws Exception {
        revokeBootstrap();
        try (Ledger ledger = cluster.startLedger("powerless", 2)) {
            cluster.killAll();
            ledger.stop();

            startAndTryBootstrap(List.of(2, 3));
            ledger.verify();
            wakeAllDatabases();
            startAndTryBootstrap(List.of(1));
            Awaitility.await()
                    .atMost(WaitLimits.HANG)
                    .untilAsserted(() -> assertEquals(
                            List.of("up", "up", "up"),
                            cluster.api(1).get("/v2/nodes").body().findValuesAsText("state")));
        }
    }

    private void revokeBootstrap() {
        ApiClient first = cluster.api(1);
        String id = first.get("/v2/keys/current").body().path("id").asText();
        cluster.useKey(first.post("/v2/keys", ADMIN).body().path("secret").asText());
        assertEquals(200, cluster.api(2).delete("/v2/keys/" + id).status());
    }

    /** The key must not work at any moment of a start. */
    private void startAndTryBootstrap(List<Integer> machines) throws Exception {
        for (int machine : machines) {
            cluster.start(machine);
        }
        for (int machine : machines) {
            ApiClient revoked = cluster.api(machine, bootstrap);
            Awaitility.await(ThreeMachines.name(machine) + " is ready")
                    .atMost(WaitLimits.HANG)
                    .pollInterval(Duration.ofMillis(500))
                    .ignoreExceptionsInstanceOf(UncheckedIOException.class)
                    .until(() -> {
                        int status = revoked.get("/v2/nodes").status();
                        assertTrue(status == 401 || status == 503, "the revoked key got " + status);
                        return cluster.isReady(machine);
                    });
            assertEquals(401, revoked.get("/v2/nodes").status());
            assertEquals(200, cluster.api(machine).get("/v2/nodes").status());
        }
    }

    /** With db1 away, each wake needs the Safekeeper of db3, which an earlier step has replaced. */
    private void wakeAllDatabases() throws SQLException {
        for (JsonNode database :
                cluster.api(2).get("/v2/tenants/acme/dbs").body().required("items")) {
            String name = database.path("name").asText();
            try (Connection connection = DriverManager.getConnection(
                            cluster.jdbcUrl(name, 3),
                            cluster.dsn().json().path("user").asText(),
                            cluster.dsn().json().path("password").asText());
                    Statement statement = connection.createStatement()) {
                statement.execute("CREATE TABLE after_power_failure ()");
            }
            cluster.api(2).stop(ThreeMachines.TENANT, name);
        }
    }
}
