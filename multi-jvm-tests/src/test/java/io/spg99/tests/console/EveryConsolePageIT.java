package io.spg99.tests.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.harness.DevProcess;
import io.spg99.harness.client.Browser;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import io.spg99.tests.support.ScratchDatabases;
import io.spg99.tests.support.SharedDev;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceAccessMode;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Each page of the Console has its address and its title, and works with a keyboard, on a phone and in both themes. */
@Slow.Console
@ExtendWith(SharedDev.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@ResourceLock(value = Browser.HOST_NETWORK, mode = ResourceAccessMode.READ)
class EveryConsolePageIT {

    private static final String SHOP = "#/databases/demo/console_shop";

    /** @param content a selector that matches once the page has its data */
    private record Page(String address, String title, String content) {
        static Page ofShop(String part, String title, String content) {
            return new Page(SHOP + part, title + " · demo / console_shop", content);
        }
    }

    /** Users have bookmarked these addresses, so each of them must keep opening its page. */
    private static final List<Page> PAGES = List.of(
            new Page("#/databases?search=console_shop", "Databases", ".databases .nested"),
            new Page("#/deleted", "Recently deleted", ".list, .empty"),
            new Page("#/databases?search=console_shop&sort=-cpu_used", "Databases", "th[aria-sort=descending]"),
            new Page("#/erasure/demo/console_shop", "Erasure", ".erasure"),
            new Page("#/tenants", "Tenants", ".list"),
            new Page("#/keys", "API keys", ".list"),
            new Page("#/usage", "Usage", ".figures"),
            new Page("#/cluster", "Cluster", ".machine"),
            new Page("#/page_reads", "Page reads", ".storage"),
            new Page("#/activity", "Activity", ".happenings"),
            new Page("#/audit", "Audit log", ".audit"),
            Page.ofShop("", "Overview", ".connect"),
            Page.ofShop("/tables?table=item", "Tables", ".grid td"),
            Page.ofShop("/sql", "SQL", ".CodeMirror"),
            Page.ofShop("/branches", "Branches", ".branches .nested"),
            Page.ofShop("/history", "History", ".chooser"),
            Page.ofShop("/queries", "Queries", ".running"),
            Page.ofShop("/clients", "Clients", ".awake"),
            Page.ofShop("/logs", "Logs", ".lines"),
            Page.ofShop("/jobs", "Jobs", ".jobs"),
            Page.ofShop("/roles", "Roles", ".list"),
            Page.ofShop("/settings", "Settings", ".group-deletion"),
            Page.ofShop("/replication", "Replication", ".standby"),
            Page.ofShop("/extensions", "Extensions", ".list"),
            Page.ofShop("/metrics", "Metrics", ".plot canvas"),
            new Page(SHOP + "_trial", "Overview · demo / console_shop_trial", ".origin"));

    private final DevProcess dev;
    private final ScratchDatabases databases;
    private Browser browser;
    private PageChecks checks;

    EveryConsolePageIT(DevProcess dev) {
        this.dev = dev;
        this.databases = new ScratchDatabases(dev);
    }

    @BeforeAll
    void start() throws IOException, SQLException {
        assumeTrue(Browser.isInstalled(), "needs chromium and chromedriver (Debian: chromium, chromium-driver)");
        databases.create("console_shop", """
                CREATE TABLE item (id int PRIMARY KEY, parent int REFERENCES item, name text, details jsonb);
                INSERT INTO item VALUES (1, NULL, repeat('long', 50), '{"colour": "red"}'), (2, 1, 'lamp', NULL);
                CREATE EXTENSION pg_cron; CREATE USER console_reader;
                DO $$ BEGIN RAISE WARNING 'a line for the log'; END $$;
                SELECT cron.schedule('nightly', '0 3 29 2 *', 'ANALYZE')""");
        databases.branch("console_shop", "console_shop_trial");
        browser = Browser.start();
    }

    @BeforeEach
    void logIn() throws IOException {
        checks = new PageChecks(browser);
        checks.resize(1280);
        browser.open("about:blank");
        browser.open(dev.get("api_url")
                + dev.api()
                        .post("/v2/keys/current/login-link", "")
                        .body()
                        .path("path")
                        .asText());
        browser.see("h1", "Databases");
        checks.install();
    }

    @AfterEach
    void noPageHasAFault() {
        checks.assertNoFaults(browser.complaints());
    }

    @AfterAll
    void stop() throws IOException {
        if (browser != null) {
            browser.close();
        }
        databases.close();
    }

    private void open(String address) {
        browser.run("location.hash = arguments[0]", address);
    }

    @Test
    @Ci
    void everyPageOpensAtItsAddressAndWorksForEverybody() {
        Set<String> linked = new TreeSet<>();
        for (Page page : PAGES) {
            open(page.address());
            Awaitility.await(page.address())
                    .untilAsserted(() -> assertEquals(
                            page.title() + " · SPG99",
                            browser.run("return document.title").asText()));
            browser.see("main :is(" + page.content() + ")", "");
            checks.keyboard(page.address());
            checks.looks(page.address());
            checks.widthsInRussian(page.address());
            browser.run("return [...document.querySelectorAll('nav a, .tabs a, .subtabs a')].map(link => link.hash)")
                    .forEach(hash -> linked.add(hash.asText().replace("_trial", "")));
        }
        PAGES.forEach(page -> linked.remove(page.address().split("\\?", 2)[0]));
        assertEquals(Set.of(), linked, "add these pages to PAGES");
    }

    /** The platform counts usage only once a minute, so the browser adds the row to its answer. */
    @Test
    void theUsageOfADatabaseWithTheLongestNameFitsAPhone() {
        browser.run("""
                const ask = window.fetch;
                window.fetch = async (address, options) => {
                  const answer = await ask(address, options);
                  if (!String(address).includes('/usage?')) return answer;
                  const usage = await answer.json();
                  usage.databases.push({tenant: 'demo', name: 'w'.repeat(63), cu_hours: 1234, storage_bytes: 5e9, history_bytes: 1e9, egress_bytes: 1e9, labels: {['w'.repeat(63)]: 'w'.repeat(63)}});
                  return Response.json(usage);
                }""");
        open("#/usage");
        browser.see(".usage .name", "wwww");

        checks.widthsInRussian("#/usage");
    }

    @Test
    void theCommonDialogsAndTheLoginWorkForEverybody() throws IOException {
        checkDialog("Create database");
        checkDialog("Search");
        open(SHOP);
        checkDialog("Create branch");
        checkDialog("Switch branch");

        browser.click("button", "Log out");
        browser.see(".login input[name=key]", "");
        assertEquals("Log in · SPG99", browser.run("return document.title").asText());
        checks.install();
        checks.keyboard("the login");
        checks.looks("the login");
    }

    @Test
    @Ci
    void givenNoProvider_whenTheConsoleHasAskedForProviders_thenItOffersNoSignIn() {
        Awaitility.await("the answers about providers")
                .until(() -> browser.run("""
                        return performance.getEntriesByType('resource').filter(({name}) => name.endsWith('/providers')).length""").asInt() == 2);
        open("#/audit");
        browser.see(".audit", "");
        assertFalse(browser.shows("nav a", "People"));
        assertFalse(browser.shows("input[name=person]", ""));

        browser.click("button", "Log out");
        browser.see(".login input[name=key]", "");
        assertEquals(
                "Log in",
                browser.run("return [...document.querySelectorAll('button')].map(one => one.textContent).join()")
                        .asText());
    }

    private void checkDialog(String button) {
        browser.click("button", button);
        browser.see("dialog :is(input, a)", "");
        checks.keyboard(button);
        checks.looks(button);
        // The window itself may have the focus after the last Tab.
        browser.run("document.querySelector('dialog :is(input, a)').focus()");
        browser.press(Browser.ESCAPE);
        browser.see("body:not(:has(dialog)) button:focus", button);
    }

    private void tabTo(String css, String words) {
        browser.see(css, words);
        for (int presses = 0; !browser.shows(css + ":focus", words); presses++) {
            assertTrue(presses < 100, "Tab does not reach " + css + " " + words);
            browser.press(Browser.TAB);
        }
    }

    @Test
    void givenOnlyAKeyboard_whenTheStandbyIsTurnedOnAndTheBranchIsSwitched_thenTheOverviewShowsBoth() {
        open("#/databases?search=console_shop_trial");
        browser.see(".databases tbody tr:only-child", "");
        tabTo("td a", "console_shop_trial");
        browser.press(Browser.ENTER);
        browser.see("main:focus .origin", "");
        tabTo(".tabs a", "Settings");
        browser.press(Browser.ENTER);
        tabTo(".subtabs a", "Replication");
        browser.press(Browser.ENTER);
        tabTo(".title button", "Switch branch");
        browser.press(Browser.ENTER);
        tabTo("dialog li[aria-level='1'] a", "console_shop");
        browser.press(Browser.ENTER);
        browser.see("main:not(:has(.origin)) .standby", "costs as much as the writer");
        tabTo("input[name=standby]", "");
        browser.press(" ");
        browser.see(".settings footer", "Standby: off → on");
        checks.looks("the changes of a form");
        tabTo(".settings footer button", "Save");
        browser.press(Browser.ENTER);
        browser.see(".settings:not(:has(footer)) [name=standby]:focus", "");
        browser.see(".standby", "The standby is ready to take over.");
        tabTo(".tabs a", "Overview");
        browser.press(Browser.ENTER);
        browser.see(".parts a[href$=replication]", "Standby ready to take over");
        browser.see(".parts a", "Branches 1");
        dev.api().call("PATCH", databases.path("console_shop"), "{\"standby\": false}");
    }

    @Test
    void givenAJobThatHasFailed_whenTheDatabaseSleeps_thenTheFirstScreenShowsItAndWakesNothing() throws SQLException {
        databases.add("console_job", "{}");
        open("#/databases/demo/console_job");
        browser.see(".now", "No known problems");
        databases.execute(
                "console_job",
                "CREATE EXTENSION pg_cron; SELECT cron.schedule('wrong', '1 seconds', 'SELECT 1 / 0');"
                        + " SELECT cron.schedule('stays', '0 3 29 2 *', 'SELECT 1')");
        browser.see(".now .problems", "22012");
        databases.execute("console_job", "SELECT cron.alter_job(1, schedule := '0 3 29 2 *')");
        dev.api().stop("demo", "console_job");

        open("#/keys");
        browser.see("h1", "API keys");
        open("#/databases/demo/console_job");
        browser.see(".parts a", "Jobs a run has failed");
        assertFalse(browser.shows(".now", "No known problems"));
        for (String css : List.of(".now", ".connect pre", ".happenings li")) {
            browser.see(css, "");
            assertTrue(
                    browser.run(
                                    "return document.querySelector(arguments[0]).getBoundingClientRect().bottom < innerHeight",
                                    css)
                            .asBoolean(),
                    css);
        }
        checks.looks("a failed job");
        assertEquals(
                "stopped",
                dev.api().database("demo", "console_job").path("state").asText());

        databases.execute("console_job", "SELECT cron.unschedule('wrong')");
        browser.see(".happenings li", "A job that had failed was deleted.");
        browser.see(".now", "No known problems");
    }

    @Test
    void givenAJobThatHasFailed_whenItSucceedsAgain_thenTheOverviewNamesNoProblem() throws SQLException {
        databases.add("console_mended", "{}");
        open("#/databases/demo/console_mended");
        databases.execute(
                "console_mended", "CREATE EXTENSION pg_cron; SELECT cron.schedule('sum', '1 seconds', 'SELECT 1 / 0')");
        browser.see(".now .problems", "22012");
        databases.execute("console_mended", "SELECT cron.alter_job(1, command := 'SELECT 1')");
        browser.see(".happenings li", "A job has succeeded again.");
        browser.see(".now", "No known problems");
        databases.execute("console_mended", "SELECT cron.unschedule('sum')");
    }

    @Test
    void givenAPhone_whenAStatementHasRun_thenTheButtonsAndTheResultComeBeforeTheHistory() {
        checks.resize(390);
        open(SHOP + "/sql");
        browser.see(".CodeMirror", "");
        browser.run("document.querySelector('.CodeMirror').CodeMirror.setValue('SELECT 6 * 7')");
        browser.click(".sql button:enabled", "Run");
        browser.see(".sql td", "42");
        assertTrue(browser.run("""
                        const top = (css) => document.querySelector(css).getBoundingClientRect().top;
                        return top('.sql .actions') < top('.sql td') && top('.sql td') < top('.kept')""").asBoolean());
    }

    @Test
    void givenAPhone_whenATableIsFilteredOrAFileIsImported_thenTheSelectsShowTheirChoices(@TempDir Path directory)
            throws IOException {
        DataTabs tabs = new DataTabs(browser, dev.api(), "console_shop");
        open(SHOP + "/tables?table=item");
        tabs.choose(".filter [name=column]", "details");
        tabs.choose(".filter [name=operator]", "IS NOT NULL");
        checks.resize(390);
        browser.click(".table > .narrow-only", "");
        checks.widthsInRussian("a filter");

        browser.click("button", "New table from CSV");
        Path file = Files.writeString(directory.resolve("sales.csv"), "at;price\n2026-01-02 03:04:05+01;1,250\n");
        browser.write("dialog input[type=file]", file.toString());
        browser.see(".mapping select", "");
        checks.looks("an import");
    }

    @Test
    void givenAPhone_whenTheKeysAreListed_thenTheirPermissionsAndExpiryAreVisible() {
        checks.resize(390);
        open("#/keys");
        browser.see(".list .name", "bootstrap");
        assertEquals("Permissions,Valid until", browser.run("""
                        return [...document.querySelectorAll('.list tbody tr:first-child td[data-name]')]
                            .filter((cell) => cell.checkVisibility()).map((cell) => cell.dataset.name).join()""").asText());
    }

    @Test
    void givenAChangedBranch_whenItIsComparedInItsTab_thenTheDiffHasTheChange() throws SQLException {
        databases.execute("console_shop_trial", "ALTER TABLE item ADD price numeric");
        open(SHOP + "_trial/branches");
        browser.see(".comparison input[value=console_shop]", "");
        browser.click(".comparison button", "Compare");
        browser.see(".comparison .added", "price numeric");
        checks.looks("a diff");
    }
}
