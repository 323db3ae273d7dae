package io.spg99.tests.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.client.Browser;
import io.spg99.harness.client.EventFollower;
import io.spg99.testrules.LongRunning;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.parallel.ResourceAccessMode;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Walks through the Console in a real browser, against a running platform. */
@Slow.Console
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@ResourceLock(value = Browser.HOST_NETWORK, mode = ResourceAccessMode.READ)
class ConsoleIT {

    private Path directory = Path.of("");
    private DevProcess dev;
    private ApiClient api;
    private Browser browser;

    @BeforeAll
    void start() throws IOException {
        assumeTrue(Browser.isInstalled(), "needs chromium and chromedriver (Debian: chromium, chromium-driver)");
        directory = DevProcess.temporaryDirectory();
        dev = DevProcess.start(directory.resolve("data"), "--idle-timeout", "3s");
        api = new ApiClient(dev.get("api_url"), dev.get("api_key"));
        browser = Browser.start();
    }

    @AfterAll
    void stop() throws IOException {
        if (browser != null) {
            browser.close();
        }
        if (dev != null) {
            dev.close();
            FileTree.delete(directory);
        }
    }

    private void login(ApiClient as) {
        browser.open("about:blank");
        browser.open(dev.get("api_url")
                + as.post("/v2/keys/current/login-link", "").body().path("path").asText());
        browser.complaints(); // those of the test before
        browser.see("h1", "Databases");
    }

    private void page(String hash) {
        browser.run("location.hash = arguments[0]", hash);
    }

    private void choose(String name, String value) {
        browser.see("select[name=" + name + "]", "");
        browser.run(
                "const field = document.querySelector(`select[name=${arguments[0]}]`); field.value = arguments[1];"
                        + " field.dispatchEvent(new Event('input', {bubbles: true}))",
                name,
                value);
    }

    /** The markup in these tests would replace the title. */
    private void assertNoScriptHasRun() {
        String title = browser.run("return document.title").asText();
        assertTrue(title.endsWith(" · SPG99"), title);
    }

    private String fieldValue(String name) {
        return browser.run("return document.querySelector(`[name=${arguments[0]}]`).value", name)
                .asText();
    }

    private void save() {
        browser.click(".settings footer button", "Save");
        awaitSaved();
    }

    private void awaitSaved() {
        browser.see(".settings:not(:has(footer))", "");
        browser.see(".message", "Saved.");
    }

    private String password(String tenant) {
        return api.get("/v2/tenants/" + tenant + "/credentials")
                .body()
                .path("pg_password")
                .asText();
    }

