package io.spg99.tests.console;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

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
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.ResourceAccessMode;
import org.junit.jupiter.api.parallel.ResourceLock;

/** The Console stays right if an answer is late or comes from a proxy, and if the user or a database moves on meanwhile. */
@Slow.Console
@ExtendWith(SharedDev.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@ResourceLock(value = Browser.HOST_NETWORK, mode = ResourceAccessMode.READ)
class ConsoleRacesIT {

    private static final String ITEMS = """
            CREATE TABLE item (id int PRIMARY KEY DEFAULT 0); INSERT INTO item SELECT generate_series(1, 60);
            CREATE TABLE "constructor" (team text); CREATE TABLE note (id serial PRIMARY KEY)""";

    /**
     * A request is known by its address and its body. The answers that match {@code held} wait for {@code release}, and a
     * proxy replaces those that match {@code lost}. The key's check is refused in a tab whose address says so.
     */
    private static final String STAGE = """
            const real = window.fetch;
            window.stage = {sent: [], waiting: []};
            window.release = () => { stage.held = undefined; stage.waiting.splice(0).forEach(go => go()); };
            window.fetch = async (url, options) => {
              const request = `${url} ${options?.body ?? ''}`;
              stage.sent.push(request);
              if (url === '/v2/keys/current' && location.search === '?busy') {
                return Response.json({error: 'TooManyRequests', message: 'the node is busy'}, {status: 429});
              }
              const answer = await real(url, options), body = await answer.blob();
              if (stage.held?.test(request)) await new Promise(go => stage.waiting.push(go));
              options?.signal?.throwIfAborted();
              return stage.lost?.test(request)
                  ? new Response('Gateway Timeout', {status: 504})
                  : new Response(body.size ? body : null, answer);
            };""";

    private final DevProcess dev;
    private final ScratchDatabases databases;
    private ConsoleWindow console;
    private Browser browser;
    private DataTabs tabs;

    ConsoleRacesIT(DevProcess dev) {
        this.dev = dev;
        this.databases = new ScratchDatabases(dev);
    }

    @BeforeAll
    void start() throws IOException, SQLException {
        console = new ConsoleWindow(dev);
        browser = console.browser();
        browser.command("Page.addScriptToEvaluateOnNewDocument", Map.of("source", "{" + STAGE + "}"));
        databases.create("races", ITEMS + "; CREATE ROLE clerk LOGIN");
        tabs = new DataTabs(browser, dev.api(), "races");
    }

    @BeforeEach
    void loadAgain() {
        load("/");
        browser.see("h1", "Databases");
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

    private void hold(String pattern) {
        browser.run("stage.held = new RegExp(arguments[0])", pattern);
    }

    private void awaitHeld() {
        await().until(() -> browser.run("return stage.waiting.length > 0").asBoolean());
    }

    /** Returns when the page has handled the answers, which needs less time than one more request. */
    private void release() {
        browser.run("release(); return fetch('/v2/keys/current').then(() => new Promise(requestAnimationFrame))");
    }

    @Test
    void anActionHitsTheShownDatabase_alsoAfterAnotherHasTakenItsName() throws SQLException {
        databases.create("races_first", ITEMS);
        databases.create("races_second", ITEMS);
        DataTabs first = new DataTabs(browser, dev.api(), "races_first");
        first.open("tables?table=item");
        browser.click(".grid button", "Delete: id = 50");
        hold("/dbs/races_first $");
        rename("races_first", "races_aside");
        rename("races_second", "races_first");
        try {
            first.submit();
            browser.click(".tabs a", "SQL");
            first.type("DELETE FROM item WHERE id = 1");
            browser.click("button:enabled", "Run");
            browser.see(".result", "DELETE");

            String count = "SELECT count(*) FROM item";
            assertEquals(
                    List.of("58", "60"),
                    List.of(databases.query("races_aside", count), databases.query("races_first", count)));
        } finally {
            rename("races_aside", "races_second");
        }
    }

    private void rename(String from, String to) {
        ApiClient.Answer answer =
                dev.api().post(databases.path(from) + "/rename?force=true", "{\"name\": \"" + to + "\"}");
        assertEquals(200, answer.status(), answer::toString);
    }

    @Test
    void countingLeavesNoRowsOfTheEarlierOrder() {
        tabs.open("tables?table=item&asc=id");
        browser.see(".grid td", "50");
        hold("DESC");
        browser.click(".grid th button", "id");
        awaitHeld();
        browser.click("button", "Count");
        release();
        browser.see(".grid[aria-busy=false]", "");
        assertTrue(browser.shows(".grid tbody tr:first-child", "60"));
    }

    @Test
    void aProxysErrorAfterAnInsertIsNoFailure() {
        tabs.open("tables?table=note");
        browser.click("button", "Insert");
        browser.run("stage.lost = /INSERT INTO/");
        browser.click("dialog button[type=submit]", "");
        assertEquals(
                "The outcome is unknown. Check the data before you run this again.", browser.text("dialog .problem"));
        browser.see(".grid td", "1");
    }

    @Test
    void tablesThatWereLeftRunNoQuery() {
        hold("hasChildren");
        tabs.open("tables?table=item");
        awaitHeld();
        console.open("keys");
        release();
        assertFalse(browser.run("return stage.sent.join()").asText().contains("OFFSET"));
    }

    @Test
    void aDialogThatIsLateDoesNotOpenOverAnotherPage() {
        tabs.open("tables?table=item");
        browser.see(".grid td", "50");
        hold("LIMIT 2\\b");
        browser.click(".grid button", "Edit: id = 50");
        awaitHeld();
        tabs.table("note");
        release();
        assertFalse(browser.shows("dialog", ""));

        tabs.open("roles");
        browser.see(".roles", "clerk");
        hold("role=clerk");
        browser.click(".roles button.bad", "clerk");
        awaitHeld();
        console.open("keys");
        release();
        browser.see(".message", "Cancelled");
        assertFalse(browser.shows("dialog", ""));
    }

    @Test
    void aBusyNodeDoesNotEndTheSession() {
        tabs.open("sql");
        tabs.type("SELECT 'my draft'");
        load("/?busy");
        browser.see("main :is(.retry, form)", "");
        assertTrue(browser.shows("main", "The node is busy"));
        load("/#/databases/demo/races/sql");
        browser.see(".CodeMirror", "my draft");
    }

    @Test
    void aTableMayBeNamedLikeAPropertyOfJavaScript() {
        tabs.open("sql");
        tabs.type("SELECT 'create'");
        browser.click("button:enabled", "Run");
        await().until(() ->
                browser.run("return JSON.stringify(localStorage)").asText().contains("team"));
    }
}
