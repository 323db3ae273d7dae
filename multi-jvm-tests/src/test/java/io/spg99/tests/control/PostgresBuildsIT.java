package io.spg99.tests.control;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.file.ClassPathText;
import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.JavaProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.process.ReservedPorts;
import io.spg99.postgres.BuildDirectories;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.ledger.Ledger;
import io.spg99.tests.support.BucketRecovery;
import io.spg99.tests.support.Checksums;
import io.spg99.tests.support.Cli;
import io.spg99.tests.support.Exit;
import io.spg99.tests.support.InstalledTools;
import io.spg99.tests.support.SourceServer;
import io.spg99.tests.support.StockBuilds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** A platform that gets conda-forge's PostgreSQL beside the bundled one while it runs. */
@Slow.Control
class PostgresBuildsIT {

    private static final String DATABASES = "/v2/tenants/demo/dbs";
    private static final String BUNDLED = "bundled";
    private static final String LONG_TEXT = "repeat('xy', 5000)";

    /** The bundled ICU is older than Georgian's capital letters, so the two builds sort these words differently. */
    private static final String WORDS = """
            CREATE EXTENSION amcheck;
            CREATE TYPE words AS RANGE (subtype = text, collation = "und-x-icu");
            CREATE TABLE word (id int PRIMARY KEY, icu text COLLATE "und-x-icu", plain text, span words);
            INSERT INTO word SELECT n, w, w, words(w, NULL) FROM generate_series(0, 79) n,
                LATERAL (SELECT chr(CASE n % 2 WHEN 0 THEN 4304 ELSE 7312 END + n / 2) AS w) letter;
            CREATE FUNCTION is_early(w text) RETURNS boolean IMMUTABLE LANGUAGE plpgsql
                AS 'BEGIN RETURN w COLLATE "und-x-icu" < chr(4320); END';
            CREATE INDEX by_column ON word (icu);
            CREATE INDEX by_range ON word (span);
            CREATE INDEX by_predicate ON word (id) WHERE plain COLLATE "und-x-icu" < chr(4320);
            CREATE INDEX by_function ON word (is_early(plain));
            CREATE INDEX not_icu ON word (lower(plain));
            """;

    private static final String ORDER = "SELECT string_agg(id::text, ' ' ORDER BY icu, id) FROM word";
    private static final String FILES =
            "SELECT string_agg(pg_relation_filenode(name)::text, ' ') FROM unnest('{word_pkey,not_icu}'::regclass[]) name";

    /** Each kind of index has an init fork too. */
    private static final String UNLOGGED = """
            SET LOCAL spg99.durable_unlogged_tables = off;
            CREATE EXTENSION IF NOT EXISTS vector; CREATE EXTENSION IF NOT EXISTS bloom;
            CREATE UNLOGGED TABLE %1$s (id serial PRIMARY KEY, tags int[], place point, embedding vector(1));
            CREATE INDEX ON %1$s USING hash (id); CREATE INDEX ON %1$s USING brin (id);
            CREATE INDEX ON %1$s USING bloom (id); CREATE INDEX ON %1$s USING gin (tags);
            CREATE INDEX ON %1$s USING gist (place); CREATE INDEX ON %1$s USING spgist (place);
            CREATE INDEX ON %1$s USING hnsw (embedding vector_l2_ops);
            CREATE INDEX ON %1$s USING ivfflat (embedding vector_l2_ops)""";

    private static final String INSERT = "INSERT INTO %s VALUES (DEFAULT, '{1}', '(1,1)', '[1]') RETURNING id";

    private static Path directory;
    private static Path builds;
    private static Map<String, String> environment;
    private static DevProcess dev;
    private static String added;

