package io.spg99.tests.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.gateway.client.ClientOrigin;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.process.Program;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.Cli;
import io.spg99.tests.support.Cli.Outcome;
import io.spg99.tests.support.FirstColumn;
import io.spg99.tests.support.InstalledTools;
import io.spg99.tests.support.OwnTenant;
import io.spg99.tests.support.SharedDev;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** What {@code spg99 each} needs from a real platform. The client's own tests have its rules. */
@Slow.Client
@ExtendWith(SharedDev.class)
class EachIT {

    private final DevProcess dev;
    private final Cli cli;
    private final OwnTenant shop;

    EachIT(DevProcess dev) throws IOException {
        this.dev = dev;
        this.cli = new Cli(dev);
        this.shop = OwnTenant.create(dev);
    }

    @AfterEach
    void deleteTenant() {
        shop.close();
    }

    private Outcome query(String pattern, String sql) throws IOException, InterruptedException {
        Outcome outcome = cli.run("each", shop.name() + "/" + pattern, "--sql", sql, "-o", "csv");
        return new Outcome(outcome.exitCode(), outcome.out().replace(shop.name() + "/", ""), outcome.err());
    }

    private String state(String database) {
        return shop.get(database).body().path("state").asText();
    }

    @Test
    void aQueryGivesOneResultInOrder_namesTheDatabaseThatFails_andCannotWrite() throws Exception {
        shop.put("bare", "{}");
        shop.put("crm", "{}");
        shop.execute("app", "CREATE TABLE item AS SELECT -g AS id, '=' || g AS name FROM generate_series(1, 500) g");
        shop.execute("crm", "CREATE TABLE item AS SELECT 7 AS id, NULL AS name");

        Outcome outcome = query("*", "SELECT id, name FROM item ORDER BY id DESC; -- end");

        List<String> lines = outcome.out().lines().toList();
        assertEquals(List.of("database,id,name", "app,-1,=1"), lines.subList(0, 2), outcome::toString);
        assertEquals(List.of("app,-500,=500", "crm,7,"), lines.subList(500, lines.size()));
        assertEquals(1, outcome.exitCode());
        assertTrue(outcome.err().contains("\"item\" does not exist\n  " + shop.name() + "/bare\n"), outcome.err());

        Outcome write = query("crm", "COMMIT; BEGIN READ WRITE; DELETE FROM item; COMMIT");
        assertTrue(write.err().contains("read-only"), write.err());
        Outcome returning = query("crm", "DELETE FROM item RETURNING id");
        assertTrue(returning.err().contains("cannot execute DELETE in a read-only"), returning.err());
        assertEquals("7", shop.query("crm", "SELECT id FROM item"));
    }

    @Test
    void aQueryGivesAllDigitsOfAFloat_whateverTheDatabaseHasStored() throws Exception {
        shop.execute("app", "ALTER DATABASE app SET extra_float_digits = 0");

        Outcome outcome = query("app", "SELECT 0.1::float8 + 0.2::float8 AS v");

        assertEquals(
                List.of("database,v", "app,0.30000000000000004"),
                outcome.out().lines().toList(),
                outcome::toString);
    }

    /** The second database's row is wider than the command's heap. */
    @Test
    void aQueryThatWaitsForItsTurnHoldsNoLock_andARowOfAnyWidthFits(@TempDir Path files) throws Exception {
        shop.put("crm", "{}");
        shop.execute("app", "CREATE TABLE item AS SELECT 1 AS size");
        shop.execute(
                "crm",
                "CREATE TABLE item AS SELECT CASE g WHEN 300 THEN 60000000 ELSE 1 END AS size FROM generate_series(1, 300) g");
        Map<String, String> environment = Map.of("TMPDIR", files.toString(), "_JAVA_OPTIONS", "-Xmx56m");
        Cli.Running report;
        try (Connection slow = shop.connect("app");
                Statement first = slow.createStatement();
                Connection migration = shop.connect("crm");
                Statement second = migration.createStatement()) {
            first.execute("BEGIN; LOCK item");
            second.execute("BEGIN; LOCK item");
            report = cli.start(
                    environment,
                    "each",
                    shop.name() + "/*",
                    "--sql",
                    "SELECT repeat('x', size) FROM item",
                    "-o",
                    "csv");
            Awaitility.await()
                    .until(() -> shop.query("crm", "SELECT count(*) FROM pg_locks WHERE NOT granted")
                            .equals("1"));

            // The report gets the lock first.
            second.execute("COMMIT");
            second.setQueryTimeout((int) WaitLimits.HANG.toSeconds());
            second.execute("ALTER TABLE item ADD note text");

            try (Stream<Path> left = Files.list(files)) {
                assertEquals(List.of(), left.toList());
            }
        }

        List<String> lines = report.await().good().out().lines().toList();
        assertEquals(302, lines.size());
        Awaitility.await().untilAsserted(() -> {
            String counted = cli.run("queries", shop.name() + "/crm").out();
            assertTrue(counted.contains("SELECT repeat("), counted);
        });
        assertEquals(
                (shop.name() + "/crm,\"\"").length() + 60_000_000,
                lines.getLast().length());
    }

