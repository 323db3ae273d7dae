package io.spg99.tests.console;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.file.FileTree;
import io.spg99.benchmarks.workload.BulkCopies;
import io.spg99.benchmarks.workload.DatabaseFleet;
import io.spg99.harness.DevProcess;
import io.spg99.harness.SystemConnection;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.client.Browser;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.ConsoleWindow;
import io.spg99.tests.support.ScratchDatabases;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.parallel.ResourceAccessMode;
import org.junit.jupiter.api.parallel.ResourceLock;

/** What the Console shows is current and complete. The platform is the class's own, because it fills the catalog. */
@Slow.Console
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@ResourceLock(value = Browser.HOST_NETWORK, mode = ResourceAccessMode.READ)
class ConsoleLoadingIT {

    private static final int MANY = 1200;

    /** A copy's name has as many letters as this one. */
    private static final String SHOP = "databases/demo/original";

    private static final String SHOP_PATH = "/v2/tenants/demo/dbs/original";

    private static final String CAUSE = "is out of order";

    /**
     * Requests that match {@code failing} fail, and those that match {@code held} never end. A path in {@code lists}
     * has that many copies of an entry, in which # stands for the copy's number.
     */
    private static final String STAGE = """
            window.stage = {lists: {}};
            const real = window.fetch;
            window.fetch = async (url, options) => {
              const [path, search] = url.split('?'), query = new URLSearchParams(search);
              if (stage.held?.test(url)) await new Promise(() => {});
              if (stage.failing?.test(url) && !path.endsWith('/health')) {
                return Response.json({error: 'Internal', message: 'the test is out of order'}, {status: 500});
              }
              const answer = await real(url, options);
              const list = Object.entries(stage.lists).find(([start]) => url.startsWith(start))?.[1];
              if (!list) return answer;
              const first = Number(query.get('offset') ?? query.get('after') ?? 0);
              const entries = Array.from({length: list.total}, (_, i) => JSON.parse(list.entry.replaceAll('#', i + 1)));
              const page = list.hasNoPages ? entries : entries.slice(first, first + Number(query.get('limit') ?? 100));
              return Response.json({...await answer.json(), [list.field]: page, total: list.total});
            };""";

    /** Presses Last page, or else Next page. It returns after some pages, because a script has a time limit. */
    private static final String TURN_PAGES = """
            const [within, entry] = arguments, find = css => document.querySelector(`${within} footer.pages ${css}`);
            return (async () => {
              for (let turns = 0; turns < 5; turns++) {
                stage.hasSeen ||= document.querySelector(within).textContent.includes(entry);
                const range = find('span').textContent;
                const button = find('[aria-label="Last page"]') ?? find('[aria-label="Next page"]');
                if (button.disabled) return true;
                button.click();
                while (find('span').textContent === range) await new Promise(requestAnimationFrame);
              }
              return false;
            })()""";

    private static final String FILL_CATALOG = """
            CREATE TEMPORARY VIEW many AS
                SELECT n, md5(n::text) AS new_id, 'many_' || n AS new_name, now() + n * interval '1 ms' AS later
                FROM generate_series(1, 1200) n;
            INSERT INTO catalog.tenant SELECT copy.* FROM catalog.tenant t, many, jsonb_populate_record(t,
                jsonb_build_object('id', new_id, 'name', new_name, 'pg_user', new_name, 'created_at', later)) copy
                WHERE t.name = 'demo';
            INSERT INTO catalog.api_key SELECT copy.* FROM catalog.api_key k, many, jsonb_populate_record(k,
                jsonb_build_object('id', new_id, 'name', new_name, 'hash', sha256(new_id::bytea), 'created_at', later)) copy
                WHERE k.name = 'bootstrap';
            INSERT INTO catalog.audit (write_id, at, count, readers, anonymous, body)
                SELECT gen_random_uuid(), later, 1, readers, anonymous, body || jsonb_build_object('target', new_name || '.')
                FROM (SELECT * FROM catalog.audit ORDER BY id LIMIT 1) a, many ORDER BY n;
            INSERT INTO catalog.operation (kind, state, tenant, database, started_at)
                SELECT 'verify', 'succeeded', 'demo', new_name || '.', later - interval '1 hour' FROM many;
            INSERT INTO catalog.event (at, body)
                SELECT later, body || jsonb_build_object('name', 'event_' || n || '.', 'at', later)
                FROM (SELECT body FROM catalog.event WHERE body ->> 'kind' = 'operation' LIMIT 1) e, many ORDER BY n;
            INSERT INTO catalog.log_line (database_id, at, severity, code, process, message)
                SELECT id, later, 'WARNING', '01000', 1, new_name || '.' FROM catalog.database, many
                WHERE name = 'original' ORDER BY n;
            INSERT INTO catalog.statement
                SELECT id, n, 'TABLE ' || new_name, n, 1e6 - n, 1, 1, 1, 1, later, later FROM catalog.database, many
                WHERE name = 'idle'""";

