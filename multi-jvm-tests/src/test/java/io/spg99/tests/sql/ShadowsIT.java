package io.spg99.tests.sql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.Cli;
import io.spg99.tests.support.OwnTenant;
import io.spg99.tests.support.Shadows;
import io.spg99.tests.support.SharedDev;
import io.spg99.tests.support.SourceServer;
import io.spg99.tests.support.StockBuilds;
import java.nio.file.Path;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** No statement of the platform uses one of the {@link Shadows}. ConsolePagesIT, McpIT and FollowIT have the others. */
@Slow.Sql
@Ci
@ExtendWith(SharedDev.class)
class ShadowsIT {

    private final DevProcess dev;
    private final OwnTenant tenant;

    ShadowsIT(DevProcess dev) {
        this.dev = dev;
        this.tenant = OwnTenant.create(dev);
    }

    @BeforeEach
    void plant() throws Exception {
        tenant.execute("app", Shadows.sql());
    }

    @AfterEach
    void deleteTenant() {
        tenant.close();
    }

    private static JsonNode good(ApiClient.Answer answer) {
        assertEquals(2, answer.status() / 100, answer::toString);
        return answer.body();
    }

    private String pets(String database, String table) throws Exception {
        return tenant.query(database, "SELECT nick FROM " + table + " ORDER BY 1");
    }

    @Test
    void givenShadows_whenThePlatformWorksInTheDatabase_thenOnlyTheUsersOwnSqlFindsThem() throws Exception {
        String app = tenant.path("app");
        assertTrue(tenant.refused("P0001", "app", "SELECT 1 = 1").contains("the planted int4eq"));
        String ownSql =
                dev.api().post(app + "/sql", "{\"query\": \"SELECT 1 = 1\"}").toString();
        assertTrue(ownSql.contains("the planted int4eq"), ownSql);

        good(dev.api().post(app + "/import?table=visit&create=text,date,bigint", "nick,day,n\nRex,2020-01-02,3\n"));
        assertEquals("Rex", pets("app", "visit"));

        String restore = good(dev.api().post(app + "/table-restores", "{\"table\": \"pet\", \"at\": \"now\"}"))
                .path("id")
                .asText();
        JsonNode restored = Awaitility.await("the restore")
                .atMost(WaitLimits.HANG)
                .until(
                        () -> good(dev.api().get(app + "/table-restores/" + restore)),
                        found -> !found.path("state").asText().equals("running"));
        assertEquals(2, restored.at("/result/rows").asInt(), restored::toString);

        tenant.put("masked", "{\"from\": {\"database\": \"app\", \"prepare\": \"UPDATE pet SET note = NULL\"}}");
        assertEquals("Polly,Rex", pets("masked", "pet"));
        good(dev.api().get(tenant.path("masked") + "/diff"));

        tenant.execute("postgres", "CREATE ROLE guest", "GRANT CONNECT ON DATABASE app TO guest");
        tenant.put("app", "{\"logical_replication\": true}");
        dev.api().stop(tenant.name(), "app");
        assertEquals(
                "app,masked,postgres,template0,template1",
                tenant.query("app", "SELECT datname FROM pg_database ORDER BY 1"));
    }

    @Test
    void givenShadows_whenExportedAndImported_thenNoneIsUsed(@TempDir Path directory) throws Exception {
        Cli cli = new Cli(dev);
        Map<String, String> builds = Map.of(
                "SPG99_POSTGRES_BUILDS", SourceServer.shared(StockBuilds.TESTED).builds());
        String file = directory.resolve("app.dump").toString();

        cli.run(builds, "db", "export", tenant.name() + "/app", file).good();
        cli.run(builds, "db", "import", tenant.name() + "/copy", "--from", file).good();

        assertEquals("Polly,Rex", pets("copy", "pet"));
        tenant.refused("P0001", "copy", "SELECT 1 = 1");
    }
}