    @Test
    void givenADatabase_whenCreatedUsedStoppedAndDeletedInTheBrowser_thenThePageShowsEachStep() throws SQLException {
        login(api);
        browser.click("button", "Create database");
        browser.write("dialog input[name=name]", "shop");
        browser.write("dialog input[name=locale]", "en_US.UTF-8");
        browser.click("dialog button", "Create");
        browser.see("h1", "demo / shop");
        browser.see(".now .state", "Asleep");
        browser.see(
                ".facts dd", api.database("demo", "shop").get("postgres_build").asText());

        browser.click(".connect .chip", "JDBC");
        browser.click("button", "Show password");
        browser.see("button", "Hide password");
        try (Connection connection = DriverManager.getConnection(browser.text(".connect pre"));
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE item (id int)");
            // An open transaction keeps the database awake until its short idle timeout has been raised.
            connection.setAutoCommit(false);
            statement.execute("SELECT 1");
            browser.see(".now .state", "Awake");

            browser.click(".tabs a", "Settings");
            browser.see("input[name=locale]:disabled", "");
            assertEquals("en-US", fieldValue("locale"));
            choose("max_profile", "L3");
            browser.write("input[name=idle_timeout]", "1h");
            browser.write("input[name=max_storage_bytes]", "512 mib");
            browser.see(".settings footer", "Idle timeout: 3s → 1h");
            save();
        }
        JsonNode changed = api.database("demo", "shop");
        assertEquals("1h", changed.path("idle_timeout").asText());
        assertEquals("L3", changed.path("max_profile").asText());
        assertEquals("false", changed.path("min_profile_chosen").asText(), "a field that was not touched is not sent");
        assertEquals("512 MiB", fieldValue("max_storage_bytes"));
        choose("max_profile", "default");
        save();
        browser.write("input[name=preload_libraries]", "pg_cron,auto_explain");
        save();
        // Clearing a field fires no event, but this Backspace does.
        browser.write("input[name=preload_libraries]", "x\uE003");
        save();
        browser.write("input[name=history_retention]", "1M");
        browser.click("button", "Save");
        browser.see(".settings footer .problem", "1M can mean months or minutes");
        browser.write("input[name=history_retention]", "0");
        browser.click("button", "Save");
        browser.see("dialog", "of history for good");
        assertEquals(
                "1d", api.database("demo", "shop").path("history_retention").asText());
        browser.click("dialog button", "Shorten");
        awaitSaved();

        browser.click(".tabs a", "Overview");
        browser.see(".happenings li", "changed the settings");
        browser.see(".happenings .change", "Idle timeout: 3s → 1h");
        browser.see(".happenings .change", "Storage limit: none → 512MiB");
        browser.see(".happenings .change", "Maximum size: L3");
        browser.see(".happenings .change", "Maximum size: L1 (0.5 CPU, 512 MiB) → L3 (2 CPU, 2 GiB)");
        browser.see(".happenings .change", "Preload libraries: none → auto_explain");
        browser.see(".happenings .change", "Preload libraries: auto_explain → none");
        browser.see(".happenings .change", "History retention: 1d");

        browser.click("button", "Restart");
        browser.see("dialog", "Restart shop?");
        browser.click("dialog button", "Restart");
        browser.see(".message", "shop gets a new server.");
        browser.see(".happenings li", "restarted");

        browser.click("button", "Stop");
        browser.see(".now .state", "Asleep");
        browser.click(".tabs a", "Settings");
        browser.click(".group-deletion button", "Delete");
        browser.see("dialog", "You can undelete it for 7 days");
        browser.write("dialog input[name=sure]", "sho");
        browser.click("dialog button", "Delete");
        assertTrue(browser.shows("dialog", "Delete demo / shop?"), "a wrong name deletes nothing");
        browser.write("dialog input[name=sure]", "shop");
        assertEquals(List.of(), browser.complaints());
        browser.click("dialog button", "Delete");
        browser.see(".message", "It can be undeleted until ");
        browser.see("h1", "Databases");
        api.awaitDatabase(
                "demo",
                "shop",
                WaitLimits.HANG,
                json -> json.path("error").asText().equals("NotFound"));
        // A refresh that overlaps the deletion rightly gets 404, and the browser logs each such answer.
        List<String> complaints = browser.complaints();
        complaints.removeIf(complaint -> complaint.matches(".*/dbs/shop - .* status of 404 .*"));
        assertEquals(List.of(), complaints);

        browser.click("main a", "Recently deleted");
        browser.see("td.name", "demo / shop");
        browser.click("main button", "Undelete");
        browser.click("dialog button", "Undelete");
        browser.see(".now .state", "Asleep");
        assertEquals(changed.path("id"), api.database("demo", "shop").path("id"));
        page("#/deleted");
        assertEquals(202, api.delete("/v2/tenants/demo/dbs/shop").status());
        browser.see("td.name", "demo / shop");
        browser.click("main button", "Purge");
        browser.write("dialog input[name=sure]", "shop");
        browser.click("dialog button", "Purge");
        browser.see(".message", "shop is being purged.");
        assertEquals(404, api.post("/v2/tenants/demo/dbs/shop/undelete", "").status());
    }

