package io.spg99.tests.deployment;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.ledger.Ledger;
import io.spg99.tests.storage.IntegrityIT;
import io.spg99.tests.support.FormatSeven;
import io.spg99.tests.support.FormatsFourToSix;
import io.spg99.tests.support.InstalledTools;
import io.spg99.tests.support.OlderMinorVersion;
import io.spg99.tests.support.StockBuilds;
import io.spg99.tests.support.StoredPasswords;
import io.spg99.tests.support.StoredSharedRoles;
import io.spg99.tests.support.UpgradeSteps;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A data directory goes from the previous release to this build and back. {@code FrozenDataIT} opens older ones. */
@Slow.Deployment
public class UpgradeIT {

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
    public static void assertNoDamage(DevProcess dev, String database) {
        Awaitility.await().atMost(WaitLimits.HANG).untilAsserted(() -> {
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
    public static Ledger fill(DevProcess dev, String database) throws Exception {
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
