package io.spg99.tests.control;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.file.ClassPathText;
import io.spg99.harness.DevProcess;
import io.spg99.harness.NodeLogs;
import io.spg99.harness.client.ApiClient;
import io.spg99.postgres.Programs;
import io.spg99.storage.agent.AgentStatements;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.Checksums;
import io.spg99.tests.support.Cli;
import io.spg99.tests.support.FirstColumn;
import io.spg99.tests.support.PreparedBranches;
import io.spg99.tests.support.SharedDev;
import io.spg99.tests.support.SourceServer;
import io.spg99.tests.support.StockBuilds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Masked and schema-only branches of a parent that has a planted value wherever PostgreSQL keeps copies of rows. */
@Slow.Control
@ExtendWith(SharedDev.class)
class MaskedBranchIT {

    private static final String PARENT = "personal";

    /** As an editor on Windows saves it. */
    private static final String MASK =
            "\uFEFF" + ClassPathText.read(MaskedBranchIT.class, "mask.sql").replace("\n", "\r\n");

    private static final String QUOTES_A_ROW = "SELECT 1;\nSELECT email::int FROM person";

    private final DevProcess dev;
    private final PreparedBranches branches;
    private final Cli cli;

    @TempDir
    Path directory;

    MaskedBranchIT(DevProcess dev) throws IOException {
        this.dev = dev;
        this.branches = new PreparedBranches(dev);
        this.cli = new Cli(dev);
    }

    @BeforeAll
    static void plant(DevProcess dev) throws Exception {
        PreparedBranches branches = new PreparedBranches(dev);
        branches.createEmpty(PARENT);
        branches.execute(PARENT, ClassPathText.read(MaskedBranchIT.class, "planted.sql"));
        // The searches must be able to find what they look for.
        try (Connection owner = branches.connect(PARENT)) {
            List<String> found = PlantedValues.bySql(owner);
            assertTrue(
                    found.containsAll(List.of(
                            "person",
                            "TOAST",
                            "digest",
                            "reports.cities",
                            "pg_statistic",
                            "pg_statistic_ext_data",
                            "pg_attribute",
                            "pg_largeobject",
                            "pg_user_mapping",
                            "statements",
                            "cron.job",
                            "cron.job_run_details",
                            "index of ledger")),
                    found::toString);
        }
        List<String> pages = PlantedValues.inPages(branches, PARENT);
        assertTrue(pages.containsAll(List.of("passport", "person_email_key", "person_city_idx")), pages::toString);
    }

    @AfterAll
    static void deleteDatabases(DevProcess dev) throws IOException {
        List.of(
                        PARENT,
                        "masked",
                        "masked-child",
                        "masked-ci",
                        "bare",
                        "unwoken",
                        "seeded",
                        "full",
                        "full-masked",
                        "scheduled",
                        "scheduled-masked",
                        "audited",
                        "audited-masked",
                        "published",
                        "published-masked")
                .forEach(new Cli(dev)::delete);
    }

    private void assertMasked(String name) throws SQLException {
        try (Connection owner = branches.connect(name)) {
            assertEquals(List.of(), PlantedValues.bySql(owner));
            assertEquals(
                    900, FirstColumn.number(owner, "SELECT count(*) FROM digest WHERE emails LIKE '%@example.com'"));
        }
    }

    private static void assertNoValue(Object text) {
        assertFalse(text.toString().contains(PlantedValues.WORD), text::toString);
    }

    private static void assertHas(String words, Object text) {
        assertTrue(text.toString().contains(words), text::toString);
    }

    /**
     * Fails if a route of the API's document shows a value, and returns the paths that have answered. It leaves out the
     * stream of events, which /v2/activity repeats.
     */
    private List<String> searchAllRoutes(ApiClient key, List<String> databases) {
        List<String> answered = new ArrayList<>();
        for (Map.Entry<String, JsonNode> route :
                dev.api().get("/v2/openapi.json").body().get("paths").properties()) {
            if (!route.getValue().has("get") || route.getKey().equals("/v2/events")) {
                continue;
            }
            for (String database : databases) {
                String path = route.getKey()
                        .replace("{tenant}", dev.get("tenant"))
                        .replace("{database}", database)
                        .replaceAll("[{]\\w+}", "1");
                ApiClient.Answer answer = key.get(path);
                assertNoValue(path + answer);
                if (answer.status() == 200) {
                    answered.add(path);
                }
            }
        }
        return answered;
    }

