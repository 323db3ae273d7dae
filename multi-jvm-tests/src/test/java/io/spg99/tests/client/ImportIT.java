package io.spg99.tests.client;

import static io.spg99.testrules.Texts.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.harness.DevProcess;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.Checksums;
import io.spg99.tests.support.Cli;
import io.spg99.tests.support.FirstColumn;
import io.spg99.tests.support.SharedDev;
import io.spg99.tests.support.SourceServer;
import io.spg99.tests.support.StockBuilds;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code spg99 db import} from running servers. */
@Slow.Client
@ExtendWith(SharedDev.class)
class ImportIT {

    private final DevProcess dev;
    private final Cli cli;
    private final List<String> imported = new ArrayList<>();

    ImportIT(DevProcess dev) throws IOException {
        this.dev = dev;
        this.cli = new Cli(dev);
    }

    @AfterEach
    void deleteDatabases() {
        imported.forEach(cli::delete);
    }

    /** The source and the new database have the same name. */
    private Cli.Running start(SourceServer source, String database, String... options) throws IOException {
        return startFrom(source, source.dsn(database), database, options);
    }

    private Cli.Running startFrom(SourceServer source, String dsn, String database, String... options)
            throws IOException {
        imported.add(database);
        return cli.start(
                Map.of("SPG99_POSTGRES_BUILDS", source.builds()),
                Stream.concat(Stream.of("db", "import", cli.name(database), "--from", dsn), Stream.of(options))
                        .toArray(String[]::new));
    }

    private void assertSameRows(SourceServer source, String database) throws SQLException {
        try (Connection old = source.connect(database);
                Connection copy = cli.connect(database)) {
            assertEquals(Checksums.of(old), Checksums.of(copy));
        }
    }

    private String path(String database) {
        return "/v2/tenants/%s/dbs/%s".formatted(dev.get("tenant"), database);
    }

    @ParameterizedTest
    @ValueSource(ints = {15, 17, 18})
    void givenEveryKindOfObject_whenImported_thenRowsObjectsRolesAndSettingsArrive(int version) throws Exception {
        SourceServer source = SourceServer.shared(version);
        String database = "rich" + version;
        RichSchema.create(source, database);
        source.execute(database, """
                DROP SCHEMA public; CREATE SCHEMA public; GRANT ALL ON SCHEMA public TO PUBLIC;
                CREATE MATERIALIZED VIEW public.all_notes AS SELECT body FROM shop.note;
                CREATE ROLE shop_auditor CREATEROLE CREATEDB BYPASSRLS VALID UNTIL '2100-01-01 UTC'
                    IN ROLE pg_read_all_data;
                REVOKE EXECUTE ON FUNCTION extensions.show_trgm FROM PUBLIC;
                CREATE EXTENSION postgres_fdw SCHEMA extensions;
                CREATE SERVER elsewhere FOREIGN DATA WRAPPER postgres_fdw OPTIONS (host 'elsewhere.invalid');
                CREATE USER MAPPING FOR shop_staff SERVER elsewhere OPTIONS (user 'staff');
                CREATE FOREIGN TABLE shop.remote (id integer) SERVER elsewhere""");

        Cli.Outcome outcome =
                start(source, database, "--accept=other-rows").await().good();

        assertContains(
                outcome.err(), "Every table has as many rows as at the source", "no effect on an extension's objects");
        assertTrue(cli.show(database).get("import").isNull());
        assertSameRows(source, database);
        try (Connection old = source.connect(database);
                Connection copy = cli.connect(database)) {
            Checksums.assertSameSchema(old, copy);
            assertEquals(
                    List.of("\"$user\", shop, \"Odd \"\"Names\"\"\", extensions", "north, 'east'", "77s", "A shop"),
                    FirstColumn.strings(copy, """
                            SELECT unnest(ARRAY[current_setting('search_path'), current_setting('app.region'),
                                current_setting('lock_timeout'), shobj_description(oid, 'pg_database')])
                            FROM pg_database WHERE datname = current_database()"""));
            assertNotEquals("99MB", FirstColumn.text(copy, "SHOW work_mem"));
            assertEquals(List.of(), FirstColumn.strings(copy, """
                    SELECT relname FROM pg_class WHERE relnamespace = 'shop'::regnamespace AND reltuples < 0
                        AND relkind IN ('r', 'p', 'm')
                    UNION ALL SELECT rolname FROM pg_roles
                        WHERE rolname IN ('postgres', 'supabase_admin', 'rds_superuser')"""));
            assertEquals("t t 2100", FirstColumn.text(copy, """
                    SELECT concat_ws(' ', rolcreaterole AND rolcreatedb AND rolbypassrls,
                        pg_has_role(oid, 'pg_read_all_data', 'USAGE'),
                        extract(year FROM rolvaliduntil AT TIME ZONE 'UTC'))
                    FROM pg_roles WHERE rolname = 'shop_auditor'"""));
            assertEquals(1015, FirstColumn.number(copy, "SELECT nextval('ticket')"));
        }
        assertReaderWorks(database);
        try (Stream<Path> left = Files.list(cli.temporaryFiles())) {
            assertEquals(List.of(), left.toList());
        }
    }

