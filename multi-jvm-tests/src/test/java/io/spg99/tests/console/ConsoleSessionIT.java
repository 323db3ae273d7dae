package io.spg99.tests.console;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.client.Browser;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import io.spg99.tests.support.ConsoleWindow;
import io.spg99.tests.support.ScratchDatabases;
import io.spg99.tests.support.SharedDev;
import java.io.IOException;
import java.sql.SQLException;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.ResourceAccessMode;
import org.junit.jupiter.api.parallel.ResourceLock;

/** What the Console shows belongs to the present user, and to the present database of a name. */
@Slow.Console
@ExtendWith(SharedDev.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@ResourceLock(value = Browser.HOST_NETWORK, mode = ResourceAccessMode.READ)
class ConsoleSessionIT {

    private static final String PAYROLL = "databases/demo/session_payroll";
    private static final String ENDED = "Your session has ended";

    private final DevProcess dev;
    private final ScratchDatabases databases;
    private ConsoleWindow console;
    private Browser browser;
    private String firstTab;
    private String secondTab;

    ConsoleSessionIT(DevProcess dev) {
        this.dev = dev;
        this.databases = new ScratchDatabases(dev);
    }

    @BeforeAll
    void start() throws IOException, SQLException {
        console = new ConsoleWindow(dev);
        browser = console.browser();
        firstTab = browser.tab();
        secondTab = browser.newTab();
        databases.create("session_payroll", "CREATE TABLE private_salary AS SELECT 4711 AS amount");
    }

    @BeforeEach
    void logInAsOperator() {
        browser.useTab(secondTab);
        browser.open("about:blank");
        browser.useTab(firstTab);
        load(linkFor(dev.get("api_key")));
        browser.see("nav", "bootstrap");
    }

    @AfterAll
    void stop() throws IOException {
        if (console != null) {
            console.close();
        }
        databases.close();
    }

    private void load(String path) {
        browser.open("about:blank");
        browser.open(dev.get("api_url") + path);
    }

    private JsonNode newKey(String name) {
        String body = """
                {"name": "%s", "scope": "tenant", "tenant": "demo", "permissions": ["can_create_db"]}""".formatted(name);
        return dev.api().post("/v2/keys", body).body();
    }

    private String linkFor(String key) {
        return new ApiClient(dev.get("api_url"), key)
                .post("/v2/keys/current/login-link", "")
                .body()
                .path("path")
                .asText();
    }

    private void type(String text) {
        browser.see(".CodeMirror", "");
        browser.run("document.querySelector('.CodeMirror').CodeMirror.setValue(arguments[0])", text);
    }

    private void assertNothingPrivateIsShown() {
        browser.see(".CodeMirror", "");
        assertFalse(browser.shows("body", "private") || browser.shows(".result", ""));
    }

    private void assertNoDraftIsStored() {
        String stored = browser.run("return JSON.stringify(localStorage)").asText();
        assertFalse(stored.contains("private_salary"), stored);
    }

    @Test
    @Ci
    void logOutClearsAllTabs_andTheNextUserSeesNoSql() {
        console.open(PAYROLL + "/sql");
        type("SELECT 'private and saved'");
        browser.click("button:enabled", "Save query");
        browser.write("dialog input", "private query\n");
        browser.see(".saved", "private query");
        type("TABLE private_salary");
        browser.click(".sql button:enabled", "Run");
        browser.see(".result td", "4711");
        browser.useTab(secondTab);
        load("/#/audit?person=private");
        browser.see("nav", "bootstrap");

        browser.click("button", "Log out");
        browser.see(".login .problem", ENDED);
        assertEquals("#/audit", browser.run("return location.hash").asText());
        browser.useTab(firstTab);
        browser.see(".login .problem", ENDED);
        assertNoDraftIsStored();

        browser.write("input[name=key]", newKey("successor").path("secret").asText() + "\n");
        assertNothingPrivateIsShown();
        browser.useTab(secondTab);
        browser.see("nav", "successor");

        load(linkFor(dev.get("api_key")));
        browser.see("nav", "bootstrap");
        browser.useTab(firstTab);
        browser.see(".message", ENDED);
        browser.see(".saved", "private query");
        assertFalse(browser.shows("body", "private_salary"));
    }

    @Test
    void aRevokedKeyEndsAPageThatAsksNothing_andALinkThenLogsIn() {
        JsonNode key = newKey("leaver");
        browser.open(dev.get("api_url") + linkFor(key.path("secret").asText()));
        browser.see("nav", "leaver");
        console.open(PAYROLL + "/sql");
        type("TABLE private_salary");
        console.open("tenants");
        browser.see(".list", "demo");

        dev.api().delete("/v2/keys/" + key.path("id").asText());
        browser.see(".login .problem", ENDED);
        assertNoDraftIsStored();

        browser.open(dev.get("api_url") + linkFor(dev.get("api_key")));
        browser.see("nav", "bootstrap");
    }

    @Test
    void aSessionThatEndsWhileTheBrowserIsClosedLeavesNoDraft() {
        console.open(PAYROLL + "/sql");
        type("TABLE private_salary");
        browser.open("about:blank");
        browser.command("Network.clearBrowserCookies", Map.of());
        load("/");
        browser.see(".login .problem", ENDED);
        assertNoDraftIsStored();
    }

    @Test
    void whatAnEarlierReleaseHasStoredIsShownToNobody() {
        browser.run("""
                localStorage.clear();
                const list = (text) => JSON.stringify([{name: 'private', at: '2027-01-01T00:00:00Z', text}]);
                localStorage['spg99.sql.text.demo/session_payroll'] = 'TABLE private_salary';
                localStorage['spg99.sql.schema.demo/session_payroll'] = '{"private_salary": ["amount"]}';
                localStorage['spg99.sql.history.demo/session_payroll'] = list('TABLE private_salary');
                localStorage['spg99.sql.saved.demo/session_payroll'] = list('SELECT 1')""");
        load("/#/" + PAYROLL + "/sql");
        assertNothingPrivateIsShown();
        assertNoDraftIsStored();
    }

    @Test
    void aDatabaseThatTakesANameGetsNoDraftOfTheFormerOne() {
        String page = "databases/demo/session_reused";
        databases.add("session_reused", "{}");
        console.open(page + "/sql");
        type("TABLE private_salary");
        console.open(page + "/settings");
        browser.write("input[name=idle_timeout]", "77m");
        browser.see(".settings footer", "77m");
        browser.run("scrollTo(0, document.body.scrollHeight)");
        browser.click(".group-deletion button", "Delete");
        browser.see("dialog", "session_reused");

        dev.api().delete(databases.path("session_reused") + "?purge=true");
        await().until(() -> dev.api().get(databases.path("session_reused")).status() == 404);
        databases.add("session_reused", "{}");
        browser.see("body:not(:has(dialog)) .settings:not(:has(footer))", "");
        assertFalse(browser.shows(".changed", ""));
        browser.click(".tabs a", "SQL");
        assertNothingPrivateIsShown();
    }

    /** The platform has no provider, so the page holds the request that would wait for one. */
    @Test
    void theReturnFromAProviderThatHangsShowsWhatThePageWaitsFor() {
        browser.command("Page.addScriptToEvaluateOnNewDocument", Map.of("source", """
                if (location.search.includes('hanging')) {
                  const real = window.fetch;
                  window.fetch = (url, options) => url === '/console/session' ? new Promise(() => {}) : real(url, options);
                }"""));
        load("/?code=hanging&state=any");
        browser.see(".login [role=status]", "Waiting for the provider");
    }
}
