package io.spg99.tests.client;

import static io.spg99.testrules.Texts.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.spg99.harness.DevProcess;
import io.spg99.postgres.Programs;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.Checksums;
import io.spg99.tests.support.Cli;
import io.spg99.tests.support.FirstColumn;
import io.spg99.tests.support.SharedDev;
import io.spg99.tests.support.SourceServer;
import io.spg99.tests.support.StockBuilds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code spg99 db import} from dump files. */
@Slow.Client
@ExtendWith(SharedDev.class)
class ImportFileIT {

    private static final String LATIN = "file_latin";

    private final Cli cli;
    private final List<String> imported = new ArrayList<>();

    @TempDir
    Path directory;

    ImportFileIT(DevProcess dev) throws IOException {
        this.cli = new Cli(dev);
    }

    @BeforeAll
    static void createALatin1Database() throws Exception {
        SourceServer source = SourceServer.shared(17);
        source.createDatabase(LATIN, "ENCODING 'LATIN1' LOCALE 'C'");
        source.execute(LATIN, """
                CREATE UNLOGGED TABLE "größe" (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, name text);
                INSERT INTO "größe" (name) SELECT E'Ærø ÿ; ''?'' {x}\\r\\n\\\\.\\n' || i
                FROM generate_series(1, 9000) i;
                CREATE VIEW circular AS SELECT id, name FROM "größe" GROUP BY id;
                CREATE TABLE nothing (); INSERT INTO nothing DEFAULT VALUES;
                CREATE RULE twice AS ON DELETE TO nothing DO ALSO (NOTIFY a; NOTIFY b);
                CREATE PUBLICATION everything FOR ALL TABLES;
                SELECT lo_from_bytea(77, 'large')""");
        source.execute(LATIN, """
                CREATE FUNCTION sign_of(n int) RETURNS text BEGIN ATOMIC
                SELECT 1; SELECT CASE WHEN n < 0 THEN 'minus' ELSE 'plüs' END; END""");
    }

    @AfterEach
    void deleteDatabases() {
        imported.forEach(cli::delete);
    }

    /** Runs a command of the shell that writes the file {@code dump}, with the programs of version 17. */
    private Path dump(SourceServer source, String database, String command) throws IOException {
        Programs.run(
                List.of("/bin/bash", "-o", "pipefail", "-c", "cd \"$0\" && " + command, directory.toString()),
                Map.of(
                        "PATH",
                        StockBuilds.programs(17) + ":/usr/bin:/bin",
                        "PGHOST",
                        "127.0.0.1",
                        "PGPORT",
                        String.valueOf(source.port()),
                        "PGUSER",
                        "postgres",
                        "PGPASSWORD",
                        SourceServer.PASSWORD,
                        "PGDATABASE",
                        database),
                "",
                WaitLimits.HANG);
        return directory.resolve("dump");
    }

    private Cli.Outcome load(Path file, String database, String... options) throws Exception {
        imported.add(database);
        return cli.run(
                Map.of("SPG99_POSTGRES_BUILDS", SourceServer.shared(17).builds()),
                Stream.concat(
                                Stream.of("db", "import", cli.name(database), "--from", file.toString()),
                                Stream.of(options))
                        .toArray(String[]::new));
    }

    @Test
    void givenAPlainDumpOfEveryKindOfObject_whenImported_thenRowsObjectsAndSettingsArrive() throws Exception {
        SourceServer source = SourceServer.shared(15);
        RichSchema.create(source, "Rich file");
        source.execute("Rich file", "CREATE MATERIALIZED VIEW shop.all_notes AS SELECT body FROM shop.note");
        Path file = dump(source, "Rich file", "pg_dump --create --clean | gzip > dump");

        assertContains(
                load(file, "file_rich", "--check", "--accept=other-rows").good().out(),
                "shop_reader",
                "supabase_admin");
        assertFalse(cli.show("file_rich").has("state"));
        Cli.Outcome outcome = load(file, "file_rich", "--accept=other-rows").good();

        assertContains(outcome.err(), "Every table has as many rows");
        try (Connection old = source.connect("Rich file");
                Connection copy = cli.connect("file_rich")) {
            assertEquals(Checksums.of(old), Checksums.of(copy));
            Checksums.assertSameSchema(old, copy);
            String settings = """
                    SELECT concat_ws('|', current_setting('search_path'), current_setting('app.region'),
                        current_setting('lock_timeout'), shobj_description(oid, 'pg_database'),
                        has_database_privilege('shop_staff', oid, 'CREATE'),
                        has_database_privilege('shop_staff', oid, 'TEMPORARY'))
                    FROM pg_database WHERE datname = current_database()""";
            assertEquals(FirstColumn.text(old, settings), FirstColumn.text(copy, settings));
            assertEquals(0, FirstColumn.number(copy, """
                    SELECT count(*) FROM pg_class
                    WHERE relnamespace = 'shop'::regnamespace AND relkind = 'r' AND reltuples < 0"""));
        }
    }

