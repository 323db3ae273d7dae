package io.spg99.tests.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.process.Program;
import io.spg99.harness.process.ReservedPorts;
import io.spg99.testrules.LongRunning;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Slow;
import io.spg99.tests.support.Cli;
import io.spg99.tests.support.Cli.Outcome;
import io.spg99.tests.support.InstalledTools;
import io.spg99.tests.support.OwnTenant;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code spg99 each} with real migration tools, with a platform that restarts, and with major upgrades. */
@LongRunning
@Slow.Client
class EachToolsIT {

    private static final Path SOURCES =
            Path.of("src", "test", "resources", "clients", "each").toAbsolutePath();
    private static final Path JDK = Path.of(System.getProperty("java.home"), "bin");
    private static final Duration RUN_LIMIT = Duration.ofMinutes(20);

    private static Path directory;
    private static Map<String, String> builds;
    private static String[] ports;
    private static DevProcess dev;

    private Cli cli;
    private OwnTenant shop;
    private Path state;
    private TestReporter progress;

    @BeforeAll
    static void start() throws IOException {
        assumeTrue(Program.succeeds("psql", "--version"), "psql is not installed");
        directory = DevProcess.temporaryDirectory();
        builds = InstalledTools.withBothVersions(directory.resolve("builds"));
        ports = new String[] {"--http-port", "" + ReservedPorts.next(), "--gateway-port", "" + ReservedPorts.next()};
        dev = DevProcess.start(directory.resolve("data"), builds, ports);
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

    @BeforeEach
    void createTemplate(TestReporter reporter) throws Exception {
        progress = reporter;
        cli = new Cli(dev);
        shop = OwnTenant.create(dev);
        state = directory.resolve(shop.name() + ".jsonl");
        shop.execute(
                "app",
                "CREATE TABLE contact AS SELECT g AS id, g || '@example.com' AS email FROM generate_series(1, 100) g",
                "CREATE TABLE applied (at timestamptz DEFAULT now())");
    }

    @AfterEach
    void deleteTenant() {
        shop.close();
    }

    private List<String> signUp(int count) {
        List<String> names =
                IntStream.range(0, count).mapToObj("customer_%02d"::formatted).toList();
        names.forEach(name -> shop.put(name, "{\"from\": {\"database\": \"app\"}}"));
        return names;
    }

    private Cli.Running start(String options, List<String> program) throws IOException {
        List<String> words =
                new ArrayList<>(List.of("each", shop.name() + "/customer_*", "--yes", "--state", "" + state));
        words.addAll(List.of(options.split(" ", -1)));
        if (!program.isEmpty()) {
            words.add("--");
            words.addAll(program);
        }
        return cli.start(Map.of(), words.toArray(String[]::new));
    }

    private Outcome await(Cli.Running command) throws IOException, InterruptedException {
        Instant end = Instant.now().plus(RUN_LIMIT);
        while (!command.process().waitFor(1, TimeUnit.MINUTES) && Instant.now().isBefore(end)) {
            progress.publishEntry("the command is running");
        }
        progress.publishEntry("the command has ended");
        return command.await();
    }

    /** Returns the different values that the customers' databases give. */
    private List<String> answers(String sql) throws IOException, InterruptedException {
        Outcome outcome = await(cli.start(Map.of(), "each", shop.name() + "/customer_*", "--sql", sql, "-o", "csv"));
        return outcome.good()
                .out()
                .lines()
                .skip(1)
                .map(line -> line.split(",", 2)[1])
                .distinct()
                .toList();
    }

    private List<JsonNode> rehearsalBranches() {
        return dev.api()
                .get("/v2/tenants/" + shop.name() + "/dbs?limit=500")
                .body()
                .path("items")
                .valueStream()
                .filter(database -> database.path("name").asText().contains("_rehearsal_"))
                .toList();
    }

    private static List<String> migration(String tool) {
        if (tool.equals("psql")) {
            return List.of("psql", "-X1", "-v", "ON_ERROR_STOP=1", "-f", SOURCES + "/sql/V2__unique_email.sql");
        }
        if (tool.equals("Django")) {
            assumeTrue(Program.succeeds("/usr/bin/python3", "-c", "import django"), "needs Django: run .ci/install");
            return List.of("/usr/bin/python3", "-B", SOURCES + "/manage.py", "migrate");
        }
        Path jars = InstalledTools.directory("clients/java/lib");
        assumeTrue(Files.isDirectory(jars), "needs Flyway: run .ci/install");
        String classes = directory.resolve("classes").toString();
        String path = jars + "/*:" + classes;
        assertTrue(
                Program.succeeds(JDK + "/javac", "-proc:none", "-cp", path, "-d", classes, SOURCES + "/Migrate.java"));
        return List.of(
                JDK + "/java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", path, "Migrate", SOURCES + "/sql");
    }

    @ParameterizedTest
    @ValueSource(strings = {"psql", "Django", "Flyway"})
    void theRehearsalNamesTheTwoDatabasesWithBadRows_andThenTheSameCommandMigratesEachOnce(String tool)
            throws Exception {
        List<String> program = migration(tool);
        List<String> customers = signUp(Rounds.of(4, 50));
        List<String> broken = List.of(customers.get(1), customers.getLast());
        for (String customer : broken) {
            shop.execute(customer, "INSERT INTO contact VALUES (101, '7@example.com')");
        }
        String options = "--rehearse --canary 2";

        Outcome refused = await(start(options, program));

        assertEquals(1, refused.exitCode(), refused::toString);
        assertTrue(
                refused.out().matches("(?s).*\n2 databases failed: [^\n]*could not create unique index.*"),
                refused.out());
        assertEquals(
                broken,
                refused.out()
                        .lines()
                        .filter(line -> line.startsWith("  "))
                        .map(line -> line.replaceFirst(" +[^/]+/(\\w+) .*", "$1"))
                        .toList());
        assertEquals(
                List.of("2 0"),
                answers("SELECT count(*) || ' ' || (SELECT count(*) FROM applied)"
                        + " FROM pg_class WHERE relnamespace = 'public'::regnamespace"));

        for (String customer : broken) {
            shop.execute(customer, "DELETE FROM contact WHERE id = 101");
        }
        Outcome migrated = await(start(options, program)).good();
        Outcome repeated = await(start(options, program)).good();

        assertTrue(migrated.out().endsWith("Databases: " + customers.size() + " succeeded.\n"), migrated.out());
        assertTrue(repeated.out().contains("(" + customers.size() + " earlier)"), repeated.out());
        assertEquals(
                List.of("1"), answers("SELECT count(*) FROM applied WHERE to_regclass('contact_email') IS NOT NULL"));
        Awaitility.await().until(() -> rehearsalBranches().isEmpty());
        try (Stream<Path> files = Files.walk(directory.resolve(shop.name() + ".logs"))) {
            for (Path file : Stream.concat(Stream.of(state), files.filter(Files::isRegularFile))
                    .toList()) {
                assertFalse(Files.readString(file).contains(shop.password()), file::toString);
            }
        }
    }

    /** The first customer is fine, the second has an address twice, and the third loses its connection. */
    @ParameterizedTest
    @EnumSource
    void eachOutcomeOfARealToolAgreesWithItsDatabase(MigrationTool tool) throws Exception {
        shop.execute("app", "CREATE TABLE pause (seconds int)");
        List<String> program = tool.project(
                Files.createTempDirectory(directory, "project"),
                "INSERT INTO applied DEFAULT VALUES; SELECT pg_sleep(seconds) FROM pause;"
                        + " CREATE UNIQUE INDEX contact_email ON contact (email);");
        List<String> customers = signUp(3);
        shop.execute(customers.get(1), "INSERT INTO contact VALUES (101, '7@example.com')");
        shop.execute(customers.get(2), "INSERT INTO pause VALUES (3600)");
        String options = "--max-failures 3 -o json";

        Cli.Running running = start(options, program);
        Awaitility.await().until(() -> !running.process().isAlive() || endsThePause(customers.get(2)));
        Outcome first = await(running);

        JsonNode results = new ObjectMapper().readTree(first.out());
        assertEquals(List.of("succeeded", "failed", "unknown"), results.findValuesAsText("status"), first::toString);
        assertEquals(1, first.exitCode());
        assertFalse(results.get(0).has("notes"), first::toString);
        assertTrue(results.get(1).path("error").asText().contains("could not create unique index"), first::toString);
        assertEquals(List.of("1 true", "0 false", "0 false"), contents(customers));

        shop.execute(customers.get(1), "DELETE FROM contact WHERE id = 101");
        assertEquals(1, await(start(options, program)).exitCode());
        assertEquals(List.of("1 true", "1 true", "0 false"), contents(customers));
    }

    private boolean endsThePause(String customer) throws SQLException {
        return !shop.query(
                        customer,
                        "SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE wait_event = 'PgSleep'")
                .equals("0");
    }

    /** Returns how often each database has had the migration, and whether it has the index. */
    private List<String> contents(List<String> customers) throws SQLException {
        List<String> contents = new ArrayList<>();
        for (String customer : customers) {
            contents.add(shop.query(
                    customer, "SELECT count(*) || ' ' || (to_regclass('contact_email') IS NOT NULL) FROM applied"));
        }
        return contents;
    }

    @Test
    void aKilledCommandAndARestartedPlatformLeaveAStateFromWhichTheCommandContinues() throws Exception {
        signUp(4);
        Path files = Files.createTempDirectory(directory, "holds");
        // The second customer waits before it connects, so no commit is in doubt when the platform is killed.
        List<String> program = List.of("sh", "-c", """
                cd '%s'
                case $PGDATABASE in customer_01*)
                    while [ -e hold${SPG99_REHEARSAL_OF:+-rehearsal} ]; do touch held; sleep 0.05; done
                esac
                psql -Xc 'INSERT INTO applied DEFAULT VALUES'""".formatted(files));
        String options = "--rehearse --parallel 1";

        Files.createFile(files.resolve("hold-rehearsal"));
        Cli.Running killed = start(options, program);
        Awaitility.await().until(() -> Files.exists(files.resolve("held")));
        killed.process().destroyForcibly().waitFor();
        Files.delete(files.resolve("hold-rehearsal"));
        Awaitility.await().until(() -> rehearsalBranches().size() == 1);
        Instant expiry =
                Instant.parse(rehearsalBranches().getFirst().path("expires_at").asText());
        assertTrue(expiry.isBefore(Instant.now().plus(Duration.ofMinutes(10))), expiry::toString);

        Files.delete(files.resolve("held"));
        Files.createFile(files.resolve("hold"));
        Cli.Running running = start(options, program);
        Awaitility.await().until(() -> Files.exists(files.resolve("held")));
        shop.put(rehearsalBranches().getFirst().path("name").asText(), "{\"expires_at\": \"5s\"}");
        dev.kill();
        Files.delete(files.resolve("hold"));
        Outcome stopped = await(running);
        dev = DevProcess.start(directory.resolve("data"), builds, ports);

        assertTrue(stopped.out().contains("Databases: 1 succeeded, 1 failed, 2 not run."), stopped::toString);
        await(start(options, program)).good();
        assertEquals(List.of("1"), answers("SELECT count(*) FROM applied"));
        Awaitility.await("the expiry of the killed command's branch")
                .until(() -> rehearsalBranches().isEmpty());
    }

    @Test
    void anObstacleInOneDatabaseStopsTheUpgradeOfAll_untilItIsRemoved() throws Exception {
        List<String> customers = signUp(Rounds.of(2, 4));
        shop.execute(customers.getLast(), "ALTER TABLE contact ADD language regconfig");
        String options = "--upgrade-to 18 --rehearse --canary 1 --parallel 2";
        String version = "SELECT current_setting('server_version_num')::int / 10000 FROM contact WHERE id = 100";

        Outcome refused = await(start(options, List.of()));
        assertTrue(refused.out().contains("1 database failed: the column public.contact.language"), refused::toString);
        assertEquals(List.of("17"), answers(version));

        shop.execute(customers.getLast(), "ALTER TABLE contact DROP language");
        String summary = await(start(options, List.of())).good().out();
        assertTrue(summary.contains("The restore point before_upgrade_to_18 never expires"), summary);
        assertEquals(List.of("18"), answers(version));
    }
}