    private String file(String script) throws IOException {
        return Files.writeString(directory.resolve("script.sql"), script).toString();
    }

    @Test
    @Ci
    void givenAMaskedBranch_whenItsOwnerSearchesByEveryRoute_thenThePlantedValueIsNowhere() throws Exception {
        cli.run("point", "create", cli.name(PARENT), "unmasked").good();
        cli.run("db", "branch", cli.name(PARENT), "masked", "--prepare", file(MASK))
                .good();
        JsonNode made = branches.settled("masked");
        String path = branches.path("masked");

        assertMasked("masked");
        assertEquals(List.of(), PlantedValues.inPages(branches, "masked"));
        assertEquals(
                "{\"Zürich; 🏔\"}",
                branches.text(
                        "masked",
                        "SELECT most_common_vals FROM pg_stats WHERE tablename = 'person' AND attname = 'city'"));
        try (Connection tester =
                DriverManager.getConnection(dev.jdbcUrl("masked"), "tester." + dev.user(), "set-by-the-script")) {
            assertEquals(0, FirstColumn.number(tester, "SELECT count(*) FROM pg_db_role_setting"));
        }

        for (String before : List.of(
                made.get("branched_lsn").asText(), made.get("branched_at").asText(), "unmasked")) {
            assertEquals(
                    400,
                    dev.api()
                            .post(
                                    path + "/restore-points",
                                    PreparedBranches.json(Map.of("name", "early", "at", before)))
                            .status());
            assertEquals(
                    400,
                    dev.api()
                            .post(path + "/restore", PreparedBranches.json(Map.of("at", before)))
                            .status());
            assertEquals(
                    400,
                    branches.request("masked-child", Map.of("database", "masked", "at", before))
                            .status());
        }
        JsonNode history = dev.api().get(path + "/history").body();
        branches.create("masked-child", Map.of("database", "masked", "at", history.get("earliest")));
        assertMasked("masked-child");
        branches.replace("masked", Map.of("at", history.get("earliest_lsn")));
        assertMasked("masked");

        branches.execute("masked", "INSERT INTO ledger VALUES ('own')");
        Cli.Outcome failed = cli.run("db", "reset", cli.name("masked"), "--yes", "--prepare", file(QUOTES_A_ROW));
        assertHas("line 2 with SQLSTATE 22P02", failed.err());
        assertNoValue(failed);
        assertNoValue(branches.settled("masked"));
        assertEquals("2", branches.text("masked", "SELECT count(*) FROM ledger"));
        branches.replace("masked", Map.of("from", Map.of("at", "unmasked")));
        assertEquals("1", branches.text("masked", "SELECT count(*) FROM ledger"));
        assertMasked("masked");

        String exported = export("masked");
        assertHas("user900@example.com", exported);
        assertNoValue(exported);
        for (String route : List.of(path + "/history", path + "/logs", path + "/queries", "/v2/activity?limit=500")) {
            ApiClient.Answer answer = dev.api().get(route);
            assertEquals(200, answer.status(), answer::toString);
            assertNoValue(answer);
        }
        String log = NodeLogs.read(dev.data());
        assertHas("SQLSTATE 22P02", log);
        assertFalse(
                log.contains(PlantedValues.WORD) || log.contains("'set-by-the-script'"),
                "a row or the script is in the log");
    }

