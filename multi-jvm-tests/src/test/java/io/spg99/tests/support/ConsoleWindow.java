package io.spg99.tests.support;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.harness.DevProcess;
import io.spg99.harness.client.Browser;
import java.io.IOException;

/** A browser that is logged in to the Console of a shared {@code dev}. */
public final class ConsoleWindow implements AutoCloseable {

    private final Browser browser;

    public ConsoleWindow(DevProcess dev) throws IOException {
        assumeTrue(Browser.isInstalled(), "needs chromium and chromedriver (Debian: chromium-driver)");
        String link = dev.api()
                .post("/v2/keys/current/login-link", "")
                .body()
                .path("path")
                .asText();
        browser = Browser.start();
        browser.open(dev.get("api_url") + link);
        browser.see("h1", "Databases");
    }

    public Browser browser() {
        return browser;
    }

    /** Leaves the open page first, so that nothing of it is taken for the new one. */
    public void open(String address) {
        browser.run(
                "document.querySelectorAll('dialog').forEach(dialog => dialog.close()); location.hash = '#/tenants'");
        browser.see("h1", "Tenants");
        browser.run("location.hash = arguments[0]", "#/" + address);
    }

    @Override
    public void close() throws IOException {
        browser.close();
    }
}