    @Test
    void givenATenant_whenItsDatabaseIsScaledAndItsPasswordReplacedInTheBrowser_thenBothHold() {
        api.post("/v2/tenants", "{\"name\": \"turning\"}");
        api.post("/v2/tenants/turning/dbs", "{\"name\": \"grow\"}");
        String before = password("turning");
        login(api);
        page("#/databases/turning/grow/settings");
        browser.see("h1", "turning / grow");
        choose("size", "L2");
        browser.click("button", "Save");
        browser.see(".message", "Saved.");
        assertEquals("L2", api.database("turning", "grow").path("size").asText());

        browser.see(".settings:not(:has(footer))", "");
        browser.click("input[name=autoscale]", "");
        browser.see("select[name=min_profile]:has([value=default]:checked)", "Default: L2");
        browser.see("select[name=max_profile]:has([value=default]:checked)", "Default: L5");
        browser.see(".settings footer", "Autoscaling: off → on, from L2 to L5");
        save();
        JsonNode scaling = api.database("turning", "grow");
        assertEquals(
                "L2 L5",
                scaling.path("min_profile").asText() + " "
                        + scaling.path("max_profile").asText());

        browser.write("input[name=idle_timeout]", "2h");
        api.call("PATCH", "/v2/tenants/turning/dbs/grow", "{\"idle_timeout\": \"3h\"}");
        browser.click("button", "Save");
        browser.see(".message", "Someone else has changed these settings");
        assertEquals("3h", fieldValue("idle_timeout"));
        assertEquals(1, browser.complaints().size(), "the browser logs the status 412");

        page("#/tenants");
        browser.see("td.name", "turning");
        browser.run("[...document.querySelectorAll('tr')].find(row => row.textContent.includes('turning'))"
                + ".querySelectorAll('button')[1].click()");
        browser.see("dialog", "Give turning a new password?");
        browser.click("dialog button", "New password");
        browser.see("dialog", "Credentials");
        assertNotEquals(before, password("turning"));
        browser.click("dialog button", "Done");
        assertEquals(List.of(), browser.complaints());
    }

    @Test
    void givenTheReplicationTab_whenBothSettingsAreTurnedOn_thenItShowsTheReadDsnAndTheSlots() {
        api.post("/v2/tenants/demo/dbs", "{\"name\": \"source\"}");
        login(api);
        page("#/databases/demo/source/replication");
        browser.write("input[name=replicas]", "2");
        browser.click("button", "Save");
        browser.see("main pre", "/source.read?");
        assertEquals(2, api.database("demo", "source").path("replicas").asInt());

        awaitSaved();
        browser.see(".standby", "costs as much as the writer");
        browser.click("input[name=logical_replication]", "");
        save();
        browser.see("main", "There are no slots yet");
        ApiClient.Answer created = api.post(
                "/v2/tenants/demo/dbs/source/sql",
                "{\"query\": \"SELECT pg_create_logical_replication_slot('feed', 'pgoutput')\"}");
        assertEquals(200, created.status(), created::toString);
        browser.see("main td", "feed");
        browser.see("main td", "Not connected");
        browser.click("input[name=logical_replication]", "");
        browser.click("button", "Save");
        browser.see("dialog", "All slots are dropped");
        browser.click("dialog button", "Turn off");
        awaitSaved();
        assertFalse(api.database("demo", "source").path("logical_replication").asBoolean());
        assertEquals(List.of(), browser.complaints());
        page("#/databases");
        api.delete("/v2/tenants/demo/dbs/source?force=true");
    }

    @Test
    void givenOutgoingConnections_whenTheyAreTurnedOff_thenTheConsoleAsksFirst() {
        api.post("/v2/tenants/demo/dbs", "{\"name\": \"linked\"}");
        login(api);
        page("#/databases/demo/linked/settings");
        browser.click("input[name=outgoing_connections]", "");
        browser.click("button", "Save");
        browser.see("dialog", "lose their passwords");
        assertTrue(api.database("demo", "linked").path("outgoing_connections").asBoolean());

        browser.click("dialog button", "Turn off");
        awaitSaved();
        assertFalse(api.database("demo", "linked").path("outgoing_connections").asBoolean());
        assertEquals(List.of(), browser.complaints());
        page("#/databases");
        api.delete("/v2/tenants/demo/dbs/linked?force=true");
    }

