package io.spg99.tests.console;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.client.Browser;
import io.spg99.testrules.Slow;
import io.spg99.tests.support.ConsoleWindow;
import io.spg99.tests.support.SharedDev;
import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.ResourceAccessMode;
import org.junit.jupiter.api.parallel.ResourceLock;

/** The Console does only what the user has seen and chosen. */
@Slow.Console
@ExtendWith(SharedDev.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@ResourceLock(value = Browser.HOST_NETWORK, mode = ResourceAccessMode.READ)
class ConsoleActionsIT {

    private static final String TENANT = "actions";
    private static final String DATABASES = "/v2/tenants/" + TENANT + "/dbs";
    private static final String PASSWORD = "a-long-password";

    /** Delays the answers to the requests whose path matches, until the page's function {@code release} is called. */
    private static final String HOLD = """
            const real = window.fetch, pattern = new RegExp(arguments[0]);
            const held = new Promise(go => window.release = () => { window.fetch = real; go(); });
            window.fetch = async (url, options) => {
              const answer = await real(url, options);
              if (pattern.test(url)) await held;
              return answer;
            };""";

    private DevProcess dev;
    private ApiClient api;
    private JsonNode tenant;
    private ConsoleWindow console;
    private Browser browser;

    @BeforeAll
    void start(DevProcess shared) throws IOException {
        dev = shared;
        api = dev.api();
        console = new ConsoleWindow(dev);
        browser = console.browser();
        tenant = api.post("/v2/tenants", "{\"name\":\"" + TENANT + "\"}").body();
    }

    @AfterAll
    void stop() throws IOException {
        if (console != null) {
            console.close();
            api.delete("/v2/tenants/" + TENANT + "?cascade=true&purge=true");
        }
    }

    private void create(String database) {
        assertEquals(201, api.post(DATABASES, "{\"name\":\"" + database + "\"}").status());
    }

    private void open(String database, String tab) {
        console.open("databases/" + TENANT + "/" + database + tab);
    }

    /** Returns the first value of the script's last result. */
    private String sql(String database, String script) {
        String body =
                JsonNodeFactory.instance.objectNode().put("script", script).toString();
        JsonNode answer = api.post(DATABASES + "/" + database + "/sql", body).body();
        assertEquals("null", answer.path("error").toString(), answer::toString);
        return answer.path("results")
                .path(answer.path("results").size() - 1)
                .at("/rows/0/0")
                .asText();
    }

    private Connection asOwner(String database) throws SQLException {
        return DriverManager.getConnection(
                dev.jdbcUrl(database),
                tenant.path("pg_user").asText(),
                tenant.path("pg_password").asText());
    }

    private Connection as(String role, String database) throws SQLException {
        return DriverManager.getConnection(
                dev.jdbcUrl(database), role + "." + tenant.path("pg_user").asText(), PASSWORD);
    }

    private void confirm(String message) {
        browser.click("dialog button[type=submit]", "");
        browser.see(".message", message);
    }

    @Test
    void aTickStaysWithItsPermission() {
        console.open("keys");
        browser.click("button", "Create");
        browser.click("dialog input[value=can_create_db]", "");
        browser.run("document.querySelector('dialog [name=scope]').value = 'tenant'");
        browser.run("document.querySelector('dialog [name=scope]').dispatchEvent(new Event('input', {bubbles: true}))");
        browser.see("dialog [name=tenant]", "");
        assertEquals(
                "[\"can_create_db\"]",
                browser.run("return new FormData(document.querySelector('dialog form')).getAll('permissions')")
                        .toString());
    }

    @Test
    void stopAsksWhileATransactionIsOpen_andItsClientLearnsTheCause() throws SQLException {
        create("used");
        try (Connection connection = asOwner("used");
                Statement statement = connection.createStatement()) {
            connection.setAutoCommit(false);
            statement.execute("SELECT 1");
            open("used", "");
            browser.click("button", "Stop");
            browser.see("dialog", "idle in a transaction");
            browser.click("dialog button", "Cancel");
            statement.execute("SELECT 1");

            browser.click("button", "Stop");
            confirm("falling asleep");
            await().until(() ->
                    api.database(TENANT, "used").path("state").asText().equals("stopped"));
            SQLException ended = assertThrows(SQLException.class, () -> statement.execute("SELECT 1"));
            assertTrue(String.valueOf(ended.getMessage()).contains("a stop of the database"), ended::toString);
        }
    }

    @Test
    void cancelLeavesNoBranch_howeverFarItHasCome() {
        create("trunk");
        sql("trunk", "SELECT 1");
        for (String name : List.of("early", "late")) {
            boolean isLate = name.equals("late");
            open("trunk", "");
            browser.click("button", "Create branch");
            browser.write("dialog input[name=name]", name);
            browser.run(HOLD, isLate ? "/credentials$" : "/dbs$");
            browser.click("dialog button[type=submit]", "");
            await().until(() -> api.get(DATABASES + "/" + name)
                    .body()
                    .path("state")
                    .asText()
                    .matches(isLate ? "stopped|ready" : ".+"));
            browser.click("dialog button", "Cancel");
            await().until(() ->
                    browser.run("return !document.querySelector('dialog')").asBoolean());
            browser.run("release()");
            await().until(() -> api.get(DATABASES + "/" + name).status() == 404);
            assertFalse(browser.shows("dialog", ""));
        }
    }

    @Test
    void aDialogWhoseWorkCannotBeStoppedOffersCloseInsteadOfCancel() {
        create("restarted");
        sql("restarted", "SELECT 1");
        open("restarted", "");
        browser.click("button", "Restart");
        browser.see("dialog footer button", "Cancel");
        browser.run(HOLD, "/restart$");
        browser.click("dialog button[type=submit]", "");
        browser.see("dialog footer button", "Close");
        assertFalse(browser.shows("dialog footer button", "Cancel"));
        browser.run("release()");
        browser.see(".message", "gets a new server");
    }

    @Test
    void theCheckOfAnUpgradeOffersClose_becauseItsTrialGoesOn_andACancelledUpgradeIsNoFailure() {
        console.open("keys");
        // The answers are staged, because a platform with one version offers no upgrade.
        browser.run("""
                const real = window.fetch;
                window.restoreFetch = () => window.fetch = real;
                window.fetch = async (url, options) => {
                  if (url.endsWith('/operations/staged')) return Response.json({state: 'cancelled'});
                  if (!url.endsWith('/upgrade')) return real(url, options);
                  if (!JSON.parse(options.body).check) return Response.json({operation_id: 'staged'});
                  await new Promise(answer => window.answerCheck = answer);
                  return Response.json({obstacles: [], losses: []});
                };
                window.upgrade = async name => {
                  const page = document.querySelector('script[type=module]').src;
                  (await import(new URL('../settings/upgrading.js', page))).askToUpgrade({tenant: 'staged', name, id: name}, 18);
                };
                upgrade('left');""");
        try {
            browser.see("dialog h2", "Checking whether left");
            assertEquals("Close", browser.text("dialog footer button").strip());
            browser.click("dialog footer button", "Close");
            await().until(() ->
                    browser.run("return !document.querySelector('dialog')").asBoolean());
            browser.run("answerCheck(); upgrade('kept')");
            browser.see("dialog h2", "Checking whether kept");
            browser.run("answerCheck()");
            browser.see("dialog h2", "Upgrade kept");
            assertFalse(browser.shows("dialog h2", "left"));
            confirm("The upgrade was cancelled");
        } finally {
            browser.run("restoreFetch()");
        }
    }

    @Test
    void enterOpensWhatWasTyped_alsoBeforeTheListHasCome() {
        List.of("a_find", "find").forEach(this::create);
        console.open("keys");
        browser.click("button.find", "");
        browser.see(".finder li .state", "");
        browser.run(HOLD, "search=");
        browser.write("dialog.finder input", "find\n");
        assertTrue(browser.shows("dialog.finder", ""));
        browser.run("release()");
        browser.see("h1", TENANT + " / find");
    }

    @Test
    void aSharedRoleIsMarked_andEachChangeNamesItsOtherDatabases() throws SQLException {
        sql("postgres", "CREATE USER app PASSWORD '" + PASSWORD + "'");
        sql("postgres", "CREATE DATABASE live OWNER app");
        sql("postgres", "CREATE DATABASE trial OWNER app");
        open("trial", "/roles");
        browser.see(".roles .tag", "shared");
        browser.click("button", "New password: app");
        browser.see("dialog .shared", "live, postgres");
        browser.click("dialog button", "Cancel");

        browser.click("button", "Lock: app");
        browser.see("dialog .shared", "live, postgres");
        confirm("app is locked");
        await().untilAsserted(() ->
                assertThrows(SQLException.class, () -> as("app", "live").close()));
        browser.click("button", "Allow login: app");
        confirm("app may log in");
        await().ignoreExceptions().untilAsserted(() -> as("app", "live").close());

        open("postgres", "/roles");
        browser.click("button", "Create role");
        browser.see("dialog .shared", "live, trial");
        browser.write("dialog input[name=name]", "reader");
        browser.click("dialog button[type=submit]", "");
        browser.click("dialog button", "Done");
        browser.click("button", "Drop: reader");
        browser.see("dialog .shared", "lose it too: live, trial");
        confirm("reader is dropped");
        await().until(() -> sql("live", "SELECT count(*) FROM pg_roles WHERE rolname = 'reader'")
                .equals("0"));
    }

    @Test
    void aDroppedRoleLeavesItsTablesToTheTenant() throws SQLException {
        create("team");
        sql("team", "CREATE USER leaver PASSWORD '" + PASSWORD + "'; GRANT CREATE ON SCHEMA public TO leaver");
        try (Connection connection = as("leaver", "team");
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE note AS SELECT 7 AS id");
        }
        open("team", "/roles");
        browser.click("button", "Drop: leaver");
        browser.see("dialog", "pass to the tenant’s user: 1");
        assertFalse(browser.shows("dialog .shared", ""));
        confirm("leaver is dropped");
        assertEquals("7", sql("team", "TABLE note"));
        assertThrows(SQLException.class, () -> as("leaver", "team").close());
    }

    @Test
    void theConsolesOwnRequestsAreNotDescribedAsAnApplication() {
        create("viewed");
        open("viewed", "/roles");
        browser.see(".roles", "");
        open("viewed", "/clients");
        browser.see(".awake", "used from the Console");
    }

    @Test
    void aJobIsCreatedPausedResumedAndDeleted() {
        create("planned");
        sql("planned", "SELECT 1");
        open("planned", "/jobs");
        for (String command : List.of("SELECT 'first'", "SELECT 'second'")) {
            browser.click("button", "Create job");
            browser.write("dialog input[name=name]", "nightly");
            browser.write("dialog textarea", command);
            browser.click("dialog button[type=submit]", "");
            browser.see(".jobs code", "first");
        }
        browser.see("dialog .problem", "already a job");
        browser.click("dialog button", "Cancel");

        browser.click("button", "Pause: nightly");
        browser.see(".jobs .tag", "paused");
        assertEquals("0", sql("planned", "SELECT count(*) FROM cron.job WHERE active"));
        assertEquals(
                "Resume",
                browser.run("return document.activeElement.textContent").asText());
        browser.click("button", "Resume: nightly");
        browser.see("button", "Pause: nightly");
        assertEquals("SELECT 'first'", sql("planned", "SELECT command FROM cron.job WHERE active"));

        browser.click("button", "Delete: nightly");
        confirm("nightly is deleted");
        assertEquals("0", sql("planned", "SELECT count(*) FROM cron.job"));
    }

    @Test
    void aPauseThatWaitsForALockFails_insteadOfTakingEffectLater() throws SQLException {
        create("held");
        sql("held", "CREATE EXTENSION pg_cron; SELECT cron.schedule('nightly', '0 3 * * *', 'SELECT 1')");
        open("held", "/jobs");
        browser.see("button", "Pause: nightly");
        try (Connection connection = asOwner("held");
                Statement statement = connection.createStatement()) {
            connection.setAutoCommit(false);
            statement.execute("SELECT cron.alter_job(jobid, active := true) FROM cron.job");
            browser.click("button", "Pause: nightly");
            browser.see(".message", "holds a lock");
        }
        assertEquals("1", sql("held", "SELECT count(*) FROM cron.job WHERE active"));
    }

    @Test
    void aRestoreAnnouncesThatJobsGoOff_andOffersToTurnThemOn() {
        create("undone");
        sql(
                "undone",
                "CREATE EXTENSION pg_cron; SELECT cron.schedule('0 3 * * *', 'SELECT 1'); CREATE TABLE item AS SELECT generate_series(1, 200)");
        sql("undone", "DELETE FROM item");
        open("undone", "/history");
        browser.click("button", "Just before this");
        browser.click("button", "Restore to this moment");
        browser.see("dialog .losses", "turns the scheduled jobs off");
        browser.click("dialog button[type=submit]", "");
        browser.see("dialog h2", "undone is restored");
        assertFalse(api.database(TENANT, "undone").path("jobs").asBoolean());
        confirm("jobs run again");
        assertTrue(api.database(TENANT, "undone").path("jobs").asBoolean());
    }

    @Test
    void theAuditLogSaysWhatWasDone() {
        create("audited");
        sql("audited", "CREATE TABLE item (id int)");
        sql("audited", "WITH gone AS (DELETE FROM item RETURNING 1) SELECT count(*) FROM gone");
        api.get(DATABASES + "/audited/credentials");
        api.get(DATABASES + "/audited/jobs?offset=0");
        console.open("audit");
        browser.see(".audit td", "Read the scheduled jobs");
        assertFalse(browser.shows(".audit td small", "offset"));
        browser.see(".audit td", "Read a database’s password");
        browser.see(".audit td", "Commands: DELETE");
    }
}
