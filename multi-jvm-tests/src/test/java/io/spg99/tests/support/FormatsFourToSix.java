package io.spg99.tests.support;

import static io.spg99.tests.support.UpgradeSteps.awaitSealed;
import static io.spg99.tests.support.UpgradeSteps.execute;
import static io.spg99.tests.support.UpgradeSteps.send;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.storage.IntegrityIT;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.Callable;
import org.awaitility.Awaitility;

/**
 * An earlier release stores what formats 4 to 6 have added, and both programs then use it. Each of them also
 * branches and restores a database that the other one's PostgreSQL has written.
 */
public record FormatsFourToSix(ObjectNode notes) implements UpgradeSteps {

    private static final String SHOP = DATABASES + "shop";

    @Override
    public void beforeUpgrade(DevProcess old) throws Exception {
        // Format 6 has limits and the audit log.
        send(old, "PUT", SHOP, "{'max_storage_bytes':1000000000}");
        execute(old, "shop", "CREATE TABLE item AS SELECT 1 AS price");
        // Format 5 has restore points, prepared branches and branch keys.
        send(old, "POST", SHOP + "/restore-points", "{'name':'first'}");
        send(old, "PUT", DATABASES + "masked", "{'from':{'database':'shop','prepare':'UPDATE item SET price = 0'}}");
        awaitSealed(old, "masked");
        JsonNode key = send(old, "POST", "/v2/keys", "{'name':'ci','tenant':'demo','database':'shop'}");
        notes.set("branch_key", key.required("secret"));
        // Format 4 has the logins of a sealed branch, and the reports of verifications.
        notes.set("report", IntegrityIT.run(old.api(), DATABASES + "masked", "verify"));
        notes.set("audit_entry", old.api().get("/v2/audit").body().requiredAt("/items/0"));
        execute(old, "shop", "UPDATE item SET price = 2");
    }

    @Override
    public void afterUpgrade(DevProcess dev) throws Exception {
        deleteAndPurge(dev);
        assertEquals(PostgresBinaries.bundledVersion(), execute(dev, "shop", "SHOW server_version"));
        use(dev, "upgraded");
        for (String database : List.of("shop", "upgraded")) {
            assertEquals("on", execute(dev, database, "SHOW spg99.durable_unlogged_tables"), database);
            assertEquals("t", execute(dev, database, "SELECT rolcreatedb FROM pg_roles WHERE rolname = user"));
        }
    }

    @Override
    public void afterGoingBack(DevProcess old) throws Exception {
        assertEquals("2", price(old, "upgraded"));
        use(old, "returned");
    }

    private static void deleteAndPurge(DevProcess dev) {
        String path = "/v2/tenants/demo/dbs/mistake";
        Callable<JsonNode> counted =
                () -> dev.api().get("/v2/safekeeper-groups").body().at("/items/0/databases");
        JsonNode before = Awaitility.await().atMost(WaitLimits.HANG).until(counted, JsonNode::isInt);
        assertEquals(201, dev.api().call("PUT", path, "{}").status());
        assertTrue(dev.api().delete(path).body().path("purge_at").isTextual());
        assertEquals(202, dev.api().delete(path + "?purge=true").status());
        Awaitility.await("the purge").atMost(WaitLimits.HANG).until(counted, before::equals);
    }

    private void use(DevProcess dev, String branch) throws Exception {
        assertEquals(
                notes.required("report"),
                dev.api().get(DATABASES + "masked/integrity").body());
        assertEquals("0", price(dev, "masked"));
        assertEquals(
                1_000_000_000,
                dev.api().get(SHOP).body().path("max_storage_bytes").asLong());
        assertTrue(dev.api()
                .get("/v2/audit?limit=500")
                .body()
                .path("items")
                .valueStream()
                .anyMatch(notes.required("audit_entry")::equals));

        ApiClient ci =
                new ApiClient(dev.get("api_url"), notes.required("branch_key").asText());
        assertEquals(404, ci.get(DATABASES + "stopped").status());
        ApiClient.Answer made = ci.call("PUT", DATABASES + branch, "{\"from\":{\"database\":\"shop\"}}");
        assertEquals(201, made.status(), made::toString);
        awaitSealed(dev, branch);
        assertEquals("2", price(dev, branch));

        send(dev, "POST", SHOP + "/restore", "{'at':'first'}");
        awaitSealed(dev, "shop");
        assertEquals("1", price(dev, "shop"));
        execute(dev, "shop", "UPDATE item SET price = 2");
    }

    private static String price(DevProcess dev, String database) throws SQLException {
        return execute(dev, database, "SELECT price FROM item");
    }
}