    private static final String FILL_DATABASE = """
            CREATE TABLE item AS SELECT 1 AS id; CREATE EXTENSION pg_cron;
            SELECT count(cron.schedule('many_' || n, '0 3 29 2 *', 'ANALYZE')) FROM generate_series(1, 1200) n;
            INSERT INTO cron.job_run_details (jobid, status, return_message, start_time, end_time)
                SELECT 1, 'succeeded', 'run_' || n || '.', now(), now() FROM generate_series(1, 1200) n;
            DO $$ BEGIN
              FOR n IN 1..1200 LOOP EXECUTE format('CREATE ROLE %I', 'many_' || to_char(n, 'FM0000')); END LOOP;
            END $$""";

    /** @param figures a selector for what the page has loaded */
    private record Page(String address, String figures) {}

    private static final List<Page> PAGES = List.of(
            new Page("databases", ".databases"),
            new Page("deleted", ".empty:not(:has(.retry))"),
            new Page("erasure/demo/original", ".erasure"),
            new Page("tenants", ".list"),
            new Page("keys", ".list"),
            new Page("people", ".access .card"),
            new Page("usage", ".figures"),
            new Page("cluster", ".machine"),
            new Page("page_reads", ".storage"),
            new Page("activity", ".happenings"),
            new Page("audit", ".audit"),
            new Page(SHOP, ".happenings"),
            new Page(SHOP + "/branches", ".branches li"),
            new Page(SHOP + "/history", ".chooser"),
            new Page(SHOP + "/metrics", ".charts, .empty:not(:has(.retry))"),
            new Page(SHOP + "/queries", ".running"),
            new Page(SHOP + "/clients", ".awake"),
            new Page(SHOP + "/logs", ".lines"),
            new Page(SHOP + "/jobs", ".jobs"),
            new Page(SHOP + "/roles", ".roles"),
            new Page(SHOP + "/settings", ".group-deletion"),
            new Page(SHOP + "/replication", ".standby"),
            new Page(SHOP + "/extensions", ".list"));

    private Path directory;
    private DevProcess dev;
    private ApiClient api;
    private ScratchDatabases databases;
    private ConsoleWindow console;
    private Browser browser;

    @BeforeAll
    void start() throws IOException, SQLException {
        directory = DevProcess.temporaryDirectory();
        dev = DevProcess.start(directory.resolve("data"), "--idle-timeout", "1h");
        api = dev.api();
        console = new ConsoleWindow(dev);
        browser = console.browser();
        browser.run(STAGE);
        databases = new ScratchDatabases(dev);
        databases.add("original", "{}");
        databases.add("idle", "{}");
        try (Connection system = SystemConnection.open(dev.data());
                Statement statement = system.createStatement()) {
            DatabaseFleet.Member original = new DatabaseFleet.Member("demo", "original", dev.user(), dev.password());
            BulkCopies.beside(dev, original, 1, MANY).writeCatalogRows(system);
            statement.execute(FILL_CATALOG);
        }
        databases.execute("original", FILL_DATABASE);
    }

    @BeforeEach
    void stageNothing() {
        browser.run("window.stage = {lists: {}}");
    }

