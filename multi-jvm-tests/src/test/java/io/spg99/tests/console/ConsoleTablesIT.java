package io.spg99.tests.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.Browser;
import io.spg99.testrules.Seed;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.parallel.ResourceAccessMode;
import org.junit.jupiter.api.parallel.ResourceLock;

/** No setting of a database changes what an action in Tables hits, and the page reports what PostgreSQL has done. */
@Slow.Console
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@ResourceLock(value = Browser.HOST_NETWORK, mode = ResourceAccessMode.READ)
class ConsoleTablesIT {

    /** Under some settings, the text of one of these values is read as another of them. */
    private record Key(String type, List<String> values) {
        Key(String type, String... values) {
            this(type, List.of(values));
        }
    }

    private static final List<Key> KEYS = List.of(
            new Key("timestamptz", "2026-03-01 10:00+05:30", "2026-03-01 13:30+05:30", "2026-03-02 00:00+05:30"),
            new Key("moment", "2026-07-01 10:00+08", "2026-07-02 00:00+08", "1800-01-01 00:00:00.000001+00"),
            new Key("timestamp", "2026-01-02 03:04:05.678901", "2026-02-01 03:04:05.678901", "0044-03-15 10:00 BC"),
            new Key("date", "2026-01-02", "2026-02-01", "infinity"),
            new Key("timetz", "10:00+05:30", "10:00+02", "24:00-03:30"),
            new Key("interval", "-1 days +02:00", "-1 days -02:00", "-1 years -2 mons +3 days"),
            new Key("float8", "0.3", "0.30000000000000004", "NaN"),
            new Key("real", "1.0000001", "1", "16777216"),
            new Key("numeric", "9007199254740993", "9007199254740992", "0.10000000000000000001"),
            new Key("bigint", "9007199254740993", "9007199254740992", "-1"),
            new Key("money", "1", "100", "-1234"),
            new Key("bytea", "\\x5c783030", "\\x00", "\\x"),
            new Key("text", "a\\b'c", "a\\\\b''c", ""),
            new Key("char(4)", "a", " a", "NULL"),
            new Key(
                    "uuid",
                    "00000000-0000-0000-0000-000000000000",
                    "123e4567-e89b-12d3-a456-426614174000",
                    "f".repeat(32)),
            new Key("inet", "10.0.0.0", "10.0.0.0/8", "::1"),
            new Key("jsonb", "{\"n\": 9007199254740993}", "{\"n\": 9007199254740992}", "null"),
            new Key("mood", "calm", "NULL", ""),
            new Key("text[]", "{NULL}", "{\"NULL\"}", "[0:0]={NULL}"),
            new Key("timestamptz[]", "{2026-03-01 10:00+05:30}", "{2026-03-01 13:30+05:30}", "{NULL}"),
            new Key("tstzrange", "[2026-03-01 10:00+05:30,)", "[2026-03-01 13:30+05:30,)", "empty"),
            new Key("datemultirange", "{[2026-01-02,)}", "{[2026-02-01,)}", "{}"),
            new Key("reading", "(2026-03-01 10:00+05:30,0.3)", "(2026-03-01 13:30+05:30,0.30000000000000004)", "(,)"));

    private static final Map<String, List<String>> SETTINGS = new TreeMap<>(Map.ofEntries(
            Map.entry("DateStyle", List.of("'SQL, DMY'", "'SQL, YMD'", "German", "'Postgres, MDY'", "'ISO, DMY'")),
            Map.entry("TimeZone", List.of("'Asia/Kolkata'", "'Asia/Shanghai'", "'Europe/Dublin'", "'America/Havana'")),
            Map.entry("IntervalStyle", List.of("sql_standard", "iso_8601", "postgres_verbose", "postgres")),
            Map.entry("extra_float_digits", List.of("-15", "-3", "0", "1")),
            Map.entry("bytea_output", List.of("escape", "hex")),
            Map.entry("array_nulls", List.of("off", "on")),
            Map.entry("xmloption", List.of("document", "content")),
            Map.entry("standard_conforming_strings", List.of("off", "on")),
            Map.entry("quote_all_identifiers", List.of("on", "off")),
            Map.entry("transform_null_equals", List.of("on", "off")),
            Map.entry("search_path", List.of("''", "public, pg_catalog"))));

