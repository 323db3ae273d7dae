package io.spg99.client.apply;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.client.FakeApiServer;
import io.spg99.client.FakeApiServer.Outcome;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.testrules.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The states that are hard to reach on a real platform, which {@code InventoryIT} has. */
class InventoryTest {

    private static final String FUTURE = "2099-01-01T00:00:00Z";
    private static final String PAST = "2020-01-01T00:00:00Z";

    private FakeApiServer platform;

    @BeforeEach
    void start() throws IOException {
        platform = new FakeApiServer();
        list("/v2/providers", "{'name': 'company', 'key_lifetime': '8h'}");
        list("/v2/grants", "");
    }

    @AfterEach
    void stop() {
        platform.close();
    }

    private void list(String path, String items) {
        platform.answers.put(
                path, FakeApiServer.good(200, Json.parse(("{'items': [" + items + "]}").replace('\'', '"'))));
    }

    private Json add(String name) {
        platform.add("acme", name);
        return platform.find("acme", name).orElseThrow();
    }

    private Json branch(String name, String parent) {
        return add(name).with("parent", parent).with("parent_id", "id-" + parent);
    }

    private Outcome inventory(String... words) {
        Outcome printed = platform.run(words);
        assertEquals(0, printed.exitCode(), printed::toString);
        Outcome plan = FakeApiServer.run(
                Map.of("SPG99_URL", platform.url(), "SPG99_TOKEN", FakeApiServer.KEY),
                Path.of(""),
                printed.out(),
                "apply -f - --prune --dry-run --exit-code".split(" "));
        assertEquals(0, plan.exitCode(), () -> printed.out() + plan);
        return printed;
    }

    @Test
    void theFileLeavesOutWhatIsTemporaryAndNamesWhatItCannotState() {
        add("shop").with("max_storage_bytes", 1L << 30).with("shared_roles", false);
        add("template1");
        add("trial").with("expires_at", FUTURE);
        add("expired").with("expires_at", PAST);
        add("kept").with("expires_at", PAST).with("protected", true);
        add("going").with("state", "deleting");
        add("stuck").with("size", "L3").with("scale_state", "FAILED").with("current_profile", "L1");
        branch("no", "shop").with("max_storage_bytes", Json.NULL).with("jobs", true);
        branch("copy", "shop").with("max_storage_bytes", 1L << 30).with("shared_roles", true);
        branch("plain", "template1").with("shared_roles", true);
        branch("preview", "shop").with("expires_at", FUTURE);
        branch("masked", "shop").with("prepared", Json.object());
        branch("orphan", "shop").with("parent_id", "id-of-a-deleted-shop").with("jobs", false);

        Outcome printed = inventory("inventory");

        assertEquals("""
                tenants:
                  acme:
                    databases:
                      copy: {from: shop}
                      kept: {protected: true}
                      "no": {from: shop, max_storage_bytes: none, jobs: true}
                      orphan: {jobs: false}
                      plain: {shared_roles: true}
                      shop: {max_storage_bytes: 1GiB}
                      stuck: {}
                      template1: {}
                      trial: {expires_at: "2099-01-01T00:00:00Z"}
                grants: {}
                """, printed.out());
        for (String name : List.of("copy", "kept", "orphan", "stuck", "masked")) {
            assertTrue(printed.err().contains(": acme/" + name), printed::err);
        }
    }

    @Test
    void theFileDoesNotTurnOffTheJobsThatAnImportHasOnlyPaused() {
        add("shop").with("jobs", false).with("import", Json.object().with("status", "following"));

        Outcome printed = inventory("inventory");

        assertTrue(printed.out().contains("shop: {}"), printed::out);
        assertTrue(printed.err().contains("jobs of these databases: acme/shop"), printed::err);
    }

    @Test
    void theFileOfSomeTenantsPrunesNothingOfTheOthers() {
        add("shop");
        platform.add("demo", "app");
        String grant = "{'name': '%s', 'provider': 'company', 'claims': {'groups': 'no'}, 'scope': '%s', 'tenant': %s,"
                + " 'permissions': [], 'sql': 'none', 'lasting': false, 'key_lifetime': '8h'}";
        list(
                "/v2/grants",
                String.join(
                        ",",
                        grant.formatted("ours", "tenant", "'acme'"),
                        grant.formatted("theirs", "tenant", "'demo'"),
                        grant.formatted("all", "account", "null")));

        assertEquals("""
                partial: true
                tenants:
                  acme:
                    databases:
                      shop: {}
                grants:
                  ours: {provider: company, claims: {groups: "no"}, tenant: acme}
                """, inventory("inventory", "acme").out());
        assertTrue(Json.parse(inventory("inventory", "--json").out())
                .at("grants.all")
                .isObject());
        assertEquals(
                Failure.FAILED,
                platform.run("inventory", "--tenant", "acme,acne").exitCode());
        assertEquals(Failure.FAILED, platform.run("inventory", "").exitCode());

        platform.key("account");
        assertFalse(inventory("inventory").out().contains("grants"));
        platform.key("tenant");
        assertTrue(inventory("inventory").out().startsWith("partial: true\n"));
        platform.key("branches");
        assertEquals(Failure.NOT_ALLOWED, platform.run("inventory").exitCode());
    }

    @Test
    void anySizesAndLimitsArePrintedSoThatApplyChangesNothing() {
        Random random = Seed.random();
        for (int i = 0; i < 400; i++) {
            int size = random.nextInt(1, 6);
            int least = random.nextInt(1, 6);
            int most = random.nextInt(least, 6);
            boolean autoscale = random.nextBoolean();
            boolean hasLeast = random.nextBoolean();
            boolean hasMost = random.nextBoolean();
            int highest = hasMost ? most : autoscale ? 5 : Math.max(size, hasLeast ? least : 1);
            (i > 0 && random.nextBoolean() ? branch("d" + i, "d" + random.nextInt(i)) : add("d" + i))
                    .with("size", "L" + size)
                    .with("target_profile", "L" + (autoscale ? random.nextInt(1, 6) : size))
                    .with("autoscale", autoscale)
                    .with("min_profile", "L" + (hasLeast ? least : Math.min(size, highest)))
                    .with("min_profile_chosen", hasLeast)
                    .with("max_profile", "L" + highest)
                    .with("max_profile_chosen", hasMost)
                    .with("max_wal_rate", random.nextBoolean() ? Json.NULL : Json.of(random.nextLong(10, 5000) << 10));
        }
        inventory("inventory");
    }
}
