package io.spg99.client.transfer.file;

import static io.spg99.client.transfer.TransferFixtures.assumed;
import static io.spg99.client.transfer.TransferFixtures.importOptions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.client.postgres.MajorVersions;
import io.spg99.client.transfer.Difference;
import io.spg99.client.transfer.ImportFinding;
import io.spg99.client.transfer.ImportOptions;
import io.spg99.client.transfer.Roles;
import io.spg99.client.transfer.TargetFacts;
import io.spg99.client.transfer.dump.DumpScript;
import io.spg99.client.transfer.dump.DumpStatement;
import io.spg99.client.transfer.dump.ScriptText;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DumpContentsTest {

    private static final ImportOptions ALL = importOptions(1, List.of(), List.of());

    private static DumpScript script(String text, ImportOptions options) throws IOException {
        return new DumpScript(
                ScriptText.exact(new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8))),
                options.excludedSchemas());
    }

    private static DumpStatement statement(String text) throws IOException {
        return script(text + ";", ALL).next().orElseThrow();
    }

    private static String findings(String text, ImportOptions options) throws IOException {
        return DumpContents.read(script(text, options), options).findings(assumed()).stream()
                .map(ImportFinding::line)
                .collect(Collectors.joining("\n"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            ALTER TABLE public.owner OWNER TO "A ""b"                           | RUN         | A "b
            ALTER TABLE t RENAME COLUMN owner TO other                          | RUN         |
            CREATE POLICY p ON public.t FOR SELECT TO a, "B" USING (x = 'TO c') | RUN         | a,B
            CREATE USER MAPPING FOR a SERVER s OPTIONS (password 'x')           | RUN         | a
            CREATE USER MAPPING FOR public SERVER s                             | RUN         |
            SET SESSION AUTHORIZATION 'App'                                     | RUN         | App
            GRANT SELECT(a) ON TABLE public.database TO a WITH GRANT OPTION     | PRIVILEGE   | a
            GRANT SELECT ON TABLE database.t TO PUBLIC                          | PRIVILEGE   |
            ALTER DEFAULT PRIVILEGES FOR ROLE a REVOKE ALL ON TYPES FROM b      | PRIVILEGE   | a,b
            GRANT CONNECT ON DATABASE shop TO a                                 | OF_DATABASE | a
            ALTER ROLE a IN DATABASE shop SET work_mem TO '8MB'                 | SETTING     | a
            ALTER DATABASE shop SET search_path TO 'a', 'b'                     | SETTING     |
            ALTER DATABASE shop CONNECTION LIMIT = 5                            | LEAVE_OUT   |
            COMMENT ON SUBSCRIPTION s IS 'x'                                    | LEAVE_OUT   |
            CREATE SCHEMA public                                                | LEAVE_OUT   |
            CREATE EXTENSION IF NOT EXISTS neon WITH SCHEMA public              | LEAVE_OUT   |
            ALTER TABLE ONLY s.t ALTER COLUMN a SET (pg_attver=26661968)        | LEAVE_OUT   |
            SET default_with_oids = true                                        | LEAVE_OUT   |
            CREATE OR REPLACE PROCEDURAL LANGUAGE plpgsql                       | LEAVE_OUT   |
            CREATE TRUSTED LANGUAGE 'plpgsql' HANDLER plpgsql_call_handler      | LEAVE_OUT   |
            CREATE EXTENSION plpgsql                                            | LEAVE_OUT   |
            ALTER EVENT TRIGGER e DISABLE                                       | LAST        |
            """)
    void aStatementHasItsTreatmentAndNamesItsRoles(String text, StatementTreatment treatment, String roles)
            throws IOException {
        assertEquals(treatment, StatementTreatment.of(statement(text), ALL));
        assertEquals(roles == null ? "" : roles, String.join(",", NamedRoles.in(statement(text))));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            CREATE UNLOGGED TABLE s.t ()                        | CREATE  TABLE s.t ()
            SET SESSION AUTHORIZATION "A"                       | SET ROLE "A"
            SET SESSION AUTHORIZATION 'postgres'                | RESET ROLE
            RESET SESSION AUTHORIZATION                         | RESET ROLE
            ALTER TABLE t ALTER COLUMN a SET (pg_attver=1, n=5) | ALTER TABLE t ALTER COLUMN a SET (n=5)
            """)
    void whatTheOwnerCannotRunIsRewritten(String text, String sent) throws IOException {
        assertEquals(sent, StatementTreatment.sql(statement(text), Roles.named(List.of("A", "postgres"), List.of())));
    }

    @Test
    void theCheckComparesTheSourcesLocaleWithTheNewDatabases() throws IOException {
        DumpContents german = DumpContents.read(script("CREATE DATABASE shop WITH LOCALE = 'de_DE.UTF-8';", ALL), ALL);
        DumpContents plain = DumpContents.read(script("CREATE DATABASE shop WITH LOCALE = 'C';", ALL), ALL);

        assertEquals(List.of(), german.findings(TargetFacts.assumed("de-DE", MajorVersions.BUNDLED)));
        assertEquals(List.of(), plain.findings(assumed()));
        assertEquals(
                "To keep the order, import with --locale C.UTF-8.",
                plain.findings(TargetFacts.assumed("de-DE", MajorVersions.BUNDLED))
                        .getFirst()
                        .advice());
    }

    @Test
    void theCheckNamesWhatWillNotCarryOver() throws IOException {
        String findings = findings("""
                -- Dumped from database version 18.1
                CREATE DATABASE shop WITH ENCODING = 'LATIN1' LOCALE = 'de_DE' TABLESPACE = slow;
                CREATE EXTENSION IF NOT EXISTS timescaledb WITH SCHEMA public;
                CREATE FUNCTION public.fast() RETURNS integer LANGUAGE c AS 'fast', 'fast';
                CREATE FUNCTION public.plain() RETURNS text LANGUAGE sql AS $$ SELECT '' COLLATE pg_catalog.unused $$;
                SET default_tablespace = quick;
                CREATE UNLOGGED TABLE public.cache (key text COLLATE pg_catalog."sv_SE");
                ALTER TABLE public.cache OWNER TO app;
                CREATE USER boss WITH SUPERUSER PASSWORD 'secret';
                GRANT ALL ON TABLE public.cache TO postgres;
                CREATE SUBSCRIPTION feed CONNECTION 'password=secret' PUBLICATION p;
                """, ALL);

        for (String part : List.of(
                "PostgreSQL 18",
                "encoding LATIN1",
                "locale de_DE",
                "--locale de-DE",
                "tablespaces: quick, slow.",
                "blocker (extension): An import cannot copy these extensions: timescaledb.",
                "blocker (object): Only a superuser can create these objects: function public.fast.",
                "blocker (role): The file gives SUPERUSER to these roles, and no role can have that: boss.",
                "locale: sv_SE.",
                "ordinary tables: public.cache.",
                "arrive without them: app.",
                "place of these roles: postgres.",
                "left out: subscription feed.")) {
            assertTrue(findings.contains(part), () -> part + " is not in:\n" + findings);
        }
        assertFalse(findings.contains("secret"), findings);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            CREATE DATABASE shop                    | shop | inactive: gone.     | inactive: shop
            CREATE DATABASE other                   | gone | inactive: gone.     | counts as
            SELECT 1                                | gone | all its jobs name: gone. | inactive
            SELECT 1                                | shop | inactive: gone, shop. | counts as
            CREATE DATABASE branch; COMMENT ON EXTENSION pg_cron IS 'SPG99' | gone | | inactive
            """)
    void theJobsOfOtherDatabasesAreNamed(String head, String first, String said, String unsaid) throws IOException {
        String findings = findings("""
                CREATE EXTENSION IF NOT EXISTS pg_cron WITH SCHEMA pg_catalog;
                %s;
                CREATE VIEW public.v AS SELECT cron.unschedule(1);
                COPY cron.job (jobid, command, "database", active) FROM stdin;
                1\t%s\t%s\tt
                2\tVACUUM\tgone\tt
                3\tVACUUM\tpaused\tf
                \\.
                """.formatted(head, "long ".repeat(100), first), ALL);

        assertTrue(said == null || findings.contains(said), findings);
        assertFalse(findings.matches("(?s).*(blocker|paused|\\(schema\\)|\\(extension\\)|" + unsaid + ").*"), findings);
    }

    @Test
    void theSchedulesOfActiveJobsThatCannotRunHereAreNamed() throws IOException {
        String findings = findings("""
                CREATE EXTENSION IF NOT EXISTS pg_cron WITH SCHEMA pg_catalog;
                COPY cron.job (jobid, schedule, active) FROM stdin;
                1\t0 3 * * 5L\tt
                2\t0\\t3 * * *\\n\tt
                3\t%s0 3 * * *\tt
                4\t@reboot\tf
                \\.
                """.formatted("1,".repeat(200)), ALL);

        assertTrue(findings.contains("schedules arrive inactive: 0 3 * * 5L."), findings);
    }

    @Test
    void excludedSchemasAndExtensionsBlockNothing() throws IOException {
        String findings = findings("""
                CREATE EXTENSION IF NOT EXISTS pg_cron WITH SCHEMA pg_catalog;
                -- Name: fast(); Type: FUNCTION; Schema: My tools; Owner: a
                CREATE FUNCTION "My tools".fast() RETURNS integer LANGUAGE c AS 'fast', 'fast';
                -- Name: SCHEMA "My tools"; Type: ACL; Schema: -; Owner: a
                GRANT USAGE ON SCHEMA "My tools" TO inside;
                -- Name: TABLE t; Type: ACL; Schema: public; Owner: a
                GRANT SELECT ON TABLE public.t TO outside;
                """, importOptions(1, List.of("My tools", "typo"), List.of("pg_cron")));

        assertFalse(findings.contains("blocker"), findings);
        assertTrue(findings.contains("These roles are created: outside."), findings);
        assertTrue(findings.contains("excluded names: typo."), findings);
    }

    @Test
    void aSchemaThatTheFileUsesButDoesNotCreateIsNamed() throws IOException {
        String findings = findings("""
                CREATE EXTENSION IF NOT EXISTS "pgcrypto" WITH SCHEMA "extensions";
                CREATE SCHEMA own;
                CREATE TABLE own.note (id uuid DEFAULT extensions.gen_random_uuid(), author uuid DEFAULT "auth"."uid"(),
                    file int REFERENCES storage.objects, "a.b(" text DEFAULT 'it.is(text)'); -- no.call()
                CREATE VIEW own.ids AS SELECT n.id FROM own.note n WHERE n.id IN (NULL);
                CREATE TRIGGER t AFTER INSERT ON realtime.messages EXECUTE FUNCTION own.f();
                """, ALL);

        assertTrue(findings.matches("(?s).*blocker \\(schema\\)[^\n]*: auth, realtime, storage\\..*"), findings);
        assertTrue(findings.contains("created for the file's extensions: extensions."), findings);
    }

    /** The extension safe is excluded, and so is the schema audit. The second column is the expected finding. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            CREATE VIEW vault.open AS SELECT k.id FROM vault.keys k             | blocker.*vault.open needs vault.keys.*--exclude-schema vault.
            CREATE TABLE public.keys (id int DEFAULT "vault"."keys"())          | blocker.*public.keys needs vault.keys.*the file.
            CREATE FUNCTION public.f(k vault.key) RETURNS int AS 'SELECT 1'     | blocker.*public.f needs vault.key.*
            CREATE VIEW last AS SELECT * FROM audit.log                         | blocker.*line 5 needs audit.log.*
            INSERT INTO vault.keys VALUES (1)                                   | blocker.*the rows of vault.keys have no table.*
            INSERT INTO public.other VALUES (1)                                 | blocker.*the rows of public.other have no table.*
            DO 'BEGIN END'; INSERT INTO vault.keys VALUES (1)                   | warning.*vault.keys.*
            CREATE EXTENSION citext SCHEMA vault; CREATE TABLE t (a vault.key)  | warning.*needs vault.key.*
            CREATE EXTENSION postgis; INSERT INTO public.systems VALUES (1)     |
            CREATE TABLE vault.own (); INSERT INTO vault.own DEFAULT VALUES     |
            CREATE TABLE plain (); INSERT INTO public.plain DEFAULT VALUES      |
            ALTER TABLE public.t RENAME TO u; INSERT INTO public.u VALUES (1)   |
            CREATE VIEW public.v AS SELECT audit.id FROM public.t audit         |
            CREATE FUNCTION public.f() RETURNS int AS $$ TABLE vault.keys $$    |
            CREATE TABLE vault.t (id int GENERATED ALWAYS AS IDENTITY (SEQUENCE NAME vault.s)) |
            """)
    void whatNeedsAnObjectThatTheLoadDoesNotCreateIsNamed(String statements, String expected) throws IOException {
        String findings = findings("""
                CREATE SCHEMA vault;
                CREATE EXTENSION IF NOT EXISTS safe WITH SCHEMA vault;
                CREATE TABLE public.t (id int);
                SET row_security = off;
                """ + statements + ";", importOptions(1, List.of("audit"), List.of("safe")));

        String found =
                findings.lines().filter(line -> line.contains("(object)")).collect(Collectors.joining("\n"));
        assertTrue(found.matches(expected == null ? "" : expected), findings);
    }

    @Test
    void moneyOfAnUnknownLocaleIsRefused() throws IOException {
        String dump =
                "CREATE TABLE s.fee (\n    id int,\n    amount money\n);\nCOPY s.fee (id, amount) FROM stdin;\n1\t%s\n\\.\n";

        assertFalse(findings(dump.formatted("-$1,234.50"), ALL).contains("money"));
        for (String foreign : List.of("$ 12,50", "12,50 €", "￥1,250", "$1,250")) {
            assertTrue(findings(dump.formatted(foreign), ALL).matches("(?s).*blocker[^\n]*s.fee.amount.*"), foreign);
        }
    }

    @Test
    void theOwnerGetsOnlyThePoliciesOfTheRoleThatHasOwnedTheTables() throws IOException {
        DumpContents contents = DumpContents.read(script("""
                CREATE TABLE s.t (); ALTER TABLE s.t OWNER TO app; GRANT SELECT ON s.t TO reader;
                CREATE POLICY p ON s.t TO app, support USING (true);""", ALL), ALL);

        assertEquals(Set.of("support"), contents.roles().ownerInheritance().withheld());
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "-- PostgreSQL database dump\nSELECT 1;\n-- PostgreSQL database dump complete\n"})
    void aDumpThatIsCutBetweenStatementsIsRefusedUnlessTheUserAcceptsIt(String nextPart) throws IOException {
        String cut = "-- PostgreSQL database dump\nCREATE TABLE public.sale (id int);\n" + nextPart;
        ImportOptions accepting = new ImportOptions(1, List.of(), List.of(), true, Set.of(Difference.UNFINISHED_FILE));

        assertTrue(findings(cut, ALL).matches("(?s).*blocker \\(file\\)[^\n]*--accept unfinished-file.*"));
        assertTrue(findings(cut, accepting).contains("warning (file)"));
        assertFalse(findings(cut, accepting).contains("blocker"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            postgres | FORCE    | client = 'a'          | fewer rows of these tables: s.t.
            app      | FORCE    | client = CURRENT_USER | policies of these tables: s.t.
            app      | FORCE    | client = 'a'          |
            postgres | NO FORCE | client = CURRENT_USER |
            """)
    void policiesThatWouldGiveTheNewOwnerOtherRowsAreRefused(String owner, String force, String rule, String said)
            throws IOException {
        String findings = findings("""
                CREATE TABLE s.t (client name); ALTER TABLE ONLY s.t %s ROW LEVEL SECURITY; ALTER TABLE s.t OWNER TO %s;
                CREATE POLICY own ON s.t USING ((%s)); ALTER TABLE s.t ENABLE ROW LEVEL SECURITY;
                """.formatted(force, owner, rule), ALL);

        assertEquals(said != null, findings.contains("blocker (role)"), findings);
        assertTrue(said == null || findings.contains(said), findings);
    }

    @ParameterizedTest
    @CsvSource({"plain, false", "K├╢ln, true"})
    void aFileInUtf16IsRefusedIfItsLettersCanBeGarbled(String value, boolean isRefused) throws IOException {
        byte[] file = "CREATE TABLE public.t (a text);\nCOPY public.t (a) FROM stdin;\n%s\n\\.\n"
                .formatted(value)
                .getBytes(StandardCharsets.UTF_16);
        DumpScript script = new DumpScript(ScriptText.exact(new ByteArrayInputStream(file)), List.of());

        assertEquals(
                isRefused,
                DumpContents.read(script, ALL).findings(assumed()).stream().anyMatch(ImportFinding::blocks));
    }

    @Test
    void aDumpWithoutSchemaIsRefused() throws IOException {
        assertTrue(findings("COPY public.t FROM stdin;\n1\n\\.\n", ALL).contains("blocker (file)"));
    }

    @Test
    void rowsAreComparedOnlyIfTheFileTellsTheirNumber() throws IOException {
        String table = "CREATE TABLE s.t (a int); INSERT INTO s.t VALUES (1), (2); INSERT INTO s.t DEFAULT VALUES;";
        assertFalse(findings(table, ALL).contains("not compared"));
        for (String more : List.of("DELETE FROM s.t;", "INSERT INTO s.t SELECT 1;", "SELECT s.fill();")) {
            assertTrue(findings(table + more, ALL).contains("not compared"), more);
        }
    }
}