    @Test
    void givenARequiredScript_whenTheScriptOfABranchKeyCopiesWhatItSees_thenThatIsAlreadyCleanedUp() throws Exception {
        String required = branches.path(PARENT) + "/required-script";
        assertEquals(
                200,
                dev.api()
                        .call("PUT", required, PreparedBranches.json(Map.of("sql", MASK)))
                        .status());
        JsonNode key = dev.api()
                .post(
                        "/v2/keys",
                        PreparedBranches.json(
                                Map.of("name", "masking", "tenant", dev.get("tenant"), "database", PARENT)))
                .body();
        ApiClient asBranch = new ApiClient(dev.get("api_url"), key.get("secret").asText());
        PreparedBranches ci = new PreparedBranches(dev, asBranch);
        String copy = """
                CREATE TABLE seen AS SELECT s::text FROM pg_stats s UNION ALL SELECT s::text FROM pg_stats_ext s
                UNION ALL SELECT m::text FROM pg_user_mappings m UNION ALL TABLE digest
                UNION ALL SELECT attmissingval::text FROM pg_attribute""";
        try {
            ci.create("masked-ci", Map.of("database", PARENT, "prepare", copy));
            assertMasked("masked-ci");

            ci.replace("masked-ci", Map.of("from", Map.of("prepare", copy + "; COMMENT ON TABLE seen IS 'again'")));

            assertMasked("masked-ci");
            assertEquals("again", branches.text("masked-ci", "SELECT obj_description('seen'::regclass)"));
            assertHas(PlantedValues.WORD, dev.api().get(branches.path(PARENT) + "/logs?limit=500"));
            assertHas("masked-ci/losses", searchAllRoutes(asBranch, List.of(PARENT, "masked-ci")));
            ApiClient.Answer runs = dev.api().get(branches.path("masked-ci") + "/jobs/1/runs");
            assertEquals(200, runs.status(), runs::toString);
            assertNoValue(runs);
        } finally {
            dev.api().delete("/v2/keys/" + key.get("id").asText());
            dev.api().delete(required);
        }
    }

    @Test
    void givenAParentAtItsStorageLimit_thenAScriptCanMaskItButNotEnlargeIt() throws Exception {
        branches.createEmpty("full");
        branches.execute("full", "CREATE TABLE note AS SELECT repeat('x', 1000) AS body FROM generate_series(1, 4000)");
        String limit = PreparedBranches.json(Map.of("max_storage_bytes", "10MB"));
        assertEquals(200, dev.api().call("PATCH", branches.path("full"), limit).status());

        branches.create("full-masked", Map.of("database", "full", "prepare", "UPDATE note SET body = upper(body)"));
        branches.request("enlarged", Map.of("database", "full", "prepare", "INSERT INTO note TABLE note"));

        assertHas("exceeds the storage limit: the branch would have", branches.failure("enlarged"));
    }

    @Test
    void givenARunOfAJobThatQuotesARow_whenAScriptMasksTheRow_thenTheJobStaysAndItsRunIsGone() throws Exception {
        branches.createEmpty("scheduled");
        branches.execute("scheduled", """
                CREATE EXTENSION pg_cron;
                CREATE TABLE person AS SELECT 'private' AS email;
                SELECT cron.schedule('0 3 1 1 *', 'SELECT email::int FROM person');
                INSERT INTO cron.job_run_details (jobid, username, status, return_message)
                SELECT 1, current_user, 'failed', email FROM person""");

        branches.create(
                "scheduled-masked", Map.of("database", "scheduled", "prepare", "UPDATE person SET email = 'masked'"));

        assertEquals("0", branches.text("scheduled-masked", "SELECT count(*) FROM cron.job_run_details"));
        assertEquals("1", branches.text("scheduled-masked", "SELECT count(*) FROM cron.job"));
    }

    @Test
    void givenAPublishedTableWithoutAKey_whenAScriptMasksIt_thenThePublicationsAreAsItLeftThem() throws Exception {
        String parent = PreparedBranches.json(Map.of("name", "published", "logical_replication", true));
        assertEquals(201, dev.api().post(branches.list(), parent).status());
        branches.execute("published", """
                CREATE TABLE visit AS SELECT generate_series(1, 2) AS id, 'private' AS note;
                CREATE PUBLICATION altered FOR TABLE visit WHERE (id > 0);
                CREATE PUBLICATION dropped FOR TABLE visit;
                CREATE PUBLICATION everything FOR ALL TABLES;
                CREATE PUBLICATION updates FOR TABLE visit (note) WITH (publish = 'update')""");
        String script = """
                UPDATE visit SET note = 'masked';
                DELETE FROM visit WHERE id = 2;
                ALTER PUBLICATION altered SET (publish = 'insert');
                DROP PUBLICATION dropped""";

        branches.create("published-masked", Map.of("database", "published", "prepare", script));

        try (Connection owner = branches.connect("published-masked")) {
            assertEquals(List.of("masked"), FirstColumn.strings(owner, "SELECT note FROM visit"));
            assertEquals(
                    List.of("(altered,t,f,f,f)", "(everything,t,t,t,t)", "(updates,f,t,f,f)"),
                    FirstColumn.strings(owner, """
                            SELECT (pubname, pubinsert, pubupdate, pubdelete, pubtruncate)::text
                            FROM pg_publication ORDER BY pubname"""));
        }
    }