    @AfterAll
    void stop() throws IOException {
        if (console != null) {
            console.close();
        }
        if (dev != null) {
            dev.close();
            FileTree.delete(directory);
        }
    }

    private void fail(String pattern) {
        browser.run("stage.failing = new RegExp(arguments[0])", pattern);
    }

    /** Any change makes the open page load again, which saves the wait for a poll. */
    private void reload() {
        browser.run("""
                const path = arguments[0];
                import('/console/api/api.js').then(api => api.post(path, {query: 'SELECT 1'})).catch(() => {})""", SHOP_PATH + "/sql");
    }

    private void seeFailureInsteadOf(String figures) {
        browser.see("main .empty", CAUSE);
        await().untilAsserted(() -> assertFalse(browser.shows("main :is(" + figures + ")", ""), figures));
    }

    @Test
    void eachPageShowsAFailureInsteadOfItsFigures_andRecovers() {
        for (Page page : PAGES) {
            console.open(page.address());
            browser.see("main :is(" + page.figures() + ")", "");
            // The database's own record is spared, because its failure would hide that of the tab.
            fail("^(?!.*/dbs/original$)");
            reload();
            seeFailureInsteadOf(page.figures());
            stageNothing();
            browser.run("document.querySelectorAll('.retry').forEach(button => button.click())");
            browser.see("main:not(:has(.retry)) :is(" + page.figures() + ")", "");
        }
        fail("/sql$");
        console.open(SHOP + "/tables");
        seeFailureInsteadOf(".tables");
    }

    @Test
    void aFailureOfTheDatabasesRecordHidesItsFigures_butKeepsWhatWasTyped() {
        console.open(SHOP);
        browser.see(".now .figures", "");
        fail("/dbs/original$");
        reload();
        seeFailureInsteadOf(".figures");

        stageNothing();
        console.open(SHOP + "/settings");
        browser.write("input[name=idle_timeout]", "77m");
        fail("/dbs/original$");
        reload();
        seeFailureInsteadOf(".settings");
        browser.see(".tabs .state", "Unknown");
        stageNothing();
        reload();
        browser.see(".settings footer", "1h → 77m");
    }

    @Test
    void theFiguresOfOnePeriodNeverStandUnderAnother() {
        Map.of("usage", ".figures", SHOP + "/metrics", ".charts, .empty", SHOP + "/queries", ".statistics")
                .forEach((address, figures) -> {
                    stageNothing();
                    console.open(address);
                    browser.see("main :is(" + figures + ")", "");
                    browser.run("stage.held = /usage|metrics|queries/");
                    browser.click(".chip[aria-pressed=false]", "");
                    browser.see("main .loading", "");
                    assertFalse(browser.shows("main :is(" + figures + ")", ""), address);
                });
    }

    @Test
    void theUsageShowsRowsBeforeItsTotals() {
        browser.run("stage.held = /usage\\?/");
        stageList("/v2/account/usage/databases", "items", "{'tenant':'demo','name':'early_#','cu_hours':1}");
        console.open("usage");
        browser.see(".usage .name", "early_1");
        browser.see("[role=status]", "adding up the totals");
    }

    /** The Console names a database by its ID. */
    private String pathById(String database) {
        return databases.path(api.database("demo", database).path("id").asText());
    }

    private void stageList(String start, String field, String entry) {
        browser.run(
                "stage.lists[arguments[0]] = {field: arguments[1], entry: arguments[2], total: arguments[3]}",
                start,
                field,
                entry.replace('\'', '"'),
                MANY);
    }

    /** Turns to the last page of the only list within an element. */
    private void reach(String within, String entry) {
        browser.see(within + " footer.pages", "1–");
        browser.run("stage.hasSeen = false");
        for (int scripts = 1; !browser.run(TURN_PAGES, within, entry).asBoolean(); scripts++) {
            assertTrue(scripts < 10, "the list with " + entry + " does not end after 50 pages");
        }
        assertTrue(browser.run("return stage.hasSeen").asBoolean(), entry + " is on no page");
        assertTrue(browser.shows(within + " :is(tbody tr, li)", ""), "the last page is empty");
    }

