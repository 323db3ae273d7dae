package io.spg99.tests.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.harness.DevProcess;
import io.spg99.harness.process.Program;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.InstalledTools;
import io.spg99.tests.support.ResidentClient;
import io.spg99.tests.support.SharedDev;
import io.spg99.tests.support.SourceServer;
import io.spg99.tests.support.StockBuilds;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Every command and statement in the blocks of {@code docs/guide} succeeds, and prints what the page shows. Each page
 * runs in one shell, with tenants of its own. {@code -Dspg99.pages=REGEX} selects pages by the names of their files.
 */
@Slow.Client
@ExtendWith(SharedDev.class)
class GuideIT {

    private static final Path GUIDE = Path.of("..", "docs", "guide");

    /** What a page's setup can call. SQL blocks run on {@code $DSN}, and {@code $STOCK/DATABASE} is another server. */
    private static final String FUNCTIONS = """
            set -eu -o pipefail
            given() {
                ./spg99 tenant create "${1%/*}"
                ./spg99 db create "$1"
                DSN=$(./spg99 dsn "$1")
            }
            sql() { psql -At "$DSN" -c "$1"; }
            moment() { date -u +%FT%T.%6NZ; }
            """;

    private static final Pattern TENANT = Pattern.compile("(?:tenant create|given) ([a-z][\\w-]*)");

    /** Begins the line that the script prints before each step, and at its end. */
    private static final String MARK = "=== ";

    private static final String FINISHED = MARK + "All examples have run.";

    private static SourceServer stock;
    private static ResidentClient client;

    private final DevProcess dev;

    GuideIT(DevProcess dev) {
        this.dev = dev;
    }

    @BeforeAll
    static void start(@TempDir Path calls) throws Exception {
        for (String program : List.of("psql", "jq")) {
            assumeTrue(Program.succeeds(program, "--version"), program + " is not installed");
        }
        assumeTrue(Files.exists(InstalledTools.directory("bin").resolve("pg_dump")), "needs pg_dump: run .ci/install");
        stock = SourceServer.start(StockBuilds.TESTED, "wal_level=logical");
        client = new ResidentClient(calls);
    }

    @AfterAll
    static void stop() throws IOException {
        if (stock != null) {
            stock.close();
        }
        if (client != null) {
            client.close();
        }
    }

    static List<String> pages() throws IOException {
        try (Stream<Path> files = Files.list(GUIDE)) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> name.endsWith(".md") && name.matches(System.getProperty("spg99.pages", ".*")))
                    .sorted()
                    .toList();
        }
    }

    /** The addresses, names, positions and times for which a reader puts in their own. */
    private Map<String, String> placeholders(String page) {
        String port = dev.get("gateway_port");
        return switch (page) {
            case "import.md" ->
                Map.of(
                        "postgres://app:secret@db.example.com/shop",
                        stock.dsn("shop"),
                        "'yesterday 14:05 local'",
                        "$EARLIER");
            case "pooling.md" -> Map.of("port=6432", "port=" + port);
            case "read-replicas.md" -> Map.of("'0/1A2B3C8'", ":'lsn'");
            case "restore-a-table.md" -> Map.of("'10 minutes ago'", "$EARLIER");
            case "roles-and-extensions.md" -> Map.of("tnt_u8jwqbaz8e", "$OWNER", ":6432/", ":" + port + "/");
            case "change-streams.md" ->
                Map.of(
                        "host=10.0.3.7 dbname=shop user=replicator password=secret sslmode=require",
                        stock.dsn("postgres"));
            default -> Map.of();
        };
    }

    @ParameterizedTest
    @MethodSource("pages")
    void everyExampleOfThePageSucceeds(String page, @TempDir Path home) throws Exception {
        List<GuidePage.Step> steps = GuidePage.steps(Files.readString(GUIDE.resolve(page)));
        String script = steps.stream()
                .map(step -> "echo '%sline %d'\n%s".formatted(MARK, step.line(), step.commands()))
                .collect(Collectors.joining());
        for (Map.Entry<String, String> placeholder : placeholders(page).entrySet()) {
            assertTrue(script.contains(placeholder.getKey()), page + " no longer has " + placeholder.getKey());
            script = script.replace(placeholder.getKey(), placeholder.getValue());
        }
        // The demo tenant belongs to the other classes on this platform, so a page cannot reach it.
        Set<String> tenants = Stream.concat(
                        Stream.of("demo"), TENANT.matcher(script).results().map(found -> found.group(1)))
                .collect(Collectors.toSet());
        String suffix = "-guide" + pages().indexOf(page);
        script = script.replaceAll("\\b(%s)\\b".formatted(String.join("|", tenants)), "$1" + suffix);

        try {
            String output = run(FUNCTIONS + script + "echo '" + FINISHED + "'\n", home);
            assertTrue(output.contains(FINISHED), output);
            assertShownOutputs(page, steps, output.replace(suffix, ""));
        } finally {
            tenants.forEach(tenant -> delete(tenant + suffix));
        }
    }

    private static void assertShownOutputs(String page, List<GuidePage.Step> steps, String output) {
        List<String> parts = List.of(output.split(MARK + "line \\d+\n|" + Pattern.quote(FINISHED), -1));
        assertEquals(steps.size() + 2, parts.size(), output);
        List<String> wrong = new ArrayList<>();
        for (int i = 0; i < steps.size(); i++) {
            GuidePage.Step step = steps.get(i);
            String printed = parts.get(i + 1);
            if (step.output().filter(shown -> !shown.isPartOf(printed)).isPresent()) {
                wrong.add("%s:%d prints this instead:%n%s".formatted(page, step.line(), printed));
            }
        }
        assertEquals(List.of(), wrong);
    }

    /** Returns the output, which ends at the first command that fails. */
    private String run(String script, Path home) throws IOException, InterruptedException {
        client.installIn(home);
        Files.createSymbolicLink(home.resolve(".spg99"), dev.data());
        Path output = home.resolve("output");
        ProcessBuilder builder = new ProcessBuilder(
                        "bash",
                        Files.writeString(home.resolve("page.sh"), script).toString())
                .directory(home.toFile())
                .redirectInput(new File("/dev/null"))
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        Path psqlrc = Files.writeString(home.resolve("psqlrc"), "\\set QUIET on\n\\set ON_ERROR_STOP on\n");
        builder.environment().clear();
        builder.environment()
                .putAll(Map.of(
                        "HOME", home.toString(),
                        "PATH", home + File.pathSeparator + System.getenv("PATH"),
                        "LC_ALL", "C.UTF-8",
                        "PSQLRC", psqlrc.toString(),
                        "SPG99_POSTGRES_BUILDS", stock.builds(),
                        "KEY", dev.get("api_key"),
                        "STOCK", stock.dsn("").replaceFirst("/$", "")));
        Process shell = builder.start();
        try {
            shell.waitFor(2 * WaitLimits.HANG.toSeconds(), TimeUnit.SECONDS);
        } finally {
            shell.descendants().forEach(ProcessHandle::destroyForcibly);
            shell.destroyForcibly();
        }
        return Files.readString(output);
    }

    /** The next class may count the platform's databases, so this waits until they are gone. */
    private void delete(String tenant) {
        String path = "/v2/tenants/" + tenant;
        dev.api().delete(path + "?cascade=true&purge=true");
        Awaitility.await("the deletion of " + tenant)
                .atMost(WaitLimits.HANG)
                .until(() -> dev.api().get(path).status() == 404);
    }
}