    @BeforeAll
    static void startAndAdd() throws Exception {
        Path pgvector = InstalledTools.directory("pgvector");
        assumeTrue(Files.isDirectory(pgvector), "pgvector is not installed: run .ci/install");
        Path eighteen = InstalledTools.directory("postgres-18");
        assumeTrue(Files.isDirectory(eighteen), "PostgreSQL 18 is not installed: run .ci/install");
        directory = DevProcess.temporaryDirectory();
        // As root the servers run as another user, which cannot enter root's home.
        Path installed = directory.resolve("conda");
        FileTree.link(pgvector, installed);
        builds = directory.resolve("builds");
        Path newer = FileTree.makeOpen(directory.resolve("newer"));
        FileTree.link(eighteen, newer.resolve("18"));
        environment = Map.of(BuildDirectories.VARIABLE, builds + ":" + newer);
        dev = DevProcess.start(directory.resolve("data"), environment, StockBuilds.DEFAULT_17);
        create("{\"name\":\"words\"}");
        create("{\"name\":\"sorted\",\"locale\":\"en-US\"}");

        String said = succeed(environment, "postgres", "add", installed.toString());

        added = said.replaceFirst("(?s).*Added the build (\\S+) .*", "$1");
        assertTrue(added.matches("17-icu\\d+-lz4"), said);
        assertEquals(
                !said.contains("(PostgreSQL " + PostgresBinaries.bundledVersion() + ")"),
                said.matches("(?s).*lacks its security fixes.*PGDG.*Added the build.*"),
                said);
    }

    @AfterAll
    static void stop() throws IOException {
        if (dev != null) {
            dev.close();
        }
        if (directory != null) {
            FileTree.delete(directory);
        }
    }

    @Test
    void givenADatabaseFromBeforeTheAddition_whenItMovesUnderLoad_thenItKeepsEveryCommitAndGetsPgvector()
            throws Exception {
        assertEquals(BUNDLED, buildOf("app"));
        SQLException missing = assertThrows(SQLException.class, () -> sql("app", "CREATE EXTENSION vector"));
        assertContains(missing.toString(), "spg99 postgres add");
        try (Ledger ledger = new Ledger(dev.jdbcUrl(), dev.user(), dev.password()).thinking(Duration.ofMillis(10))) {
            ledger.createTable();
            ledger.start(2);
            ledger.awaitProgress(20);
            long generation = describe("app").path("generation").asLong();
            assertContains(refusal("app", "17-icu1"), "only " + added + ", 18-icu78-lz4, bundled");
            assertEquals(generation, describe("app").path("generation").asLong(), "the writer was not disturbed");

            move("app", added);

            ledger.awaitProgress(20);
            assertEquals("3", sql("app", "CREATE EXTENSION vector; SELECT vector_dims('[1,2,3]'::vector)"));
            generation = describe("app").path("generation").asLong();
            assertContains(refusal("app", BUNDLED), "lacks extensions that the database uses (vector)");
            assertEquals(generation, describe("app").path("generation").asLong(), "the writer was not disturbed");
            assertContains(describe("app").path("last_error").asText(), "(vector)");
            ledger.awaitProgress(20);
            ledger.stop();
            ledger.verify();
        }
    }

    @Test
    void givenIndexesThatDependOnIcu_whenTheDatabaseMovesThereAndBack_thenTheyFitEachBuild() throws Exception {
        sql("words", WORDS);
        String bundledOrder = sql("words", ORDER);
        String files = sql("words", FILES);

        move("words", added);

        assertFalse(bundledOrder.equals(sql("words", ORDER)), "the builds sort differently");
        assertFitsItsBuild("words");
        assertEquals(files, sql("words", FILES), "other indexes are not rebuilt");
        // Redo must accept a timeline whose first snapshot shares the files of another build's image.
        sql("words", "DELETE FROM word WHERE id = 0; INSERT INTO word VALUES (0, chr(4304), chr(4304))");
        dev.api().stop("demo", "words");
        dev.api().awaitSnapshot("demo", "words", WaitLimits.HANG);

        move("words", BUNDLED);

        assertEquals(bundledOrder, sql("words", ORDER));
        assertFitsItsBuild("words");
        JsonNode report = dev.api().post(DATABASES + "/words/verify", "{}").body();
        assertEquals(0, report.path("damage").size(), report::toString);
    }

    @Test
    void givenALocale_whenTheDatabaseMoves_thenWhatDependsOnItsDefaultCollationFitsTheBuild() throws Exception {
        sql("sorted", WORDS + """
                CREATE EXTENSION citext;
                ALTER TABLE word ADD document jsonb, ADD folded citext;
                UPDATE word SET document = to_jsonb(plain), folded = plain;
                CREATE INDEX by_default ON word (plain);
                CREATE INDEX by_document ON word (document);
                CREATE INDEX by_folded ON word (folded);
                CREATE INDEX by_default_predicate ON word (id) WHERE plain < chr(4320);
                CREATE INDEX by_bytes ON word (plain COLLATE "C")""");
        String order = "SELECT string_agg(id::text, ' ' ORDER BY plain, id) FROM word";
        String independent = "SELECT pg_relation_filenode('word_pkey') || ' ' || pg_relation_filenode('by_bytes')";
        String bundledOrder = sql("sorted", order);
        String files = sql("sorted", independent);

        move("sorted", added);

        assertFalse(bundledOrder.equals(sql("sorted", order)), "the builds sort differently");
        assertFitsItsBuild("sorted");
        assertEquals(files, sql("sorted", independent), "other indexes are not rebuilt");
    }