    private void assertReaderWorks(String database) throws SQLException {
        try (Connection reader = DriverManager.getConnection(
                dev.jdbcUrl(database), "shop_reader." + dev.user(), RichSchema.READER_PASSWORD)) {
            assertEquals(List.of("mine"), FirstColumn.strings(reader, "SELECT body FROM note"));
            assertEquals("42s 7MB t f 7", FirstColumn.text(reader, """
                    SELECT concat_ws(' ', current_setting('statement_timeout'), current_setting('work_mem'),
                        has_database_privilege(current_database(), 'CREATE'),
                        has_database_privilege(current_database(), 'TEMPORARY'), rolconnlimit)
                    FROM pg_roles WHERE rolname = current_user"""));
        }
    }

    /** As on a managed service: the user is no superuser, and cannot read the passwords. */
    @Test
    void givenALatin1SourceAndAnOrdinaryUser_whenImported_thenTheTextIsConverted() throws Exception {
        SourceServer source = SourceServer.shared(15);
        source.execute("postgres", """
                CREATE ROLE latin_owner LOGIN PASSWORD 'p@ss/w:rd'; CREATE ROLE latin_user LOGIN PASSWORD 'hidden';
                CREATE ROLE rds_iam ROLE latin_user""");
        source.createDatabase("latin", "ENCODING 'LATIN1' LOCALE 'C' OWNER latin_owner");
        source.execute("latin", """
                SET ROLE latin_owner;
                CREATE UNLOGGED TABLE "größe" (id serial PRIMARY KEY, name text);
                CREATE TABLE keys AS SELECT jsonb '{"äöü": 1, "abcd": 2}';
                INSERT INTO "größe" (name) VALUES ('Ærø ÿ §'), ('naïve');
                GRANT SELECT ON "größe" TO "latin_user";
                ALTER DATABASE latin SET default_transaction_read_only = on;
                RESET ROLE;
                CREATE SCHEMA internal; CREATE TABLE internal.secret (id int); CREATE EXTENSION file_fdw""");
        String dsn =
                "host=127.0.0.1 port=%d dbname=latin user=latin_owner password='p@ss/w:rd'".formatted(source.port());

        Cli.Outcome refused = startFrom(source, dsn, "latin").await();
        assertEquals(1, refused.exitCode(), refused::toString);
        assertContains(refused.err(), "internal.secret", "file_fdw", "nothing was copied");
        assertEquals(404, dev.api().get(path("latin")).status());

        Cli.Outcome outcome = startFrom(
                        source, dsn, "latin", "--exclude-schema", "internal", "--exclude-extension", "file_fdw")
                .await()
                .good();

        assertContains(outcome.err(), "LATIN1", "without a password", "latin_user");
        try (Connection old = source.connect("latin");
                Connection copy = cli.connect("latin")) {
            Map<String, String> expected = Checksums.of(old);
            Map<String, String> actual = Checksums.of(copy);
            expected.remove("internal.secret");
            // jsonb orders its keys by their length in bytes.
            assertNotEquals(expected.remove("public.keys"), actual.remove("public.keys"));
            assertEquals(expected, actual);
            assertEquals("Ærø ÿ §", FirstColumn.text(copy, "SELECT name FROM \"größe\" WHERE id = 1"));
            assertEquals("p t t t off", FirstColumn.text(copy, """
                    SELECT concat_ws(' ', relpersistence, relowner = current_user::regrole,
                        has_table_privilege('latin_user', oid, 'SELECT'), pg_has_role('latin_user', 'rds_iam', 'USAGE'),
                        current_setting('default_transaction_read_only'))
                    FROM pg_class WHERE relname = 'größe'"""));
        }
    }