    @Test
    void givenForcedPolicies_thenNoMaterializedViewGetsRowsThatAreHiddenFromItsOwner() throws Exception {
        SourceServer source = SourceServer.shared(17);
        source.execute("postgres", "CREATE ROLE file_hider");
        source.createDatabase("file_limited", "OWNER file_hider");
        source.execute("file_limited", """
                SET ROLE file_hider;
                CREATE TABLE note AS SELECT * FROM (VALUES (1, false), (2, true)) rows (id, hidden);
                ALTER TABLE note ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
                CREATE POLICY shown ON note USING (NOT hidden);
                CREATE MATERIALIZED VIEW open_notes AS SELECT id FROM note""");

        Path file = dump(source, "file_limited", "pg_dump --no-owner > dump");

        load(file, "file_limited").good();

        try (Connection copy = cli.connect("file_limited")) {
            assertEquals(List.of("1"), FirstColumn.strings(copy, "TABLE open_notes"));
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = ':', textBlock = """
            file_directory: pg_dump -Fd -f dump
            file_tar:       pg_dump -Ft | zstd > dump
            file_inserts:   pg_dump --clean --rows-per-insert 7 | sed 's/$/\\r/' > dump
            """)
    void givenALatin1DumpOfAnyFormat_whenImported_thenItsRowsArrive(String database, String command) throws Exception {
        SourceServer source = SourceServer.shared(17);

        Cli.Outcome outcome = load(dump(source, LATIN, command), database).good();

        assertContains(outcome.err(), "LATIN1", "publication everything", "9,001 rows", "Every table has as many rows");
        try (Connection old = source.connect(LATIN);
                Connection copy = cli.connect(database)) {
            assertEquals(Checksums.of(old), Checksums.of(copy));
            assertEquals("plüs", FirstColumn.text(copy, "SELECT sign_of(1)"));
            assertEquals(0, FirstColumn.number(copy, "SELECT count(*) FROM pg_class WHERE relpersistence = 'u'"));
        }
        try (Stream<Path> left = Files.list(cli.temporaryFiles())) {
            assertEquals(List.of(), left.toList());
        }
    }

    @Test
    void givenAScriptThatPsqlWouldLoad_whenImported_thenItArrivesAndALaggingSequenceIsAdvanced() throws Exception {
        Path file = Files.writeString(directory.resolve("dump"), """
                --
                -- PostgreSQL database dump
                --
                \\set ON_ERROR_STOP on
                \\c postgres
                CREATE DATABASE pets LOCALE 'sv_SE.UTF-8';
                ALTER DATABASE pets SET timezone TO 'Asia/Tokyo';
                SET timezone = 'America/Lima';
                \\c pets;
                SET default_with_oids = true; SET check_function_bodies = off;
                CREATE PROCEDURAL LANGUAGE plpgsql;
                CREATE EXTENSION IF NOT EXISTS unaccent WITH SCHEMA extensions;
                SELECT pg_catalog.set_config('search_path', '', false);
                CREATE FUNCTION public.plain(text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT unaccent($1)';
                CREATE TABLE public.pet (id serial, name text, born timestamptz, key text GENERATED ALWAYS AS (public.plain(name)) STORED);
                INSERT INTO public.pet VALUES (1, 'Älg', '2026-02-01 09:00'), (2, 'Zebra', NULL);
                ALTER TABLE public.pet ENABLE ROW LEVEL SECURITY;
                CREATE POLICY all_pets ON public.pet TO keeper USING (true);
                """);

        Cli.Outcome outcome =
                load(file, "file_script", "--accept=unfinished-file").good();

        assertContains(outcome.err(), "may be truncated", "by ICU", "SELECT setval('public.pet_id_seq', 2);");
        try (Connection copy = cli.connect("file_script")) {
            assertEquals(List.of("Zebra", "Alg"), FirstColumn.strings(copy, "SELECT key FROM pet ORDER BY name"));
            assertEquals(3, FirstColumn.number(copy, "SELECT nextval('pet_id_seq')"));
            assertEquals("2026-02-01 00:00:00 Ol f", FirstColumn.text(copy, """
                    SELECT concat_ws(' ', born AT TIME ZONE 'UTC', unaccent('Öl'), pg_has_role('keeper', 'USAGE'))
                    FROM pet WHERE id = 1"""));
        }
    }

    @Test
    void givenAProvidersSchemaJoinedWithItsRows_whenTheAdviceOfTheCheckIsFollowed_thenItLoads() throws Exception {
        Path file = Files.writeString(directory.resolve("dump"), """
                -- PostgreSQL database dump
                -- Name: vault; Type: SCHEMA; Schema: -; Owner: -
                CREATE SCHEMA vault;
                -- Name: supabase_vault; Type: EXTENSION; Schema: -; Owner: -
                CREATE EXTENSION IF NOT EXISTS supabase_vault WITH SCHEMA vault;
                CREATE EXTENSION IF NOT EXISTS pg_net WITH SCHEMA public;
                -- Name: readable; Type: VIEW; Schema: vault; Owner: -
                CREATE VIEW vault.readable AS SELECT id FROM vault.secrets;
                -- Name: note; Type: TABLE; Schema: public; Owner: -
                CREATE TABLE public.note (body text);
                -- Name: SCHEMA net; Type: ACL; Schema: -; Owner: -
                GRANT USAGE ON SCHEMA net TO anon;
                GRANT ALL ON FUNCTION public.send(public.request) TO anon;
                -- PostgreSQL database dump
                -- Data for Name: note; Type: TABLE DATA; Schema: public; Owner: -
                INSERT INTO public.note VALUES ('kept');
                -- Data for Name: secrets; Type: TABLE DATA; Schema: vault; Owner: -
                COPY vault.secrets (id) FROM stdin;
                \\.
                -- PostgreSQL database dump complete
                """);
        String extensions = "--exclude-extension=supabase_vault,pg_net";

        Cli.Outcome check = load(file, "file_joined", extensions, "--check");
        assertEquals(1, check.exitCode(), check::toString);
        assertContains(check.out(), "vault.readable needs vault.secrets", "add --exclude-schema vault.");

        Cli.Outcome outcome = load(
                        file,
                        "file_joined",
                        extensions,
                        "--exclude-schema=vault",
                        "--exclude-schema=auth",
                        "--accept=unfinished-file")
                .good();
        assertContains(outcome.err(), "A second dump begins on line 14", "objects (2 statements)");
        try (Connection copy = cli.connect("file_joined")) {
            assertEquals("kept", FirstColumn.text(copy, "SELECT body FROM note"));
        }
    }

    @Test
    void givenATruncatedDumpOrAPsqlCommand_whenImported_thenNoDatabaseIsCreated() throws Exception {
        Path file = dump(SourceServer.shared(17), LATIN, "pg_dump -Fc -f dump");
        byte[] whole = Files.readAllBytes(file);
        Files.write(file, Arrays.copyOf(whole, whole.length - 2000));
        assertRefused(file, "dump: the dump is truncated or damaged");

        dump(SourceServer.shared(17), LATIN, "pg_dump | sed '/^-- Data for Name: nothing;/,$d' | gzip > dump");
        assertRefused(file, "--accept unfinished-file");

        Path marker = directory.resolve("marker");
        Files.writeString(file, "CREATE TABLE t (a int);\n\\! touch " + marker + "\n");
        assertRefused(file, "dump: line 2: \\! is a psql command");

        assertFalse(Files.exists(marker));
        assertFalse(cli.show("file_bad").has("state"));
    }

    @Test
    void givenAStatementOrARowThatFails_whenImported_thenItsLineIsNamedAndTheDatabaseStaysClosed() throws Exception {
        Path file = directory.resolve("dump");
        String table = "CREATE TABLE public.t (a int);\n";

        Files.writeString(file, table + "SET SESSION AUTHORIZATION postgres;\nCOPY public.t FROM PROGRAM 'echo 1';\n");
        assertRefused(file, "line 3: COPY failed: permission denied");

        Files.writeString(file, table + "COPY public.t (a) FROM stdin;\n1\ntwo\n3\n\\.\n");
        assertRefused(file, "line 4: COPY failed: invalid input syntax");

        Files.writeString(file, table + "INSERT INTO public.t VALUES (1);\nINSERT INTO public.t VALUES (1 / 0);\n");
        assertRefused(file, "line 3: INSERT failed: division by zero");

        Files.writeString(file, table + """
                CREATE RULE lose AS ON INSERT TO public.t WHERE new.a = 2 DO INSTEAD NOTHING;
                INSERT INTO public.t VALUES (1), (2), (3);
                """);
        assertRefused(file, "the row counts differ: public.t (3 at the source, 2 here)");

        assertEquals(
                "57P03",
                assertThrows(SQLException.class, () -> cli.connect("file_bad")).getSQLState());
    }

    private void assertRefused(Path file, String cause) throws Exception {
        Cli.Outcome outcome = load(file, "file_bad");
        assertEquals(1, outcome.exitCode(), outcome::toString);
        assertContains(outcome.err(), cause);
    }
}
