package io.spg99.tests.console;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.client.Browser;
import io.spg99.testrules.Slow;
import io.spg99.tests.support.ConsoleWindow;
import io.spg99.tests.support.ScratchDatabases;
import io.spg99.tests.support.SharedDev;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.ResourceAccessMode;
import org.junit.jupiter.api.parallel.ResourceLock;

/** The Console says what is so, and forgives a slip of the hand. */
@Slow.Console
@ExtendWith(SharedDev.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@ResourceLock(value = Browser.HOST_NETWORK, mode = ResourceAccessMode.READ)
class ConsoleAnswersIT {

    private static final List<String> TENANTS = List.of("answers", "big_answers", "answres");
    private static final String SHOP = "/v2/tenants/answers/dbs/shop";

    /** The next {@code PATCH} fails as on a broken connection, after or before it has reached the server. */
    private static final String BREAK_SAVE = """
            const [arrives] = arguments;
            window.fetch = async (url, options) => {
              if (options?.method !== 'PATCH') return realFetch(url, options);
              window.fetch = realFetch;
              if (arrives) await realFetch(url, options);
              throw new TypeError('Failed to fetch');
            };""";

    private final ApiClient api;
    private final DevProcess dev;
    private final ScratchDatabases databases;
    private ConsoleWindow console;
    private Browser browser;

    ConsoleAnswersIT(DevProcess dev) {
        this.dev = dev;
        this.api = dev.api();
        this.databases = new ScratchDatabases(dev);
    }

    @BeforeAll
    void start() throws IOException {
        console = new ConsoleWindow(dev);
        browser = console.browser();
        browser.run("window.realFetch = window.fetch.bind(window)");
        for (String tenant : TENANTS.subList(0, 2)) {
            send("PUT", "/v2/tenants/" + tenant, "");
            send("PUT", "/v2/tenants/" + tenant + "/dbs/shop", "{}");
        }
    }

    @AfterEach
    void stageNothing() {
        browser.run("window.fetch = realFetch");
    }

    @AfterAll
    void stop() throws IOException {
        if (console != null) {
            console.close();
        }
        databases.close();
        TENANTS.forEach(tenant -> api.delete("/v2/tenants/" + tenant + "?cascade=true&purge=true"));
    }

    private JsonNode send(String method, String path, String body) {
        ApiClient.Answer answer = api.call(method, path, body.replace('\'', '"'));
        assertTrue(answer.status() < 300, answer::toString);
        return answer.body();
    }

    private String setting(String name) {
        return api.get(SHOP).body().path(name).asText();
    }

    private void submit() {
        browser.click("dialog button[type=submit]", "");
    }

    @Test
    void overviewFollowsANewPasswordOfTheTenant() {
        console.open("databases/answers/shop");
        browser.click("button", "Show password");
        browser.see("button", "Hide password");
        JsonNode rotated = send("POST", "/v2/tenants/answers/credentials/rotate", "");
        browser.see(".connect pre", rotated.path("pg_password").asText());
    }

    @Test
    void theLinkOfATenantListsNoOtherOne_andBackClosesADialog() {
        console.open("databases/answers/shop");
        browser.click("h1 a", "answers");
        browser.see(".databases tbody tr:only-child", "answers / shop");
        assertFalse(browser.shows("td", "big_answers"));
        browser.click(".chip", "Tenant: answers");
        browser.write("input[type=search]", "big_answers / shop");
        browser.click(".databases tbody tr:only-child:has(a[href*=big_answers]) .menu button", "");
        browser.click(".menu button", "Delete");
        browser.see("dialog h2", "Delete big_answers / shop?");

        browser.run("history.back()");
        browser.see("body:not(:has(dialog)) h1", "answers / shop");
    }

    @Test
    void aMistypedTenantIsCreatedOnlyOnRequest() {
        console.open("databases");
        browser.click("button", "Create database");
        browser.write("dialog input[name=tenant]", "answres");
        browser.write("dialog input[name=name]", "shop\n");
        browser.see("dialog .problem", "There is no tenant answres");
        assertEquals(404, api.get("/v2/tenants/answres").status());
        browser.click("dialog label", "Create the tenant answres");
        submit();
        browser.see("h1", "answres / shop");
    }

    @Test
    void aProtectedDatabaseIsMarked_andAnnouncesNoDeletion() {
        send("PATCH", SHOP, "{'expires_at': '7d', 'protected': true}");
        try {
            console.open("databases?tenant=answers");
            browser.see("td .tag", "protected");
            assertFalse(browser.shows(".tag", "expires"));
            console.open("databases/answers/shop/settings");
            browser.see("#hint-expires_at", "does not apply while the database is protected");
        } finally {
            send("PATCH", SHOP, "{'protected': false}");
        }
    }

    @Test
    void anEmptiedFieldMeansNone() {
        send(
                "PATCH",
                SHOP,
                "{'replicas': 2, 'max_storage_bytes': '1GB', 'max_wal_rate': '9MB/s', 'allowed_addresses': ['127.0.0.1']}");
        for (String field : List.of("replicas", "max_storage_bytes", "max_wal_rate", "allowed_addresses")) {
            console.open("databases/answers/shop/" + (field.equals("replicas") ? "replication" : "settings"));
            await().until(() -> browser.shows("input[name=" + field + "]", "")
                    && !browser.run("return document.querySelector(`[name=${arguments[0]}]`).value", field)
                            .asText()
                            .matches("0?"));
            // Clearing a field fires no event, but this Backspace does.
            browser.write("input[name=" + field + "]", "x\uE003");
            browser.click(".settings footer button", "Save");
            browser.see(".settings:not(:has(footer))", "");
            assertTrue(api.get(SHOP).body().path(field).toString().matches("0|null|\\[]"), field);
        }
    }

    @Test
    void aSaveWithoutAnAnswerFindsItsOutcome_andItsBarCoversNoField() {
        console.open("databases/answers/shop/settings");
        browser.see("input[name=idle_timeout]", "");
        browser.run("""
                const field = document.querySelector('[name=max_wal_rate]');
                field.focus();
                scrollBy(0, field.getBoundingClientRect().bottom - innerHeight)""");
        browser.press("5");
        browser.see(".settings footer", "WAL rate limit");
        await().until(() -> browser.run("""
                return document.activeElement.getBoundingClientRect().bottom
                    <= document.querySelector('.settings footer').getBoundingClientRect().top""").asBoolean());
        browser.click(".settings footer button", "Discard");

        browser.write("input[name=idle_timeout]", "7m");
        browser.run(BREAK_SAVE, false);
        browser.click(".settings footer button", "Save");
        browser.see(".settings footer .problem", "have not changed so far");
        browser.run(BREAK_SAVE, true);
        browser.click(".settings footer button", "Save");
        browser.see("body:not(:has(.settings footer)) .message:last-child", "Saved.");
        assertEquals("7m", setting("idle_timeout"));

        browser.write("input[name=idle_timeout]", "120m");
        browser.run(BREAK_SAVE, true);
        browser.click(".settings footer button", "Save");
        browser.see(".message", "got no answer, but the settings have changed");
    }

    /** PostgreSQL's count of rollbacks can arrive one step after the Gateway's count of all transactions. */
    @Test
    void metricsShowNoMoreRollbacksThanTransactions() {
        browser.run("""
                window.fetch = async (url, options) => {
                  const answer = await realFetch(url, options);
                  if (!url.includes('/metrics?')) return answer;
                  const metrics = await answer.json(), seconds = metrics.step_seconds;
                  return Response.json({...metrics, items: [{at: metrics.from, profile: 'L1', transactions: seconds, rollbacks: 7 * seconds}]});
                };""");
        console.open("databases/answers/shop/metrics");
        String chart = "section[aria-label='Transactions per second'] ";
        browser.click(chart + "summary", "As a table");
        assertEquals("7", browser.text(chart + "td:nth-child(4)"));
        assertEquals("7", browser.text(chart + "td:nth-child(3)"));
    }

    @Test
    void anExpiredKeyIsMarked() {
        String id = send("POST", "/v2/keys", "{'name': 'short-lived', 'expires_at': '3s'}")
                .path("id")
                .asText();
        console.open("keys");
        browser.see("tr:has(.tag.problem)", "short-lived");
        api.delete("/v2/keys/" + id);
    }

    @Test
    void aJobIsEdited_andADoubleClickOnRunCancelsNothing() throws SQLException {
        databases.create(
                "answers_job",
                "CREATE EXTENSION pg_cron; SELECT cron.schedule('long', '0 3 29 2 *', E'SELECT 1\\r\\n-- ' || repeat('x', 20000))");
        String job = "SELECT schedule || ' ' || length(command) FROM cron.job";
        console.open("databases/demo/answers_job/jobs");
        browser.see(".jobs .command", "SELECT 1");
        assertTrue(browser.run("return document.querySelector('.jobs .command').offsetWidth > 250")
                .asBoolean());
        browser.click("button", "Edit: long");
        browser.write("dialog input[name=schedule]", "0 4 29 2 *\n");
        browser.see(".jobs .schedule", "0 4 29 2 *");
        assertEquals("0 4 29 2 * 20013", databases.query("answers_job", job));
        browser.click("button", "Edit: long");
        browser.write("dialog textarea", "SELECT 2");
        submit();
        browser.see(".jobs .command", "SELECT 2");
        assertEquals("0 4 29 2 * 8", databases.query("answers_job", job));

        console.open("databases/demo/answers_job/sql");
        browser.see(".CodeMirror", "");
        browser.run("document.querySelector('.CodeMirror').CodeMirror.setValue('SELECT 6 * 7, pg_sleep(2)')");
        browser.clickTwice(".sql button:enabled", "Run");
        browser.see(".sql .row [role=status]", "Done");
    }

    @Test
    void aPreviewOfAPointBeyondTheRetentionIsRestored_andItsUndoReadsAsOne() throws SQLException {
        String path = databases.path("answers_old");
        databases.create("answers_old", "CREATE TABLE item AS SELECT 1 AS id");
        send("POST", path + "/restore-points", "{'name': 'early'}");
        await().until(() -> api.get(path + "/restore-points/early")
                .body()
                .path("state")
                .asText()
                .equals("ready"));
        databases.execute("answers_old", "UPDATE item SET id = 2");

        console.open("databases/demo/answers_old/history?at=early");
        browser.clickTwice(".chooser button:enabled", "Preview");
        browser.see(".origin.preview", "");
        assertEquals(
                1,
                api.get("/v2/tenants/demo/dbs?parent=answers_old")
                        .body()
                        .path("total")
                        .asInt());
        browser.click(".origin button", "Restore");
        browser.see("dialog .target", "Restore point early");
        submit();
        browser.click(".restores button:enabled", "Undo");
        assertEquals("1", databases.query("answers_old", "TABLE item"));
        submit();
        await().until(() -> !browser.shows("dialog", ""));
        assertEquals("2", databases.query("answers_old", "TABLE item"));
        console.open("databases/demo/answers_old");
        browser.see(".happenings li", "Undo of a restore");
        assertEquals(
                "[\"undo\", null]",
                api.get("/v2/operations?kind=restore&database=demo/answers_old")
                        .body()
                        .findValues("target")
                        .toString());
    }

    /** A real restore of a small database ends too soon, so the answers are staged. */
    @Test
    void aRestoreIsCancelledBeforeTheApiHasAnswered() {
        console.open("databases/big_answers/shop/history?at=0/1");
        browser.run("""
                let state = 'running', refuse;
                window.fetch = async (url, options) => {
                  if (url.endsWith('/restore')) return new Promise((answer) => refuse = answer);
                  if (url.includes('kind=restore&state=running')) return Response.json({items: [{id: 'staged'}]});
                  if (url.endsWith('/staged/cancel')) {
                    state = 'cancelled';
                    refuse(Response.json({error: 'Conflict', message: 'the restore was cancelled'}, {status: 409}));
                  }
                  return url.includes('/operations/staged') ? Response.json({state}) : realFetch(url, options);
                };""");
        browser.click(".chooser button:enabled", "Restore to this moment");
        submit();
        browser.click("dialog button", "Cancel the operation");
        browser.see("body:not(:has(dialog)) .message", "The operation was cancelled.");
    }
}
