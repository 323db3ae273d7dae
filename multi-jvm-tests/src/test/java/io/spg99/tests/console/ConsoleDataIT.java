package io.spg99.tests.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.Browser;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.parallel.ResourceAccessMode;
import org.junit.jupiter.api.parallel.ResourceLock;

/** The tabs Tables and SQL change only what the user has chosen, and show each row. */
@Slow.Console
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@ResourceLock(value = Browser.HOST_NETWORK, mode = ResourceAccessMode.READ)
class ConsoleDataIT {

    private static final Map<String, Integer> KEY_CODES = Map.of("Enter", 13, "Escape", 27, "ArrowRight", 39);

    private Path directory;
    private DevProcess dev;
    private Browser browser;
    private DataTabs tabs;

    @BeforeAll
    void start() throws IOException {
        assumeTrue(Browser.isInstalled(), "needs chromium and chromedriver (Debian: chromium-driver)");
        directory = DevProcess.temporaryDirectory();
        dev = DevProcess.start(directory.resolve("data"));
        browser = Browser.start();
        browser.open(dev.get("api_url")
                + dev.api()
                        .post("/v2/keys/current/login-link", "")
                        .body()
                        .path("path")
                        .asText());
        browser.see("h1", "Databases");
        tabs = new DataTabs(browser, dev.api(), "app");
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

    private void press(String key) {
        for (String type : List.of("rawKeyDown", "keyUp")) {
            browser.command(
                    "Input.dispatchKeyEvent",
                    Map.of("type", type, "key", key, "windowsVirtualKeyCode", KEY_CODES.getOrDefault(key, 0)));
        }
    }

    private void awaitValue(String expected, String query) {
        Awaitility.await(query)
                .atMost(WaitLimits.HANG)
                .until(() -> tabs.sql(query).equals(expected));
    }

    @Test
    void givenEqualValuesAndNoKey_whenThePagesAreTurned_thenEachRowIsShownOnce() {
        tabs.sql(
                "CREATE TABLE sale AS SELECT g AS id, g % 2 AS region, to_json(g % 2) AS doc FROM generate_series(1, 160) g;"
                        + " CREATE VIEW by_region AS SELECT * FROM sale ORDER BY region");
        for (String query : List.of("sale&asc=region", "sale&desc=doc", "by_region", "by_region&asc=region")) {
            tabs.open("tables?table=" + query);
            Set<String> seen = new HashSet<>();
            for (int first = 1; first <= 160; first += 50) {
                if (first > 1) {
                    browser.click(".pages button", "Next page");
                }
                browser.see(".pages", first + "–");
                browser.run("return [...document.querySelectorAll('.grid td:first-child')].map(cell => cell.innerText)")
                        .forEach(id -> seen.add(id.asText()));
            }
            assertEquals(160, seen.size(), query);
        }
    }

    @Test
    void givenALockedTable_whenWaitingChangesAreCancelled_thenNothingChangesLater() throws Exception {
        tabs.sql("CREATE TABLE held (id int PRIMARY KEY, note text); INSERT INTO held VALUES (0, 'old')");
        StringBuilder rows = new StringBuilder("id,note\n");
        // The server stops reading a file of this size while COPY waits.
        for (int id = 1; id <= 30_000; id++) {
            rows.append(id).append(",a row of the file\n");
        }
        List<Path> files = List.of(
                Files.writeString(directory.resolve("small.csv"), "id,note\n1,new\n"),
                Files.writeString(directory.resolve("large.csv"), rows));
        tabs.open("tables?table=held");
        try (Connection holder = dev.connect("app");
                Statement statement = holder.createStatement()) {
            holder.setAutoCommit(false);
            for (Path file : files) {
                browser.click("button", "Import CSV");
                browser.write("dialog input[type=file]", file.toString());
                browser.see(".mapping caption", "Rows in the file");
                cancelWhileItWaits(statement);
            }
            browser.click(".grid button", "Delete: id = 0");
            cancelWhileItWaits(statement);
            browser.click(".grid button", "Edit: id = 0");
            browser.write("#field-1", "new");
            cancelWhileItWaits(statement);
            browser.click("button", "Insert row");
            browser.write("#field-0", "-1");
            cancelWhileItWaits(statement);
        }
    }

    private void cancelWhileItWaits(Statement holder) throws SQLException {
        String writers =
                "SELECT count(*) FROM pg_locks WHERE relation = 'held'::regclass AND mode = 'RowExclusiveLock'";
        holder.execute("LOCK held IN SHARE MODE");
        browser.click("dialog button[type=submit]", "");
        awaitValue("1", writers);
        browser.click("dialog button", "Cancel");
        awaitValue("0", writers);
        holder.getConnection().commit();
        assertEquals("(0,old)", tabs.sql("SELECT string_agg(held::text, '') FROM held"));
        browser.see(".message", "Cancelled");
        assertFalse(browser.shows(".message", "outcome is unknown"));
    }

    @Test
    void givenAChangeThatHasCommitted_whenCancelComesBeforeItsAnswer_thenTheChangeIsReported() {
        tabs.sql("CREATE TABLE raced (id int PRIMARY KEY); INSERT INTO raced VALUES (1)");
        tabs.open("tables?table=raced");
        browser.click(".grid button", "Delete: id = 1");
        browser.run("""
                const real = window.fetch;
                window.fetch = async (url, options) => {
                  window.fetch = real;
                  await real(url, options);
                  document.querySelector('dialog').close();
                  await new Promise((_, fail) => options.signal.addEventListener('abort', fail));
                };
                document.querySelector('dialog form').requestSubmit();""");
        browser.see(".message", "too late to cancel");
        assertEquals("0", tabs.sql("SELECT count(*) FROM raced"));
    }

    @Test
    void givenRelatedTables_whenCellsAreEditedFollowedAndDeleted_thenExactlyThatHappens() {
        tabs.sql("""
                CREATE EXTENSION pg_cron;
                CREATE TABLE team (a int, b text, note text, PRIMARY KEY (a, b));
                CREATE TABLE player (id int PRIMARY KEY, doc jsonb, b text, a int, FOREIGN KEY (a, b) REFERENCES team ON DELETE CASCADE);
                INSERT INTO team VALUES (1, 'x&y', E'one\\r\\ntwo\\nthree'), (1, 'z', 'stays'), (2, 'x&y', 'goes'), (3, 'z', 'goes');
                INSERT INTO player VALUES (7, '{"n": 9007199254740993}', 'x&y', 1)""");
        tabs.open("tables?table=player");
        browser.click(".grid button", "Show JSON: doc");
        browser.see("dialog .json-literal", "9007199254740993");
        browser.click("dialog button", "Done");
        browser.see(".relations a", "job_run_details");
        assertFalse(browser.shows(".relations", "job_plan") || browser.shows(".relations", "cron_internal"));

        browser.click(".grid a", "Open the row of team");
        browser.see(".grid tr:only-child", "three");
        tabs.open("tables");
        browser.see(".chips .chip", "b = x&y");
        browser.click(".grid td", "x&y");
        press("ArrowRight");
        press("Enter");
        browser.see(".cell-editor", "note");
        browser.command("Input.insertText", Map.of("text", "0"));
        press("Escape");
        browser.see("dialog .problem", "not saved");
        tabs.submit();
        assertEquals("0one\r\ntwo\nthree", tabs.sql("SELECT note FROM team WHERE a = 1 AND b = 'x&y'"));

        tabs.open("tables?table=team");
        browser.click("button", "Insert row");
        browser.write("#field-0", "9");
        browser.click("dialog button", "Save");
        browser.see("dialog .problem", "Column “b”: A required value is missing");
        browser.click("dialog button", "Cancel");
        browser.click(".grid input", "a = 2");
        browser.click(".grid input", "a = 3");
        // The new row comes first, so each tick would move to another row if it were kept by position.
        tabs.sql("INSERT INTO team VALUES (0, 'first')");
        browser.click("button", "Refresh");
        browser.see(".grid td", "first");
        browser.click("button", "Delete selected");
        browser.see("dialog", "also delete the related rows of these tables: player");
        tabs.submit();
        assertEquals("0first 1x&y 1z", tabs.sql("SELECT string_agg(a || b, ' ' ORDER BY a, b) FROM team"));
    }

    @Test
    void givenAStatementThatWrites_whenAnalyzed_thenItRunsOnlyAfterAQuestionAndIsRolledBack() {
        tabs.sql("CREATE TABLE measured (id serial); INSERT INTO measured DEFAULT VALUES");
        String state = "SELECT (SELECT count(*) FROM measured) || ' ' || last_value FROM measured_id_seq";
        tabs.open("sql");
        tabs.type("INSERT INTO measured SELECT FROM pg_sleep(0.2)");
        browser.click("button:enabled", "Analyze");
        browser.see("dialog", "changes data");
        assertEquals("1 1", tabs.sql(state));
        browser.click("dialog button", "Run and roll back");
        browser.see(".step.worst", " ms");
        browser.see(".plan .buffers", "found in memory");
        browser.see(".run-note", "rolled back");
        assertEquals("1 2", tabs.sql(state));

        tabs.type("-- a copy\nEXPLAIN CREATE TABLE copied AS TABLE measured");
        browser.click("button:enabled", "Analyze");
        browser.click("dialog button", "Run and roll back");
        browser.see(".step", "Outside the plan");
        assertEquals("t", tabs.sql("SELECT to_regclass('copied') IS NULL"));
    }

    @Test
    void givenLoopsAndAForeignKey_whenAnalyzed_thenTheFiguresAreTotalsAndTheTriggerIsAStep() {
        tabs.sql("""
                CREATE TABLE author AS SELECT generate_series(1, 10) AS id; ALTER TABLE author ADD PRIMARY KEY (id);
                CREATE TABLE book (author int REFERENCES author); INSERT INTO book SELECT 1 FROM generate_series(1, 70)""");
        tabs.open("sql");
        tabs.type("DELETE FROM author WHERE id > 1 AND (SELECT count(*) FROM book WHERE author = id) = 0");
        browser.click("button:enabled", "Analyze");
        browser.click("dialog button", "Run and roll back");
        browser.see(".plan p", "Rows Removed by Filter ≈ 630");
        browser.see(".step", "Trigger book_author_fkey, author");
    }

    @Test
    void givenTwoStatements_whenAButtonForOneIsPressed_thenTheTabSaysWhatToDo() {
        tabs.open("sql");
        for (String button : List.of("Explain", "Analyze", "Export CSV")) {
            tabs.type("REFRESH MATERIALIZED VIEW absent");
            browser.click(".sql button:enabled", "Explain");
            browser.see("[role=status]", "no plan for this statement");
            tabs.type("SELECT 1; SELECT 2");
            browser.click(".sql button:enabled", button);
            browser.see("[role=alert]", "The text has several statements");
        }
    }

    @Test
    void givenAStatementWithoutAPlan_whenItIsAnalyzed_thenTheTabSaysWhyItIsASyntaxError() {
        tabs.open("sql");
        tabs.type("/* tidy up */ VACUUM");
        browser.click(".sql button:enabled", "Analyze");
        browser.see(".run-note", "Use Run for it");
    }

    @Test
    void givenTheHabitsOfPsql_whenTheyAreRun_thenTheTabAnswersOrSaysWhatToDo() {
        tabs.sql("CREATE TABLE \"Listed.one\" (described int)");
        tabs.open("sql");
        for (List<String> habit : List.of(
                List.of("\\dt+ public.\"L\"*", ".result td", "Listed.one"),
                List.of("\\d \"Listed.one\"", ".described td", "described"),
                List.of("\\copy a to b", ".run-note", "connect with psql"),
                List.of("SET work_mem = '1MB'", ".run-note", "ends with its run"))) {
            tabs.type(habit.get(0));
            browser.click(".sql button.primary:enabled", "Run");
            browser.see(habit.get(1), habit.get(2));
        }
    }
}