    private Path directory;
    private DevProcess dev;
    private Browser browser;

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

    private DataTabs database(String name) {
        dev.api().call("PUT", "/v2/tenants/demo/dbs/" + name, "{}");
        return new DataTabs(browser, dev.api(), name);
    }

    /** Presses a button of the row that has a cell with this text. */
    private void press(String button, String text) {
        browser.see(".grid[aria-busy=false] td", text);
        browser.run("""
                [...document.querySelectorAll('.grid td')].find(cell => cell.textContent.trim() === arguments[1])
                  .parentElement.querySelector(arguments[0]).click()""", button, text);
    }

    private void filter(DataTabs tabs, String column, String value) {
        tabs.choose(".filter [name=column]", column);
        browser.write(".filter [name=value]", value);
        browser.click(".filter button", "Filter");
        browser.see(".chips .chip", value);
    }

    /** Stores other settings for the database or its owner. Only the locales of this machine can format money. */
    private static String shuffleSettings(DataTabs tabs, List<String> locales, Random random) {
        Map<String, List<String>> all = new TreeMap<>(SETTINGS);
        all.put("lc_monetary", locales);
        String owner = "ALTER ROLE CURRENT_USER IN DATABASE " + tabs.database();
        String script = all.entrySet().stream()
                .map(setting -> "%s SET %s = %s"
                        .formatted(
                                random.nextBoolean() ? owner : "ALTER DATABASE " + tabs.database(),
                                setting.getKey(),
                                setting.getValue()
                                        .get(random.nextInt(setting.getValue().size()))))
                .collect(Collectors.joining("; "));
        tabs.sql("BEGIN; " + owner + " RESET ALL; " + script + "; COMMIT");
        return script;
    }

    @Test
    void givenKeysOfAllUsualTypesAndRandomSettings_whenRowsAreEditedAndDeleted_thenExactlyTheChosenOneChanges() {
        DataTabs tabs = database("shuffled");
        tabs.sql("CREATE DOMAIN moment AS timestamptz; CREATE TYPE reading AS (at timestamptz, level float8);"
                + " CREATE TYPE mood AS ENUM ('calm', 'NULL', '')");
        for (int n = 0; n < KEYS.size(); n++) {
            Key key = KEYS.get(n);
            String rows = IntStream.range(0, 3)
                    .mapToObj(i -> "($$%s$$, 'row %d')".formatted(key.values().get(i), i))
                    .collect(Collectors.joining(", "));
            tabs.sql("CREATE TABLE t%1$02d (k %2$s PRIMARY KEY, note text); INSERT INTO t%1$02d VALUES %3$s"
                    .formatted(n, key.type(), rows));
        }
        List<String> locales = List.of(tabs.sql("SELECT string_agg(DISTINCT quote_literal(collctype), ' ')"
                        + " FROM pg_collation WHERE collprovider = 'c'")
                .split(" ", -1));
        Random random = Seed.random();
        tabs.open("tables");
        for (int n = 0; n < KEYS.size(); n++) {
            String table = "t%02d".formatted(n);
            String notes = "SELECT string_agg(note, ', ' ORDER BY note) FROM public." + table;
            String why = KEYS.get(n).type() + " after " + shuffleSettings(tabs, locales, random);
            List<String> expected = new ArrayList<>(List.of("row 0", "row 1", "row 2"));
            int edited = random.nextInt(3);
            tabs.table(table);
            press("button.edit", expected.get(edited));
            expected.set(edited, expected.get(edited) + " edited");
            browser.write("#field-1", expected.get(edited));
            tabs.submit();
            assertEquals(String.join(", ", expected), tabs.sql(notes), why);

            press("button.bad", expected.remove((edited + 1 + random.nextInt(2)) % 3));
            // The key that is on the screen must also outlast a change of the settings.
            why += " and " + shuffleSettings(tabs, locales, random);
            tabs.submit();
            assertEquals(String.join(", ", expected), tabs.sql(notes), why);
        }
    }

