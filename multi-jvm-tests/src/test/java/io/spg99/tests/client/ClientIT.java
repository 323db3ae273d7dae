package io.spg99.tests.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.harness.DevProcess;
import io.spg99.harness.process.Program;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.SharedDev;
import io.spg99.tests.support.StockBuilds;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code ./spg99} as a client of a running platform: in a pipe, as scripts have it, and in a terminal, as people do. */
@Slow.Client
@ExtendWith(SharedDev.class)
class ClientIT {

    private static final Path LAUNCHER = Path.of("..", "spg99").toAbsolutePath().normalize();
    private static final Path RECIPES = Path.of("..", "docs", "reference", "cli.md");
    private static final Path HISTORY_GUIDE = Path.of("..", "docs", "guide", "branches-and-restore.md");
    private static final int LIMIT_SECONDS = 180;

    private static final String CLEAR_SCREEN = "\033[H\033[2J";
    private static final int TWO_REFRESHES_MILLIS = 2500;

    /** In the order of a user's day, with {@code T} for a tenant of its own and {@code O} for the output that is asked for. */
    private static final List<String> DAY = List.of(
            "status O",
            "nodes O",
            "console O",
            "tenant create T O",
            "tenant list O",
            "tenant show T O",
            "tenant set T --locale default O",
            "tenant credentials T O",
            "tenant rotate T --yes O",
            "db create T/shop --wait O",
            "db list T O",
            "db show T/shop O",
            "db rename T/shop store O",
            "db rename T/store shop O",
            "db set T/shop --idle-timeout 1h O",
            "db require-script T/shop --file required.sql O",
            "db require-script T/shop O",
            "db start T/shop --wait O",
            "db scale T/shop L2 --wait O",
            "db upgrade T/shop --to " + StockBuilds.TESTED + " O",
            "dsn T/shop O",
            "dsn T/shop --expires 1h --read-only O",
            "logins T/shop O",
            "psql T/shop -c 'SELECT 42'",
            "events --since 10m O",
            "audit T --since 10m O",
            "top O",
            "top T/shop O",
            "clients T/shop O",
            "queries T/shop O",
            "logs T/shop O",
            "jobs T/shop O",
            "usage O",
            "api GET /v2/tenants/T O",
            "key create T --tenant T O",
            "key list O",
            "key revoke KEY --yes O",
            "key recover T O",
            "grant list O",
            "people O",
            "token create --roles gateway O",
            "rotate status O",
            "timelines list O",
            "apply -f wanted.yaml O",
            "inventory T O",
            "login URL --key-file key --name T O",
            "profile list O",
            "profile show T O",
            "profile remove T O",
            "login URL --key-file key --name T O",
            "logout T O",
            "completion bash O",
            "db verify T/shop O",
            "db repair T/shop O",
            "db damage O",
            "operations T/shop O",
            "db restart T/shop --wait O",
            "db stop T/shop --wait O",
            "db delete T/shop --yes --wait O",
            "db list T --deleted O",
            "db undelete T/shop O",
            "db delete T/shop --yes --wait O",
            "db delete T/shop --purge --yes O",
            "tenant delete T --cascade --purge --yes O");

    @TempDir
    static Path home;

    private static DevProcess dev;

    @BeforeAll
    static void workWhereDevRuns(DevProcess running) throws IOException {
        dev = running;
        Files.createSymbolicLink(home.resolve(".spg99"), dev.data());
        Files.createSymbolicLink(home.resolve("spg99"), LAUNCHER);
        Files.writeString(home.resolve("key"), dev.get("api_key"));
        Files.writeString(home.resolve("required.sql"), "SELECT 1;\n");
        Files.writeString(home.resolve("wanted.yaml"), "tenants: [" + dev.get("tenant") + "]\n");
    }

    private record Outcome(int exitCode, String out, String err) {}

    /** Without a terminal. */
    private static Outcome pipe(String command) throws Exception {
        return run(List.of("bash", "-c", command), "");
    }

    /** In a terminal of its own, in which {@code typed} is typed; its output is all there. */
    private static Outcome terminal(String command, String typed) throws Exception {
        return run(inTerminal(command), typed);
    }