    @Test
    void givenADatabase_whenItGetsAScriptAndABranchKey_thenThatKeyCannotLogIn() {
        String path = "/v2/tenants/demo/dbs/for-ci";
        assertEquals(201, api.call("PUT", path, "{}").status());
        try {
            login(api);
            page("#/databases/demo/for-ci/branches");
            browser.click("button", "Script for CI branches");
            browser.write("dialog textarea", "DROP TABLE card");
            browser.click("dialog button", "Save");
            browser.see("body", "Saved.");
            assertEquals(
                    "DROP TABLE card",
                    api.get(path + "/required-script").body().path("sql").asText());

            page("#/keys");
            browser.click("button", "Create API key");
            browser.write("dialog input[name=name]", "ci");
            choose("scope", "branches");
            browser.see("dialog input[name=database]", "");
            choose("tenant", "demo");
            browser.write("dialog input[name=database]", "for-ci");
            browser.click("dialog button", "Create");
            browser.see("dialog", "Your new API key");
            String secret = browser.text("dialog pre");
            browser.click("dialog button", "Done");
            browser.see("td", "Branches of demo / for-ci");

            browser.click("button", "Log out");
            browser.write("input[name=key]", secret);
            browser.click("button", "Log in");
            browser.see(".problem", "cannot log in to the Console");
            List<String> complaints = browser.complaints();
            assertTrue(complaints.stream().allMatch(line -> line.contains("403")), complaints::toString);
        } finally {
            api.delete(path);
        }
    }

    @Test
    void givenAKeyThatOnlyLooks_whenItsHolderLogsIn_thenThereIsNothingToPress() {
        login(api);
        page("#/keys");
        browser.click("button", "Create API key");
        String markup = "<img src=x onerror=document.title='broken'>";
        browser.write("dialog input[name=name]", markup);
        browser.click("dialog button", "Create");
        browser.see("dialog", "Your new API key");
        String secret = browser.text("dialog pre");
        browser.click("dialog button", "Done");
        browser.see("td", markup);
        browser.see("td", "View databases · No SQL");
        assertNoScriptHasRun();

        browser.click("button", "Log out");
        browser.write("input[name=key]", "spg99_wrong");
        browser.click("button", "Log in");
        browser.see(".problem", "not valid");
        browser.write("input[name=key]", secret);
        browser.click("button", "Log in");
        browser.see("td", "in use here");
        page("#/databases");
        browser.see("td", "demo / app");
        for (String action : List.of("Create database", "Wake", "Stop", "⋯")) {
            assertFalse(browser.shows("main button", action), action);
        }
        page("#/databases/demo/app");
        browser.see(".card", "may not see passwords");
        browser.click(".tabs a", "Tables");
        browser.see(".card", "use a key with “SQL that only reads”");
        browser.click(".tabs a", "Settings");
        browser.see("input[name=idle_timeout]:disabled", "");
        assertFalse(browser.shows("main :is(button, input, select):enabled", ""));
        List<String> complaints = browser.complaints();
        assertEquals(1, complaints.size(), complaints::toString);
        assertTrue(complaints.getFirst().contains("401"), "only of the wrong key: " + complaints);
    }

