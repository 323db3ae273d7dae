package io.spg99.tests.control;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.settings.DatabaseSetting;
import io.spg99.settings.Rule.Trait;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.Exit;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** Walks every declared setting through each way to set it, reset it and keep it. */
@Slow.Control
class DatabaseSettingsIT {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String DBS = "/v2/tenants/demo/dbs";
    private static final ObjectNode RESETS = each(setting -> JSON.valueToTree("default"));
    private static final ObjectNode SAMPLES = each(setting -> JSON.valueToTree(sample(setting)));

    /** The samples that an existing database can get. */
    private static final ObjectNode CHANGES = each(setting ->
            setting.is(Trait.FIXED) ? JSON.valueToTree(setting.defaultValue()) : SAMPLES.get(setting.field()));

    /** Returns a value other than the default, as the API shows it. A setting without one does not compile. */
    private static Object sample(DatabaseSetting setting) {
        return switch (setting) {
            case SIZE -> "L3";
            case IDLE_TIMEOUT -> "1h30m";
            case MIN_PROFILE -> "L2";
            case MAX_PROFILE -> "L4";
            case AUTOSCALE, LOGICAL_REPLICATION, SQL_MANAGED, SHARED_ROLES, PROTECTED, STANDBY -> true;
            case JOBS, OUTGOING_CONNECTIONS -> false;
            case POOL_MODE, ROLE_POOL_MODE -> "session";
            case ALLOWED_ADDRESSES -> List.of("127.0.0.1", "10.0.0.0/8");
            case REPLICAS -> 2;
            case MAX_STORAGE_BYTES -> 10_000_000_000L;
            case MAX_WAL_RATE -> 20_000_000;
            case HISTORY_RETENTION -> "7d";
            case POINT_SCHEDULE -> "daily=7,monthly=12";
            case EXPIRES_AT -> "2099-01-01T00:00:00Z";
            case LOCALE -> "de-DE";
            case LC_CTYPE -> "C";
            case PRELOAD_LIBRARIES -> List.of("auto_explain");
            case LABELS -> Map.of("plan", "pro");
        };
    }

    @Test
    void givenEveryDeclaredSetting_whenItIsSetAndResetInEachWay_thenAllWaysAgreeAndARestartKeepsIt() throws Exception {
        Path directory = DevProcess.temporaryDirectory();
        try {
            ObjectNode defaults;
            ObjectNode inherited;
            // A reset must lead to the operator's default, which the client cannot know by itself.
            try (DevProcess dev = DevProcess.start(directory.resolve("data"), "--idle-timeout", "7m")) {
                defaults = send(dev, "PUT", "/plain", JSON.createObjectNode());
                assertEquals("7m", defaults.path("idle_timeout").asText());
                assertEquals(SAMPLES, send(dev, "POST", "", SAMPLES.deepCopy().put("name", "full")));
                assertEquals(defaults, send(dev, "PUT", "/reset", RESETS));
                for (DatabaseSetting setting : DatabaseSetting.ALL) {
                    if (setting.is(Trait.FIXED)) {
                        assertOnlyItsValueIsAccepted(dev, setting.field());
                    } else {
                        changeAndReset(dev, setting.field(), defaults);
                    }
                }
                apply(dev, CHANGES, CHANGES);
                assertNullOnlyRemoves(dev, defaults);
                apply(dev, RESETS, defaults);
                setAndReset(dev, defaults);
                assertApplyChecksTheKeyFirst(dev);

                inherited = each(setting -> (setting.is(Trait.INHERITED) ? SAMPLES : defaults).get(setting.field()))
                        .put(DatabaseSetting.JOBS.field(), false)
                        .put(DatabaseSetting.OUTGOING_CONNECTIONS.field(), false);
                assertEquals(
                        inherited, send(dev, "PUT", "/branch", JSON.readTree("{\"from\":{\"database\":\"full\"}}")));
                assertEquals(CHANGES, send(dev, "PUT", "/reset", CHANGES));
            }
            try (DevProcess dev = DevProcess.start(directory.resolve("data"))) {
                Map.of("plain", defaults, "full", SAMPLES, "reset", CHANGES, "branch", inherited)
                        .forEach((name, expected) -> assertStored(dev, name, expected));
            }
        } finally {
            FileTree.delete(directory);
        }
    }