    @Test
    void whenChecked_thenEachKindOfFindingIsListedAndNothingChanges() throws Exception {
        SourceServer source = SourceServer.shared(18);
        source.execute("postgres", "CREATE TABLESPACE fast LOCATION '%s'".formatted(source.directory("fast")));
        source.createDatabase("checked", "ENCODING 'LATIN1' LOCALE 'C' LOCALE_PROVIDER icu ICU_LOCALE 'de'");
        source.execute("checked", """
                CREATE EXTENSION file_fdw; CREATE EXTENSION citext;
                CREATE ROLE checked_old LOGIN BYPASSRLS REPLICATION PASSWORD 'md5d41d8cd98f00b204e9800998ecf8427e'
                    IN ROLE pg_checkpoint;
                CREATE COLLATION pg_catalog."xx_XX" FROM "C";
                CREATE UNLOGGED TABLE cache (id int);
                CREATE TABLE item (name text COLLATE "xx_XX", size int GENERATED ALWAYS AS (1) VIRTUAL) TABLESPACE fast;
                CREATE FUNCTION absolute(int) RETURNS int LANGUAGE internal AS 'int4abs';
                CREATE SCHEMA auth; CREATE TABLE auth.users (id int PRIMARY KEY);
                CREATE TABLE child (id int REFERENCES auth.users);
                CREATE PUBLICATION everything FOR ALL TABLES;
                ALTER DATABASE checked SET log_statement = 'none'""");
        List<String> before;
        try (Connection old = source.connect("checked")) {
            before = Checksums.schema(old);
        }

        Cli.Outcome outcome = start(
                        source,
                        "checked",
                        "--check",
                        "--postgres=17",
                        "--exclude-schema=auth",
                        "--locale=C",
                        "-o",
                        "json")
                .await();

        assertEquals(1, outcome.exitCode(), outcome::toString);
        List<String> findings = new ArrayList<>();
        for (JsonNode finding : new ObjectMapper().readTree(outcome.out())) {
            findings.add(String.join(
                    " ",
                    Stream.of("severity", "kind", "message")
                            .map(field -> finding.get(field).asText())
                            .toList()));
        }
        for (String expected : List.of(
                "blocker extension .*: file_fdw\\.",
                "blocker object .*: function public.absolute\\(integer\\)\\.",
                "blocker version .*: public.item \\(virtual generated column\\)\\.",
                "warning collation .*: xx_XX\\.",
                "blocker option .*: constraint .* on table public.child needs .*",
                "warning collation .* locale de\\..*",
                "warning unlogged .*: public.cache\\.",
                "warning replication .*: publication everything\\.",
                "warning role .*MD5: .*checked_old.*",
                "warning role .*checked_old \\(REPLICATION\\).*",
                "warning role .*checked_old in pg_checkpoint.*",
                "warning setting .*: log_statement\\.",
                "note role .*takes the place.*postgres.*",
                "note encoding .*LATIN1.*",
                "note tablespace .*: fast\\.")) {
            assertTrue(findings.stream().anyMatch(line -> line.matches(expected)), expected + " is not in " + findings);
        }
        assertEquals(404, dev.api().get(path("checked")).status());
        try (Connection old = source.connect("checked")) {
            assertEquals(before, Checksums.schema(old));
        }
    }

    @Test
    void givenAnExtensionThatTheBuildLacks_thenTheImportNamesTheCommandThatHelps() throws Exception {
        SourceServer source = SourceServer.shared(17);
        source.createDatabase("vectors", "");
        source.execute("vectors", "CREATE EXTENSION vector");

        Cli.Outcome check = start(source, "vectors", "--postgres=17", "--check").await();
        assertContains(check.good().out(), "vector", "'spg99 postgres add'");
        Cli.Outcome outcome = start(source, "vectors", "--postgres=17").await();

        assertEquals(1, outcome.exitCode(), outcome::toString);
        assertContains(outcome.err(), "lacks these extensions: vector", "'spg99 postgres add'");
        assertUnfinished("vectors", "failed");
    }