    @Test
    void givenATenantWithoutDatabases_whenItImportsOne_thenTheConsoleNamesEachNextCommand() {
        String databases = "/v2/tenants/new$comer/dbs";
        String command = "spg99 db import 'new$comer/shop' --from DSN";
        api.post("/v2/tenants", "{\"name\": \"new$comer\"}");
        JsonNode key = api.post("/v2/keys", """
                {"name": "mover", "scope": "tenant", "tenant": "new$comer",
                 "permissions": ["can_create_db", "can_delete"]}
                """).body();
        login(new ApiClient(dev.get("api_url"), key.path("secret").asText()));
        assertEquals(command, browser.text(".invitation pre"));

        String marked = "{\"name\": \"shop\", \"import\": {\"source\": \"old:5432/shop (--follow)\"}}";
        String id = api.post(databases, marked).body().path("id").asText();
        Consumer<String> report = status -> {
            String body = "{\"database_id\": \"%s\", \"status\": %s}".formatted(id, status);
            ApiClient.Answer answer = api.call("PUT", databases + "/shop/import-status", body);
            assertEquals(204, answer.status(), answer::toString);
        };
        report.accept("\"following\"");
        page("#/databases?search=shop");
        browser.see("td .state", "Awaiting cutover");
        browser.click("td a", "shop");
        browser.see(".unfinished pre", "spg99 db cutover 'new$comer/shop'");
        assertFalse(browser.shows("main button", "Create branch"));
        browser.click(".tabs a", "Settings");
        browser.click(".group-deletion button", "Delete");
        browser.see("dialog", "leaves a replication slot at its source");
        browser.click("dialog button", "Cancel");

        report.accept("\"following\", \"error\": \"No change arrives.\"");
        page("#/databases?search=shop");
        browser.see("td .state", "Import stalled");
        browser.click("td a", "shop");
        browser.see(".unfinished", "has stopped following the changes at old:5432/shop");
        browser.see(".unfinished .problem", "No change arrives.");

        report.accept("\"failed\", \"error\": \"the source closed the connection\"");
        page("#/databases");
        browser.see("td .state", "Import failed");
        browser.see("td.name", "Run spg99 db import again");
        browser.click("td a", "shop");
        browser.see(".unfinished", "The import from old:5432/shop failed");
        browser.see(".unfinished .problem", "the source closed the connection");
        assertEquals(command + " --follow", browser.text(".unfinished pre"));
        assertEquals(List.of(), browser.complaints());

        // Other tests expect a list without an import, and a single tenant to choose from.
        browser.open("about:blank");
        api.delete("/v2/tenants/new$comer?cascade=true");
        Awaitility.await("the tenant's deletion")
                .atMost(WaitLimits.HANG)
                .until(() -> api.get("/v2/tenants/new$comer").status() == 404);
    }

    @Test
    void givenAClientWithALock_thenThePageNamesItAndEndsIt() throws SQLException {
        login(api);
        String markup = "<img src=x onerror=document.title=0>";
        try (Connection connection = DriverManager.getConnection(dev.jdbcUrl(), dev.user(), dev.password());
                Statement statement = connection.createStatement()) {
            statement.execute("SET application_name = '" + markup + "'; SELECT pg_advisory_lock(1)");
            page("#/databases/demo/app");
            browser.see(".awake p", "A client holds an advisory lock. " + markup);
            browser.click(".tabs a", "Monitoring");
            browser.click(".subtabs a", "Clients");
            browser.see("td.name", markup);
            browser.click("td button", "End session");
            browser.click("dialog button", "End session");
            browser.see("main", "No client is connected.");
            assertThrows(SQLException.class, () -> statement.execute("SELECT 1"));
        }
        assertNoScriptHasRun();
        assertEquals(List.of(), browser.complaints());
    }

    @Test
    void givenABusyDatabase_whenTheListIsSortedByCpu_thenItComesFirstWithItsFigures() throws Exception {
        api.post("/v2/tenants/demo/dbs", "{\"name\":\"reports\"}");
        try (Connection connection = DriverManager.getConnection(dev.jdbcUrl("reports"), dev.user(), dev.password());
                Statement statement = connection.createStatement()) {
            login(api);
            browser.click(".chip", "By load");
            Awaitility.await().atMost(WaitLimits.HANG).untilAsserted(() -> {
                statement.execute("SELECT count(*) FROM (SELECT generate_series(1, 5000000)) AS numbers");
                assertTrue(browser.shows("th[aria-sort=descending]", "CPU"));
                assertTrue(browser.shows("tbody tr:first-child", "reports"));
                assertTrue(browser.shows("tbody tr:first-child td:nth-child(4)", "0."));
                assertTrue(browser.shows("tbody tr:first-child td:nth-child(6)", "MiB"));
            });
            assertEquals(List.of(), browser.complaints());
        } finally {
            api.delete("/v2/tenants/demo/dbs/reports?force=true&purge=true");
        }
    }

