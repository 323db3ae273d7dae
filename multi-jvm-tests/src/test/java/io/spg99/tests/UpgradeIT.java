package io.spg99.tests;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.storage.file.FileTree;
import io.spg99.testing.rules.Slow;
import io.spg99.tests.ledger.Ledger;
import io.spg99.tests.process.DevProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A data directory goes from the previous release to this build and back. {@link FrozenDataIT} opens older ones. */
@Slow.Deployment
class UpgradeIT {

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
        String previous = InstalledTools.previousRelease();
        ObjectNode notes = JsonNodeFactory.instance.objectNode();
        List<UpgradeSteps> features = List.of(
                new StoredPasswords(notes),
                new FormatsFourToSix(notes),
                new FormatSeven(),
                new StoredSharedRoles(false),
                new OlderMinorVersion());
        Path data = directory.resolve("data");
        Ledger stopped;
        Ledger killed;
        try (DevProcess old = DevProcess.startOtherBuild(previous, data)) {
            stopped = fill(old, "stopped");
            old.api().stop(old.get("tenant"), "stopped");
            for (UpgradeSteps steps : features) {
                steps.beforeUpgrade(old);
            }
            killed = fill(old, "killed");
            old.kill();
        }
        Ledger later;
        try (DevProcess dev = DevProcess.start(data, StockBuilds.DEFAULT_17)) {
            stopped.at(dev.jdbcUrl("stopped")).verify();
            killed.at(dev.jdbcUrl("killed")).verify();
            for (UpgradeSteps steps : features) {
                steps.afterUpgrade(dev);
            }
            later = fill(dev, "later");
            assertNoDamage(dev, "/v2/tenants/demo/dbs/stopped");
            assertNoDamage(dev, "/v2/tenants/demo/dbs/killed");
            assertNoDamage(dev, "/v2/system-database");
        }
        try (DevProcess old = DevProcess.startOtherBuild(previous, data)) {
            stopped.at(old.jdbcUrl("stopped")).verify();
            killed.at(old.jdbcUrl("killed")).verify();
            later.at(old.jdbcUrl("later")).verify();
            for (UpgradeSteps steps : features) {
                steps.afterGoingBack(old);
            }
        }
    }

    /**
     * What an earlier release did not write must not count as damage, once its last WAL is archived. Its kill may
     * have come between a manifest and the copy of that.
     */
    static void assertNoDamage(DevProcess dev, String database) {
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
    static Ledger fill(DevProcess dev, String database) throws Exception {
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