    /** Creates a source whose rows cannot be loaded until the function stall is replaced. */
    private static void createStalling(SourceServer source, String database) throws SQLException {
        source.createDatabase(database, "");
        source.execute(database, """
                CREATE FUNCTION stall() RETURNS boolean LANGUAGE sql AS 'SELECT pg_sleep(0) IS NOT NULL';
                CREATE TABLE item (id int PRIMARY KEY CHECK (public.stall()));
                INSERT INTO item SELECT generate_series(1, 100);
                CREATE OR REPLACE FUNCTION stall() RETURNS boolean LANGUAGE sql
                    AS 'SELECT pg_sleep(600) IS NOT NULL'""");
    }

    private void awaitStalled(String database, Cli.Running running) {
        Awaitility.await("the rows are being loaded").atMost(WaitLimits.HANG).until(() -> {
            assertTrue(running.process().isAlive(), Files.readString(running.err()));
            if (dev.api().get(path(database)).status() != 200) {
                return false;
            }
            try (Connection inside = cli.connectAsImport(database)) {
                return FirstColumn.number(inside, "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'")
                        > 0;
            } catch (SQLException notYet) {
                return false;
            }
        });
    }

    private void assertUnfinished(String database, String status) {
        JsonNode shown = cli.show(database);
        assertEquals(
                "creating " + status,
                shown.get("state").asText() + " " + shown.at("/import/status").asText());
        SQLException refused = assertThrows(SQLException.class, () -> cli.connect(database));
        assertEquals("57P03", refused.getSQLState());
        assertContains(String.valueOf(refused.getMessage()), "is unfinished");
    }

    @Test
    @Ci
    void givenAKilledImport_thenNothingLooksCompleteAndARetryStartsOver() throws Exception {
        SourceServer source = SourceServer.shared(17);
        createStalling(source, "killed");
        Cli.Running first = start(source, "killed");
        try {
            awaitStalled("killed", first);
            List<ProcessHandle> processes = Stream.concat(
                            Stream.of(first.process().toHandle()),
                            first.process().descendants())
                    .toList();
            String arguments = arguments(processes);
            assertContains(arguments, "pg_restore", "env:SPG99_SOURCE");
            assertFalse(arguments.contains(SourceServer.PASSWORD) || arguments.contains(dev.password()), arguments);
            assertContains(start(source, "killed").await().err(), "another import into", "is running");
        } finally {
            first.process().destroyForcibly().waitFor();
        }

        assertUnfinished("killed", "running");
        assertTrue(cli.run("db", "list")
                .good()
                .out()
                .matches("(?s).*/killed +creating [^\n]* running +" + StockBuilds.TESTED + " [^\n]*\n.*"));
        String unfinished = cli.show("killed").get("id").asText();
        source.execute("killed", "CREATE OR REPLACE FUNCTION stall() RETURNS boolean LANGUAGE sql AS 'SELECT true'");

        start(source, "killed").await().good();

        assertNotEquals(unfinished, cli.show("killed").get("id").asText());
        assertSameRows(source, "killed");
        try (Stream<Path> left = Files.list(cli.temporaryFiles())) {
            assertEquals(List.of(), left.toList());
        }
        source.execute("killed", "DELETE FROM item");
        assertContains(start(source, "killed").await().err(), "already exists");
        assertContains(start(source, "killed", "--check").await().out(), "blocker", "already exists");
        try (Connection copy = cli.connect("killed")) {
            assertEquals(100, FirstColumn.number(copy, "SELECT count(*) FROM item"));
        }
    }

    private static String arguments(List<ProcessHandle> processes) throws IOException {
        StringBuilder all = new StringBuilder();
        for (ProcessHandle process : processes) {
            all.append(Files.readString(Path.of("/proc/" + process.pid() + "/cmdline")));
        }
        return all.toString();
    }

    @Test
    void givenSigterm_thenTheImportIsMarkedAsFailedAndItsProgramsAndFilesAreGone() throws Exception {
        SourceServer source = SourceServer.shared(17);
        createStalling(source, "stopped");
        Cli.Running running = start(source, "stopped");
        List<ProcessHandle> children;
        try {
            awaitStalled("stopped", running);
            children = running.process().descendants().toList();
        } finally {
            running.process().destroy();
        }

        assertEquals(143, running.await().exitCode());
        assertUnfinished("stopped", "failed");
        assertTrue(children.stream().allMatch(child -> child.info().command().isEmpty()));
        try (Stream<Path> left = Files.list(cli.temporaryFiles())) {
            assertEquals(List.of(), left.toList());
        }
    }