    /** The line comes by itself, is no markup, and is there when the server that said it is gone. */
    @Test
    void givenAnOpenLog_whenAClientCausesAnError_thenItIsThereAndStays() throws SQLException {
        login(api);
        page("#/databases/demo/app");
        browser.click(".tabs a", "Monitoring");
        browser.click(".subtabs a", "Logs");
        String markup = "<img src=x onerror=document.title=0>";
        try (Connection connection = DriverManager.getConnection(dev.jdbcUrl(), dev.user(), dev.password());
                Statement statement = connection.createStatement()) {
            assertThrows(SQLException.class, () -> statement.execute("SELECT '" + markup + "'::int"));
        }
        browser.see(".lines li", markup);
        assertNoScriptHasRun();
        browser.write(".logs input[type=search]", "no such line");
        browser.see("h2", "Nothing matches.");
        browser.write(".logs input[type=search]", "22p02 invalid input");
        browser.see(".lines li", markup);
        browser.see(".tabs .state", "Asleep");
        page("#/databases/demo/app");
        browser.see("h2", "Connect");
        browser.click(".tabs a", "Monitoring");
        browser.click(".subtabs a", "Logs");
        browser.see(".lines li", markup);
        assertEquals(List.of(), browser.complaints());
    }

    private void runSql(String text) {
        browser.run("document.querySelector('.CodeMirror').CodeMirror.setValue(arguments[0])", text);
        browser.click("button", "Run");
    }

    @Test
    void givenASleepingDatabase_whenSqlRunsInTheEditor_thenItWakesAndShowsWhatCameOfIt() {
        login(api);
        api.post("/v2/tenants/demo/dbs", "{\"name\":\"editor\",\"idle_timeout\":\"1h\"}");
        page("#/databases/demo/editor");
        browser.see("h2", "Connect");
        int pageBytes = browser.run(
                        "return performance.getEntriesByType('resource')"
                                + ".filter((file) => file.name.includes('/console/')).reduce((sum, file) => sum + file.encodedBodySize, 0)")
                .asInt();
        assertTrue(
                pageBytes > 0 && pageBytes < 60_000,
                () -> "the editor is fetched when it is opened: " + pageBytes + " "
                        + browser.run(
                                "return performance.getEntriesByType('resource').map((file) => `${file.name.split('/').at(-1)} ${file.encodedBodySize}`)"));
        page("#/databases/demo/editor/sql");
        browser.see(".CodeMirror", "");
        assertEquals("stopped", api.database("demo", "editor").path("state").asText(), "opening it wakes nothing");

        String markup = "<img src=x onerror=document.title=1>";
        runSql("SELECT '" + markup + "', NULL; SELECT generate_series(1, 2000)");
        browser.see(".result td", markup);
        browser.see(".result td", "NULL");
        browser.see(".result .cut", "first 1,000");
        browser.see(".tabs .state", "Awake");
        assertNoScriptHasRun();

        runSql("BEGIN; CREATE TABLE forgotten (id int)");
        browser.see(".result .outcome", "Rolled back");
        browser.see(".problem", "ended inside a transaction");

        runSql("SELECT 1; SELECT nothing");
        browser.see(".problem", "does not exist");
        browser.see(".CodeMirror .wrong", "nothing");

        runSql("SELECT pg_sleep(3600)");
        browser.see("[role=status]", "Running");
        browser.click("button", "Cancel");
        browser.see("[role=status]", "Cancelled");
        String running =
                "{\"query\":\"SELECT 1 FROM pg_stat_activity WHERE query = 'SELECT pg_sleep(3600)' AND state = 'active'\"}";
        Awaitility.await("the query is cancelled")
                .atMost(WaitLimits.HANG)
                .until(() -> api.post("/v2/tenants/demo/dbs/editor/sql", running)
                        .body()
                        .path("rows")
                        .isEmpty());

        browser.run("document.querySelector('.CodeMirror').CodeMirror.setValue('SELECT * FROM pg_class')");
        browser.click("button", "Explain");
        browser.see(".plan b", "Seq Scan");
        page("#/databases/demo/editor");
        browser.see("h2", "Connect");
        page("#/databases/demo/editor/sql");
        browser.see(".CodeMirror", "SELECT * FROM pg_class");
        assertEquals(List.of(), browser.complaints());
    }