    @Test
    void givenUnusualSettings_whenValuesAreFollowedEditedAndExported_thenTheyStayExactAndTriggersSeeTheSettings()
            throws IOException {
        DataTabs tabs = database("unusual");
        tabs.sql("""
                CREATE TABLE slot (at timestamptz PRIMARY KEY, note text) PARTITION BY RANGE (at);
                CREATE TABLE any_slot PARTITION OF slot DEFAULT;
                CREATE TABLE visit (id int PRIMARY KEY, at timestamptz REFERENCES slot, span interval, tags text[], part xml,
                    level float8, bytes bytea, seen text);
                INSERT INTO slot VALUES ('2026-03-01 10:00+05:30', 'chosen'), ('2026-03-01 13:30+05:30', 'other');
                INSERT INTO visit VALUES (1, '2026-03-01 10:00+05:30', '-1 days +02:00', '{NULL}', 'a', 0.1::float8 + 0.2, '\\x00');
                CREATE FUNCTION look() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
                    NEW.seen := concat_ws(' ', NEW.at, NEW.span, NEW.level, current_setting('array_nulls')); RETURN NEW; END $$;
                CREATE TRIGGER look BEFORE UPDATE ON visit FOR EACH ROW EXECUTE FUNCTION look()""");
        SETTINGS.forEach((name, values) -> tabs.sql("ALTER DATABASE unusual SET " + name + " = " + values.getFirst()));
        tabs.open("tables?table=visit");
        browser.see(".grid td", "2026-03-01 10:00:00+05:30");

        Path downloads = Files.createDirectory(directory.resolve("downloads"));
        browser.command(
                "Browser.setDownloadBehavior", Map.of("behavior", "allow", "downloadPath", downloads.toString()));
        browser.click(".grid input", "id = 1");
        browser.click("button", "Export selected");
        Path file = downloads.resolve("visit.csv");
        Awaitility.await("the download")
                .atMost(WaitLimits.HANG)
                .until(() -> Files.exists(file) && Files.size(file) > 0);
        assertEquals(
                "1,2026-03-01 10:00:00+05:30,'-1 days +02:00:00,{NULL},a,0.30000000000000004,\\x00,",
                Files.readAllLines(file).getLast());

        browser.click(".grid button", "Edit: id = 1");
        browser.write("#field-2", "-1 days 03:00:00");
        browser.write("#field-3", "{NULL,b}");
        browser.write("#field-4", "a<b/>");
        tabs.submit();
        browser.see(".message:not(.bad)", "Saved");
        browser.see(".grid td", "-1 days +03:00:00");
        browser.see(".grid td", "{NULL,b}");
        assertEquals("01/03/2026 10:00:00 IST +0-0 -1 +3:00:00 0.3 off", tabs.sql("SELECT seen FROM public.visit"));

        browser.click(".grid a", "Open the row of slot");
        browser.see(".grid tr:only-child", "chosen");

        dev.api().post("/v2/tenants/demo/dbs/unusual/import?schema=public&table=visit", "id,tags\n2,{NULL}\n");
        assertEquals("t", tabs.sql("SELECT tags[1] IS NULL FROM public.visit WHERE id = 2"));
    }

    private void insert(DataTabs tabs, String id, String note) {
        browser.click("button", "Insert row");
        browser.write("#field-0", id);
        browser.write("#field-1", note);
        tabs.submit();
    }

    private void seeRefusal(String words) {
        browser.click("dialog button[type=submit]", "");
        browser.see("dialog .problem", words);
        browser.click("dialog button", "Cancel");
    }

    @Test
    void givenAColumnOfMoney_whenADecimalCommaIsTyped_thenItIsRefusedInsteadOfIgnored() {
        DataTabs tabs = database("till");
        tabs.sql("CREATE TABLE sale (id int PRIMARY KEY, price money)");
        tabs.open("tables?table=sale");
        browser.click("button", "Insert row");
        browser.write("#field-0", "1");
        browser.write("#field-1", "12,50");
        seeRefusal("decimal point");
        insert(tabs, "2", "1,250.50");
        browser.see(".grid[aria-busy=false] td", "$1,250.50");
    }