    private void openAndReach(String address, String entry) {
        console.open(address);
        browser.see("body:not(:has(nav [href='#/tenants'][aria-current])) h1", "");
        reach("main", entry);
    }

    @Test
    void eachListOfTheCatalogReachesItsLastEntry() {
        console.open("tenants");
        reach("main", "many_1200");
        openAndReach("databases?search=demo/c0", "c0001200");
        openAndReach("keys", "many_1200");
        openAndReach("audit", "many_1.");
        openAndReach("activity", "many_1.");
        openAndReach(SHOP + "/logs", "many_1.");
        openAndReach("databases/demo/idle/queries", "many_1200");
        browser.click("th button", "Calls");
        browser.see(".statistics tbody tr:first-child", "many_1200");
    }

    @Test
    void eachListInsideADatabaseReachesItsLastEntry() {
        openAndReach(SHOP + "/roles", "many_1200");
        openAndReach(SHOP + "/jobs", "many_1200");
        browser.click("footer.pages button", "First page");
        browser.click("button", "Runs: many_1");
        reach("dialog", "run_1.");
    }

    /** These entries would each need a provider, a connection or stored data, so the browser makes them. */
    @Test
    void eachOtherListReachesItsLastEntry() {
        String byId = pathById("original");
        String time = "'2027-01-01T00:00:00Z'";
        stageList("/v2/dbs?deleted", "items", "{'id':'#','tenant':'demo','name':'gone_#'}");
        openAndReach("deleted", "gone_1200");
        stageList("/v2/account/usage?", "databases", "{'tenant':'demo','name':'used_#','cu_hours':1}");
        openAndReach("usage", "used_1200");

        stageList("/v2/people", "items", "{'person':'person_#','keys':[],'logins':0}");
        stageList(
                "/v2/grants",
                "items",
                "{'name':'grant_#','claims':{},'scope':'account','permissions':[],'key_lifetime':'1h'}");
        console.open("people");
        reach(".people", "person_1200");
        reach(".grants", "grant_1200");

        stageList(
                byId + "/clients",
                "items",
                "{'id':'#','application_name':'client_#','pinned':[],'connected_at':%s,'last_request_at':%1$s}"
                        .formatted(time));
        openAndReach(SHOP + "/clients", "client_1200");
        browser.run("stage.lists[arguments[0]].total = 1100", byId + "/clients");
        reload();
        browser.see("footer.pages", "1,001–1,100 of 1,100");

        stageNothing();
        stageList(byId + "/logins", "items", "{'id':'#','user':'login_#','sql':'read','expires_at':" + time + "}");
        console.open(SHOP + "/clients");
        reach(".logins", "login_1200");
        browser.run("stage.lists[arguments[0]].total = 150", byId + "/logins");
        reload();
        browser.see(".logins footer.pages", "101–150 of 150");

        stageList("/v2/cluster", "problems", "{'kind':'damage','message':'','fix':'','since':" + time + "}");
        browser.run("stage.lists['/v2/cluster'].total = 1");
        stageList("/v2/damage", "items", "{'damage':[{'object':'object_#','effect':'data','relations':[]}]}");
        openAndReach("cluster", "object_1200");
    }