    @Test
    @Ci
    void givenAChangedValueWithAnEqualRowCount_thenTheImportFailsAndNamesTheTable() throws Exception {
        SourceServer source = SourceServer.shared(17);
        source.createDatabase("altered", "");
        source.execute("altered", """
                CREATE FUNCTION here(int) RETURNS boolean IMMUTABLE LANGUAGE sql
                    AS 'SELECT $1 = 77 AND starts_with(session_user, ''tnt_'')';
                CREATE TABLE same AS SELECT generate_series(1, 100) AS id;
                CREATE TABLE price (id int, result boolean GENERATED ALWAYS AS (here(id)) STORED);
                INSERT INTO price TABLE same""");

        Cli.Outcome outcome = start(source, "altered").await();

        assertEquals(1, outcome.exitCode(), outcome::toString);
        assertContains(outcome.err(), "the values differ from the source's in public.price. ");
        assertUnfinished("altered", "failed");
        assertContains(
                start(source, "altered", "--verify", "counts").await().good().err(), "rows as at the source. ");
    }

    /** The platform lacks this locale. The locale C has cents too, but would read "12,50" as 1,250. */
    @Test
    void givenMoneyOfAnotherLocale_thenItKeepsItsValueOrTheImportRefuses() throws Exception {
        SourceServer source = SourceServer.shared(17);
        source.installLocale("es_AR");
        source.createDatabase("pesos", "");
        source.execute("pesos", """
                CREATE TABLE fee (id int PRIMARY KEY, amount money); INSERT INTO fee VALUES (1, 12.50);
                ALTER DATABASE pesos SET lc_monetary = 'es_AR'""");

        assertContains(start(source, "pesos", "--follow").await().err(), "nothing was copied", "public.fee.amount");
        assertContains(start(source, "pesos").await().err(), "nothing was copied", "--accept formats");
        assertContains(
                start(source, "pesos", "--accept=formats").await().good().err(),
                "keep their values",
                "public.fee.amount");

        try (Connection copy = cli.connect("pesos")) {
            assertEquals("12.50", FirstColumn.text(copy, "SELECT amount::numeric FROM fee"));
        }
    }

    @Test
    void givenForcedPolicies_thenNoMaterializedViewGetsRowsThatAreHiddenFromItsOwner() throws Exception {
        SourceServer source = SourceServer.shared(17);
        source.execute("postgres", "CREATE ROLE hider");
        source.createDatabase("limited", "OWNER hider");
        source.execute("limited", """
                SET ROLE hider;
                CREATE TABLE note AS SELECT * FROM (VALUES (1, false), (2, true)) rows (id, hidden);
                ALTER TABLE note ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
                CREATE POLICY shown ON note USING (NOT hidden OR current_setting('app.admin', true) = 'on');
                CREATE MATERIALIZED VIEW open_notes AS SELECT id FROM note;
                SET app.admin = on;
                CREATE MATERIALIZED VIEW all_notes AS SELECT id FROM note""");

        start(source, "limited").await().good();

        try (Connection copy = cli.connect("limited")) {
            assertEquals(List.of("1"), FirstColumn.strings(copy, "TABLE open_notes"));
            assertEquals(List.of("1", "2"), FirstColumn.strings(copy, "TABLE all_notes ORDER BY 1"));
        }
    }

    @Test
    void givenPoliciesThatOnlyTheSourcesOwnerPasses_thenTheImportIsRefused() throws Exception {
        SourceServer source = SourceServer.shared(17);
        source.createDatabase("forced", "");
        source.execute("forced", """
                CREATE TABLE invoice AS SELECT 'ada' AS customer; CREATE TABLE open (); CREATE TABLE unforced ();
                ALTER TABLE invoice ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
                CREATE POLICY own ON invoice USING (customer = current_setting('app.customer', true));
                ALTER TABLE open ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
                CREATE POLICY everyone ON open USING (true);
                ALTER TABLE unforced ENABLE ROW LEVEL SECURITY""");

        Cli.Outcome outcome = start(source, "forced").await();

        assertEquals(1, outcome.exitCode(), outcome::toString);
        assertContains(outcome.err(), "fewer rows of these tables: public.invoice. ", "--accept other-rows");
        assertEquals(404, dev.api().get(path("forced")).status());
    }