    private static void assertFitsItsBuild(String database) throws SQLException {
        sql(database, "SELECT bt_index_check(indexrelid, true) FROM pg_index WHERE indrelid = 'word'::regclass");
        assertEquals("0", sql(database, """
                SELECT count(*) FROM pg_collation
                WHERE collprovider = 'i' AND collversion <> pg_collation_actual_version(oid)"""));
        assertEquals("t", sql(database, """
                SELECT datcollversion = pg_database_collation_actual_version(oid) FROM pg_database
                WHERE datname = current_database()"""));
    }

    /** This build links its extensions in another way than the bundled one. */
    @Test
    void givenTheAddedBuild_whenItConnectsToOtherServers_thenOnlyAllowedAddressesWork() throws Exception {
        create("{\"name\":\"linked\"}");
        assertEquals(added, buildOf("linked"));
        sql("linked", """
                CREATE EXTENSION dblink; CREATE EXTENSION postgres_fdw; CREATE TABLE near AS SELECT 7 AS n;
                CREATE SERVER far FOREIGN DATA WRAPPER postgres_fdw OPTIONS (host '%s', port '%s', dbname 'linked');
                CREATE USER MAPPING FOR CURRENT_USER SERVER far OPTIONS (user '%s', password '%s');
                CREATE FOREIGN TABLE far (n int) SERVER far OPTIONS (table_name 'near')
                """.formatted(dev.get("gateway_host"), dev.get("gateway_port"), dev.user(), dev.password()));
        List<String> queries = List.of("TABLE far", "SELECT * FROM dblink('far', 'TABLE near') remote (n int)");
        for (String query : queries) {
            assertEquals("7", sql("linked", query));
        }

        sql("linked", "ALTER SERVER far OPTIONS (SET host '%s')".formatted(directory));

        for (String query : queries) {
            assertContains(
                    assertThrows(SQLException.class, () -> sql("linked", query)).toString(),
                    "Unix sockets are not allowed");
        }
    }

    /** PostgreSQL 17.10 loses the init fork of a sequence that it has replayed just before a promotion. */
    @Test
    void givenAnUnloggedSequence_whenAHandoffACrashOrASealReplaysItsCreation_thenItWorks() throws Exception {
        create("{\"name\":\"scratch\"}");
        sql("scratch", UNLOGGED.formatted("scaled"));
        assertEquals(
                202,
                dev.api()
                        .post(DATABASES + "/scratch/scale", "{\"profile\":\"L2\"}")
                        .status());
        dev.api()
                .awaitDatabase(
                        "demo",
                        "scratch",
                        WaitLimits.HANG,
                        view -> view.path("current_profile").asText().equals("L2"));
        assertEquals("1", sql("scratch", INSERT.formatted("scaled")));

        sql("scratch", UNLOGGED.formatted("crashed"));
        long generation = describe("scratch").path("generation").asLong();
        ProcessHandle.of(Long.parseLong(sql("scratch", "SELECT pg_backend_pid()")))
                .flatMap(ProcessHandle::parent)
                .orElseThrow()
                .destroyForcibly();
        Awaitility.await("the next writer serves")
                .atMost(WaitLimits.HANG)
                .ignoreExceptionsInstanceOf(SQLException.class)
                .until(() -> Long.parseLong(sql("scratch", "SELECT generation FROM spg99.status")) > generation);
        assertEquals("1", sql("scratch", INSERT.formatted("crashed")));

        sql("scratch", UNLOGGED.formatted("sealed"));
        create("{\"name\":\"scripted\",\"from\":{\"database\":\"scratch\",\"prepare\":\"%s\"}}"
                .formatted("CREATE UNLOGGED TABLE drawn AS SELECT nextval('sealed_id_seq') AS id"));
        assertEquals("1", sql("scripted", "SELECT id FROM drawn"));
        assertEquals("1", sql("scripted", INSERT.formatted("sealed")));
    }

