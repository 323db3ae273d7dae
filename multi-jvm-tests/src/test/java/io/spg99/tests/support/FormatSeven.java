package io.spg99.tests.support;

import static io.spg99.tests.support.UpgradeSteps.execute;
import static io.spg99.tests.support.UpgradeSteps.send;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.testrules.WaitLimits;
import java.sql.SQLException;
import org.awaitility.Awaitility;

/** An earlier release stores what format 7 has added. Each program brings back a database that the other has deleted. */
public final class FormatSeven implements UpgradeSteps {

    @Override
    public void beforeUpgrade(DevProcess old) throws Exception {
        send(old, "PUT", DATABASES + "sorted", "{'locale':'en-US','protected':true,'role_pool_mode':'session'}");
        execute(old, "sorted", "CREATE TABLE word AS VALUES ('B'), ('a'), ('c'); CREATE INDEX ON word (column1)");
        execute(old, "app", "CREATE DATABASE made");
        execute(old, "app", "ALTER DATABASE made RENAME TO renamed");
        execute(old, "renamed", "CREATE TABLE kept AS SELECT 7");
        delete(old);
    }

    @Override
    public void afterUpgrade(DevProcess dev) throws Exception {
        use(dev);
        delete(dev);
    }

    @Override
    public void afterGoingBack(DevProcess old) throws Exception {
        use(old);
    }

    private static void delete(DevProcess dev) {
        JsonNode deleted = send(dev, "DELETE", DATABASES + "renamed?force=true", "{}");
        assertTrue(deleted.path("purge_at").isTextual(), deleted::toString);
        Awaitility.await("the deletion")
                .atMost(WaitLimits.HANG)
                .until(() -> dev.api().get(DATABASES + "renamed").status() == 404);
    }

    private static void use(DevProcess dev) throws SQLException {
        assertEquals("aBc", execute(dev, "sorted", "SELECT string_agg(column1, '' ORDER BY column1) FROM word"));
        assertEquals(
                "session",
                dev.api()
                        .get(DATABASES + "sorted")
                        .body()
                        .path("role_pool_mode")
                        .asText());
        ApiClient.Answer refused = dev.api().delete(DATABASES + "sorted?force=true");
        assertTrue(refused.status() == 409 && refused.toString().contains("protected"), refused::toString);

        JsonNode undeleted = send(dev, "POST", DATABASES + "renamed/undelete", "{}");
        assertTrue(undeleted.path("sql_managed").asBoolean(), undeleted::toString);
        assertEquals("7", execute(dev, "renamed", "TABLE kept"));
    }
}