    @Test
    void theHistoryReachesItsOldestCommitAndRestore() throws SQLException {
        databases.add("eventful", "{}");
        // The platform keeps 1,000 notable commits between two snapshots.
        for (int first : List.of(1, 601)) {
            databases.execute("eventful", """
                    DO $$ BEGIN
                      FOR n IN %d..%d LOOP EXECUTE replace('CREATE SCHEMA gone_#_; DROP SCHEMA gone_#_', '#', n::text); COMMIT; END LOOP;
                    END $$""".formatted(first, first + 599));
            api.stop("demo", "eventful");
            api.awaitDatabase(
                    "demo",
                    "eventful",
                    WaitLimits.HANG,
                    now -> now.path("snapshot_lsn").equals(now.path("wal_lsn")));
        }
        // Each real restore would take seconds.
        stageList(
                pathById("eventful") + "/history",
                "restores",
                "{'kind':'reset','at':'2027-01-01T00:00:00Z','database':'source_#','to_lsn':'0/1','prepared_transactions':[]}");
        browser.run("Object.values(stage.lists)[0].hasNoPages = true");
        console.open("databases/demo/eventful/history");
        for (int rows = 10; rows < MANY; rows += 50) {
            browser.see(".commits li:last-child", "gone_" + (MANY + 1 - rows) + "_");
            browser.click(".commits > button", "Show older");
        }
        browser.see(".commits:not(:has(> button)) li:nth-child(1200):last-child", "gone_1_");
        browser.click(".restores > button", "Show older");
        browser.see(".restores li:last-child", "source_1200");
    }

    @Test
    void theTreeOfALargeTenantReachesItsLastBranch() {
        String id = api.database("demo", "original").path("id").asText();
        stageList(
                "/v2/tenants/demo/dbs?parent=" + id,
                "items",
                "{'id':'#','tenant':'demo','name':'twig_#','state':'stopped','parent_id':'" + id + "'}");
        console.open(SHOP + "/branches");
        browser.see(".branches", "This tenant has many databases");
        for (int rows = 115; rows < MANY + 100; rows += 100) {
            browser.click(".branches > button", "more");
            browser.see(".branches li a", "twig_" + Math.min(rows - 1, MANY));
        }
        browser.see(".branches li:last-child", "twig_1200");
    }

    @Test
    void aKeyIsMadeForTheNewestTenant_andTheNewestKeyIsRevoked() {
        openAndReach("keys", "many_1200");
        browser.click("button", "Create API key");
        browser.write("dialog input[name=name]", "newest");
        browser.run("""
                const scope = document.querySelector('dialog [name=scope]');
                scope.value = 'tenant';
                scope.dispatchEvent(new Event('input', {bubbles: true}))""");
        browser.see("dialog small", "100 of 1,201 tenants");
        browser.write("dialog input[name=tenant]", "Y_1200");
        browser.see("dialog form:has(datalist option[value=many_1200]:only-child)", "");
        browser.write("dialog input[name=tenant]", "many_1200");
        browser.click("dialog button", "Create");
        String secret = browser.text("dialog pre");
        browser.click("dialog button", "Done");

        ApiClient ofTenant = new ApiClient(dev.get("api_url"), secret);
        JsonNode found = ofTenant.get("/v2/tenants?search=many").body();
        assertEquals(List.of("many_1200"), found.findValuesAsText("name"), "a search stays within the key's tenant");
        assertEquals(1, found.path("total").asInt());
        assertEquals(400, ofTenant.get("/v2/tenants?search=%00").status());

        browser.click("button", "Revoke: newest");
        browser.click("dialog button[type=submit]", "");
        browser.see("footer.pages", "of 1,201");
        assertEquals(401, ofTenant.get("/v2/tenants").status());
    }

    @Test
    void aBranchFollowsItsResetAndItsParent() throws SQLException {
        databases.create("trunk", "SELECT 1");
        databases.branch("trunk", "twig");
        databases.execute("twig", "CREATE TABLE extra ()");
        console.open("databases/demo/twig/branches");
        browser.see(".comparison input[value=trunk]", "");
        browser.click(".comparison button", "Compare");
        browser.see(".comparison .added", "extra");
        browser.click(".origin button", "Reset");
        browser.click("dialog button[type=submit]", "");
        browser.see(".comparison:not(:has(.diff, progress))", "");

        api.delete("/v2/tenants/demo/dbs/trunk?force=true");
        browser.see(".origin .tag", "deleted");
        assertFalse(browser.shows(".origin button", "Reset"));
        await().until(() ->
                api.post("/v2/tenants/demo/dbs/trunk/undelete", "{}").status() < 300);
        browser.see(".origin button", "Reset");
        await().until(() -> api.get("/v2/dbs?deleted=true").body().path("total").asInt() == 0);
    }
}
