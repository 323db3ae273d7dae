package io.spg99.tests;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.spg99.storage.file.FileTree;
import io.spg99.storage.postgres.PostgresBinaries;
import io.spg99.testing.rules.LongRunning;
import io.spg99.testing.rules.Slow;
import io.spg99.tests.ledger.Ledger;
import io.spg99.tests.process.ApiClient;
import io.spg99.tests.process.DevProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.Callable;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A data directory goes from an earlier release to this build and back. {@code ClusterIT} upgrades a cluster. */
@Slow
class UpgradeIT {

    private static final String DATABASES = "/v2/tenants/demo/dbs/";

    /** A test adds these steps to the three runs of {@link #upgradeAndGoBack}. */
    private interface Steps {
        Steps NONE = new Steps() {};

        default void beforeUpgrade(DevProcess old) throws Exception {}

        default void afterUpgrade(DevProcess dev) throws Exception {}

        default void afterGoingBack(DevProcess old) throws Exception {}
    }

    private Path directory;

    @BeforeEach
    void makeDirectory() throws IOException {
        directory = DevProcess.temporaryDirectory();
    }

    @AfterEach
    void removeDirectory() throws IOException {
        FileTree.delete(directory);
    }

    @Test
    void givenADirectoryOfThePreviousRelease_whenThisBuildAndThenThatReleaseOpenIt_thenEveryCommitIsThere()
            throws Exception {
        upgradeAndGoBack(InstalledTools.previousRelease(), new FormatsFourToSix());
    }

    @Test
    void givenADirectoryOfFormatThree_whenThisBuildAndThenItsReleaseOpenIt_thenEveryCommitIsThere() throws Exception {
        upgradeAndGoBack(InstalledTools.releaseOfFormatThree(), Steps.NONE);
    }

    @Test
    void givenADirectoryOfFormatTwo_whenThisBuildAndThenItsReleaseOpenIt_thenEveryCommitIsThere() throws Exception {
        upgradeAndGoBack(InstalledTools.releaseOfFormatTwo(), Steps.NONE);
    }

    private void upgradeAndGoBack(String previous, Steps steps) throws Exception {
        Path data = directory.resolve("data");
        Ledger stopped;
        Ledger killed;
        try (DevProcess old = DevProcess.startOtherBuild(previous, data)) {
            stopped = fill(old, "stopped");
            old.api().stop(old.get("tenant"), "stopped");
            steps.beforeUpgrade(old);
            killed = fill(old, "killed");
            old.kill();
        }
        Ledger later;
        try (DevProcess dev = DevProcess.start(data)) {
            stopped.at(dev.jdbcUrl("stopped")).verify();
            killed.at(dev.jdbcUrl("killed")).verify();
            steps.afterUpgrade(dev);
            later = fill(dev, "later");
            assertNoDamage(dev, "/v2/tenants/demo/dbs/stopped");
            assertNoDamage(dev, "/v2/tenants/demo/dbs/killed");
            assertNoDamage(dev, "/v2/system-database");
        }
        try (DevProcess old = DevProcess.startOtherBuild(previous, data)) {
            stopped.at(old.jdbcUrl("stopped")).verify();
            killed.at(old.jdbcUrl("killed")).verify();
            later.at(old.jdbcUrl("later")).verify();
            steps.afterGoingBack(old);
        }
    }

    /**
     * The previous release stores what formats 4 to 6 have added, and both programs then use it. Each of them also
     * branches and restores a database that the other one's PostgreSQL has written.
     */
    private static final class FormatsFourToSix implements Steps {

        private static final String SHOP = DATABASES + "shop";

        private JsonNode report = MissingNode.getInstance();
        private JsonNode auditEntry = MissingNode.getInstance();
        private String branchKey = "";

        @Override
        public void beforeUpgrade(DevProcess old) throws Exception {
            // Format 6 has limits and the audit log.
            send(old, "PUT", SHOP, "{'max_storage_bytes':1000000000}");
            execute(old, "shop", "CREATE TABLE item AS SELECT 1 AS price");
            // Format 5 has restore points, prepared branches and branch keys.
            send(old, "POST", SHOP + "/restore-points", "{'name':'first'}");
            send(
                    old,
                    "PUT",
                    DATABASES + "masked",
                    "{'from':{'database':'shop','prepare':'UPDATE item SET price = 0'}}");
            awaitSealed(old, "masked");
            branchKey = send(old, "POST", "/v2/keys", "{'name':'ci','tenant':'demo','database':'shop'}")
                    .required("secret")
                    .asText();
            // Format 4 has the logins of a sealed branch, and the reports of verifications.
            report = IntegrityIT.run(old.api(), DATABASES + "masked", "verify");
            auditEntry = old.api().get("/v2/audit").body().requiredAt("/items/0");
            execute(old, "shop", "UPDATE item SET price = 2");
        }

        @Override
        public void afterUpgrade(DevProcess dev) throws Exception {
            deleteAndPurge(dev);
            assertEquals(PostgresBinaries.bundledVersion(), execute(dev, "shop", "SHOW server_version"));
            use(dev, "upgraded");
            for (String database : List.of("shop", "upgraded")) {
                assertEquals("off", execute(dev, database, "SHOW spg99.durable_unlogged_tables"), database);
                assertEquals("t", execute(dev, database, "SELECT rolcreatedb FROM pg_roles WHERE rolname = user"));
            }
        }

