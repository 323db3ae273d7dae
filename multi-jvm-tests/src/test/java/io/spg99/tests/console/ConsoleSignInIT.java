package io.spg99.tests.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.client.Browser;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.Cli;
import io.spg99.tests.support.FirstColumn;
import io.spg99.tests.support.OidcProvider;
import io.spg99.tests.support.ScratchDatabases;
import io.spg99.tests.support.SsoLogin;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.parallel.ResourceAccessMode;
import org.junit.jupiter.api.parallel.ResourceLock;

/** People sign in to the Console with a real browser and a real OpenID provider. */
@Slow.Console
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@ResourceLock(value = Browser.HOST_NETWORK, mode = ResourceAccessMode.READ)
class ConsoleSignInIT {

    private static final String SHOP = "#/databases/demo/shop";
    private static final String MARKUP = "<img src=x onerror=document.title=1>";

    private Path directory;
    private OidcProvider provider;
    private DevProcess dev;
    private ScratchDatabases databases;
    private Browser browser;
    private PageChecks checks;

    @BeforeAll
    void start() throws IOException, SQLException {
        assumeTrue(Browser.isInstalled(), "needs chromium and chromedriver (Debian: chromium, chromium-driver)");
        directory = DevProcess.temporaryDirectory();
        provider = new OidcProvider(directory);
        dev = DevProcess.start(
                directory.resolve("data"), provider.settings("company").toArray(String[]::new));
        provider.start(dev.get("api_url"));
        databases = new ScratchDatabases(dev);
        databases.create("shop", """
                CREATE TABLE item (id int PRIMARY KEY, name text); INSERT INTO item VALUES (1, 'lamp');
                CREATE USER reporter; CREATE EXTENSION pg_cron;
                SELECT cron.schedule('nightly', '0 3 29 2 *', 'ANALYZE')""");
        grant("production", "readers", "\"tenant\": \"demo\", \"sql\": \"read\"");
        grant("staging", "owners", "\"tenant\": \"demo\", \"sql\": \"owner\", \"permissions\": [\"can_create_db\"]");
        grant("previews", "branchers", "\"tenant\": \"demo\", \"database\": \"shop\", \"sql\": \"owner\"");
        browser = Browser.start();
    }

    private void grant(String name, String group, String rights) {
        ApiClient.Answer answer = dev.api()
                .call(
                        "PUT",
                        "/v2/grants/" + name,
                        "{\"provider\": \"company\", \"claims\": {\"groups\": \"%s\"}, %s}".formatted(group, rights));
        assertEquals(201, answer.status(), answer::toString);
    }

    @BeforeEach
    void forgetTheLastSession() {
        browser.open("about:blank");
        browser.command("Network.clearBrowserCookies", Map.of());
        browser.complaints();
        checks = new PageChecks(browser);
        checks.resize(1280);
    }

    /** The browser also logs each refusal of the API, and these tests cause many. */
    @AfterEach
    void noPageHasAFault() {
        checks.assertNoFaults(browser.complaints().stream()
                .filter(complaint -> !complaint.contains("the server responded with a status of"))
                .toList());
    }

    @AfterAll
    void stop() throws IOException {
        if (browser != null) {
            browser.close();
        }
        if (dev != null) {
            provider.close();
            dev.close();
            FileTree.delete(directory);
        }
    }

    private void load(String address) {
        browser.open("about:blank");
        browser.open(dev.get("api_url") + "/" + address);
    }

    private void open(String address) {
        browser.run("location.hash = arguments[0]", address);
    }

    private void signIn(String address, String name, String... groups) throws IOException {
        provider.person(name, groups);
        load(address);
        browser.click("button", "Sign in with company");
        provider.signIn(browser, name);
    }

    /** Replaces the browser's session, which goes on. */
    private void logInAsOperator(String address) {
        load(dev.api()
                .post("/v2/keys/current/login-link", "")
                .body()
                .path("path")
                .asText()
                .substring(1));
        browser.see("nav a", "People");
        open(address);
    }

    private void choose(String name, String value) {
        String css = "dialog select[name=" + name + "]";
        browser.see(css, "");
        browser.run("""
                const field = document.querySelector(arguments[0]);
                field.value = arguments[1];
                field.dispatchEvent(new Event('input', {bubbles: true}))""", css, value);
    }

    private void check(String where) throws IOException {
        if (!browser.run("return 'pageChecks' in window").asBoolean()) {
            checks.install();
        }
        checks.keyboard(where);
        checks.looks(where);
    }

    /** Returns the JDBC URL that the open Overview shows. */
    private String shownUrl() {
        browser.click(".connect .chip", "JDBC");
        browser.click("button", "Show password");
        browser.see("button", "Hide password");
        return browser.text(".connect pre");
    }

