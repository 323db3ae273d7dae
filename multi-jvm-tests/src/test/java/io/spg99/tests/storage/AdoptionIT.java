package io.spg99.tests.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.BucketRecovery;
import io.spg99.tests.support.Exit;
import io.spg99.tests.support.SharedDev;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * The operator adopts and deletes timelines that no database uses. The test gets them without a recovery: it deletes a
 * tenant, and puts the objects of its databases back into the bucket.
 */
@Slow.Storage
@ExtendWith(SharedDev.class)
class AdoptionIT {

    private static final String UNKNOWN = "/v2/timelines/unknown";
    private static final String SUM = "SELECT count(*) || ' ' || sum(x) FROM t";

    /** It has the WAL of a database, and no snapshot. */
    private static final String YOUNG = "a".repeat(32);

    private static final String WITHOUT_WAL = "b".repeat(32);

    @TempDir
    Path home;

    private DevProcess dev;
    private ApiClient api;
    private Path bucket;

    @BeforeEach
    void useDev(DevProcess running) {
        dev = running;
        api = dev.api();
        bucket = dev.data().resolve("objects");
    }

    @Test
    void givenTheTimelinesOfALostTenant_whenAdoptedAndDeleted_thenAnotherTenantHasAllRowsAndNothingIsLeft()
            throws Exception {
        JsonNode lost = create("/v2/tenants", "{\"name\":\"lost\"}");
        create("/v2/tenants/lost/dbs", "{\"name\":\"shop\"}");
        sql(
                lost,
                "shop",
                "CREATE TABLE t AS SELECT generate_series(1, 1000) x; CREATE ROLE clerk LOGIN PASSWORD 'pen'");
        String shop = settle("shop");
        create("/v2/tenants/lost/dbs", "{\"name\":\"preview\",\"from\":{\"database\":\"shop\"}}");
        api.awaitDatabase(
                "lost",
                "preview",
                WaitLimits.HANG,
                view -> !view.path("state").asText().equals("creating"));
        sql(lost, "preview", "DELETE FROM t WHERE x > 100");
        String preview = settle("preview");
        loseTenant(shop, preview);

        ObjectNode unknown = unknown();
        assertEquals(
                Set.of(shop, preview, YOUNG, WITHOUT_WAL),
                unknown.propertyStream().map(Map.Entry::getKey).collect(Collectors.toSet()));
        assertEquals("preview", unknown.path(preview).path("database").asText());
        assertTrue(unknown.path(YOUNG).hasNonNull("last_commit_at"), unknown::toString);
        assertTrue(unknown.path(WITHOUT_WAL).hasNonNull("problem"), unknown::toString);

        JsonNode heir = create("/v2/tenants", "{\"name\":\"heir\"}");
        assertRefused(409, "cannot be adopted", adopt(WITHOUT_WAL, "heir"));
        assertRefused(
                400,
                "allowed_addresses",
                api.post("/v2/timelines/" + shop + "/adopt", "{\"tenant\":\"heir\",\"name\":\"open\"}"));
        assertRefused(404, "create it first", adopt(shop, "lost"));
        client("timelines", "adopt", YOUNG, "heir/young", "--allowed-addresses", "any");
        client("timelines", "adopt", shop, "heir/shop", "--allowed-addresses", "127.0.0.1");
        client("timelines", "adopt", preview, "heir/preview", "--allowed-addresses", "any");
        client("timelines", "delete", shop, "--yes");
        for (String id : List.of(preview, YOUNG, WITHOUT_WAL)) {
            assertEquals(200, api.delete("/v2/timelines/" + id).status());
        }

        assertEquals("{}", unknown().toString());
        assertRefused(404, "no unknown timeline", adopt(shop, "heir"));
        assertFalse(Files.exists(objectsOf(WITHOUT_WAL)));
        assertEquals("1000 500500", sql(heir, "young", SUM));
        assertEquals("1000 500500", sql(heir, "shop", SUM));
        assertEquals("100 5050", sql(heir, "preview", SUM));
        sql(heir, "young", "ALTER TABLE t ADD y int; ALTER ROLE clerk CONNECTION LIMIT 5");
        assertEquals("clerk", sql("clerk", "pen", "young", "SELECT current_user"));

        deleteTenant("heir");
        assertEquals(
                List.of(),
                Stream.of(shop, preview, YOUNG)
                        .filter(id -> Files.exists(objectsOf(id)))
                        .toList());
    }