    @Test
    void givenTriggersAndRules_whenRowsAreChanged_thenThePageSaysWhatHasHappened() {
        DataTabs tabs = database("app");
        tabs.sql("""
                CREATE DOMAIN price AS numeric(8, 2) CHECK (VALUE > 0);
                CREATE TABLE guarded (id int PRIMARY KEY, note text, cost price);
                CREATE TABLE ruled (id int PRIMARY KEY, note text);
                CREATE TABLE journal (note text);
                INSERT INTO guarded VALUES (1, 'skip'); INSERT INTO ruled VALUES (1, 'first');
                CREATE FUNCTION guard() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
                    IF 'skip' IN (OLD.note, NEW.note) THEN RETURN NULL; END IF;
                    NEW.note := lower(NEW.note); RETURN NEW; END $$;
                CREATE TRIGGER guard BEFORE INSERT OR UPDATE OR DELETE ON guarded FOR EACH ROW EXECUTE FUNCTION guard();
                CREATE RULE noted AS ON UPDATE TO ruled DO ALSO INSERT INTO journal VALUES (NEW.note);
                CREATE RULE moved AS ON INSERT TO ruled DO INSTEAD INSERT INTO journal VALUES (NEW.note);
                CREATE RULE kept AS ON DELETE TO ruled DO INSTEAD NOTHING""");
        // A new page has no messages of another test.
        browser.open(dev.get("api_url") + "/");
        browser.see("h1", "Databases");
        tabs.open("tables?table=guarded");
        insert(tabs, "2", "skip");
        browser.see(".message.bad", "no new row");
        assertFalse(browser.shows(".message", "was inserted"));
        insert(tabs, "3", "LOUD");
        browser.see(".message.bad", "a trigger has changed what you entered in: note.");
        press("button.edit", "loud");
        browser.write("#field-2", "-1");
        seeRefusal("Column “cost”");
        press("button.edit", "loud");
        browser.write("#field-0", "4");
        browser.write("#field-2", "1.5");
        tabs.submit();
        browser.see(".message:last-child:not(.bad)", "Saved");
        press("button.edit", "skip");
        browser.write("#field-1", "new");
        seeRefusal("has skipped a row");
        press("button.bad", "skip");
        seeRefusal("has skipped a row");
        assertEquals("(1,skip,)(4,loud,1.50)", tabs.sql("SELECT string_agg(g::text, '' ORDER BY id) FROM guarded g"));

        tabs.table("ruled");
        press("button.edit", "first");
        browser.write("#field-1", "second");
        tabs.submit();
        insert(tabs, "2", "third");
        browser.see(".message.bad", "a rule of this table");
        press("button.bad", "second");
        seeRefusal("has skipped a row");
        assertEquals("second third", tabs.sql("SELECT string_agg(note, ' ' ORDER BY note) FROM journal"));
    }

    @Test
    void givenTheSameKeyInAnInheritingTable_whenItsRowIsDeleted_thenTheParentsRowStays() {
        DataTabs tabs = database("app");
        tabs.sql("""
                CREATE TABLE "it's \\ $$" ("a'\\" int PRIMARY KEY, given text); CREATE TABLE heir () INHERITS ("it's \\ $$");
                INSERT INTO "it's \\ $$" VALUES (1, 'parent'); INSERT INTO heir VALUES (1, 'child')""");
        tabs.open("tables");
        tabs.table("it's \\ $$");
        press("button.edit", "parent");
        browser.write("#field-1", "stays");
        tabs.submit();
        press("button.bad", "child");
        tabs.submit();
        assertEquals("stays", tabs.sql("SELECT string_agg(given, ' ') FROM \"it's \\ $$\""));
    }