    @Test
    void givenAnAddedBuild_whenTheDoctorRuns_thenItNamesTheVersionAndWarnsUnlessThatIsCurrent() throws Exception {
        create("{\"name\":\"examined\"}");
        create("{\"name\":\"a_bundled_one\",\"postgres_build\":\"bundled\"}");
        int version = Integer.parseInt(sql("examined", "SHOW server_version_num")) % 100;
        int bundled = Integer.parseInt(PostgresBinaries.bundledVersion().substring("17.".length()));

        String said = run(
                        environment,
                        "doctor",
                        "--data",
                        dev.data().toString(),
                        "--http-port",
                        "0",
                        "--gateway-port",
                        "0")
                .output();

        assertContains(said, "the build " + added);
        assertContains(said, "the build 18-icu");
        assertContains(said, "demo/a_bundled_one");
        assertContains(said, "--postgres-build " + (version < bundled ? "BUILD" : added));
        assertFalse(said.contains("demo/examined") || said.contains("new databases run on the bundled"), said);
        String pgvector = sql("examined", "SELECT default_version FROM pg_available_extensions WHERE name = 'vector'");
        assertEquals(
                pgvector.matches("0\\.8\\.[0-3]"),
                said.contains(added + " has an outdated extension: in pgvector " + pgvector),
                said);
        assertFalse(said.matches("(?s).*PostgreSQL 18\\.\\d+, which is older than the bundled.*"), said);
        assertEquals(version < bundled, said.contains("17." + version + ", which is older than the bundled"), said);
    }

    @Test
    void givenLz4Data_whenTheDatabaseShallMoveToTheBundledBuild_thenThatIsRefusedUntilTheDataIsGone() throws Exception {
        create("{\"name\":\"packed\"}");
        sql("packed", "CREATE TABLE declared (body text COMPRESSION lz4)");
        JsonNode writer = describe("packed").path("generation");
        String check = "{\"postgres_version\": 17, \"postgres_build\": \"bundled\", \"check\": true}";
        assertContains(
                dev.api().post(DATABASES + "/packed/upgrade", check).body().toString(), "public.declared.body");
        assertContains(refusal("packed", BUNDLED), "lacks lz4, which columns use (public.declared.body)");
        assertEquals(writer, describe("packed").path("generation"), "the trials have not disturbed the writer");
        // The index's function fails if the search for lz4 values, or the rebuilding, calls it as a superuser.
        sql("packed", """
                DROP TABLE declared;
                CREATE FUNCTION one() RETURNS int IMMUTABLE LANGUAGE plpgsql
                    AS 'BEGIN ASSERT NOT (SELECT rolsuper FROM pg_roles WHERE rolname = current_user); RETURN 1; END';
                CREATE TABLE hidden (id int, body text);
                CREATE INDEX ON hidden ((id + one()));
                SET LOCAL default_toast_compression = lz4;
                INSERT INTO hidden VALUES (1, %s);
                ALTER TABLE hidden ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY""".formatted(LONG_TEXT));
        assertContains(refusal("packed", BUNDLED), "values in public.hidden are compressed");
        sql("packed", "ALTER TABLE hidden DISABLE ROW LEVEL SECURITY; UPDATE hidden SET body = body || ''");

        move("packed", BUNDLED);

        assertEquals("t", sql("packed", "SELECT body = " + LONG_TEXT + " FROM hidden"));
    }

    @Test
    void givenColumnVersions_whenTheDatabaseShallMoveToABuildWithout_thenNoStoredValueDependsOnThem() throws Exception {
        create("{\"name\":\"versioned\",\"postgres_build\":\"bundled\"}");
        sql("versioned", """
                CREATE TYPE pair AS (a int, b int); CREATE DOMAIN pairs AS pair[];
                CREATE TABLE t (id int, nested pairs); INSERT INTO t VALUES (1, ARRAY[(2, 3)::pair]);
                ALTER TABLE t ALTER id SET (n_distinct = 5)""");
        assertContains(refusal("versioned", added), "composite values in columns (public.t.nested)");
        sql("versioned", "ALTER TABLE t ALTER nested TYPE jsonb USING to_jsonb(nested)");

        move("versioned", added);

        assertEquals("{n_distinct=6}", sql("versioned", """
                ALTER TABLE t ALTER id SET (n_distinct = 6);
                SELECT string_agg(attoptions::text, ' ') FROM pg_attribute"""));
    }