    private static List<String> inTerminal(String command) {
        return List.of("script", "--quiet", "--return", "--command", command, "/dev/null");
    }

    private static ProcessBuilder builder(List<String> command) {
        ProcessBuilder builder = new ProcessBuilder(command).directory(home.toFile());
        // A terminal without anybody has no lines, for which psql calls a pager.
        builder.environment()
                .putAll(Map.of(
                        "HOME",
                        home.toString(),
                        "TERM",
                        "xterm",
                        "PAGER",
                        "cat",
                        "URL",
                        dev.get("api_url"),
                        "KEY",
                        dev.get("api_key")));
        List.of("SPG99_URL", "SPG99_TOKEN", "SPG99_PROFILE", "XDG_CONFIG_HOME", "NO_COLOR")
                .forEach(builder.environment()::remove);
        return builder;
    }

    private static Outcome run(List<String> command, String input) throws Exception {
        Path err = Files.createTempFile(home, "err", "");
        Process process = builder(command).redirectError(err.toFile()).start();
        try (OutputStream in = process.getOutputStream()) {
            in.write(input.getBytes(StandardCharsets.UTF_8));
            in.flush();
            String out = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertTrue(process.waitFor(LIMIT_SECONDS, TimeUnit.SECONDS), command + out);
            return new Outcome(process.exitValue(), out, Files.readString(err));
        }
    }

    /** Every command, so that a new one cannot be forgotten. Those that take longer run once, in the guide. */
    @Test
    void theDayHasEveryCommandThatHelpLists() throws Exception {
        String help = pipe("./spg99 --help").out();
        Set<String> listed = new TreeSet<>();
        Matcher names = Pattern.compile("(?m)^  ([a-z_]+(?: [a-z-]+)?)(?= |$)")
                .matcher(help.substring(0, help.indexOf("Examples:")));
        while (names.find()) {
            listed.add(names.group(1));
        }
        listed.removeAll(Set.of("pgbench", "pg_dump"));
        // These belong to the server program.
        listed.removeAll(Set.of(
                "dev",
                "node",
                "join",
                "config",
                "postgres",
                "doctor",
                "backup",
                "recover",
                "bucket-key",
                "object",
                "bench",
                "verify"));
        // These need several nodes, or would disturb the other tests of this platform. The cluster test runs them.
        listed.removeAll(Set.of("nodes drain", "nodes undrain", "nodes remove", "rotate ca", "rotate master-key"));
        // These need a second Safekeeper group. GroupsIT runs them.
        listed.removeAll(
                Set.of("groups", "groups drain", "groups undrain", "groups recover", "groups remove", "db move"));
        // These need a timeline that no database uses. AdoptionIT runs them.
        listed.removeAll(Set.of("timelines adopt", "timelines delete"));
        // These need a provider. JobSignInIT runs them.
        listed.removeAll(Set.of("grant create", "grant show", "grant set", "grant delete"));
        // This needs another server. ImportIT runs it.
        listed.remove("db import");
        // FollowIT runs this one.
        listed.remove("db cutover");
        // This needs pg_dump 17. ExportIT runs it.
        listed.remove("db export");
        // This needs a client of its protocol. McpIT runs it.
        listed.remove("mcp");
        // This needs several databases. EachIT runs it.
        listed.remove("each");
        // This needs an operation that is running. MajorUpgradeIT runs it.
        listed.remove("operations cancel");
        String guide = String.join("", recipes(HISTORY_GUIDE));
        listed.removeIf(name -> guide.contains("./spg99 " + name + " "));
        assertEquals(
                listed,
                listed.stream()
                        .filter(name -> DAY.stream().anyMatch(call -> call.startsWith(name + " ")))
                        .collect(Collectors.toCollection(TreeSet::new)));
        for (String platform : List.of("dev", "node", "join", "bench", "verify")) {
            assertTrue(help.contains("\n  " + platform + " "), help);
        }
    }