    private static void assertOnlyReads(Connection connection) throws SQLException {
        assertEquals("lamp", FirstColumn.text(connection, "SELECT name FROM item"));
        try (Statement statement = connection.createStatement()) {
            assertEquals(
                    "25006",
                    assertThrows(SQLException.class, () -> statement.execute("DELETE FROM item"))
                            .getSQLState());
        }
    }

    private static void assertEnds(Connection connection, String url) {
        Awaitility.await("the end of the session").until(() -> !connection.isValid(WaitLimits.HANG_SECONDS));
        assertEquals(
                "28P01",
                assertThrows(
                                SQLException.class,
                                () -> DriverManager.getConnection(url).close())
                        .getSQLState());
    }

    /** Sends a request as the page does, and returns the status with the body. */
    private String fetch(String method, String path, String body) {
        return browser.run("""
                const [method, path, body] = arguments;
                return fetch(path, {method, body: body || undefined, headers: {'Content-Type': 'application/json'}})
                    .then(async (response) => `${response.status} ${await response.text()}`)""", method, path, body).asText();
    }

    @Test
    void givenAReader_whenTheyUseEveryTab_thenTheySeeRowsButNoStoredPasswordAndChangeNothing() throws Exception {
        signIn(SHOP + "/tables?table=item", "reader", "readers");
        browser.see(".grid td", "lamp");
        assertEquals(
                dev.get("api_url") + "/" + SHOP + "/tables?table=item",
                browser.run("return location.href").asText());
        browser.see("nav .person", "reader@example.com production");
        browser.see(".read-only", "only reads");
        for (String button :
                List.of("Insert row", "Import CSV", "New table", "Delete", "Edit", "Create branch", "Stop")) {
            assertFalse(browser.shows("button", button), button);
        }
        assertFalse(browser.shows("nav a", "People"));
        check("a reader's table");
        checks.widthsInRussian("a reader's table");

        open(SHOP + "/sql");
        browser.see("input[name=read_only]:checked:disabled", "");
        browser.see(".CodeMirror", "");
        for (String script : List.of("DELETE FROM item", "COMMIT; BEGIN READ WRITE; DELETE FROM item; COMMIT")) {
            browser.run("document.querySelector('.CodeMirror').CodeMirror.setValue(arguments[0])", script);
            browser.click(".sql button:enabled", "Run");
            browser.see(".sql .problem", "Only reading is allowed here.");
        }
        String withoutTheTick = fetch(
                "POST", databases.path("shop") + "/sql", "{\"query\": \"DELETE FROM item\", \"read_only\": false}");
        assertTrue(withoutTheTick.contains("25006"), withoutTheTick);

        open(SHOP + "/jobs");
        browser.see(".jobs td", "nightly");
        assertFalse(browser.shows(".jobs button", "Pause"));
        open(SHOP + "/roles");
        browser.see(".roles td", "reporter");
        assertFalse(browser.shows("button", "Create role") || browser.shows("button", "Drop"));
        browser.click(".roles button", "reporter");
        browser.see("dialog pre", "//reporter." + dev.user() + ":PASSWORD@");
        browser.click("dialog button", "Done");
        for (Map.Entry<String, String> tab : Map.of(
                        "extensions", ".list",
                        "history", ".chooser",
                        "branches", ".comparison form",
                        "queries", ".running",
                        "logs", ".lines, .empty, .card",
                        "replication", ".standby",
                        "settings", ".settings")
                .entrySet()) {
            open(SHOP + "/" + tab.getKey());
            browser.see("main:has(a[aria-current][href$=%s]) :is(%s)".formatted(tab.getKey(), tab.getValue()), "");
            assertFalse(browser.shows("button.retry", ""), tab.getKey());
        }

        open(SHOP);
        browser.see(".connect .ends", "only reads");
        String url = shownUrl();
        assertFalse(url.contains(dev.password()), url);
        try (Connection connection = DriverManager.getConnection(url)) {
            assertOnlyReads(connection);
            open("#/tenants");
            browser.see(".list", "demo");
            assertFalse(browser.shows("button", "Credentials"));

            browser.click("button", "Log out");
            browser.see("button", "Sign in with company");
            assertEnds(connection, url);
        }
        assertEquals("lamp", databases.query("shop", "SELECT name FROM item"));
    }

    @Test
    void givenAPersonWhoDropsADatabaseBySql_thenTheAuditLogNamesThem() throws Exception {
        signIn(SHOP, "dropper", "owners");
        try (Connection connection = DriverManager.getConnection(shownUrl());
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE DATABASE regretted");
            statement.execute("DROP DATABASE regretted");
        }
        logInAsOperator("#/audit?person=dropper@example.com");
        browser.see(".audit tr:has([title=deleteDatabase])", "regretted");
        browser.see(".audit tr:has([title=deleteDatabase])", "dropper@example.com");
    }