    @Test
    void givenWhatASealWouldDisturb_whenTheDatabaseShallMove_thenThatIsRefused() throws Exception {
        create("{\"name\":\"busy\"}");
        sql("busy", "BEGIN; CREATE TABLE t (); PREPARE TRANSACTION 'open'");
        assertContains(refusal("busy", BUNDLED), "prepared transactions would block the rebuilding of indexes (open)");
        sql("busy", "ROLLBACK PREPARED 'open'");

        sql("busy", """
                CREATE SUBSCRIPTION feed CONNECTION 'host=127.0.0.1 port=%d dbname=d user=u password=p'
                PUBLICATION p WITH (connect = false)""".formatted(ReservedPorts.next()));
        long generation = describe("busy").path("generation").asLong();
        assertContains(refusal("busy", BUNDLED), "subscriptions (feed)");
        assertEquals(generation, describe("busy").path("generation").asLong(), "the writer was not disturbed");
    }

    @Test
    void givenANewDatabase_whenItIsBranchedRestoredAndRecovered_thenItKeepsTheAddedBuild() throws Exception {
        assertEquals(
                added,
                create("{\"name\":\"search\",\"locale\":\"en-US\"}")
                        .path("postgres_build")
                        .asText());
        sql("search", "CREATE EXTENSION vector; CREATE TABLE item AS SELECT '[3,4]'::vector AS embedding");
        BucketRecovery.branch(dev, "search", "preview");
        assertEquals(
                202,
                dev.api()
                        .post(DATABASES + "/search/restore", "{\"at\":\"now\"}")
                        .status());
        awaitReplaced("search");
        assertHasVectors("search", "preview");

        Path data = dev.data();
        BucketRecovery recovery = new BucketRecovery(data, environment);
        recovery.backUpKeys();
        // The bucket has the catalog with the restore once it has a database that was created later.
        create("{\"name\":\"last\",\"locale\":\"en-US\"}");
        recovery.awaitCheck("demo/last");
        recovery.destroy(dev);
        Path entry = new BuildDirectories(List.of(builds)).entries().getFirst().path();
        Path hidden = Files.move(entry, builds.resolve(".hidden"));
        try {
            String report = recovery.recover("--yes", "--force");
            dev = DevProcess.start(data, environment, StockBuilds.DEFAULT_17);

            assertTrue(report.matches("(?s).*demo/preview [^\\n]* WAITS: [^\\n]*build " + added + ".*"), report);
            awaitProblem(true);
            assertContains(
                    assertThrows(SQLException.class, () -> sql("preview", "SELECT 1"))
                            .toString(),
                    "build " + added + " is not installed");
        } finally {
            Files.move(hidden, entry);
        }
        // Each database refuses its clients until its own next attempt has found the build.
        List.of("search", "preview", "last").forEach(PostgresBuildsIT::awaitReplaced);

        assertHasVectors("search", "preview");
        for (String database : List.of("search", "preview", "last")) {
            assertEquals("t", sql(database, "SELECT 'apple' < 'Zebra'"), database + " keeps its locale");
        }
    }

    private static void assertHasVectors(String... databases) throws SQLException {
        for (String database : databases) {
            assertEquals("5", sql(database, "SELECT vector_norm(embedding) FROM item"));
            assertEquals(added, buildOf(database));
        }
    }

    @Test
    void givenARemovedBuild_whenItsDatabaseIsUsed_thenTheErrorAndHealthNameItUntilItIsBack() throws Exception {
        create("{\"name\":\"orphan\"}");
        create("{\"name\":\"rescued\"}");
        sql("rescued", "CREATE TABLE t AS SELECT 7 AS x");
        dev.api().stop("demo", "rescued");
        Path entry = new BuildDirectories(List.of(builds)).entries().getFirst().path();
        Path hidden = Files.move(entry, builds.resolve(".hidden"));
        try {
            assertEquals(
                    BUNDLED,
                    create("{\"name\":\"plain\"}").path("postgres_build").asText());

            SQLException refused = assertThrows(SQLException.class, () -> sql("orphan", "SELECT 1"));

            assertContains(refused.toString(), "build " + added + " is not installed");
            awaitProblem(true);
            move("rescued", BUNDLED);
            assertEquals("7", sql("rescued", "SELECT x FROM t"), "a move needs only the new build");
        } finally {
            Files.move(hidden, entry);
        }
        awaitProblem(false);
        assertEquals(202, dev.api().post(DATABASES + "/orphan/start", "{}").status());
        assertEquals("1", sql("orphan", "SELECT 1"));
    }