        @Override
        public void afterGoingBack(DevProcess old) throws Exception {
            assertEquals("2", price(old, "upgraded"));
            use(old, "returned");
        }

        /** A deleted database keeps the previous release out only until it is purged. */
        private static void deleteAndPurge(DevProcess dev) {
            String path = "/v2/tenants/demo/dbs/mistake";
            Callable<JsonNode> counted =
                    () -> dev.api().get("/v2/safekeeper-groups").body().at("/items/0/databases");
            JsonNode before = Awaitility.await().atMost(Limits.HANG).until(counted, JsonNode::isInt);
            assertEquals(201, dev.api().call("PUT", path, "{}").status());
            assertTrue(dev.api().delete(path).body().path("purge_at").isTextual());
            assertEquals(202, dev.api().delete(path + "?purge=true").status());
            Awaitility.await("the purge").atMost(Limits.HANG).until(counted, before::equals);
        }

        private void use(DevProcess dev, String branch) throws Exception {
            assertEquals(report, dev.api().get(DATABASES + "masked/integrity").body());
            assertEquals("0", price(dev, "masked"));
            assertEquals(
                    1_000_000_000,
                    dev.api().get(SHOP).body().path("max_storage_bytes").asLong());
            assertTrue(dev.api()
                    .get("/v2/audit")
                    .body()
                    .path("items")
                    .valueStream()
                    .anyMatch(auditEntry::equals));

            ApiClient ci = new ApiClient(dev.get("api_url"), branchKey);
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

        private static JsonNode send(DevProcess dev, String method, String path, String body) {
            ApiClient.Answer answer = dev.api().call(method, path, body.replace('\'', '"'));
            assertEquals(2, answer.status() / 100, answer::toString);
            return answer.body();
        }

        private static void awaitSealed(DevProcess dev, String database) {
            dev.api()
                    .awaitDatabase(
                            "demo",
                            database,
                            Limits.HANG,
                            view -> !view.path("state").asText().equals("creating")
                                    && !view.path("restoring").asBoolean());
        }

        private static String price(DevProcess dev, String database) throws SQLException {
            return execute(dev, database, "SELECT price FROM item");
        }

        /** Returns the first value of the result, or an empty text if there is none. */
        private static String execute(DevProcess dev, String database, String sql) throws SQLException {
            String password = dev.api()
                    .get(DATABASES + database + "/credentials")
                    .body()
                    .required("pg_password")
                    .asText();
            try (Connection connection = DriverManager.getConnection(dev.jdbcUrl(database), dev.user(), password);
                    Statement statement = connection.createStatement()) {
                return statement.execute(sql) && statement.getResultSet().next()
                        ? statement.getResultSet().getString(1)
                        : "";
            }
        }
    }

    @Test
    @LongRunning
    @Tag("share-1")
    void givenADirectoryOfFormatTwo_whenItIsBranchedAndRecoveredFromItsBucket_thenEveryCommitIsThere()
            throws Exception {
        String previous = InstalledTools.releaseOfFormatTwo();
        Path data = directory.resolve("data");
        BucketRecovery recovery = new BucketRecovery(data);
        Ledger ledger;
        try (DevProcess old = DevProcess.startOtherBuild(previous, data)) {
            ledger = fill(old, "killed");
            old.kill();
        }
        recovery.backUpKeys();
        // That release has archived no WAL of so young a catalog.
        Exit early = Exit.of(recovery.startRecover("--check"));
        assertTrue(early.code() == 1 && early.output().contains("Earlier releases"), early.output());
        try (DevProcess dev = DevProcess.start(data)) {
            BucketRecovery.branch(dev, "killed", "preview");
            recovery.awaitCheck("demo/preview");
            recovery.destroy(dev);
        }
        recovery.recover("--yes", "--force");
        Exit.assertRefused(DevProcess.launchOtherBuild(previous, data), "another version");
        try (DevProcess dev = DevProcess.start(data)) {
            ledger.at(dev.jdbcUrl("killed")).verify();
            ledger.at(dev.jdbcUrl("preview")).verify();
        }
    }

    /**
     * What an earlier release did not write must not count as damage, once its last WAL is archived. Its kill may
     * have come between a manifest and the copy of that.
     */
    private static void assertNoDamage(DevProcess dev, String database) {
        Awaitility.await().atMost(Limits.HANG).untilAsserted(() -> {
            List<String> damaged = IntegrityIT.run(dev.api(), database, "verify")
                    .path("damage")
                    .findValuesAsText("object");
            assertEquals(
                    List.of(),
                    damaged.stream()
                            .filter(key -> !key.contains("/snapshot-copies/"))
                            .toList());
        });
    }

    /** Creates a database and commits transfers in it. The ledger that is returned has no clients left. */
    private static Ledger fill(DevProcess dev, String database) throws Exception {
        String path = "/v2/tenants/" + dev.get("tenant") + "/dbs";
        assertEquals(
                201, dev.api().post(path, "{\"name\":\"" + database + "\"}").status());
        try (Ledger ledger = new Ledger(dev.jdbcUrl(database), dev.user(), dev.password())) {
            ledger.createTable();
            ledger.start(2);
            ledger.awaitProgress(50);
            ledger.stop();
            return ledger;
        }
    }
}