    private static void changeAndReset(DevProcess dev, String field, ObjectNode defaults) {
        assertNotEquals(defaults.get(field), SAMPLES.get(field), field);
        assertEquals(
                SAMPLES.get(field),
                send(dev, "PATCH", "/plain", SAMPLES.deepCopy().retain(field)).get(field),
                field);
        await(field + " is in the audit log")
                .atMost(WaitLimits.HANG)
                .until(() -> dev.api()
                        .get("/v2/audit")
                        .body()
                        .findValuesAsText("setting")
                        .contains(field));
        assertEquals(defaults, send(dev, "PATCH", "/plain", RESETS.deepCopy().retain(field)), field);
    }

    private static void assertOnlyItsValueIsAccepted(DevProcess dev, String field) throws Exception {
        ObjectNode sample = SAMPLES.deepCopy().retain(field);
        assertEquals(SAMPLES, send(dev, "PATCH", "/full", sample));
        assertEquals(
                400, dev.api().call("PATCH", DBS + "/plain", sample.toString()).status());
        assertDryRun(dev, dev.get("api_key"), "full: " + sample, 0, "Nothing to change");
        assertDryRun(dev, dev.get("api_key"), "plain: " + sample, 1, "cannot be changed");
    }

    /** Programs write null for the fields that they do not set, and must not lose history or slots by that. */
    private static void assertNullOnlyRemoves(DevProcess dev, ObjectNode defaults) throws Exception {
        ObjectNode nulls = each(setting -> NullNode.getInstance());
        ObjectNode expected = CHANGES.deepCopy();
        expected.setAll(defaults.deepCopy().retain("max_storage_bytes", "max_wal_rate", "expires_at"));
        apply(dev, nulls.deepCopy().without("allowed_addresses"), expected);
        send(dev, "PATCH", "/plain", CHANGES);
        expected.putArray("allowed_addresses");
        assertEquals(expected, send(dev, "PATCH", "/plain", nulls));
        send(dev, "PATCH", "/plain", CHANGES);
    }

    private static void apply(DevProcess dev, ObjectNode wanted, ObjectNode expected) throws Exception {
        String file = "{\"tenants\": {\"demo\": {\"databases\": {\"plain\": %s}}}}".formatted(wanted);
        client(dev, file, List.of("apply", "-f", "-"));
        assertStored(dev, "plain", expected);
        String again = client(dev, file, List.of("apply", "-f", "-"));
        assertTrue(again.contains("Nothing to change"), again);
    }

    private static void assertApplyChecksTheKeyFirst(DevProcess dev) throws Exception {
        String tenantKey = key(dev, "'scope':'tenant','permissions':['can_scale']");
        assertDryRun(dev, tenantKey, "full: {max_storage_bytes: 1GB}", 0, "10.0 GB -> 1.0 GB");
        assertDryRun(dev, tenantKey, "full: {max_storage_bytes: default}", 4, "can only lower");
        assertDryRun(dev, tenantKey, "plain: {sql_managed: true}", 4, "can_delete");
        assertDryRun(dev, tenantKey, "plain: {shared_roles: true}", 4, "can_create_db");
        assertDryRun(dev, tenantKey, "full: {allowed_addresses: any}", 4, "can_create_db");
        assertDryRun(dev, tenantKey, "full: {allowed_addresses: [10.1.0.0/16]}", 0, "10.1.0.0/16");

        String branchKey = key(dev, "'database':'plain'");
        String branch = "{\"from\":{\"database\":\"plain\"},\"idle_timeout\":\"1h\"}";
        assertEquals(
                201,
                new ApiClient(dev.get("api_url"), branchKey)
                        .call("PUT", DBS + "/own", branch)
                        .status());
        assertDryRun(dev, branchKey, "own: {idle_timeout: default}", 0, "1h -> 7m");
        assertDryRun(dev, branchKey, "own: {replicas: 1}", 4, "cannot set replicas");
    }