    private void awaitSleep(String... databases) {
        Awaitility.await().until(() -> Stream.of(databases).map(this::state).allMatch("stopped"::equals));
    }

    private void stop(String... databases) {
        Stream.of(databases).forEach(database -> dev.api().post(shop.path(database) + "/stop", ""));
        awaitSleep(databases);
    }

    private Outcome driftSince(String time) throws IOException, InterruptedException {
        Outcome outcome =
                cli.run("each", shop.name() + "/*", "--label", "plan=pro", "--changed-since", time, "--diff", "app");
        return new Outcome(outcome.exitCode(), outcome.out().replace(shop.name() + "/", ""), outcome.err());
    }

    private static String nextTime(Outcome outcome) {
        return outcome.err().replaceFirst("(?s).*use --changed-since (\\S+) next time.*", "$1");
    }

    @Test
    void aNightlyDiffGroupsTheLabelledCustomers_andWakesOnlyThoseThatHaveChanged() throws Exception {
        assumeTrue(Files.exists(InstalledTools.directory("bin").resolve("pg_dump")), "needs pg_dump: run .ci/install");
        shop.execute("app", "CREATE TABLE invoice (id int)");
        for (String customer : List.of("ada", "bob", "eve")) {
            shop.put(customer, "{\"from\": {\"database\": \"app\"}, \"labels\": {\"plan\": \"pro\"}}");
        }
        shop.put("unlabelled", "{}");
        awaitSleep("ada", "bob", "eve");
        shop.execute("ada", "CREATE INDEX extra ON invoice (id)");
        shop.execute("bob", "CREATE INDEX extra ON invoice (id)");
        stop("app", "ada", "bob");

        Outcome first = driftSince("1970-01-01");

        assertEquals(3, first.exitCode(), first::toString);
        assertEquals("""
                1 database has the schema of app.

                2 databases differ in the same way: ada, bob
                @@ INDEX public.extra @@
                +CREATE INDEX extra ON public.invoice USING btree (id);
                """, first.out());

        awaitSleep("app", "ada", "bob", "eve");
        Outcome quiet = driftSince(nextTime(first)).good();
        assertTrue(quiet.err().contains("No database that matches"), quiet::toString);

        shop.execute("ada", "DROP INDEX extra");
        stop("ada");
        JsonNode generation = shop.get("bob").body().get("generation");
        assertEquals(
                "1 database has the schema of app.\n",
                driftSince(nextTime(quiet)).good().out());
        assertEquals(generation, shop.get("bob").body().get("generation"));
    }

    @Test
    void aBranchHasItsParentsRunAfterAResetFromThatParent_butNotAfterOneFromAnotherDatabase(@TempDir Path files)
            throws Exception {
        assumeTrue(Program.succeeds("psql", "--version"), "psql is not installed");
        String[] words = {
            "each",
            shop.name() + "/app*",
            "--state=" + files.resolve("v.jsonl"),
            "-y",
            "--",
            "psql",
            "-Xc",
            "CREATE TABLE t ()"
        };
        shop.put("other", "{}");
        cli.run(words).good();
        for (String source : List.of("app", "other")) {
            String branch = "app_from_" + source;
            shop.put(branch, "{\"from\": {\"database\": \"app\"}}");
            awaitSleep(branch);
            ApiClient.Answer reset = dev.api()
                    .post(shop.path(branch) + "/restore", "{\"from\": {\"database\": \"%s\"}}".formatted(source));
            assertEquals(2, reset.status() / 100, reset::toString);
            Awaitility.await()
                    .until(() -> !shop.get(branch).body().path("restoring").asBoolean());
        }

        Outcome outcome = cli.run(words);

        assertTrue(outcome.out().contains("2 succeeded (1 earlier), 1 with an unknown outcome"), outcome::toString);
        assertTrue(outcome.out().contains("parent\n  " + shop.name() + "/app_from_other\n"), outcome::toString);
    }

    @Test
    void theRunTimeoutCancelsAQuery() throws Exception {
        Outcome outcome =
                cli.run("each", shop.name() + "/app", "--sql", "SELECT pg_sleep(3600)", "--run-timeout", "1s");

        assertEquals(1, outcome.exitCode(), outcome::toString);
        assertTrue(outcome.err().contains("statement timeout"), outcome.err());
    }