    @ParameterizedTest
    @CsvSource({"pipe, table", "pipe, json", "pipe, yaml", "terminal, table"})
    void everyCommandWorksInEveryPlaceAndForm(String place, String form) throws Exception {
        String tenant = place + "_" + form;
        String key = "";
        boolean hasPsql = isInstalled("psql");
        for (String call : DAY) {
            if (call.startsWith("psql") && !hasPsql) {
                continue;
            }
            String command = "./spg99 "
                    + call.replaceAll("\\bT\\b", tenant)
                            .replace(" KEY ", " " + key + " ")
                            .replace(" URL ", " " + dev.get("api_url") + " ")
                            .replaceFirst(" O$", " -o " + form);
            if (place.equals("terminal") && call.startsWith("top ")) {
                assertDrawsAndGoesOn(command);
                continue;
            }
            Outcome outcome = place.equals("pipe") ? pipe(command) : terminal(command, "");
            assertEquals(0, outcome.exitCode(), command + outcome);
            // An empty list has no table, and the command says so on standard error.
            boolean emptyList = form.equals("table")
                    && List.of(
                                    "timelines list O",
                                    "db damage O",
                                    "clients T/shop O",
                                    "jobs T/shop O",
                                    "grant list O",
                                    "people O")
                            .contains(call);
            assertFalse(
                    (emptyList ? outcome.err() + outcome.out() : outcome.out()).isBlank()
                            && !call.startsWith("apply")
                            && !call.startsWith("logs"),
                    command + outcome);
            if (form.equals("json") && !call.startsWith("psql") && !call.startsWith("events")) {
                new ObjectMapper().readTree(outcome.out());
            }
            if (call.startsWith("tenant create") || call.startsWith("tenant rotate")) {
                assertFalse(outcome.toString().contains("postgres://"), command + " printed a DSN");
            }
            if (call.startsWith("key create")) {
                key = new ObjectMapper()
                        .readTree(pipe("./spg99 key list -o json").out()).findParents("name").stream()
                                .filter(one -> one.path("name").asText().equals(tenant))
                                .map(one -> one.path("id").asText())
                                .findFirst()
                                .orElseThrow();
            }
        }
        assumeTrue(hasPsql, "psql is not installed, so its command was left out");
    }

    /** Asserts that a command draws a screen in a terminal and keeps running, and then ends it. */
    private static void assertDrawsAndGoesOn(String command) throws Exception {
        // The timeout ends a command that hangs, and with it the read below.
        Process process = builder(inTerminal("timeout --foreground " + LIMIT_SECONDS + " " + command))
                .redirectErrorStream(true)
                .start();
        try {
            Optional<String> first = process.inputReader(StandardCharsets.UTF_8)
                    .lines()
                    .map(line -> line.replace(CLEAR_SCREEN, ""))
                    .filter(line -> !line.isBlank())
                    .findFirst();
            assertTrue(first.isPresent(), command);
            assertFalse(process.waitFor(TWO_REFRESHES_MILLIS, TimeUnit.MILLISECONDS), command + first);
        } finally {
            process.descendants().forEach(ProcessHandle::destroy);
            Program.end(process, WaitLimits.HANG);
        }
    }

    @Test
    void whatCannotBeTakenBackIsAskedForOnATerminalWithServerAndObject() throws Exception {
        assertEquals(
                0,
                pipe("./spg99 tenant create asked && ./spg99 db create asked/shop")
                        .exitCode());
        Outcome no = terminal("./spg99 db delete asked/shop", "n\n");
        assertEquals(1, no.exitCode(), no.toString());
        assertTrue(
                no.out().contains("Delete database asked/shop on " + dev.get("api_url") + " and all its data? [y/N]"),
                no.toString());
        Outcome piped = pipe("./spg99 db delete asked/shop </dev/null");
        assertTrue(piped.exitCode() == 2 && piped.err().contains("--yes"), piped.toString());
        String isolate = "./spg99 db set asked/shop --outgoing-connections off";
        Outcome kept = terminal(isolate, "n\n");
        assertTrue(kept.exitCode() == 1 && kept.out().contains("removes the passwords"), kept.toString());
        assertEquals(0, pipe(isolate + " </dev/null").exitCode());
        assertEquals(0, terminal(isolate, "n\n").exitCode(), "it has no passwords left to ask about");
        assertEquals(0, pipe("./spg99 db show asked/shop").exitCode());
        Outcome yes = terminal("./spg99 db delete asked/shop --wait", "y\n");
        assertEquals(0, yes.exitCode(), yes.toString());
        assertEquals(1, pipe("./spg99 db show asked/shop").exitCode());
    }