    @Test
    @Ci
    void givenAPersonWithAnOpenSession_whenTheOperatorEndsTheirAccess_thenNothingOfTheirsWorks() throws Exception {
        signIn(SHOP, "leaver", "readers");
        String url = shownUrl();
        JsonNode cookies = browser.cookies();
        try (Connection connection = DriverManager.getConnection(url)) {
            assertOnlyReads(connection);
            logInAsOperator(SHOP + "/clients");
            browser.see("main > .list td", "leaver@example.com");
            browser.see(".logins td", "leaver@example.com");
            check("the clients with a login");

            browser.click("nav a", "People");
            browser.see(".people tr", "leaver@example.com");
            browser.see(".grants tr", "groups=readers");
            check("People");
            checks.widthsInRussian("People");
            browser.click(".people a", "leaver@example.com");
            browser.see("input[name=person][value='leaver@example.com']", "");
            browser.see(".audit tr:has([title=signIn])", "leaver@example.com");
            assertFalse(browser.shows(".audit td", "bootstrap"));

            browser.click("nav a", "People");
            browser.click(".people button", "End access: leaver@example.com");
            browser.see("dialog", "First disable the person at the provider");
            browser.click("dialog button[type=submit]", "End access");
            browser.see(".message", "The access of leaver@example.com has ended. Keys: 1. SQL logins: 1.");
            Awaitility.await().until(() -> !browser.shows(".people tr", "leaver@example.com"));
            assertEnds(connection, url);
        }
        browser.restore(cookies);
        load("");
        browser.see("button", "Sign in with company");
    }

    @Test
    void givenAnOpenConsole_whenItsPersonIsRevoked_thenItSaysSoAndReturnsToThePageAfterANewSignIn() throws IOException {
        signIn("", "returner", "readers");
        browser.see("h1", "Databases");
        browser.click("button", "Search");
        browser.see("dialog li", "shop");
        assertEquals(200, dev.api().delete("/v2/people/returner@example.com").status());
        open("#/tenants");
        browser.see(".login .problem", "Your session has ended.");
        assertFalse(browser.shows("dialog", ""));
        browser.click("button", "Sign in with company");
        provider.signIn(browser, "returner");
        browser.see("h1", "Tenants");
    }

    @Test
    void givenSeveralGrants_whenThePersonChoosesOne_thenTheSessionHasItsRights() throws Exception {
        load("");
        browser.see("button:focus", "Sign in with company");
        check("the login with a provider");
        signIn(SHOP + "/tables?table=item", "chooser", "readers", "owners");
        browser.see("dialog label", "SQL that only reads");
        check("the choice of a grant");
        browser.click("dialog label", "staging");
        browser.click("dialog button[type=submit]", "");
        browser.see("nav .person", "chooser@example.com staging");
        browser.see("button", "Insert row");

        browser.click("button", "Create branch");
        browser.write("dialog input[name=name]", "chosen");
        browser.click("dialog button[type=submit]", "");
        browser.click("dialog button", "Open");
        browser.see("h1", "demo / chosen");
        browser.see(".connect .ends", "opens only this database");
        try (Connection connection = DriverManager.getConnection(shownUrl())) {
            assertEquals("2", FirstColumn.text(connection, "INSERT INTO item VALUES (2, 'desk') RETURNING id"));
        }
    }

    @Test
    void givenNoGrantOrARefusal_whenTheBrowserReturns_thenThePageSaysWhyAndHasNoSession() throws IOException {
        signIn("", "stranger", "visitors");
        browser.see(".login .problem", "grant");
        assertEquals("", browser.run("return location.search").asText());
        assertTrue(fetch("GET", "/v2/keys/current", "").startsWith("401"));

        browser.click("button", "Sign in with company");
        browser.click("button", "Deny");
        browser.see(".login .problem", "The provider has not signed you in. The user has refused.");

        load("?error=access_denied&error_description=Call+this+number");
        assertEquals("The provider has not signed you in.", browser.text(".login .problem"));
        load("?code=guessed&state=guessed");
        browser.see(".login .problem", "The sign-in failed");
        assertTrue(fetch("GET", "/v2/keys/current", "").startsWith("401"));
    }

    @Test
    void givenTheProviderIsDown_whenItReturnsWithANewKey_thenSessionsHaveGoneOnAndSignInsWork() throws IOException {
        signIn("", "early", "readers");
        browser.see("nav .person", "early@example.com");
        provider.close();
        try {
            load(SHOP + "/tables?table=item");
            browser.see(".grid td", "lamp");
            browser.click("button", "Log out");
            browser.write("input[name=key]", dev.get("api_key"));
            browser.click("button", "Log in");
            browser.see("nav a", "People");
            browser.click("button", "Log out");
            browser.see(".login", "");
        } finally {
            provider.start(dev.get("api_url"));
        }
        signIn("", "late", "readers");
        browser.see("nav .person", "late@example.com");
    }

