package io.spg99.tests.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.Browser;
import io.spg99.testrules.Slow;
import io.spg99.tests.support.InstalledTools;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.ResourceAccessMode;
import org.junit.jupiter.api.parallel.ResourceLock;

/** The tab Settings upgrades a database. {@code MajorUpgradeIT} checks what an upgrade keeps. */
@Slow.Console
@ResourceLock(value = Browser.HOST_NETWORK, mode = ResourceAccessMode.READ)
class ConsoleUpgradeIT {

    @Test
    void givenAHigherVersion_whenUpgradeIsPressed_thenTheDatabaseChangesOnlyAfterTheConfirmation() throws IOException {
        assumeTrue(Browser.isInstalled(), "needs chromium and chromedriver (Debian: chromium, chromium-driver)");
        Path directory = DevProcess.temporaryDirectory();
        try (DevProcess dev = DevProcess.start(
                        directory.resolve("data"), InstalledTools.withBothVersions(directory.resolve("builds")));
                Browser browser = Browser.start()) {
            String link = dev.api()
                    .post("/v2/keys/current/login-link", "")
                    .body()
                    .path("path")
                    .asText();
            browser.open(dev.get("api_url") + link);
            browser.see("h1", "Databases");
            browser.run("location.hash = '#/databases/demo/app/settings'");

            browser.click(".settings button", "Upgrade to 18");
            browser.see("dialog", "The check has found no obstacle.");
            assertEquals(17, versionOf(dev));

            browser.click("dialog button", "Upgrade to 18");
            browser.see("dialog", "--at before_upgrade_to_18");
            browser.click("dialog button", "Done");
            browser.see(".group-postgres", "The platform has no higher version.");
            assertEquals(18, versionOf(dev));
            assertEquals(List.of(), browser.complaints());
        } finally {
            FileTree.delete(directory);
        }
    }

    private static int versionOf(DevProcess dev) {
        return dev.api().database("demo", "app").path("postgres_version").asInt();
    }
}