    @Test
    void aKeyThatIsTypedIsNotShown() throws Exception {
        Outcome login = terminal("./spg99 login " + dev.get("api_url") + " --name typed", dev.get("api_key") + "\n");
        assertEquals(0, login.exitCode(), login.toString());
        assertTrue(login.out().contains("API key for " + dev.get("api_url")), login.toString());
        assertFalse(
                login.out().substring(login.out().indexOf("API key for")).contains(dev.get("api_key")), "key shown");
        assertEquals(
                0,
                pipe("./spg99 --profile typed status && ./spg99 logout typed").exitCode());
    }

    /** The password is where no list of processes shows it, and nothing of the client stays while psql runs. */
    @Test
    void psqlTakesThePlaceOfTheClient() throws Exception {
        assumeTrue(isInstalled("psql"), "psql is not installed");
        String database = dev.get("tenant") + "/" + dev.get("database");
        Outcome processes = pipe("./spg99 psql " + database + " -At -c '\\! ps -o args= -p $PPID; ps -o args= -p $$'");
        assertEquals(0, processes.exitCode(), processes.toString());
        assertTrue(processes.out().lines().findFirst().orElse("").contains("psql -At -c "), processes.toString());
        assertFalse(processes.out().contains(dev.password()), "password shown");
        assertEquals(
                3,
                pipe("./spg99 psql " + database + " -v ON_ERROR_STOP=1 -f - <<<'SELECT 1/0'")
                        .exitCode());
    }

    @Test
    void applyChangesNothingTheSecondTimeAndDeletesNothingByItself() throws Exception {
        Files.writeString(home.resolve("state.yaml"), """
                tenants:
                  applied:
                    databases:
                      one: {size: L2, idle_timeout: 90, autoscale: on, max_profile: L3}
                      two:
                """);
        Outcome first = pipe("./spg99 apply -f state.yaml -o json");
        assertEquals(0, first.exitCode(), first.toString());
        assertEquals(3, new ObjectMapper().readTree(first.out()).size(), first.toString());
        assertEquals("[]", pipe("./spg99 apply -f state.yaml -o json").out().strip());

        Files.writeString(
                home.resolve("state.yaml"), "tenants: {applied: {databases: {one: {size: L1, min_profile: L1}}}}");
        assertTrue(pipe("./spg99 apply -f state.yaml").out().contains("size L2 -> L1"));
        assertEquals("", pipe("./spg99 apply -f state.yaml").out());
        assertEquals(0, pipe("./spg99 db scale applied/one L3 --wait").exitCode());
        assertTrue(pipe("./spg99 apply -f state.yaml").out().contains("size L3 -> L1"));
        assertEquals(
                "L1",
                new ObjectMapper()
                        .readTree(pipe("./spg99 db show applied/one -o json").out())
                        .path("current_profile")
                        .asText());
        JsonNode databases = new ObjectMapper()
                .readTree(pipe("./spg99 db list applied -o json").out());
        assertEquals(
                List.of("one", "two"),
                databases.findValuesAsText("name").stream().sorted().toList());
        assertEquals(0, pipe("./spg99 tenant delete applied --cascade --yes").exitCode());
    }

    @Test
    void bashCompletesCommandsOptionsAndNames() throws Exception {
        String complete = """
                source <(./spg99 completion bash)
                words() { COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _spg99 2>/dev/null; echo "${COMPREPLY[*]}"; }
                words ./spg99 tena
                words ./spg99 db st
                words ./spg99 db show %s/
                words ./spg99 db list -o ''
                complete -p ./spg99
                """.formatted(dev.get("tenant"));
        List<String> lines = pipe(complete).out().lines().toList();
        assertEquals("tenant", lines.get(0));
        assertEquals("start stop", lines.get(1));
        assertTrue(lines.get(2).contains(dev.get("tenant") + "/" + dev.get("database")), lines.toString());
        assertEquals("json table yaml", lines.get(3));
        assertEquals("complete -o default -F _spg99 ./spg99", lines.get(4));
    }

