package io.spg99.tests.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.base.file.FileTree;
import io.spg99.base.text.Quoting;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.client.Browser;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.Shadows;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.parallel.ResourceAccessMode;
import org.junit.jupiter.api.parallel.ResourceLock;

/** What every page of the Console owes to those who use it. */
@Slow.Console
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@ResourceLock(value = Browser.HOST_NETWORK, mode = ResourceAccessMode.READ)
class ConsolePagesIT {

    /** What keeps somebody from using a page. */
    private static final String LOOK =
            "return axe.run(document, {resultTypes: ['violations']}).then(found => found.violations"
                    + ".map(one => one.id + ': ' + one.nodes.map(node => node.html).join(' | ')))";

    /** Runs if it is ever taken for markup, and breaks a statement or a CSV file if it is not quoted. */
    private static final String NASTY = "<img src=x onerror=document.title=0>\"';,";

    private static final String NASTY_NAME = Quoting.identifier(NASTY);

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
        try (InputStream script = Objects.requireNonNull(getClass().getResourceAsStream("/axe.min.js"))) {
            browser.run(new String(script.readAllBytes(), StandardCharsets.UTF_8));
        }
        tabs = new DataTabs(browser, dev.api(), "app");
    }

    @BeforeEach
    void forgetComplaints() {
        browser.run("document.querySelectorAll('dialog').forEach(dialog => dialog.close())");
        browser.complaints();
    }

    /** The page as it is now has no finding of axe-core, and has run no user's text. */
    private void check() {
        assertEquals("[]", browser.run(LOOK).toString());
        String title = browser.run("return document.title").asText();
        assertTrue(title.endsWith(" · SPG99"), title);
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

    private String pathById(String database) {
        return "/v2/tenants/demo/dbs/"
                + dev.api().database("demo", database).path("id").asText();
    }

    private void page(String hash) {
        browser.run("location.hash = arguments[0]", hash);
        Awaitility.await(hash).atMost(WaitLimits.HANG).until(() -> !browser.shows("main .loading", ""));
    }

    @Test
    void givenAKeyWithMarkupInItsName_whenItIsRefused_thenTheAuditLogShowsItAsText() {
        String secret = dev.api()
                .post("/v2/keys", "{\"name\": \"" + NASTY.replace("\"", "\\\"") + "\"}")
                .body()
                .path("secret")
                .asText();
        new ApiClient(dev.get("api_url"), secret).delete("/v2/tenants/demo/dbs/app");
        dev.api().call("PATCH", "/v2/tenants/demo/dbs/app", "{\"history_retention\": \"3d\"}");

        page("#/audit");
        browser.see(".audit td", "→ 3d");
        browser.see(".audit td", NASTY);
        check();
        browser.write(".audit-filters [name=key]", NASTY);
        browser.click(".audit-filters button", "Search");
        browser.see(".audit tr:only-child", "Forbidden");
        assertEquals(List.of(), browser.complaints());
    }

    @Test
    void givenASchedule_thenItsPointsSayWhatTheyStandFor_andAShorterOneAsksFirst() {
        String path = "/v2/tenants/demo/dbs/kept";
        dev.api().post("/v2/tenants/demo/dbs", "{\"name\": \"kept\"}");
        page("#/databases/demo/kept/settings");
        browser.write("input[name=point_schedule]", "12m");
        browser.click("button", "Save");
        browser.see(".settings footer .problem", "daily=7,weekly=4,monthly=12");
        browser.write("input[name=point_schedule]", "monthly=12, daily=7");
        browser.click("button", "Save");
        awaitSchedule("daily=7,monthly=12");

        try (StagedAnswers answers = new StagedAnswers(browser)) {
            Map<String, ?> days = Map.of("period", "day", "first", "2026-12-30", "last", "2026-12-31");
            Map<String, ?> month = Map.of("period", "month", "first", "2026-12", "last", "2026-12");
            Map<String, ?> point = Map.of(
                    "name",
                    "end-of-2026-12-30",
                    "state",
                    "ready",
                    "stored_bytes",
                    0,
                    "scheduled",
                    true,
                    "stands_for",
                    List.of(days, month));
            answers.give(pathById("kept") + "/restore-points", Map.of("items", List.of(point)));
            browser.click(".tabs a", "History");
            browser.see(".retained .schedule", "Next point");
            browser.see(".points li", "the end of the days 2026-12-30 to 2026-12-31, the month 2026-12");
            browser.see(".points li", "kept by the schedule");
            check();

            browser.click(".tabs a", "Settings");
            // Clearing a field fires no event, but this Backspace does.
            browser.write("input[name=point_schedule]", "x\uE003");
            browser.click("button", "Save");
            browser.see("dialog", "deleted for good: end-of-2026-12-30");
            awaitSchedule("daily=7,monthly=12");
            browser.click("dialog button", "Delete the points");
            awaitSchedule("none");

            ObjectNode overdue = dev.api().database("demo", "kept").deepCopy();
            overdue.put("point_overdue", true).put("next_point_at", "2026-12-31T03:00:00Z");
            page("#/databases");
            answers.give(path, overdue);
            page("#/databases/demo/kept");
            browser.see(".problems .problem", "The next one has been due since");
        }
        dev.api().delete(path + "?purge=true");
    }

    private void awaitSchedule(String schedule) {
        dev.api()
                .awaitDatabase(
                        "demo",
                        "kept",
                        WaitLimits.HANG,
                        now -> now.path("point_schedule").asText().equals(schedule));
    }

    @Test
    void givenADroppedColumn_whenItsCommitIsChosen_thenTheDiffShowsItAndTheTableComesBack() {
        dev.api().post("/v2/tenants/demo/dbs", "{\"name\": \"migrated\"}");
        DataTabs migrated = new DataTabs(browser, dev.api(), "migrated");
        migrated.sql("CREATE TABLE " + NASTY_NAME + " AS SELECT 1 AS id, 'kept' AS \"a.b\"");
        migrated.sql("GRANT SELECT ON " + NASTY_NAME + " TO PUBLIC");
        migrated.sql("ALTER TABLE " + NASTY_NAME + " DROP \"a.b\"");
        migrated.open("history");

        browser.click(".commits button", "Just before this");
        browser.see("#chosen", "dropped column");
        browser.click(".chooser button:enabled", "Compare schemas");
        browser.click("dialog button[type=submit]", "Compare");
        browser.see(".diff .removed", "\"a.b\" text");
        check();
        browser.click("dialog button", "Done");

        browser.click(".commits button", "Restore a table");
        browser.write("dialog input[name=as]", "returned");
        check();
        browser.click("dialog button[type=submit]", "Restore");
        browser.see("dialog li", "grant PUBLIC");
        check();
        assertEquals("kept", migrated.sql("SELECT \"a.b\" FROM returned"));
        page("#/databases");
        dev.api().delete("/v2/tenants/demo/dbs/migrated?force=true");
    }

    @Test
    void givenUnsavedInput_whenThePlatformIsLostInAnyWay_thenANoticeComesAndGoesAndTheInputStays() {
        tabs.open("settings");
        browser.write("input[name=idle_timeout]", "77m");
        try (StagedAnswers answers = new StagedAnswers(browser)) {
            answers.refuseAll();
            seeLoss("does not answer", "Last contact: ");
            check();
            answers.clear();
            seeReturn();

            answers.holdAll();
            seeLoss("does not answer", "Last contact: ");
            answers.clear();
            seeReturn();

            answers.give("/v2/health", Map.of("status", "unavailable", "roles", Map.of()));
            seeLoss("is unavailable", "It last worked on ");
        }
        seeReturn();
        assertEquals(
                "77m",
                browser.run("return document.querySelector('[name=idle_timeout]').value")
                        .asText());
        assertEquals(List.of(), browser.complaints());
    }

    @Test
    void givenTheOverview_whenThePlatformIsLost_thenItClaimsNoHealth() {
        tabs.open("");
        browser.see(".now", "No known problems");
        try (StagedAnswers answers = new StagedAnswers(browser)) {
            answers.refuseAll();
            browser.see(".now .state", "Unknown");
            assertFalse(browser.shows(".now", "Ready for queries"));
            assertFalse(browser.shows(".now", "No known problems"));
        }
        browser.see(".now", "No known problems");
    }

    private void seeLoss(String cause, String time) {
        browser.see(".banner.lost", cause);
        browser.see(".banner.lost", time);
        browser.see(".tabs .state", "Unknown");
    }

    private void seeReturn() {
        browser.see("main:not(:has(.banner.lost)) .tabs .state:not(.unknown)", "");
    }

    @Test
    void givenAPageThatFailedToLoad_whenThePlatformReturns_thenItLoadsByItself() {
        tabs.open("logs");
        browser.see(".logs", "");
        try (StagedAnswers answers = new StagedAnswers(browser)) {
            answers.refuseAll();
            page("#/keys");
            browser.see("main:has(.banner.lost) .empty", "Try again");
        }
        browser.see("td", "in use here");
    }

    @Test
    void givenDev_whenTheClusterPageIsOpened_thenItShowsTheMachineAndItsSafekeepers() {
        page("#/cluster");
        browser.see(
                ".machine[data-state=up] h3",
                dev.api().get("/v2/nodes").body().at("/items/0/name").asText());
        browser.see(".machine .gauges", " free of ");
        browser.see(".machine .gauges", "Room for databases");
        browser.see(".room", "Only one compute node takes databases");
        browser.see(
                ".machine .facts",
                dev.api().get("/v2/nodes").body().requiredAt("/items/0/version").asText());
        browser.see(".safekeepers td", "Reachable");
        browser.see(".groups td", "3 of 3");
        assertEquals(List.of(), browser.complaints());
    }

    /** This platform has one group, so the second one is staged, and the real API refuses the move to it. */
    @Test
    void givenASecondGroup_whenADatabaseIsMoved_thenTheApiIsAskedForThatGroup() {
        ObjectNode groups = (ObjectNode) dev.api().get("/v2/safekeeper-groups").body();
        ObjectNode second = groups.at("/items/0").deepCopy();
        groups.withArray("items").add(second.put("group", 2).put("last_error", NASTY));
        page("#/databases/demo/app");
        browser.see(".facts dt", "Safekeeper group");
        try (StagedAnswers answers = new StagedAnswers(browser)) {
            answers.give("/v2/safekeeper-groups", groups);
            page("#/cluster");
            browser.see(".groups td", NASTY);
            check();
            page("#/databases/demo/app/replication");
            browser.see(".placement", "Group 1 stores");
            browser.click(".placement button", "Move");
            browser.click("dialog button[type=submit]", "Move");
            browser.see("dialog .problem", "group 2");
            check();

            answers.give(pathById("app") + "/move", Map.of("safekeeper_group", 2));
            browser.click("dialog button[type=submit]", "Move");
            browser.see(".message", "app has moved to group 2");
        }
    }

    @Test
    void givenDamage_whenTheOperatorFollowsTheNotice_thenThePageNamesTheDatabaseAndTheObject() {
        List<?> problems = List.of(
                Map.of("kind", "damage", "message", "damaged", "fix", "repair", "since", "2026-01-02T03:04:05Z"));
        Map<String, ?> damage = Map.of(
                "object",
                "timelines/a/layers/b",
                "problem",
                "it is missing",
                "effect",
                "data",
                "relations",
                List.of(NASTY));
        ObjectNode cluster = (ObjectNode) dev.api().get("/v2/cluster").body();
        cluster.put("status", "degraded").putPOJO("problems", problems);
        page("#/databases");
        try (StagedAnswers answers = new StagedAnswers(browser)) {
            answers.give(
                    "/v2/damage",
                    Map.of("items", List.of(Map.of("tenant", "acme", "database", "shop", "damage", List.of(damage)))));
            answers.give("/v2/cluster", cluster);
            answers.give("/v2/health", Map.of("status", "degraded", "roles", Map.of(), "problems", problems));
            browser.see(".banner[data-status=degraded]", "Stored data is damaged");
            browser.click(".banner a", "Cluster");
            browser.see(".damage td", "acme/shop");
            browser.see(".damage td", "timelines/a/layers/b");
            browser.see(".damage td", "Current data; " + NASTY);
            check();
        }
        assertEquals(List.of(), browser.complaints());
    }

    @Test
    void givenCommitsThatWait_thenThePagesNameTheCauseAndTheDatabase() {
        String path = "/v2/tenants/demo/dbs/app";
        ObjectNode database = (ObjectNode) dev.api().get(path).body();
        database.put("state", "ready").put("last_error", NASTY);
        List<?> problems = List.of(Map.of(
                "kind",
                "database",
                "cause",
                "commits_wait",
                "node",
                "db1",
                "message",
                "database " + database.path("id").asText(),
                "fix",
                "fix it",
                "since",
                "2026-01-02T03:04:05Z"));
        page("#/databases");
        try (StagedAnswers answers = new StagedAnswers(browser)) {
            answers.give(path, database);
            answers.give("/v2/health", Map.of("status", "degraded", "roles", Map.of(), "problems", problems));
            browser.see(".banner[data-status=degraded]", "Commits are waiting (reported by db1).");
            ObjectNode cluster = (ObjectNode) dev.api().get("/v2/cluster").body();
            answers.give("/v2/cluster", cluster.put("status", "degraded").putPOJO("problems", problems));
            browser.click(".banner a", "Cluster");
            browser.see("[data-problem=database] p", "database demo/app");
            check();
            browser.click("[data-problem=database] a", "demo/app");
            browser.see("[data-last-error]", "Commits are waiting: " + NASTY);
            check();

            ObjectNode list = (ObjectNode) dev.api().get("/v2/dbs").body();
            answers.give("/v2/dbs", list.putPOJO("items", List.of(database)));
            page("#/databases");
            browser.see(".databases .problem", "Problem");
            assertEquals(
                    NASTY,
                    browser.run("return document.querySelector('.databases .problem').title")
                            .asText());
            check();
        }
        assertEquals(List.of(), browser.complaints());
    }

    @Test
    void whenAnExpiryIsTypedIntoTheSettings_thenThePageShowsItsTime() {
        page("#/databases/demo/app/settings");
        browser.write(".settings input[name=expires_at]", "2099-01-31 18:00");
        browser.see(".settings .problem", "2099-01-31 18:00:00");
        page("#/databases");
    }

    @Test
    void givenALostMachine_whenTheOperatorFollowsTheNotice_thenThePageNamesItAndOffersDrainAndRemove() {
        String since = "2026-01-02T03:04:05Z";
        List<?> problems = List.of(
                Map.of("kind", "member", "node", NASTY, "message", NASTY + " is down", "fix", NASTY, "since", since));
        Map<String, ?> lost =
                Map.of("name", NASTY, "roles", List.of(NASTY, "compute"), "state", "down", "since", since);
        Map<String, ?> up = Map.of("name", "db1", "roles", List.of("compute"), "state", "up", "drained", false);
        Map<String, ?> drained =
                Map.of("name", "db1", "roles", List.of("compute"), "state", "drained", "drained", true);
        Map<String, ?> stuck =
                Map.of("name", "db2", "roles", List.of("compute"), "state", "draining", "drain_obstacle", NASTY);
        ObjectNode cluster = (ObjectNode) dev.api().get("/v2/cluster").body();
        cluster.withObject("/room")
                .put("compute_nodes", 2)
                .put("survives_largest_node", "no")
                .put("largest_node", NASTY);
        cluster.put("status", "degraded").putPOJO("problems", problems);
        page("#/databases");
        try (StagedAnswers answers = new StagedAnswers(browser)) {
            answers.give("/v2/health", Map.of("status", "degraded", "roles", Map.of(), "problems", problems));
            answers.give("/v2/cluster", cluster);
            answers.give("/v2/nodes", Map.of("items", List.of(up, lost, stuck)));
            browser.see(".banner[data-status=degraded]", NASTY);
            check();
            browser.click(".banner a", "Cluster");
            browser.see("[data-problem=member]", NASTY + " is down");
            browser.see("[data-problem=member]", "What to do: " + NASTY);
            assertEquals(
                    NASTY,
                    browser.run("return document.querySelector('[data-problem]').dataset.node")
                            .asText());
            browser.see(".machine[data-state=down] h3", NASTY);
            browser.see(".machine[data-state=draining] .problem", "The drain cannot finish: " + NASTY);
            browser.see(".room .problem", "would not survive the loss of its largest node, " + NASTY);
            check();

            answers.give("/v2/nodes/db1/drain", drained);
            browser.click(".machine button", "Drain db1");
            browser.see("dialog", "Drain db1?");
            answers.give("/v2/nodes", Map.of("items", List.of(drained, lost)));
            browser.click("dialog button[type=submit]", "Drain");
            browser.see(".machine button:focus", "Undrain db1");

            answers.give("/v2/nodes/" + NASTY, Map.of());
            browser.click(".machine button", "Remove");
            browser.write("dialog input[name=sure]", NASTY);
            browser.click("dialog button[type=submit]", "Remove");
            browser.see(".message", NASTY + " is removed");
            assertEquals(List.of("POST /v2/nodes/db1/drain", "DELETE /v2/nodes/" + NASTY), answers.changes());
        }
        assertEquals(List.of(), browser.complaints());
    }

    @Test
    void givenAMillionRows_whenBrowsed_thenAPageComesFromTheIndexAndAllCanBeExported() throws IOException {
        tabs.sql("CREATE TABLE million AS SELECT id, '=' || id % 1000 AS label FROM generate_series(1, 1000000) id;"
                + " ALTER TABLE million ADD PRIMARY KEY (id); ANALYZE million");
        tabs.record();
        tabs.open("tables?table=million");
        browser.see(".pages", "1–50 of about 1,000,000");
        List<String> statements = tabs.sent().findValuesAsText("query");
        assertFalse(statements.toString().contains("count("), statements::toString);
        String page = statements.stream()
                .filter(text -> text.contains("OFFSET"))
                .findFirst()
                .orElseThrow();
        String plan = tabs.sql("EXPLAIN (FORMAT JSON) " + page.replace("$1", "0"));
        assertTrue(plan.contains("million_pkey") && !plan.contains("Sort"), plan);

        browser.click(".pages button", "Next page");
        browser.see(".pages", "51–100");
        browser.click(".grid th button", "id");
        browser.see(".pages", "1–50");
        browser.click(".grid th button", "id");
        browser.see(".grid td", "999999");

        tabs.choose(".filter [name=column]", "label");
        browser.write(".filter [name=value]", "=7");
        browser.click(".filter button", "Filter");
        browser.see(".grid td", "999007");
        browser.click("button", "Count rows");
        browser.see(".pages", "1–50 of 1,000");
        browser.click(".chips .chip", "Remove the filter");
        browser.see(".grid td", "999999");

        Path downloads = Files.createDirectory(directory.resolve("downloads"));
        browser.command(
                "Browser.setDownloadBehavior", Map.of("behavior", "allow", "downloadPath", downloads.toString()));
        browser.click("button", "Export CSV");
        Path file = downloads.resolve("million.csv");
        Awaitility.await("the download")
                .atMost(WaitLimits.HANG)
                .until(() -> Files.exists(file) && Files.size(file) > 0);
        List<String> lines = Files.readAllLines(file);
        assertEquals(1_000_001, lines.size());
        assertEquals(List.of("id,label", "1000000,'=0", "1,'=1"), List.of(lines.get(0), lines.get(1), lines.getLast()));

        assertEquals(List.of(), browser.complaints());

        tabs.open("sql");
        tabs.type("SELECT id, 1 / (id - 100000) FROM million ORDER BY id");
        browser.click("button:enabled", "Export CSV");
        browser.see(".problem", "no file was saved");
        assertFalse(Files.exists(downloads.resolve("export.csv")));
    }

    @Test
    void givenNamesAndValuesWithMarkup_whenRowsAreChanged_thenExactlyThatIsStored() {
        String table = "\"s'\"." + NASTY_NAME;
        tabs.sql("CREATE SCHEMA \"s'\"; CREATE TABLE " + table + " (id bigint GENERATED ALWAYS AS IDENTITY"
                + " (START 9007199254740993), " + NASTY_NAME + " text, note text DEFAULT 'none', amount numeric,"
                + " twice numeric GENERATED ALWAYS AS (amount * 2) STORED, long text, huge text,"
                + " PRIMARY KEY (id, " + NASTY_NAME + ")); INSERT INTO " + table + " (" + NASTY_NAME + ", long, huge)"
                + " VALUES ($$" + NASTY + "$$, repeat('l', 5000), repeat('h', 300000))");
        String stored = "SELECT string_agg(concat_ws(' ', id, quote_nullable(note), twice, length(long), length(huge)),"
                + " '|' ORDER BY id) FROM " + table;
        tabs.open("tables");
        tabs.table(NASTY);
        browser.see(".grid td", NASTY);
        check();

        browser.click(".grid button", "Edit: id = 9007199254740993");
        browser.see("dialog", "stays as it is");
        browser.click("dialog input", "NULL: note");
        browser.write("#field-3", "much");
        browser.click("dialog button", "Save");
        browser.see("dialog .problem", "Column “amount”");
        check();
        browser.write("#field-3", "0.10000000000000000001");
        tabs.submit();
        assertEquals("9007199254740993 NULL 0.20000000000000000002 5000 300000", tabs.sql(stored));
        browser.click(".grid button", "Edit: id = 9007199254740993");
        browser.click("dialog input", "NULL: note");
        tabs.submit();

        browser.click("button", "Insert row");
        browser.write("#field-1", NASTY);
        tabs.submit();
        String both = "9007199254740993 '' 0.20000000000000000002 5000 300000|9007199254740994 'none'";
        assertEquals(both, tabs.sql(stored));
        browser.click(".grid button", "Delete: id = 9007199254740993");
        tabs.submit();
        assertEquals("9007199254740994 'none'", tabs.sql(stored));

        browser.click(".chip", "Structure");
        browser.see(".list td", "GENERATED ALWAYS AS IDENTITY");
        browser.see(".list td", "CREATE UNIQUE INDEX");
        check();
    }

    @Test
    void givenAKeyThatDoesNotNameOneRow_whenARowIsChanged_thenNothingIsAndThePageSaysWhy() {
        tabs.sql("CREATE TABLE parent (id int PRIMARY KEY, v text); CREATE TABLE keyless () INHERITS (parent);"
                + " INSERT INTO parent VALUES (2, 'b'); INSERT INTO keyless VALUES (1, 'a'), (1, 'c')");
        tabs.open("tables?table=parent");
        browser.click(".grid button", "Delete: id = 1");
        browser.click("dialog button", "Delete");
        browser.see("dialog .problem", "several rows have this key");
        browser.click("dialog button", "Cancel");
        browser.click(".grid button", "Edit: id = 2");
        browser.write("#field-1", "late");
        tabs.sql("DELETE FROM parent WHERE id = 2");
        browser.click("dialog button", "Save");
        browser.see("dialog .problem", "no row matched");
        browser.click("dialog button", "Cancel");
        assertEquals("ac", tabs.sql("SELECT string_agg(v, '' ORDER BY v) FROM parent"));
        tabs.table("keyless");
        browser.see(".read-only", "no primary key");
        assertFalse(browser.shows("main button", "Insert row"));
    }

    @Test
    void givenFilesFromASpreadsheet_whenImported_thenAllRowsArriveOrNone() throws IOException {
        String header = "sep=;\r\n" + NASTY_NAME + ";Сумма\r\n\"две\r\nстроки\";1 234,50\r\n";
        Charset windows = Charset.forName("windows-1251");
        Path good = Files.writeString(directory.resolve("Sales 1.csv"), header + "Иван;\r\n;\r\n\r\n", windows);
        Path bad = Files.writeString(directory.resolve("bad.csv"), header + "\r\nПётр;много\r\n", windows);
        String stored = "SELECT string_agg(concat(" + NASTY_NAME + ", '=', \"Сумма\" + 1), '|') FROM sales_1";
        tabs.open("tables");
        browser.click("button", "New table from CSV");
        browser.write("dialog input[type=file]", good.toString());
        browser.see("dialog .problem", "The file has another encoding.");
        tabs.choose("select[name=encoding]", "windows-1251");
        browser.see(".mapping th", NASTY);
        check();
        tabs.submit();
        browser.see(".grid td", "Иван");
        assertEquals("две\r\nстроки=1235.50|Иван=", tabs.sql(stored));

        browser.click("button", "Import CSV");
        browser.write("dialog input[type=file]", bad.toString());
        browser.see("dialog .problem", "The file has another encoding.");
        tabs.choose("select[name=encoding]", "windows-1251");
        browser.see(".mapping caption", "2");
        browser.see(".misfits li", "“много” in the column “Сумма” is not a number.");
        browser.click("dialog button", "Import");
        browser.see("dialog .problem", "Line 6, column “Сумма”: A value is invalid. Invalid input syntax");
        assertEquals("2", tabs.sql("SELECT count(*) FROM sales_1"));
    }

    @Test
    void givenColumnsWithTwoReadings_whenTheUserAnswersAndRenames_thenEachIsReadInItsOwnWay() throws IOException {
        Path file = Files.writeString(
                directory.resolve("parcels.csv"), "Parcels;;;\npart;kg;day;xmin\n1.1;1,250;01/02/2026;1,250\n");
        tabs.open("tables");
        browser.click("button", "New table from CSV");
        browser.write("dialog input[type=file]", file.toString());
        browser.see("dialog .problem", "Choose the header");
        browser.see("select[name=header]", "2: part;kg;day;xmin");
        tabs.choose("select[name=header]", "2");
        browser.see(".csv-question", "Line 3, column “kg”");
        check();
        tabs.choose("select[name=form-1]", "comma");
        browser.see(".csv-question", "Line 3, column “day”");
        tabs.choose("select[name=form-2]", "mdy");
        tabs.choose("select[name=form-3]", "point");
        browser.see(".mapping td", "read as 1250");
        browser.write("input[name=name-1]", "part");
        browser.click("dialog button", "Import");
        browser.see("dialog .problem", "The name “part” belongs to another column");
        browser.write("input[name=name-1]", "weight");
        tabs.submit();
        assertEquals(
                "1.1 1.250 2026-01-02 1250", tabs.sql("SELECT concat_ws(' ', part, weight, day, xmin_2) FROM parcels"));
    }

    @Test
    void givenLinesThatSpoilColumns_whenTheUserDecidesAboutThem_thenTheColumnsGetTheirTypes() throws IOException {
        Path file = Files.writeString(directory.resolve("orders.csv"), """
                id,day,amount,kg
                ,,EUR,%s
                1,14-Mar-26,11.74,2
                2,1 мая 2026 г.,1500,n/a
                Total,,1511.74,
                """.formatted(NASTY_NAME));
        tabs.open("tables");
        browser.click("button", "New table from CSV");
        browser.write("dialog input[type=file]", file.toString());
        browser.see(".misfits li", "“" + NASTY + "” in the column “kg” is not a number.");
        browser.see(".misfits label[for=misfit-2]", "Line 5");
        browser.see(".mapping td", "read as 2026-03-14");
        tabs.choose("#misfit-0", "leave");
        tabs.choose("#misfit-1", "null");
        tabs.choose("#misfit-2", "leave");
        tabs.choose("select[name=years]", "2000");
        browser.see(".mapping caption", "Rows in the file: 4. Left out: 2.");
        browser.see(".mapping td", "A later INSERT would round 1.5");
        check();
        tabs.submit();
        assertEquals(
                "bigint date numeric numeric: (1,2026-03-14,11.74,2) (2,2026-05-01,1500,)",
                tabs.sql("SELECT min(concat_ws(' ', pg_typeof(id), pg_typeof(day), pg_typeof(amount), pg_typeof(kg)))"
                        + " || ': ' || string_agg(orders::text, ' ' ORDER BY id) FROM orders"));
        assertEquals(List.of(), browser.complaints());
    }

    @Test
    void givenStatementsThatRan_whenTheTabIsOpenedAgain_thenResultsAndHistoryAreThereButNoPassword() {
        tabs.open("sql");
        tabs.type("CREATE ROLE typed PASSWORD 'hunter2-typed'");
        browser.click("button", "Run");
        browser.see(".result b", "CREATE ROLE");
        assertFalse(browser.run("return JSON.stringify(localStorage)").asText().contains("hunter2"));
        tabs.type("SELECT $$" + NASTY + "$$ AS kept");
        browser.click("button", "Run");
        browser.see(".result td", NASTY);
        browser.click("button", "Save query");
        browser.write("dialog input", NASTY);
        tabs.submit();
        tabs.type("");
        tabs.open("sql");
        browser.see(".result td", NASTY);
        browser.see(".history code", "AS kept");
        browser.click(".saved button[title]", NASTY);
        browser.see(".CodeMirror", "AS kept");
        check();
    }

    @Test
    void givenAStatementInTheStatistics_whenItsPlanIsAskedFor_thenItIsShownAndNothingRuns() {
        tabs.sql("CREATE TABLE counter AS SELECT 0 AS n, now() AS at; UPDATE counter SET n = n + 1"
                + " WHERE at > now() - interval '1 day' AND extract('year' FROM at) > 2000");
        tabs.open("queries");
        browser.see(".statistics code", "UPDATE counter");
        browser.run("[...document.querySelectorAll('.statistics tr')]"
                + ".find(row => row.textContent.includes('UPDATE counter')).querySelector('button').click()");
        browser.see("dialog .plan", "Seq Scan");
        check();
        assertEquals("1", tabs.sql("SELECT n FROM counter"));
    }

    @Test
    void givenASleepingDatabaseWithJobs_whenItsJobsAreOpened_thenOnlyAClickWakesIt() {
        String path = "/v2/tenants/demo/dbs/scheduled";
        dev.api().call("PUT", path, "{\"jobs\": false}");
        DataTabs scheduled = new DataTabs(browser, dev.api(), "scheduled");
        scheduled.sql(("CREATE EXTENSION pg_cron; SELECT cron.schedule($$%1$s$$, '0 3 29 2 *', $$%1$s$$);"
                        + " INSERT INTO cron.job_run_details (jobid, status, return_message, start_time, end_time)"
                        + " VALUES (1, 'failed', $$%1$s$$, now(), now())")
                .formatted(NASTY));
        dev.api().stop("demo", "scheduled");

        scheduled.open("jobs");
        browser.see("button", "Wake it and show the jobs");
        browser.see(".jobs-off", "Jobs are off");
        assertEquals("stopped", dev.api().get(path).body().path("state").asText());
        browser.click("button", "Wake it and show the jobs");
        browser.see(".jobs .name", NASTY);
        browser.see(".jobs .problem", NASTY);
        check();
        browser.click(".jobs button", "Runs");
        browser.see("dialog code", NASTY);
        check();
        browser.click("dialog button", "Done");
        browser.click("button", "Turn jobs on");
        dev.api().awaitDatabase("demo", "scheduled", WaitLimits.HANG, now -> now.hasNonNull("next_job_at"));
        scheduled.open("");
        browser.see(".facts dt", "Next job");
        dev.api().delete(path + "?force=true&purge=true");
    }

    @Test
    void givenAReadOnlyRole_whenCreatedInTheBrowser_thenItsDsnReadsAndItsPasswordWasNeverSent() throws SQLException {
        tabs.sql("CREATE TABLE guarded (id int)");
        tabs.open("extensions");
        browser.click("button", "Enable: pg_stat_statements");
        browser.see(".message", "is enabled");
        tabs.open("roles");
        tabs.record();
        browser.click("button", "Create role");
        browser.write("dialog input[name=name]", NASTY);
        check();
        browser.click("dialog button", "Create");
        browser.see("dialog", "will not be shown again");
        browser.click("dialog button", "Done");
        browser.click("button", "New password: " + NASTY);
        String password = "hunter2 'set' @/%";
        browser.write("dialog input[name=password]", password);
        browser.click("dialog button", "Save");
        URI dsn = URI.create(browser.text("dialog pre"));
        String[] login = dsn.getUserInfo().split(":", 2);
        assertEquals(List.of(NASTY + "." + dev.user(), password), List.of(login));
        String url = "jdbc:postgresql://" + dsn.getHost() + ":" + dsn.getPort() + dsn.getPath() + "?" + dsn.getQuery();
        try (Connection connection = DriverManager.getConnection(url, login[0], login[1]);
                Statement statement = connection.createStatement()) {
            statement.execute("TABLE guarded");
            assertEquals(
                    "42501",
                    assertThrows(SQLException.class, () -> statement.execute("DELETE FROM guarded"))
                            .getSQLState());
        }
        assertFalse(tabs.sent().toString().contains("hunter2"));
        assertEquals("0", tabs.sql("SELECT count(*) FROM pg_stat_statements WHERE query LIKE '%SCRAM-SHA%'"));
    }

    @Test
    void givenAnOwnersShadows_whenTheTabsWorkInItsDatabase_thenNoneIsUsed() throws IOException {
        dev.api().call("PUT", "/v2/tenants/demo/dbs/shadowed", "{}");
        DataTabs shadowed = new DataTabs(browser, dev.api(), "shadowed");
        shadowed.sql(Shadows.sql());

        shadowed.open("tables?table=pet");
        browser.see(".grid td", "wild");
        browser.click(".grid button", "Delete: nick = Polly");
        shadowed.submit();
        // The first filter needs the extension's own operator, which ignores case.
        for (String[] filter : new String[][] {{"nick", "REX"}, {"mood", "wild"}, {"note", "barks"}}) {
            shadowed.choose(".filter [name=column]", filter[0]);
            browser.write(".filter [name=value]", filter[1]);
            browser.click(".filter button", "Filter");
            browser.see(".chips .chip", filter[1]);
        }
        browser.click(".grid button", "Edit: nick = Rex");
        browser.write("#field-2", "3");
        shadowed.submit();
        browser.see(".grid td", "3");
        shadowed.table("calm_pet");
        browser.click(".chip", "Structure");
        browser.see("main", "FROM pet");

        shadowed.open("extensions");
        browser.see("main", "citext");
        shadowed.open("roles");
        browser.click("button", "Create role");
        browser.write("dialog input[name=name]", "guest");
        browser.click("dialog button", "Create");
        browser.see("dialog", "will not be shown again");

        shadowed.open("queries");
        browser.see(".statistics code", "INSERT INTO public.pet");
        browser.run("[...document.querySelectorAll('.statistics tr')]"
                + ".find(row => row.textContent.includes('INSERT INTO public.pet')).querySelector('button').click()");
        browser.see("dialog .plan", "pet");
        assertEquals(List.of(), browser.complaints());
        // An open page would ask for the deleted database, and the next test would get that complaint.
        tabs.open("");
        browser.see("h1", "demo / app");
        dev.api().delete("/v2/tenants/demo/dbs/shadowed?force=true&purge=true");
    }

    @Test
    void givenAWrongDelete_whenPreviewedRestoredAndUndone_thenEachTabShowsTheDataOfItsMoment() {
        dev.api().post("/v2/tenants/demo/dbs", "{\"name\":\"shop\"}");
        DataTabs shop = new DataTabs(browser, dev.api(), "shop");
        String countRows = "SELECT count(*) || ' sales' FROM " + NASTY_NAME;
        shop.sql("CREATE TABLE " + NASTY_NAME + " AS SELECT generate_series(1, 5000) AS id");
        // Rows that are only in the WAL count as live data, once the quorum has reported their position.
        dev.api()
                .awaitDatabase(
                        "demo",
                        "shop",
                        WaitLimits.HANG,
                        view -> view.path("live_bytes").asLong() > 100_000);
        shop.sql("CREATE USER leaver PASSWORD 'leaked-password'");
        shop.sql("DELETE FROM " + NASTY_NAME);
        shop.sql("DROP USER leaver");
        dev.api().post("/v2/tenants/demo/dbs/shop/stop", "");
        shop.open("history");
        browser.see(".tabs .state", "Asleep");
        browser.write("input[name=at]", "2001-02-03 07:05 +03");
        browser.see("#chosen", "2001-02-03 04:05:00 UTC");
        browser.see("#chosen .problem", "outside the history");
        browser.see(".commits li", "deleted 5,000 rows from public.\"<img src=x");
        assertEquals("stopped", dev.api().database("demo", "shop").path("state").asText(), "History wakes nothing");

        browser.click(".tabs a", "SQL");
        shop.type(countRows);
        browser.click(".sql button:enabled", "Run");
        browser.see(".sql td", "0 sales");
        browser.click(".tabs a", "History");
        browser.click(".commits button", "Just before this");
        browser.see("#chosen", "deleted 5,000 rows");
        browser.see(".mark.commit[aria-pressed=true]", "");
        check();

        browser.click(".chooser button:enabled", "Preview this moment");
        browser.see(".origin.preview", "temporary copy of shop");
        browser.see(".pages", "1–50");
        check();
        browser.click(".origin button", "Restore shop to this moment");
        browser.see("dialog", "You can undo this");
        browser.see("dialog .target", "UTC");
        browser.click("dialog button[type=submit]", "Restore");
        browser.see("dialog", "cannot log in: leaver");
        browser.click("dialog button", "Done");
        browser.see(".restores li", "Restored to");
        browser.see(".commits li .tag", "undone");
        assertEquals("5000 sales", shop.sql(countRows));
        browser.click(".tabs a", "SQL");
        browser.see(".sql .hint", "The last results are hidden");
        assertFalse(browser.shows(".sql td", "0 sales"));

        shop.sql("ALTER USER leaver LOGIN PASSWORD 'a-new-password'");
        browser.click(".tabs a", "History");
        browser.click(".chooser button:enabled", "Keep as a point");
        browser.write("dialog input[name=name]", "all_sales");
        browser.write("dialog input[name=expires_at]", "30d");
        shop.submit();
        browser.see(".points li", "kept until");
        browser.click(".restores button", "Undo");
        browser.click("dialog button[type=submit]", "Restore");
        browser.see("dialog .losses li", "the login of the role leaver");
        browser.click("dialog button", "Done");
        assertEquals("0 sales", shop.sql(countRows));
        shop.sql("CREATE USER leaver PASSWORD 'a-third-password'");
        shop.sql("DROP USER leaver");

        browser.write("input[name=at]", "2001-02-03 07:05 +03");
        browser.see("#chosen .problem", "The nearest restore point is all_sales");
        browser.click(".points button:enabled", "Choose");
        browser.see("#chosen", "Restore point all_sales");
        check();
        try (StagedAnswers answers = new StagedAnswers(browser)) {
            Map<String, ?> slot = Map.of("kind", "slot", "name", NASTY, "message", NASTY);
            answers.give(pathById("shop") + "/losses", Map.of("losses", List.of(slot)));
            browser.click(".chooser button.bad:enabled", "Restore");
            browser.see("dialog .losses li", "the replication slot " + NASTY);
            browser.see("dialog .losses", "This undoes all changes of the last ");
        }
        browser.click("dialog button[type=submit]", "Restore");
        browser.see("dialog", "cannot log in: leaver");
        browser.click("dialog button", "Done");
        assertEquals("5000 sales", shop.sql(countRows));
        browser.click(".points button", "Expiry");
        browser.write("dialog input[name=expires_at]", "never");
        shop.submit();
        browser.see(".points li", "kept until it is deleted");
        browser.click(".points button", "Delete");
        shop.submit();
        browser.see(".points .hint", "gives a moment a name");

        browser.click(".tabs a", "Overview");
        browser.see(".happenings > li:has(.succeeded):has(.losses)", "the login of the role leaver");
        browser.see(".happenings > li:has(.succeeded):has(.tag)", "New restore point: all_sales");
        assertFalse(browser.shows(".happenings", "The data is being replaced"), "a restore is one row");
        check();

        browser.click(".title button", "Create branch");
        browser.write("dialog input[name=name]", "trial");
        browser.click("dialog label", "Copy only the schema");
        browser.write("dialog textarea", "CREATE TABLE seed ()");
        browser.click("dialog button[type=submit]", "Create");
        browser.see("dialog pre", "/trial");
        browser.click("dialog button", "Open the branch");
        browser.see(".origin", "branch of shop");
        browser.see(".origin", "schema only");
        browser.see(".origin", "prepared by SQL");
        browser.click("button", "Show password");
        browser.see("button", "Hide password");
        assertFalse(browser.text(".connect pre").contains(dev.password()), "a branch has its own password");
        browser.see(".happenings > li:has(.succeeded):has(.tag)", "Branch from a database: shop");
        browser.click("nav button", "Search");
        browser.write("dialog.finder input", "Activity");
        browser.click("dialog.finder li", "Activity");
        browser.see(".happenings > li:has(.succeeded):has(.tag)", "demo / trial Branch from a database");
        browser.click(".title label", "Only requests");
        browser.see(".happenings li", "PostgreSQL accepts connections");
        List<String> complaints = browser.complaints();
        // A request for the preview can be under way when it is discarded.
        complaints.removeIf(complaint -> complaint.matches(".*/dbs/(shop_preview_|[0-9a-f]{32}).* status of 404 .*"));
        assertEquals(List.of(), complaints);
        tabs.open("");
    }

    @Test
    void givenRussian_whenTheApiRefusesSomething_thenTheKindIsRussianAndTheServersTextFollows() {
        page("#/databases/demo/app/settings");
        browser.see("select[name=size]", "L2 (1 CPU, 1 GiB)");
        browser.click("button", "Русский");
        try {
            browser.write("input[name=idle_timeout]", "soon");
            browser.click("button", "Сохранить");
            browser.see(".settings footer .problem", "Запрос неверен");
            browser.see(".settings footer .problem", "idle_timeout");
            browser.click(".tabs a", "Обзор");
            browser.see(".message", "настройки не изменились");
            browser.see(".happenings .change", "База создана.");
        } finally {
            browser.click("button", "English");
            tabs.open("");
        }
    }
}