    @Test
    void givenATimelineThatMayBeInUse_whenAdoptedOrDeleted_thenItIsRefused() throws Exception {
        JsonNode tenant = create("/v2/tenants", "{\"name\":\"busy\"}");
        String former = create("/v2/tenants/busy/dbs", "{\"name\":\"shop\"}")
                .path("timeline_id")
                .asText();
        sql(tenant, "shop", "CREATE TABLE t AS SELECT 1 x");
        assertEquals(
                202,
                api.post("/v2/tenants/busy/dbs/shop/restore", "{\"at\":\"now\"}")
                        .status());
        String current = api.awaitDatabase(
                        "busy",
                        "shop",
                        WaitLimits.HANG,
                        view -> !view.path("restoring").asBoolean())
                .path("timeline_id")
                .asText();

        assertEquals("{}", unknown().toString());
        for (String id : Set.of(former, current)) {
            assertRefused(409, "a database uses", api.delete("/v2/timelines/" + id));
            assertRefused(409, "a database uses", adopt(id, "busy"));
        }
        String system = bucket.resolve("system").toFile().list()[0];
        assertRefused(404, "no unknown timeline", api.delete("/v2/timelines/" + system));
        assertRefused(400, "32 hexadecimal digits", api.delete("/v2/timelines/shop"));

        JsonNode key = create("/v2/keys", "{\"name\":\"account\",\"scope\":\"account\"}");
        assertRefused(
                403,
                "global",
                new ApiClient(dev.get("api_url"), key.path("secret").asText()).get(UNKNOWN));
        api.delete("/v2/keys/" + key.path("id").asText());

        Path other = bucket.resolve("system").resolve("c".repeat(32));
        try {
            Files.createFile(Files.createDirectory(other).resolve("begin"));
            assertRefused(409, "another platform", api.get(UNKNOWN));
            assertRefused(409, "another platform", api.delete("/v2/timelines/" + YOUNG));
        } finally {
            FileTree.delete(other);
        }
        deleteTenant("busy");
    }

    /** Stops a database of the tenant that will be lost, and returns its timeline once its objects stay as they are. */
    private String settle(String database) {
        api.stop("lost", database);
        BucketRecovery.awaitArchived(dev, "lost", database);
        api.awaitSnapshot("lost", database, WaitLimits.HANG);
        return api.database("lost", database).path("timeline_id").asText();
    }

    private void loseTenant(String parent, String branch) throws IOException {
        Path saved = home.resolve("saved");
        for (String prefix : List.of("timelines/" + parent, "timelines/" + branch, "parents/" + branch)) {
            Awaitility.await("a copy during which the collector deletes nothing")
                    .atMost(WaitLimits.HANG)
                    .ignoreExceptions()
                    .untilAsserted(() -> copy(bucket.resolve(prefix), saved.resolve(prefix)));
        }
        deleteTenant("lost");
        Files.delete(bucket.resolve("deleted").resolve(parent));
        Files.delete(bucket.resolve("deleted").resolve(branch));
        copy(saved, bucket);
        for (String part : List.of("wal", "tail")) {
            copy(objectsOf(parent).resolve(part), objectsOf(YOUNG).resolve(part));
        }
        Files.createFile(Files.createDirectory(objectsOf(WITHOUT_WAL)).resolve("trimmed"));
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> all = Files.walk(from)) {
            for (Path file : all.filter(Files::isRegularFile).toList()) {
                Path target = to.resolve(from.relativize(file));
                Files.createDirectories(target.getParent());
                Files.write(target, Files.readAllBytes(file));
            }
        }
    }

    private Path objectsOf(String timeline) {
        return bucket.resolve("timelines").resolve(timeline);
    }

    private void deleteTenant(String name) {
        assertEquals(
                202,
                api.delete("/v2/tenants/" + name + "?cascade=true&purge=true").status());
        Awaitility.await("the tenant is gone")
                .atMost(WaitLimits.HANG)
                .until(() -> api.get("/v2/tenants/" + name).status() == 404);
    }

    private ObjectNode unknown() {
        ApiClient.Answer answer = api.get(UNKNOWN);
        assertEquals(200, answer.status(), answer::toString);
        ObjectNode byId = JsonNodeFactory.instance.objectNode();
        answer.body().path("items").forEach(item -> byId.set(item.path("id").asText(), item));
        return byId;
    }

    private ApiClient.Answer adopt(String timeline, String tenant) {
        return api.post(
                "/v2/timelines/" + timeline + "/adopt",
                "{\"tenant\":\"" + tenant + "\",\"name\":\"copy\",\"allowed_addresses\":[]}");
    }

    private JsonNode create(String path, String json) {
        ApiClient.Answer answer = api.post(path, json);
        assertEquals(201, answer.status(), answer::toString);
        return answer.body();
    }

    private static void assertRefused(int status, String reason, ApiClient.Answer answer) {
        assertEquals(status, answer.status(), answer::toString);
        assertTrue(answer.body().path("message").asText().contains(reason), answer::toString);
    }

    private void client(String... words) throws IOException, InterruptedException {
        ProcessBuilder command =
                new ProcessBuilder(Path.of("..", "spg99").toAbsolutePath().toString());
        command.command().addAll(List.of(words));
        command.environment().put("SPG99_URL", dev.get("api_url"));
        command.environment().put("SPG99_TOKEN", dev.get("api_key"));
        Exit exit = Exit.of(
                command.directory(home.toFile()).redirectErrorStream(true).start());
        assertEquals(0, exit.code(), exit.output());
    }

    private String sql(JsonNode tenant, String database, String sql) throws SQLException {
        return sql(tenant.path("pg_user").asText(), tenant.path("pg_password").asText(), database, sql);
    }

    /** Returns the first value of the first statement's result, if it has one. */
    private String sql(String user, String password, String database, String sql) throws SQLException {
        try (Connection connection = DriverManager.getConnection(dev.jdbcUrl(database), user, password);
                Statement statement = connection.createStatement()) {
            if (!statement.execute(sql)) {
                return "";
            }
            try (ResultSet row = statement.getResultSet()) {
                row.next();
                return row.getString(1);
            }
        }
    }
}