    @Test
    void givenTypesWithoutAnOrder_whenFiltered_thenTheirTextIsCompared() {
        DataTabs tabs = database("app");
        tabs.sql("""
                CREATE TYPE tagged AS (n int, docs json[]);
                CREATE TABLE shape (doc json, area box, tag tagged, size varchar, note text);
                INSERT INTO shape VALUES ('{"a": 1}', '(2,2),(0,0)', '(1,{2})', 's', 'chosen'), ('[]', '(4,1),(0,0)', '(,)', 'l', 'other')""");
        Map.of("doc", "{\"a\": 1}", "area", "(2,2),(0,0)", "tag", "(1,{2})", "size", "s")
                .forEach((column, value) -> {
                    tabs.open("tables?table=shape&asc=" + column);
                    browser.see(".grid td", "other");
                    filter(tabs, column, value);
                    browser.see(".grid tr:only-child", "chosen");
                });
        tabs.open("tables?table=shape&column=tag&operator=IS+NOT+NULL");
        browser.see(".grid td", "other");
    }

    @Test
    void givenRowSecurity_whenItHidesRows_thenThePageSaysSo() {
        DataTabs tabs = database("app");
        tabs.sql("""
                CREATE TABLE secret (id int PRIMARY KEY, note text); INSERT INTO secret VALUES (1, 'hidden');
                CREATE VIEW secrets WITH (security_invoker) AS TABLE secret;
                ALTER TABLE secret ENABLE ROW LEVEL SECURITY""");
        tabs.open("tables?table=secret");
        browser.see(".grid td", "hidden");
        assertFalse(browser.shows(".hidden-rows", ""));
        tabs.sql(
                "ALTER TABLE secret FORCE ROW LEVEL SECURITY; CREATE POLICY box ON secret FOR INSERT WITH CHECK (true)");
        browser.click("button", "Refresh");
        browser.see(".hidden-rows", "Row-level security");
        browser.see(".grid", "no rows that you may see");
        insert(tabs, "2", "unseen");
        browser.see(".message", "was inserted");
        tabs.table("secrets");
        browser.see(".hidden-rows", "Row-level security");
    }

    @Test
    void givenAChangedTableOrAFailure_whenRefreshed_thenNothingOldIsShown() {
        DataTabs tabs = database("app");
        tabs.sql("CREATE TABLE moving (id int PRIMARY KEY, old text, n int NOT NULL);"
                + " INSERT INTO moving VALUES (1, 'before', 2), (2, 'before', 1)");
        tabs.open("tables?table=moving&asc=old&column=old&operator=%3D&value=before");
        browser.click(".grid input", "id = 1");
        tabs.sql("ALTER TABLE moving DROP old, DROP CONSTRAINT moving_pkey, ADD PRIMARY KEY (n),"
                + " ADD added text DEFAULT 'after'; CREATE TABLE newcomer ()");
        browser.click("button", "Refresh");
        browser.see(".grid td", "after");
        browser.see(".relations a", "newcomer");
        assertFalse(browser.shows(".ticked-rows", ""), "the tick would now mean the row with n = 1");

        try (StagedAnswers answers = new StagedAnswers(browser)) {
            browser.run("[...document.querySelectorAll('.row-tools button')].find(one => one.innerText === 'Refresh')"
                    + ".addEventListener('click', () => staged.fault = () => Promise.reject(new TypeError()), true)");
            browser.click("button", "Refresh");
            browser.see("main button", "Try again");
            assertFalse(browser.shows(".grid", "") || browser.shows(".relations", ""));
            answers.clear();
        }
        browser.run("document.querySelector('button.retry')?.click()");
        browser.see(".grid td", "after");

        tabs.sql("DROP TABLE moving");
        browser.click("button", "Refresh");
        browser.see(".table .problem", "does not exist");
        assertFalse(browser.shows(".grid", ""));
    }

    @Test
    void givenThousandsOfTables_whenListed_thenTheLastIsReached() {
        DataTabs tabs = database("crowded");
        for (int first = 1000; first < 3100; first += 700) {
            tabs.sql(
                    "DO $$ BEGIN FOR n IN %d..%d LOOP EXECUTE 'CREATE VIEW v' || n || ' AS SELECT ' || n; END LOOP; END $$"
                            .formatted(first, first + 699));
        }
        tabs.open("tables");
        browser.see(".relations li:nth-child(1200)", "v2199");
        browser.click(".relations > div > button", "Show more tables");
        browser.click(".relations li:last-child a", "v3099");
        browser.see(".grid td", "3099");
        assertFalse(browser.shows(".relations > div > button", ""));
    }
}