    private static String key(DevProcess dev, String fields) {
        String body = ("{'name':'limited','tenant':'demo'," + fields + "}").replace('\'', '"');
        return dev.api().post("/v2/keys", body).body().required("secret").asText();
    }

    private static void assertDryRun(DevProcess dev, String key, String database, int code, String words)
            throws Exception {
        Exit exit = client(
                dev, key, "tenants: {demo: {databases: {" + database + "}}}", List.of("apply", "-f", "-", "--dry-run"));
        assertEquals(code, exit.code(), exit.output());
        assertTrue(exit.output().contains(words), exit.output());
    }

    private static void setAndReset(DevProcess dev, ObjectNode defaults) throws Exception {
        List<String> set = new ArrayList<>(List.of("db", "set", "demo/plain"));
        for (DatabaseSetting setting : DatabaseSetting.ALL) {
            if (!setting.is(Trait.FIXED)) {
                String option = setting.field().replace("expires_at", "expires").replace("labels", "label");
                set.add("--" + option.replace('_', '-'));
                set.add(sample(setting).toString().replaceAll("[\\[\\]{}]", ""));
            }
        }
        client(dev, "", set);
        String summary = client(dev, "", List.of("db", "set", "demo/full", "--role-pool-mode", "session"));
        DatabaseSetting.fieldsAnd().forEach(field -> assertTrue(summary.contains(field + " "), field + summary));
        assertStored(dev, "plain", CHANGES);
        for (int value = set.size() - 1; set.get(value - 1).startsWith("--"); value -= 2) {
            set.set(value, "default");
        }
        client(dev, "", set);
        assertStored(dev, "plain", defaults);
    }

    /** The list comes from the catalog, and the single database from its actor. */
    private static void assertStored(DevProcess dev, String name, ObjectNode expected) {
        JsonNode listed = dev.api()
                .get(DBS)
                .body()
                .path("items")
                .valueStream()
                .filter(item -> item.path("name").asText().equals(name))
                .findFirst()
                .orElseThrow();
        assertEquals(expected, settings(listed), name);
        assertEquals(expected, settings(dev.api().database("demo", name)), name);
    }

    private static ObjectNode send(DevProcess dev, String method, String path, JsonNode body) {
        ApiClient.Answer answer = dev.api().call(method, DBS + path, body.toString());
        assertEquals(2, answer.status() / 100, body + " " + answer);
        return settings(answer.body());
    }

    private static String client(DevProcess dev, String input, List<String> words) throws Exception {
        Exit exit = client(dev, dev.get("api_key"), input, words);
        assertEquals(0, exit.code(), exit.output());
        return exit.output();
    }

    private static Exit client(DevProcess dev, String key, String input, List<String> words) throws Exception {
        ProcessBuilder builder = new ProcessBuilder("../spg99").redirectErrorStream(true);
        builder.command().addAll(words);
        builder.environment().remove("SPG99_PROFILE");
        builder.environment().putAll(Map.of("SPG99_URL", dev.get("api_url"), "SPG99_TOKEN", key));
        Process process = builder.start();
        try (OutputStream in = process.getOutputStream()) {
            in.write(input.getBytes(StandardCharsets.UTF_8));
        }
        return Exit.of(process);
    }

    private static ObjectNode settings(JsonNode database) {
        return each(setting -> database.required(setting.field()));
    }

    private static ObjectNode each(Function<DatabaseSetting, JsonNode> value) {
        ObjectNode object = JSON.createObjectNode();
        DatabaseSetting.ALL.forEach(setting -> object.set(setting.field(), value.apply(setting)));
        return object;
    }
}