    @Test
    void givenADatabaseThatWasUsed_whenItsMetricsAndTheUsageAreOpened_thenThereAreChartsWithTables() {
        login(api);
        api.post("/v2/tenants/demo/dbs/app/start", "");
        page("#/databases/demo/app/metrics");
        browser.see(".charts h2", "CPU");
        Awaitility.await("a chart is drawn")
                .atMost(WaitLimits.HANG)
                .until(() -> browser.run("return document.querySelectorAll('.plot canvas').length")
                                .asInt()
                        == browser.run("return document.querySelectorAll('.plot').length")
                                .asInt());
        browser.click("section[aria-label=CPU] summary", "As a table");
        browser.see("section[aria-label=CPU] td", "L1");
        browser.click(".chip", "7 days");
        browser.see(".chip[aria-pressed=true]", "7 days");
        browser.see(".charts h2", "Wakes");
        page("#/usage");
        browser.see(".figures dt", "CU hours");
        browser.see(".usage td", "demo / app");
        browser.see("main .hint", "pay as you go");
        page("#/page_reads");
        browser.see(".storage th", "Page cache hit ratio");
        browser.see(".storage th", "Block caches (borrowed)");
        browser.see(
                ".storage td.name",
                api.get("/v2/nodes").body().at("/items/0/name").asText());
        assertEquals(List.of(), browser.complaints());
    }

    @Test
    void givenAStatementThatRuns_whenCancelledInTheBrowser_thenItEndsAndWhatOthersTookOutlivesTheServer()
            throws Exception {
        login(api);
        page("#/databases/demo/app/queries");
        try (Connection connection = DriverManager.getConnection(dev.jdbcUrl(), dev.user(), dev.password());
                Statement statement = connection.createStatement()) {
            statement.execute("SELECT 40 + 2 AS answer");
            // The Gateway then asks the server whether the session still has a temporary table.
            statement.execute("CREATE TEMPORARY TABLE scratch ()");
            statement.execute("DROP TABLE scratch");
            CompletableFuture<SQLException> failure = CompletableFuture.supplyAsync(
                    () -> assertThrows(SQLException.class, () -> statement.execute("SELECT pg_sleep(600)")));
            browser.see(".statements code", "pg_sleep(600)");
            browser.click(".statements button", "Cancel");
            assertEquals(
                    "57014",
                    failure.get(WaitLimits.HANG_SECONDS, TimeUnit.SECONDS).getSQLState());
        }
        browser.see(".running", "it is asleep");
        browser.see(".statistics code", "SELECT $1 + $2 AS answer");
        browser.click(".chip", "15 minutes");
        browser.see(".period", "Since 2");
        browser.see(".statistics code", "SELECT $1 + $2 AS answer");
        List<String> ofGateway = List.of("pg_catalog.set_config($1, $2, $3)", "pg_catalog.pg_my_temp_schema()");
        ofGateway.forEach(text -> assertFalse(browser.shows(".statistics code", text), text));
        browser.click("label", "Include the platform");
        ofGateway.forEach(text -> browser.see(".statistics code", text));
        assertCurrentTabIsVisibleOnAPhone("logs");
        assertEquals(List.of(), browser.complaints());
    }