    @Test
    void theRecipesOfTheDocumentationWork() throws Exception {
        for (String program : List.of("psql", "pgbench", "jq")) {
            assumeTrue(isInstalled(program), program + " is not installed");
        }
        List<String> recipes = recipes(RECIPES);
        assertTrue(recipes.size() > 10, "recipes=" + recipes.size());
        for (String recipe : recipes) {
            Outcome outcome = pipe("set -eu -o pipefail\n" + recipe);
            assertEquals(0, outcome.exitCode(), recipe + outcome);
        }
    }

    @Test
    void theGuideToBranchesAndRestoreWorks() throws Exception {
        for (String program : List.of("psql", "jq")) {
            assumeTrue(isInstalled(program), program + " is not installed");
        }
        Outcome outcome = pipe("set -eu -o pipefail\n" + String.join("", recipes(HISTORY_GUIDE)));
        assertEquals(0, outcome.exitCode(), outcome.toString());
        List<String> counts = Pattern.compile("(?m)^ count *\n-+\n +(\\d+)$")
                .matcher(outcome.out())
                .results()
                .map(count -> count.group(1))
                .toList();
        // The changed branch, the reset one, the branch before the DELETE, the restore, its undoing, the copied rows.
        assertEquals(List.of("5001", "5000", "5000", "5000", "1", "5001"), counts, outcome.toString());
        assertTrue(outcome.out().contains("DELETE 5000 rows of public.sale"), outcome.toString());
        assertFalse(outcome.toString().contains("postgres://"), "a DSN is in the log");
    }

    /** The job runs with only a stored branch key: twice, and once more right after its branch was deleted. */
    @Test
    void theRecipeForCiWorksAndCanBeRepeated() throws Exception {
        for (String program : List.of("psql", "jq")) {
            assumeTrue(isInstalled(program), program + " is not installed");
        }
        List<String> blocks = recipes(HISTORY_GUIDE.resolveSibling("branches-in-ci.md"));
        assertEquals(7, blocks.size());
        String push = blocks.get(3);
        String close = blocks.get(4);
        String keep = """
                ./spg99 db branch web-shop/main pr-42 --if-not-exists
                ./spg99 psql web-shop/pr-42 -c 'SELECT email, phone FROM customer'
                ./spg99 db reset web-shop/pr-42 --yes
                """;
        String job = "(export SPG99_URL=%s SPG99_TOKEN=$CI_KEY PR=42\n%s)\n"
                .formatted(dev.get("api_url"), close + push + push + keep + close + push + close + close);

        Outcome outcome =
                pipe("set -eu -o pipefail\n" + blocks.get(0) + blocks.get(1) + blocks.get(5) + job + blocks.get(6));

        assertEquals(0, outcome.exitCode(), outcome.toString());
        assertEquals(
                4,
                outcome.out()
                        .lines()
                        .filter(line -> line.contains("1@example.invalid"))
                        .count(),
                outcome.toString());
        assertFalse(outcome.toString().contains("postgres://"), "a DSN is in the log");
    }

    @Test
    void theGuideToMaskedBranchesWorks() throws Exception {
        assumeTrue(isInstalled("psql"), "psql is not installed");

        Outcome outcome =
                pipe("set -eu\n" + String.join("", recipes(HISTORY_GUIDE.resolveSibling("masked-branches.md"))));

        assertEquals(0, outcome.exitCode(), outcome.toString());
        assertTrue(
                outcome.out().contains("patient1@example.com") && outcome.out().contains("(0 rows)"),
                outcome.toString());
        assertFalse(outcome.out().contains("private@"), outcome.toString());
    }

    private static List<String> recipes(Path page) throws IOException {
        return Pattern.compile("(?s)```sh\n(.*?)```")
                .matcher(Files.readString(page))
                .results()
                .map(block -> block.group(1))
                .toList();
    }

    private static boolean isInstalled(String program) throws Exception {
        return pipe("command -v " + program).exitCode() == 0;
    }
}
