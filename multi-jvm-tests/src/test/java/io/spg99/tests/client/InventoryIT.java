package io.spg99.tests.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpServer;
import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.settings.DatabaseSetting;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.testrules.Waits;
import io.spg99.tests.support.Cli;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** The file that {@code spg99 inventory} prints changes nothing on its platform, and sets up an empty one alike. */
@Slow.Client
class InventoryIT {

    private static final String DBS = "/v2/tenants/shop/dbs/";

    /** The requests of the set-up, which uses no file. Many values are a default somewhere, but not where they stand. */
    private static final String SET_UP = """
            POST /v2/tenants {'name': 'shop', 'locale': 'en-US'}
            POST /v2/tenants {'name': 'null'}
            PUT DBS/base {'pool_mode': 'session', 'max_storage_bytes': '3GiB', 'allowed_addresses': ['127.0.0.0/8', '::1'], 'labels': {'role': 'template'}}
            PUT DBS/no {'locale': 'C.UTF-8', 'idle_timeout': '5m', 'point_schedule': 'none', 'history_retention': '0', 'jobs': false, 'shared_roles': true}
            PUT DBS/scaled {'autoscale': true, 'size': 'L2', 'max_profile': 'L3', 'max_storage_bytes': 'none', 'expires_at': '30d'}
            PUT DBS/ada {'from': {'database': 'base'}, 'labels': {'plan': 'no', 'seats': '1e3', 'null': '010'}}
            PUT DBS/bob {'from': {'database': 'base'}, 'pool_mode': 'transaction', 'allowed_addresses': [], 'jobs': true, 'outgoing_connections': true, 'point_schedule': 'daily=2', 'min_profile': 'L1'}
            PUT DBS/preview {'from': {'database': 'base'}, 'expires_at': '1d'}
            PUT /v2/grants/on {'provider': 'ci', 'claims': {'repository_id': '1e3', 'ref': 'ветка: #1\\u00a0😀'}, 'scope': 'branches', 'tenant': 'shop', 'database': 'base', 'sql': 'owner'}
            PUT /v2/grants/admin {'provider': 'ci', 'claims': {'repository': 'null'}, 'scope': 'account', 'permissions': ['can_scale', 'can_create_db'], 'sql': 'owner', 'lasting': true, 'key_lifetime': '90m'}
            """;

    @Test
    void thePrintedFileChangesNothingAndSetsUpAnEmptyPlatformAlike() throws Exception {
        Path directory = DevProcess.temporaryDirectory();
        // A grant needs a provider, but nobody signs in here.
        HttpServer issuer = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        issuer.start();
        try (DevProcess dev = DevProcess.start(
                directory.resolve("data"),
                "-Dspg99.lifecycle.default-idle-timeout=7m",
                "-Dspg99.lifecycle.default-point-schedule=daily=2",
                "-Dspg99.lifecycle.default-max-storage-bytes=10GB",
                "-Dspg99.sign-in.providers.ci.issuer=http://127.0.0.1:"
                        + issuer.getAddress().getPort(),
                "-Dspg99.sign-in.providers.ci.audience=db")) {
            ApiClient api = dev.api();
            Cli cli = new Cli(dev);
            cli.run("tenant", "delete", dev.get("tenant"), "--cascade", "--purge", "--yes")
                    .good();
            awaitNoTenant(api);
            SET_UP.lines().forEach(line -> send(api, line));
            for (String branch : List.of("ada", "preview")) {
                api.awaitDatabase(
                        "shop",
                        branch,
                        WaitLimits.HANG,
                        found -> found.path("state").asText().equals("stopped"));
            }
            Map<String, JsonNode> before = settings(api);
            Map<String, JsonNode> generations = generations(api);

            String printed = cli.run("inventory").good().out();
            String file = Files.writeString(directory.resolve("platform.yaml"), printed)
                    .toString();

            assertTrue(
                    printed.contains(
                            "\n      ada: {from: base, labels: {\"null\": \"010\", plan: \"no\", seats: \"1e3\"}}\n"),
                    printed);
            assertFalse(printed.contains("preview"), printed);
            cli.run("apply", "-f", file, "--prune", "--prune-branches-of", "shop/base", "--dry-run", "--exit-code")
                    .good();
            assertEquals(generations, generations(api), "nothing has woken");

            api.delete("/v2/grants/admin");
            List.of("shop", "null").forEach(tenant -> api.delete("/v2/tenants/" + tenant + "?cascade=true&purge=true"));
            awaitNoTenant(api);
            cli.run("apply", "-f", file).good();

            before.remove("shop/preview");
            assertEquals(before, settings(api), printed);
            assertEquals(printed, cli.run("inventory").good().out());

            Files.writeString(Path.of(file), printed.replaceAll(" +bob: .*\n", ""));
            cli.run("apply", "-f", file, "--prune-branches-of", "shop/base", "--yes")
                    .good();
            assertEquals(
                    List.of("bob"),
                    api.get("/v2/tenants/shop/dbs?deleted=true").body().findValuesAsText("name"));
        } finally {
            issuer.stop(0);
            FileTree.delete(directory);
        }
    }

    private static void send(ApiClient api, String line) {
        String[] parts = line.split(" ", 3);
        ApiClient.Answer answer = api.call(parts[0], parts[1].replace("DBS/", DBS), parts[2].replace('\'', '"'));
        assertEquals(201, answer.status(), line + answer.body());
    }

    private static void awaitNoTenant(ApiClient api) {
        Waits.await(
                "the deletion of all tenants",
                () -> api.get("/v2/tenants").body().path("items").isEmpty());
    }

    private static Map<String, JsonNode> databases(ApiClient api, List<String> fields) {
        Map<String, JsonNode> found = new TreeMap<>();
        for (JsonNode item : api.get("/v2/dbs").body().path("items")) {
            found.put(
                    item.path("tenant").asText() + "/" + item.path("name").asText(),
                    ((ObjectNode) item).retain(fields));
        }
        return found;
    }

    /** Leaves out the new branch with jobs, because the scheduler wakes it to read them. */
    private static Map<String, JsonNode> generations(ApiClient api) {
        Map<String, JsonNode> found = databases(api, List.of("generation", "state"));
        found.remove("shop/bob");
        return found;
    }

    private static Map<String, JsonNode> settings(ApiClient api) {
        Map<String, JsonNode> found = databases(
                api,
                DatabaseSetting.fieldsAnd("parent", "postgres_version", "min_profile_chosen", "max_profile_chosen"));
        for (String list : List.of("tenants", "grants")) {
            for (JsonNode item : api.get("/v2/" + list).body().path("items")) {
                found.put(
                        list + " " + item.path("name").asText(),
                        ((ObjectNode) item).remove(List.of("id", "created_at", "pg_user")));
            }
        }
        return found;
    }
}