    @Test
    @Ci
    void givenTriggersAndRulesThatCopyOrKeepRows_whenAScriptMasksThem_thenNoneFires_andTheBranchHasThemAll()
            throws Exception {
        branches.createEmpty("audited");
        branches.execute("audited", ClassPathText.read(MaskedBranchIT.class, "audited.sql"));
        String definitions = """
                SELECT string_agg(definition, E'\\n' ORDER BY definition) FROM (
                    SELECT pg_get_triggerdef(oid) FROM pg_trigger WHERE NOT tgisinternal AND tgrelid::regclass::text <> 'late'
                    UNION ALL SELECT definition FROM pg_rules
                    UNION ALL SELECT (evtname, evtenabled, evttags)::text FROM pg_event_trigger) found (definition)""";
        String script = """
                ALTER TABLE person DISABLE TRIGGER ALL;
                ALTER TABLE person ENABLE TRIGGER ALL;
                ALTER TABLE person DISABLE TRIGGER keep;
                DELETE FROM person WHERE id = 2;
                UPDATE directory SET email = 'masked';
                CREATE TABLE late PARTITION OF visit FOR VALUES IN (3);
                SET session_replication_role = replica;
                UPDATE visit SET note = 'masked'""";

        branches.create("audited-masked", Map.of("database", "audited", "prepare", script));

        assertEquals(branches.text("audited", definitions), branches.text("audited-masked", definitions));
        try (Connection owner = branches.connect("audited-masked")) {
            assertEquals(List.of("(1,masked,'masked':1)"), FirstColumn.strings(owner, "SELECT p::text FROM person p"));
            assertEquals(List.of("(1,masked)"), FirstColumn.strings(owner, "SELECT v::text FROM visit v"));
            assertEquals(List.of(), FirstColumn.strings(owner, "SELECT old FROM history WHERE old ~ 'private'"));
            assertEquals("D", FirstColumn.text(owner, "SELECT tgenabled FROM pg_trigger WHERE tgname = 'keep'"));

            AgentStatements.execute(owner, """
                    UPDATE directory SET email = 'ignored';
                    INSERT INTO person VALUES (3);
                    INSERT INTO visit VALUES (3, 'late');
                    DELETE FROM person WHERE id = 3;
                    CREATE TABLE later ()""");
            assertEquals(
                    List.of("ddl_command_end", "instead", "login", "remember", "remember_visit", "rule"),
                    FirstColumn.strings(owner, "SELECT DISTINCT source FROM history ORDER BY 1"));
        }
    }

    /** Returns the dump as SQL. */
    private String export(String name) throws Exception {
        branches.execute(name, "GRANT analyst TO CURRENT_USER WITH INHERIT TRUE");
        SourceServer stock = SourceServer.shared(StockBuilds.TESTED);
        String dump = directory.resolve("masked.dump").toString();
        cli.run("point", "create", cli.name(name), "exported").good();
        cli.run(
                        Map.of("SPG99_POSTGRES_BUILDS", stock.builds()),
                        "db",
                        "export",
                        cli.name(name),
                        dump,
                        "--at",
                        "exported")
                .good();
        return Programs.run(
                List.of(stock.program("pg_restore").toString(), "--file=-", dump), Map.of(), "", WaitLimits.HANG);
    }