    @Test
    void theWakesOfAQueryAndOfAProgramAreInTheBackground() throws Exception {
        shop.put("asked", "{}");
        shop.put("run", "{}");

        query("asked", "SELECT 1").good();
        cli.run("each", shop.name() + "/run", "--yes", "--allow-unconnected", "--", "true")
                .good();

        for (String database : List.of("asked", "run")) {
            Awaitility.await().untilAsserted(() -> {
                String events = dev.api()
                        .get("/v2/activity?database=" + shop.name() + "/" + database)
                        .body()
                        .toString();
                assertTrue(events.contains("application_name \\\"" + ClientOrigin.BACKGROUND_APPLICATION), events);
            });
        }
    }

    @Test
    void aQueryVerifiesTheGatewayAsTheCallersVariablesSay() throws Exception {
        String[] words = {"each", shop.name() + "/app", "--sql", "SELECT 1"};
        String authority = dev.data().resolve("pki/ca.crt").toString();

        cli.run(Map.of("PGSSLMODE", "verify-full", "PGSSLROOTCERT", authority), words)
                .good();
        Outcome refused = cli.run(Map.of("PGSSLROOTCERT", "system"), words);

        assertEquals(1, refused.exitCode(), refused::toString);
        assertTrue(refused.err().contains("cannot connect"), refused.err());
    }

    @Test
    void aDatabaseThatOnlyTheCommandHasWokenSleepsEarly_butNotOneWithACustomer(@TempDir Path files) throws Exception {
        shop.put("unused", "{}");
        String script = "cd '%s'; touch began; until [ -e connected ]; do sleep 0.05; done".formatted(files);
        Cli.Running command = cli.start(
                Map.of(),
                "each",
                shop.name() + "/*",
                "--parallel",
                "1",
                "--yes",
                "--allow-unconnected",
                "--",
                "sh",
                "-c",
                script);
        Awaitility.await().until(() -> Files.exists(files.resolve("began")));

        try (Connection customer = shop.connect("app")) {
            List<String> started = FirstColumn.strings(customer, "SELECT pg_postmaster_start_time()");
            Files.createFile(files.resolve("connected"));
            command.await().good();

            // The command has finished with the customer's database first.
            Awaitility.await().until(() -> state("unused").equals("stopped"));
            assertTrue(shop.get("unused").body().path("generation").asInt() > 1, "it has been awake");
            assertEquals(started, FirstColumn.strings(customer, "SELECT pg_postmaster_start_time()"));
        }
    }

    @Test
    void aTenantsKeyRehearsesAndMigrates_andThePrintedRestoreUndoesExactlyTheRun() throws Exception {
        assumeTrue(Program.succeeds("psql", "--version"), "psql is not installed");
        String key = dev.api()
                .post("/v2/keys", """
                {"name": "deploy", "scope": "tenant", "tenant": "%s",
                 "permissions": ["can_create_db", "can_scale", "can_delete"]}""".formatted(shop.name()))
                .body()
                .path("secret")
                .asText();
        shop.execute("app", "CREATE TABLE item AS SELECT 'before' AS name");
        // The branch's password must not open the original.
        String script = """
                [ -z "$SPG99_REHEARSAL_OF" ] || ! psql -Xw app -c 'SELECT 1' 2>/dev/null || exit 9
                psql -X "$DATABASE_URL" -c "INSERT INTO item VALUES ('run')\"""";

        Outcome outcome = cli.run(
                Map.of("SPG99_TOKEN", key),
                "each",
                shop.name() + "/*",
                "--rehearse",
                "--yes",
                "-o",
                "json",
                "--",
                "sh",
                "-c",
                script);

        JsonNode result = new ObjectMapper().readTree(outcome.good().out()).get(0);
        assertEquals("succeeded", result.at("/rehearsal/status").asText());
        assertEquals("before,run", shop.query("app", "SELECT name FROM item ORDER BY 1"));
        assertFalse(outcome.toString().contains(shop.password()));
        String restore = result.path("restore").asText();
        cli.run(Stream.of((restore + " --yes").split(" ")).skip(1).toArray(String[]::new))
                .good();
        assertEquals("before", shop.query("app", "SELECT name FROM item"));
        Awaitility.await("the end of the branch")
                .until(() -> dev.api()
                                .get("/v2/tenants/" + shop.name() + "/dbs")
                                .body()
                                .path("total")
                                .asInt()
                        == 1);
    }

