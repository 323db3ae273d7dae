package io.spg99.tests.sql;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.testrules.Slow;
import io.spg99.tests.support.SharedDev;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The sessions and statements of the platform never look like those of a user. */
@Slow.Sql
@ExtendWith(SharedDev.class)
class PlatformSessionsIT {

    private static final String INSTALL = "CREATE EXTENSION pg_cron";

    private DevProcess dev;
    private ApiClient api;
    private String name;
    private String path;

    @BeforeEach
    void create(DevProcess shared) {
        dev = shared;
        api = dev.api();
        name = "own_" + System.nanoTime();
        path = "/v2/tenants/demo/dbs/" + name;
        assertEquals(
                201,
                api.post("/v2/tenants/demo/dbs", "{\"name\":\"" + name + "\"}").status());
    }

    @AfterEach
    void delete() {
        api.delete(path + "?force=true&purge=true");
    }

    private Connection connect(String application) throws SQLException {
        return DriverManager.getConnection(
                dev.jdbcUrl(name) + "&assumeMinServerVersion=17&ApplicationName=" + application,
                dev.user(),
                dev.password());
    }

    private List<String> statements(String query) {
        return api.get(path + "/queries?limit=500" + query).body().path("items").findValuesAsText("query");
    }

    @Test
    void afterAListOfJobsAndADiff_onlyTheUsersStatementsAndClientsAreShownAsSuch() throws SQLException {
        String sameAsPlatforms = "SET row_security = on";
        try (Connection connection = connect("shop");
                Statement statement = connection.createStatement()) {
            statement.execute(INSTALL);
            assertEquals(200, api.get(path + "/jobs").status());
            String asConsole = "{\"queries\":[{\"query\":\"/* spg99 */ SELECT 1\"}],\"read_only\":true}";
            assertEquals(200, api.post(path + "/sql", asConsole).status());
            ApiClient.Answer diff = api.get(path + "/diff?against=" + dev.get("database"));
            assertEquals(200, diff.status(), diff::toString);
            statement.execute(sameAsPlatforms);
        }
        await().untilAsserted(() -> assertEquals(Set.of(INSTALL, sameAsPlatforms), Set.copyOf(statements(""))));
        assertTrue(statements("&platform=true").contains("SET session_replication_role = replica"));

        JsonNode causes = api.get(path).body().path("awake_because");
        assertEquals(
                Set.of("shop", "spg99_http", "SPG99 platform: list of jobs", "SPG99 platform: schema diff"),
                Set.copyOf(causes.findValuesAsText("application_name")));
        for (JsonNode cause : causes) {
            boolean ofUser = Set.of("shop", "spg99_http")
                    .contains(cause.path("application_name").asText());
            assertEquals(!ofUser, cause.path("platform").asBoolean(), cause::toString);
            assertEquals(ofUser, cause.path("message").asText().startsWith("a client"), cause::toString);
        }
    }

    @Test
    void aWaitingSessionOfThePlatformIsMarkedEverywhere_andAClientCannotTakeItsPlace() throws SQLException {
        try (Connection connection = connect("SPG99%20platform:%20schema%20diff");
                Statement statement = connection.createStatement()) {
            statement.execute(INSTALL);
            JsonNode impostor = api.get(path + "/clients").body().at("/items/0");
            assertFalse(impostor.path("platform").asBoolean(true), impostor::toString);

            statement.execute("SET application_name = shop");
            connection.setAutoCommit(false);
            statement.execute("LOCK cron.job");
            CompletableFuture<?> listing = CompletableFuture.runAsync(() -> api.get(path + "/jobs"));
            await().untilAsserted(() -> {
                assertTrue(api.get(path + "/clients")
                        .body()
                        .findValuesAsText("platform")
                        .contains("true"));
                assertTrue(api.get(path + "/queries")
                        .body()
                        .findValuesAsText("platform")
                        .contains("true"));
            });
            listing.join();
        }
        await().untilAsserted(() -> {
            String log = api.get(path + "/logs").body().toString();
            assertTrue(log.contains("STATEMENT: /* SPG99 platform: list of jobs */"), log);
        });
    }

    @Test
    void aLateCancellationOfAStatementDoesNotEndItsTransaction() throws SQLException {
        try (Connection holder = connect("holder");
                Statement holding = holder.createStatement();
                Connection waiter = connect("waiter");
                Statement waiting = waiter.createStatement()) {
            holder.setAutoCommit(false);
            holding.execute("SELECT pg_advisory_xact_lock(1)");
            waiter.setAutoCommit(false);
            CompletableFuture<?> locked = CompletableFuture.runAsync(() -> {
                try {
                    waiting.execute("SELECT pg_advisory_xact_lock(1)");
                } catch (SQLException e) {
                    throw new IllegalStateException(e);
                }
            });
            JsonNode seen = await().until(
                            () -> api.get(path + "/queries").body().at("/running/1"),
                            query -> !query.path("blocked_by").isEmpty());
            holder.commit();
            locked.join();

            assertEquals(
                    404,
                    api.post(path + "/queries/" + seen.path("id").asText() + "/cancel", "")
                            .status());
            waiter.commit();
        }
    }
}