    @Test
    void givenARunningScript_whenClientsComeAndItFails_thenNobodyGetsInAndNoBranchIsLeft() throws Exception {
        Cli.Running command = cli.start(
                Map.of(),
                "db",
                "branch",
                cli.name(PARENT),
                "doomed",
                "--prepare",
                file(PreparedBranches.PAUSE + QUOTES_A_ROW));
        branches.awaitPaused("doomed");
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            Future<String> client = threads.submit(() -> branches.text("doomed", "SELECT email FROM person"));
            assertEquals(
                    409, branches.request("early", Map.of("database", "doomed")).status());
            assertEquals(
                    409, dev.api().get(branches.path("doomed") + "/history").status());

            branches.release("doomed");

            assertThrows(ExecutionException.class, client::get);
        }
        Cli.Outcome outcome = command.await();
        assertEquals(1, outcome.exitCode());
        assertHas("line 3 with SQLSTATE 22P02", outcome.err());
        assertNoValue(outcome + branches.failure("doomed"));
    }

    @Test
    void givenSchemaOnly_thenTheSchemaIsTheParentsAndOnlyTheScriptsRowsAreThere() throws Exception {
        cli.run(
                        "db",
                        "branch",
                        cli.name(PARENT),
                        "bare",
                        "--schema-only",
                        "--prepare",
                        file("INSERT INTO person (email) VALUES ('seed'); SELECT cron.unschedule(1)"))
                .good();

        try (Connection parent = branches.connect(PARENT);
                Connection bare = branches.connect("bare")) {
            List<String> expected = Checksums.schema(parent).stream()
                    .filter(line -> !line.startsWith("large object"))
                    .map(line -> line.replace("person_id_seq 1 900", "person_id_seq 1 1"))
                    .toList();
            // The sequences of an extension continue after the values that the running parent has reserved.
            assertEquals(
                    expected,
                    Checksums.schema(bare).stream()
                            .map(line -> line.replaceFirst("^(sequence cron \\w+ 1) 33$", "$1 1"))
                            .toList());
            assertEquals(List.of(), PlantedValues.bySql(bare));
            assertEquals(
                    List.of("1 seed"), FirstColumn.strings(bare, "SELECT id || ' ' || emails FROM person, digest"));
            assertEquals(0, FirstColumn.number(bare, "SELECT count(*) FROM ledger"));
            assertEquals("A", FirstColumn.text(bare, "SELECT tgenabled FROM pg_trigger WHERE tgname = 'append_only'"));
        }
        assertEquals(List.of(), PlantedValues.inPages(branches, "bare"));
    }

    @Test
    void givenAParentThatNeverRan_whenAScriptRuns_thenItHasTheOwnersRightsAndLimitsAndNoConnections() throws Exception {
        branches.createEmpty("unwoken");
        String gateway = "host=%s port=%s dbname=%s user=%s password=%s"
                .formatted(dev.get("gateway_host"), dev.get("gateway_port"), PARENT, dev.user(), dev.password());
        String script = """
                CREATE EXTENSION dblink;
                CREATE FUNCTION outcome(command text) RETURNS text LANGUAGE plpgsql AS $$
                BEGIN EXECUTE command; RETURN 'done'; EXCEPTION WHEN others THEN RETURN SQLSTATE; END $$;
                RESET SESSION AUTHORIZATION;
                CREATE TABLE outcomes AS SELECT concat_ws(' ', current_user, current_setting('temp_file_limit'),
                    outcome('SET ROLE spg99_agent'), outcome('SET track_counts = off'), outcome('SELECT pg_stat_reset()'),
                    outcome('CREATE ROLE spg99_maintainer'), outcome($$SELECT repeat('x', 900000000)$$),
                    outcome($$SELECT dblink_connect('%s')$$));
                """.formatted(gateway);

        Map<String, ?> from = Map.of("database", "unwoken", "prepare", script);
        String request = PreparedBranches.json(Map.of("name", "seeded", "from", from, "outgoing_connections", true));
        assertEquals(201, dev.api().post(branches.list(), request).status());
        branches.settled("seeded");

        assertEquals(
                dev.user() + " 5GB 42501 42501 42501 42501 53200 08001", branches.text("seeded", "TABLE outcomes"));
        assertEquals("OK", branches.text("seeded", "SELECT dblink_connect('" + gateway + "')"));
    }
}
