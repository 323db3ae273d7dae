package io.spg99.control.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.catalog.secret.Secrets;
import io.spg99.control.cluster.Health;
import io.spg99.control.group.GroupWatch;
import io.spg99.control.wiring.ControlApi;
import io.spg99.control.wiring.TestApi;
import io.spg99.control.wiring.TestServices;
import io.spg99.postgres.wal.SafekeeperGroup;
import java.security.SecureRandom;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Where new databases go, and who may change that. Moves and drains run in {@code GroupsIT}. */
class GroupsTest {

    private static final String ROOT = new Secrets(new SecureRandom()).apiKey();
    private static final String GROUPS = "/v2/safekeeper-groups";

    private final Map<SafekeeperGroup, GroupWatch.Seen> seen = new ConcurrentHashMap<>();
    private final ControlApi services = TestServices.with(ROOT, new TwoGroups());
    private final TestApi api = TestApi.serve(services, ROOT);
    private int databases;

    private final class TwoGroups implements Health, GroupWatch {

        @Override
        public SortedMap<String, RoleHealth> roles() {
            return new TreeMap<>();
        }

        @Override
        public GroupWatch groups() {
            return this;
        }

        @Override
        public Set<SafekeeperGroup> reporting() {
            return seen.keySet();
        }

        @Override
        public Seen see(SafekeeperGroup group) {
            return seen.getOrDefault(group, GroupWatch.NONE.see(group));
        }
    }

    @BeforeEach
    void start() {
        report(1, 3, 1000, 9);
        report(2, 3, 500, 1);
        api.post("/v2/tenants", "{\"name\":\"acme\"}");
    }

    @AfterEach
    void stop() {
        api.close();
        services.catalog().close();
    }

    private void report(int group, int reachable, long freeBytes, int timelines) {
        seen.put(
                new SafekeeperGroup(group),
                new GroupWatch.Seen(reachable, Optional.of(freeBytes), timelines, freeBytes == 0));
    }

    private TestApi.Answer create(TestApi caller, String fields) {
        return caller.post("/v2/tenants/acme/dbs", "{\"name\":\"db%d\"%s}".formatted(++databases, fields));
    }

    private int groupOfNext(String fields) {
        TestApi.Answer made = create(api, fields);
        assertEquals(201, made.status(), made.body());
        return made.json().path("safekeeper_group").asInt();
    }

    @Test
    void aNewDatabaseGoesToTheHealthyGroupWithMostRoom() {
        assertEquals(2, groupOfNext(""));
        assertEquals(2, groupOfNext(",\"from\":{\"database\":\"db1\"}"));
        assertEquals(1, groupOfNext(",\"safekeeper_group\":\"1\""));
        report(2, 2, 500, 1);
        assertEquals(1, groupOfNext(""));
        report(1, 3, 0, 9);
        assertEquals(2, groupOfNext(""));
        report(1, 1, 1000, 9);
        assertEquals(2, groupOfNext(""));
        assertEquals(409, create(api, ",\"safekeeper_group\":1").status());

        assertEquals(
                "{\"group\":2,\"state\":\"active\",\"reachable\":2,\"databases\":4,\"free_bytes\":500,\"last_error\":null}",
                api.get(GROUPS).json().at("/items/1").toString());
        seen.remove(new SafekeeperGroup(2));
        assertEquals(4, api.get(GROUPS).json().at("/items/1/databases").asInt(), "a silent group is still listed");
    }

    @Test
    void aChangeAnswersWithTheGroupAsTheListShowsIt() {
        groupOfNext(",\"safekeeper_group\":1");
        groupOfNext(",\"safekeeper_group\":2");
        seen.remove(new SafekeeperGroup(2));

        TestApi.Answer drained = api.post(GROUPS + "/2/drain", "");

        assertEquals("draining", drained.text("state"));
        assertEquals(api.get(GROUPS).json().at("/items/1"), ((ObjectNode) drained.json()).without("operation_id"));
        String record = "/v2/operations/" + drained.text("operation_id");
        assertEquals("databases left: 1", api.get(record).text("progress"));
        api.post(GROUPS + "/2/undrain", "");
        assertEquals("cancelled", api.get(record).text("state"));
        assertEquals(404, api.post(GROUPS + "/3/drain", "").status());
    }

    @Test
    void onlyOperatorsChooseAndChangeGroups() {
        TestApi tenant = api.with(api.post(
                        "/v2/keys",
                        "{\"name\":\"t\",\"scope\":\"tenant\",\"tenant\":\"acme\",\"permissions\":[\"can_create_db\",\"can_scale\"]}")
                .text("secret"));
        TestApi account = api.with(
                api.post("/v2/keys", "{\"name\":\"a\",\"scope\":\"account\"}").text("secret"));

        assertEquals(201, create(tenant, "").status());
        assertEquals(403, create(tenant, ",\"safekeeper_group\":1").status());
        assertEquals(
                403,
                tenant.post("/v2/tenants/acme/dbs/db1/move", "{\"safekeeper_group\":1}")
                        .status());
        assertEquals(403, tenant.get(GROUPS).status());
        assertEquals(200, account.get(GROUPS).status());
        assertEquals(403, account.post(GROUPS + "/2/drain", "").status());
        assertEquals(404, api.post(GROUPS + "/two/drain", "").status());
        assertEquals(409, api.post(GROUPS + "/1/recover?force=true", "").status());
        assertEquals(
                "recovering", api.post(GROUPS + "/2/recover?force=true", "").text("state"));
    }
}