    private static void awaitProblem(boolean present) {
        Awaitility.await("the problem is present: " + present)
                .atMost(WaitLimits.HANG)
                .until(() -> dev.api()
                                .get("/v2/health")
                                .body()
                                .path("problems")
                                .toString()
                                .contains("lacks the PostgreSQL build " + added)
                        == present);
    }

    @Test
    void givenMicromamba_whenBuildsAreAddedAndListed_thenEachHasItsUse() throws Exception {
        Path other = directory.resolve("other-builds");
        Map<String, String> machine = Map.of(BuildDirectories.VARIABLE, other.toString());
        Path clients = Files.createDirectories(directory.resolve("clients/bin"));
        for (String program : List.of("pg_dump", "pg_restore")) {
            Files.createSymbolicLink(
                    clients.resolve(program),
                    InstalledTools.directory("postgres-18/bin").resolve(program));
        }

        assertContains(
                succeed(machine, "postgres", "add", "--version", "18", clients.toString()), "No server was added");
        assertContains(succeed(machine, "postgres", "add", "--version", "18"), "An upgrade also needs programs of 17");
        succeed(machine, "postgres", "add");
        Exit refused = run(machine, "postgres", "add", StockBuilds.programs(15).toString());

        assertEquals(1, refused.code(), refused.output());
        assertContains(refused.output(), "there is no PostgreSQL 17");
        String listed = succeed(machine, "postgres", "list");
        for (String row : List.of(
                "17-icu78-lz4 +17\\.\\d+ +new databases on 17 +vector ",
                "18-icu78-lz4 +18\\.\\d+ +new databases on 18 +vector ",
                "- +18\\.\\d+ +import ",
                "bundled +17\\.\\d+ +its ")) {
            assertTrue(listed.matches("(?s).*\n" + row + ".*"), listed);
        }
        for (String entry : List.of("conda-forge-17", "conda-forge-18", "client-18")) {
            assertTrue(Files.isExecutable(other.resolve(entry).resolve("bin/pg_dump")), entry);
        }
    }

    @Test
    void givenWhatOnly18Has_whenItIsFollowedRestoredMaskedAndExported_thenItStays() throws Exception {
        SourceServer source = SourceServer.shared(18);
        source.createDatabase("hotel", "");
        source.execute("hotel", ClassPathText.read(PostgresBuildsIT.class, "/import/eighteen.sql"));

        client("db", "import", "demo/hotel", "--from", source.dsn("hotel"), "--follow");
        source.execute("hotel", "UPDATE booking SET guest = 'Bea' WHERE room = 1");
        client("db", "cutover", "demo/hotel");
        assertCopied(source, "hotel", "hotel");

        String dump = directory.resolve("hotel.dump").toString();
        client("pg_dump", "demo/hotel", "--format=custom", "--statistics", "--file=" + dump);
        client("db", "import", "demo/loaded", "--from", dump);
        assertCopied(source, "hotel", "loaded");
        client("db", "export", "demo/hotel", dump, "--force");

        client("db", "restore", "demo/hotel", "--table", "booking", "--at", "now");
        String facts = """
                SELECT ARRAY(SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = '%1$s'::regclass
                    UNION SELECT concat(attname, attgenerated) FROM pg_attribute WHERE attrelid = '%1$s'::regclass
                    UNION SELECT t::text FROM %1$s t ORDER BY 1)""";
        assertEquals(sql("hotel", facts.formatted("booking")), sql("hotel", facts.formatted("booking_restored")));

        create("""
                {"name":"masked","from":{"database":"hotel","schema_only":true,
                    "prepare":"INSERT INTO booking (room, during, guest) VALUES (7, '[1,2)', 'X')"}}""");
        assertEquals("{14}", sql("masked", "SELECT array_agg(doubled) FROM rooms"));
    }