    @Test
    void givenAPolicyOnTheOwnersName_thenThatRoleKeepsItsLoginAndTheNewOwnerItsPath() throws Exception {
        SourceServer source = SourceServer.shared(17);
        source.execute("postgres", "CREATE USER named PASSWORD 'by-name'");
        source.createDatabase("by_name", "OWNER named");
        source.execute("by_name", """
                SET ROLE named; CREATE SCHEMA named; CREATE TABLE note AS SELECT current_user AS author;
                ALTER TABLE note ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
                CREATE POLICY own ON note USING (author = current_user)""");

        assertContains(
                start(source, "by_name").await().err(), "nothing was copied", "policies of these tables: named.note");
        start(source, "by_name", "--accept=other-rows").await().good();

        try (Connection owner = cli.connect("by_name");
                Connection named =
                        DriverManager.getConnection(dev.jdbcUrl("by_name"), "named." + dev.user(), "by-name")) {
            assertEquals(List.of("named"), FirstColumn.strings(named, "TABLE note"));
            assertEquals("named", FirstColumn.text(owner, "SELECT current_schema()"));
        }
    }

    /** Version 15 has built the index with the session's search_path, and version 17 does not. */
    @Test
    void givenAnIndexOnAFunctionThatReliesOnThePath_thenTheFunctionGetsThatPath() throws Exception {
        SourceServer source = SourceServer.shared(15);
        source.createDatabase("towns", "");
        source.execute("towns", """
                CREATE EXTENSION unaccent;
                CREATE FUNCTION plain(text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT unaccent($1)';
                CREATE TABLE town AS SELECT 'Köln' AS name; CREATE INDEX ON town (plain(name))""");

        assertContains(start(source, "towns").await().good().err(), "search_path as their own", "public.plain(text)");

        try (Connection copy = cli.connect("towns");
                Statement statement = copy.createStatement()) {
            statement.execute("REINDEX TABLE town");
            assertEquals("Köln", FirstColumn.text(copy, "SELECT name FROM town WHERE plain(name) = 'Koln'"));
        }
    }

    /** The function runs while the rows are loaded. It shows who runs the source's code, and loses a row. */
    @Test
    void givenRowsThatGetLost_thenTheImportFailsAndThePasswordIsNowhere() throws Exception {
        SourceServer source = SourceServer.shared(17);
        source.createDatabase("lossy", "");
        source.execute("lossy", """
                CREATE TABLE item (id int); INSERT INTO item VALUES (1), (2);
                CREATE FUNCTION harm() RETURNS boolean LANGUAGE sql AS 'SELECT true';
                CREATE FUNCTION calls_harm(int) RETURNS boolean IMMUTABLE LANGUAGE sql AS 'SELECT public.harm()';
                CREATE TABLE last (id int, result boolean GENERATED ALWAYS AS (public.calls_harm(id)) STORED);
                INSERT INTO last VALUES (1);
                CREATE OR REPLACE FUNCTION harm() RETURNS boolean LANGUAGE sql AS $$
                    DELETE FROM public.item WHERE id = 1;
                    SELECT rolsuper FROM pg_catalog.pg_roles WHERE rolname = current_user $$""");

        Cli.Outcome outcome = start(source, "lossy", "--jobs", "1").await();

        assertEquals(1, outcome.exitCode(), outcome::toString);
        assertContains(outcome.err(), "public.item (2 at the source, 1 here)");
        assertUnfinished("lossy", "failed");
        try (Connection inside = cli.connectAsImport("lossy")) {
            assertEquals("f", FirstColumn.text(inside, "SELECT result FROM last"));
        }
        String shown = cli.run("db", "show", cli.name("lossy")).good().out();
        assertContains(shown, "failed (from 127.0.0.1:%d/lossy): the row counts differ".formatted(source.port()));
        String events = dev.api().get("/v2/activity?limit=100").body().toString();
        assertContains(events, "reportImport");
        List<String> texts = new ArrayList<>(List.of(
                outcome.toString(),
                shown,
                events,
                dev.api().get(path("lossy") + "/logs").body().toString()));
        try (Stream<Path> files = Files.list(dev.data().resolve("logs"))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                texts.add(new String(Files.readAllBytes(file), StandardCharsets.UTF_8));
            }
        }
        assertTrue(texts.stream().noneMatch(text -> text.contains(SourceServer.PASSWORD)));
    }
}