    @Test
    void aSilentLossOfTheConnectionIsUnknown_andNoLoginIsAFailure() throws Exception {
        assumeTrue(Program.succeeds("psql", "--version"), "psql is not installed");
        String script = "psql -Xc 'SELECT pg_sleep(3600)' >/dev/null 2>&1; true";
        Cli.Running command = cli.start(Map.of(), "each", shop.name() + "/app", "--yes", "--", "sh", "-c", script);
        Awaitility.await()
                .until(() -> shop.query(
                                "app",
                                "SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE wait_event = 'PgSleep'")
                        .equals("1"));

        Outcome lost = command.await();
        Outcome absent = cli.run("each", shop.name() + "/app", "--yes", "--", "true");

        assertTrue(lost.out().contains("unknown outcome: the program has lost a connection"), lost::toString);
        assertTrue(absent.out().contains("failed: the program has not connected"), absent::toString);
    }

    @Test
    void aCustomerWhoSignsUpDuringTheTemplatesRunInheritsNoLock_andGetsTheChangeOnce(@TempDir Path files)
            throws Exception {
        assumeTrue(Program.succeeds("psql", "--version"), "psql is not installed");
        String key = dev.api()
                .post("/v2/keys", """
                {"name": "deploy", "scope": "tenant", "tenant": "%s", "permissions": ["can_create_db"]}""".formatted(shop.name()))
                .body()
                .path("secret")
                .asText();
        String from = "{\"from\": {\"database\": \"crm_template\"%s}}";
        shop.put("crm_template", "{}");
        shop.execute("crm_template", "CREATE TABLE plan AS SELECT 9 AS price");
        String script = """
                set -e; cd '%s'
                pause() { touch $1; until [ -e after-$1 ]; do sleep 0.05; done; }
                pause begun
                psql -Xc 'CREATE TABLE tool_lock ()'
                pause locked
                psql -Xc 'UPDATE plan SET price = price * 100' -c 'DROP TABLE tool_lock'
                [ $PGDATABASE = crm_template ] || pause migrated""".formatted(files);
        Cli.Running command = cli.start(
                Map.of("SPG99_TOKEN", key), "each", shop.name() + "/crm_*", "--yes", "--", "sh", "-c", script);

        during(command, files.resolve("begun"), () -> shop.put("crm_early", from.formatted("")));
        CompletableFuture<?> waiting = during(command, files.resolve("locked"), () -> {
            CompletableFuture<?> signUp = CompletableFuture.runAsync(
                    () -> signUp("crm_waiting", from.formatted("")), Thread::startVirtualThread);
            shop.put("present", from.formatted(", \"at\": \"now\""));
            return signUp;
        });
        during(command, files.resolve("migrated"), () -> {
            waiting.join();
            return shop.put("crm_late", from.formatted(""));
        });
        command.await().good();

        for (String customer : List.of("crm_template", "crm_early", "crm_waiting", "crm_late")) {
            assertEquals(
                    "900",
                    shop.query(customer, "SELECT price FROM plan WHERE to_regclass('tool_lock') IS NULL"),
                    customer);
        }
        assertEquals("0", shop.query("present", "SELECT count(*) FROM tool_lock"));
    }

    /** On a slow machine, the run outlasts the wait of one request. An application then repeats that too. */
    private void signUp(String customer, String request) {
        ApiClient.Answer answer = Awaitility.await()
                .until(() -> dev.api().call("PUT", shop.path(customer), request), last -> last.status() != 503);
        assertEquals(2, answer.status() / 100, answer::toString);
    }

    private static <T> T during(Cli.Running command, Path pause, Supplier<T> action) throws IOException {
        Awaitility.await().until(() -> Files.exists(pause) || !command.process().isAlive());
        T result = action.get();
        Files.createFile(pause.resolveSibling("after-" + pause.getFileName()));
        return result;
    }

    @Test
    void aPointThatARunHasLeftEndsWithARestoreOfItsTemplate_andTheNextRunReplacesIt() throws Exception {
        String template = shop.name() + "/crm_template";
        String from = "{\"from\": {\"database\": \"crm_template\"}}";
        String tables = "SELECT string_agg(tablename, ' ') FROM pg_tables WHERE schemaname = 'public'";
        String[] killedRun = {"each", template, "--yes", "--", "sh", "-c", "kill -9 $$"};
        shop.put("crm_template", "{}");
        cli.run("point", "create", template, "empty").good();
        shop.execute("crm_template", "CREATE TABLE undone ()");
        assertEquals(1, cli.run(killedRun).exitCode());

        cli.run("db", "restore", template, "--at", "empty", "--yes").good();
        shop.execute("crm_template", "CREATE TABLE mended ()");
        shop.put("first", from);
        assertEquals(1, cli.run(killedRun).exitCode());
        shop.execute("crm_template", "CREATE TABLE tool_lock ()");
        shop.put("second", from.replace("}}", ", \"at\": \"spg99_each\"}}"));

        assertEquals("mended", shop.query("first", tables));
        assertEquals("mended", shop.query("second", tables));
    }
}