    @Test
    void givenASourceOn17_whenItIsImportedInto18_thenTheSchemasOfBothVersionsDoNotDiffer() throws Exception {
        String schema = """
                CREATE TABLE parent (id int PRIMARY KEY, note text); CREATE TABLE child (id int) INHERITS (parent);
                ALTER TABLE child ALTER note SET NOT NULL;
                CREATE UNLOGGED TABLE event (day int NOT NULL) PARTITION BY LIST (day);
                CREATE TABLE event_1 PARTITION OF event FOR VALUES IN (1); INSERT INTO event VALUES (1)""";
        SourceServer source = SourceServer.shared(17);
        source.createDatabase("older", "");
        source.execute("older", schema);
        create("{\"name\":\"older\"}");
        sql("older", schema);

        client("db", "import", "demo/newer", "--from", source.dsn("older"), "--postgres", "18");

        assertCopied(source, "older", "newer");
        for (String database : List.of("older", "newer")) {
            sql(
                    database,
                    "ALTER TABLE parent RENAME TO base; CREATE TABLE event_2 PARTITION OF event FOR VALUES IN (2)");
        }
        client("db", "diff", "demo/newer", "--against", "older", "--exit-code");
    }

    private static void assertCopied(SourceServer source, String original, String database) throws Exception {
        assertEquals(18, describe(database).path("postgres_version").asInt());
        try (Connection old = source.connect(original);
                Connection copy = new Cli(dev).connect(database)) {
            assertEquals(Checksums.of(old), Checksums.of(copy));
            Checksums.assertSameSchema(old, copy);
        }
    }

    private static void client(String... words) throws IOException, InterruptedException {
        new Cli(dev).run(environment, words).good();
    }

    private static void move(String database, String build) {
        ApiClient.Answer answer = patch(database, build);
        assertEquals(200, answer.status(), answer::toString);
        JsonNode after = awaitReplaced(database);
        assertEquals(build, after.path("postgres_build").asText(), after::toString);
    }

    /** A refusal that takes longer than the request is in the operation's record. */
    private static String refusal(String database, String build) {
        String before = buildOf(database);
        ApiClient.Answer answer = patch(database, build);
        JsonNode after = awaitReplaced(database);
        assertEquals(before, after.path("postgres_build").asText());
        return answer.status() == 409
                ? answer.body().toString()
                : dev.api()
                        .get("/v2/operations/"
                                + answer.body().path("operation_id").asText())
                        .body()
                        .path("error")
                        .asText();
    }

    private static ApiClient.Answer patch(String database, String build) {
        return dev.api().call("PATCH", DATABASES + "/" + database, "{\"postgres_build\":\"" + build + "\"}");
    }

    private static JsonNode awaitReplaced(String database) {
        return dev.api()
                .awaitDatabase(
                        "demo",
                        database,
                        WaitLimits.HANG,
                        view -> !view.path("restoring").asBoolean());
    }

    private static JsonNode create(String json) {
        ApiClient.Answer answer = dev.api().post(DATABASES, json);
        assertEquals(201, answer.status(), answer::toString);
        return answer.body();
    }

    private static JsonNode describe(String database) {
        return dev.api().database("demo", database);
    }

    private static String buildOf(String database) {
        return describe(database).path("postgres_build").asText();
    }

    /** Returns the first value of the last result with rows. */
    private static String sql(String database, String sql) throws SQLException {
        try (Connection connection = DriverManager.getConnection(dev.jdbcUrl(database), dev.user(), dev.password());
                Statement statement = connection.createStatement()) {
            String value = "";
            for (boolean rows = statement.execute(sql);
                    rows || statement.getUpdateCount() >= 0;
                    rows = statement.getMoreResults()) {
                try (ResultSet result = statement.getResultSet()) {
                    value = rows && result.next() ? result.getString(1) : value;
                }
            }
            return value;
        }
    }

    private static Exit run(Map<String, String> machine, String... words) throws IOException, InterruptedException {
        return Exit.of(JavaProcess.start(
                List.of(),
                machine,
                List.of("-XX:TieredStopAtLevel=1"),
                Stream.of(words).toList()));
    }

    private static String succeed(Map<String, String> machine, String... words)
            throws IOException, InterruptedException {
        Exit exit = run(machine, words);
        assertEquals(0, exit.code(), exit.output());
        return exit.output();
    }

    private static void assertContains(String text, String part) {
        assertTrue(text.contains(part), text);
    }
}
