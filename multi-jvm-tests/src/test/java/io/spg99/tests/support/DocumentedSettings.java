package io.spg99.tests.support;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.util.List;
import org.awaitility.Awaitility;

/** Each setting of a tenant and of a database that the manual of 0.6.0 shows gets a value other than its default. */
public final class DocumentedSettings implements UpgradeSteps {

    private static final String TENANT = "/v2/tenants/tuned";
    private static final String DATABASE = TENANT + "/dbs/full";

    private static final String OF_TENANT = """
            {"locale": "sv-SE"}""";

    private static final String OF_DATABASE = """
            {"size": "L3", "idle_timeout": "1h30m", "min_profile": "L2", "max_profile": "L4", "autoscale": true,
             "pool_mode": "session", "role_pool_mode": "session", "allowed_addresses": ["127.0.0.1", "10.0.0.0/8"],
             "logical_replication": true, "replicas": 2, "standby": true,
             "max_storage_bytes": 10000000000, "max_wal_rate": 20000000,
             "history_retention": "7d", "point_schedule": "daily=7,monthly=12", "expires_at": "2099-01-01T00:00:00Z",
             "sql_managed": true, "shared_roles": true, "jobs": false, "protected": true,
             "locale": "de-DE", "lc_ctype": "C", "preload_libraries": ["auto_explain"]}""";

    @Override
    public void beforeUpgrade(DevProcess old) throws IOException {
        set(old.api());
    }

    @Override
    public void afterUpgrade(DevProcess dev) throws IOException {
        assertUnchangedAndRemove(List.of(dev.api()));
    }

    public static void set(ApiClient old) throws IOException {
        send(old, "PUT", TENANT, "{}");
        assertHas(parse(OF_TENANT), send(old, "PATCH", TENANT, OF_TENANT));
        assertHas(parse(OF_DATABASE), send(old, "PUT", DATABASE, OF_DATABASE));
    }

    /** A change makes this build store all settings again, from what the database's actor has read in its journal. */
    public static void assertUnchangedAndRemove(List<ApiClient> nodes) throws IOException {
        for (ApiClient api : nodes) {
            assertHas(parse(OF_TENANT), send(api, "GET", TENANT, ""));
            assertHas(parse(OF_DATABASE), send(api, "GET", DATABASE, ""));
        }
        ApiClient api = nodes.getFirst();
        assertHas(parse(OF_DATABASE).put("protected", false), send(api, "PATCH", DATABASE, "{\"protected\": false}"));
        send(api, "DELETE", DATABASE + "?force=true&purge=true", "");
        Awaitility.await("the tenant's deletion")
                .atMost(WaitLimits.HANG)
                .until(() -> api.delete(TENANT).status() / 100 == 2);
    }

    private static void assertHas(ObjectNode expected, JsonNode view) {
        expected.forEachEntry((field, value) -> assertEquals(value, view.get(field), field));
    }

    private static ObjectNode parse(String json) throws IOException {
        return new ObjectMapper().readValue(json, ObjectNode.class);
    }

    /** A cluster answers 503 while its system database moves to another node. */
    private static JsonNode send(ApiClient api, String method, String path, String body) {
        ApiClient.Answer answer = Awaitility.await(method + " " + path)
                .atMost(WaitLimits.HANG)
                .until(() -> api.call(method, path, body), last -> last.status() != 503);
        assertEquals(2, answer.status() / 100, answer::toString);
        return answer.body();
    }
}