    @Test
    void givenALinkOfTheCommandLine_whenThePersonConfirms_thenTheCommandHasTheirKey() throws Exception {
        provider.person("typist", "branchers");
        Cli cli = new Cli(dev);
        SsoLogin login = new SsoLogin(cli.start(Map.of(), "login", dev.get("api_url"), "--sso", "--name", "work"));
        String link = login.awaitLink();
        logInAsOperator(link.substring(link.indexOf('#')));
        browser.see(".confirm", "logged in with an API key");
        browser.click(".confirm button", "Sign in with company");
        provider.signIn(browser, "typist");
        browser.see(".confirm", "typist@example.com");
        check("the confirmation");
        checks.widthsInRussian("the confirmation");
        login.confirmIn(browser);
        check("the code");
        open("#/databases");
        browser.see(".confirm", "works only on the command line");
        assertFalse(browser.shows("nav .pages a", ""));

        cli.run("--profile", "work", "db", "branch", "demo/shop", "typed").good();
        cli.run("--profile", "work", "dsn", "demo/typed", "--expires", "10m", "--read-only")
                .good();
        Cli.Outcome parent = cli.run("--profile", "work", "dsn", "demo/shop");
        assertTrue(parent.exitCode() != 0, parent::toString);
    }

    @Test
    void givenTheOperator_whenAGrantIsCreatedAndDeletedInTheConsole_thenItsPeopleGetAndLoseAccess() throws IOException {
        logInAsOperator("#/people");
        browser.click("button", "Create grant");
        browser.write("dialog input[name=name]", "reports");
        browser.write("dialog [name=claims]", "groups");
        choose("tenant", "demo");
        choose("sql", "role");
        browser.write("dialog input[name=role]", "reporter");
        browser.click("dialog button[type=submit]", "");
        browser.see("dialog .problem", "as NAME=VALUE");
        check("the new grant");
        browser.see("dialog small.claims", "must name an owner: groups");
        browser.write("dialog [name=claims]", "locale=en");
        browser.click("dialog button[type=submit]", "");
        browser.see("dialog .problem", "names an owner");
        browser.write("dialog [name=claims]", "groups = " + MARKUP + "\n");
        browser.write("dialog input[name=key_lifetime]", "30m");
        browser.click("dialog button[type=submit]", "");
        browser.see(".grants tr:has(code)", "groups=" + MARKUP);
        browser.see(".grants tr", "SQL as reporter");
        browser.see(".grants tr", "30 minutes");

        browser.command("Network.clearBrowserCookies", Map.of());
        signIn(SHOP + "/roles", "analyst", MARKUP);
        browser.see("main .card", "Your SQL access is “role:reporter”");
        open(SHOP + "/tables?table=item");
        browser.see(".problem", "Permission denied.");

        logInAsOperator("#/people");
        browser.see(".people tr", "analyst@example.com");
        browser.click(".grants button", "Delete: reports");
        browser.click("dialog button[type=submit]", "");
        browser.see(".message", "The grant reports is deleted.");
        Awaitility.await().until(() -> !browser.shows(".people tr", "analyst@example.com"));
        assertEquals("People · SPG99", browser.run("return document.title").asText());
    }

    @Test
    void givenTheOperator_whenATemporaryLoginIsCreatedAndRevoked_thenItsSessionEnds() throws Exception {
        logInAsOperator(SHOP);
        browser.click(".connect button", "Temporary login");
        browser.click("dialog input[name=read_only]", "");
        check("the new login");
        browser.click("dialog button[type=submit]", "");
        browser.see(".connect .ends", "only reads");
        String url = shownUrl();
        try (Connection connection = DriverManager.getConnection(url)) {
            assertOnlyReads(connection);
            open(SHOP + "/clients");
            browser.click(".logins button", "Revoke: " + url.replaceAll(".*user=([^&]+).*", "$1"));
            browser.click("dialog button[type=submit]", "");
            assertEnds(connection, url);
        }
    }

    @Test
    void givenTheOperator_whenALimitedKeyIsCreatedInTheConsole_thenItOnlyReads() throws IOException {
        logInAsOperator("#/keys");
        browser.click("button", "Create API key");
        browser.write("dialog input[name=name]", "dashboard");
        choose("sql", "read");
        browser.see("dialog small", "sees no stored password");
        check("the new limited key");
        browser.click("dialog button[type=submit]", "");
        ApiClient limited = new ApiClient(dev.get("api_url"), browser.text("dialog pre"));
        browser.see(".list tr", "SQL that only reads");
        assertEquals("read", limited.get("/v2/keys/current").body().path("sql").asText());
        assertEquals(403, limited.get("/v2/tenants/demo/credentials").status());
    }
}