    /** The whole page is loaded again, so that the tabs appear only with the database. */
    private void assertCurrentTabIsVisibleOnAPhone(String tab) {
        browser.command(
                "Emulation.setDeviceMetricsOverride",
                Map.of("width", 390, "height", 760, "deviceScaleFactor", 1, "mobile", true));
        try {
            String origin = browser.run("return location.origin").asText();
            browser.open("about:blank");
            browser.open(origin + "/#/databases/demo/app/" + tab);
            browser.see(".tabs .state", "");
            assertTrue(browser.run(
                            "const right = document.querySelector('.tabs a[aria-current]').getBoundingClientRect().right;"
                                    + " return right <= document.querySelector('.tabs .state').getBoundingClientRect().left + 1")
                    .asBoolean());
        } finally {
            browser.command("Emulation.clearDeviceMetricsOverride", Map.of());
            page("#/databases");
        }
    }

    /** The page is open first: the database is awake for only three seconds, in which a page may not load. */
    private void wakeOnOpenPage() {
        page("#/databases/demo/app");
        browser.see(".now .state", "Asleep");
        api.post("/v2/tenants/demo/dbs/app/start", "");
    }

    /** The open page asks again and again; none of that is use. */
    @Test
    void givenAnOpenPage_whenNobodyUsesTheDatabase_thenItFallsAsleepAndStaysSo() {
        login(api);
        wakeOnOpenPage();
        browser.see(".now .state", "Awake");
        browser.see(".now .state", "Asleep");
        JsonNode asleep = api.database("demo", "app");
        browser.run("performance.clearResourceTimings()");
        page("#/databases/demo/app/queries");
        Awaitility.await("the page to ask three times")
                .atMost(WaitLimits.HANG)
                .until(() -> browser.run(
                                        "return performance.getEntriesByType('resource')"
                                                + ".filter(({ name }) => name.includes('/v2/tenants/demo/dbs/app/queries')).length")
                                .asInt()
                        >= 3);
        assertEquals(asleep.path("generation"), api.database("demo", "app").path("generation"));
        assertEquals("stopped", api.database("demo", "app").path("state").asText());
    }

    @Test
    void givenASleepingDatabase_whenItsTablesAreOpened_thenItWakesAndFallsAsleepAgain() {
        login(api);
        api.post("/v2/tenants/demo/dbs", "{\"name\":\"browsed\",\"idle_timeout\":\"1s\"}");
        DataTabs tabs = new DataTabs(browser, api, "browsed");
        tabs.record();
        tabs.open("tables");
        browser.see(".wakes-it", "wakes the database");
        browser.see(".empty", "No tables yet");
        browser.see(".invitation pre", "spg99 db import demo/shop --from DSN");
        api.awaitDatabase(
                "demo",
                "browsed",
                WaitLimits.HANG,
                json -> json.path("state").asText().equals("stopped"));
        browser.see(".tabs .state", "Asleep");
        assertEquals(1, tabs.sent().size(), "the page asks the database once");
    }

    /** Each page of a database stays open in turn: for two minutes with {@code -Plong}, and otherwise for 15 s. */
    @Test
    @LongRunning
    void givenTheConsoleOpenForMinutes_whenNobodyUsesTheDatabase_thenItSleepsAllTheTime() {
        login(api);
        wakeOnOpenPage();
        browser.see(".now .state", "Awake");
        browser.see(".now .state", "Asleep");
        JsonNode asleep = api.database("demo", "app");
        try (EventFollower events = api.follow()) {
            for (String part : List.of("", "/metrics", "/queries", "/logs", "/sql")) {
                page("#/databases/demo/app" + part);
                Awaitility.await("the database sleeps at " + part)
                        .during(Duration.ofSeconds(Rounds.of(15, 120)))
                        .atMost(Duration.ofMinutes(3))
                        .pollInterval(Duration.ofSeconds(1))
                        .until(() -> api.database("demo", "app")
                                .path("state")
                                .asText()
                                .equals("stopped"));
            }
            assertEquals(List.of(), events.steps(asleep.path("id").asText(), "state"));
        }
        assertEquals(asleep.path("generation"), api.database("demo", "app").path("generation"));
        assertEquals(List.of(), browser.complaints());
    }
}
