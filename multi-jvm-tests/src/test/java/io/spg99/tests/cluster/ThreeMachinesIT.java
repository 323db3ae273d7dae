package io.spg99.tests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.storage.file.FileTree;
import io.spg99.testing.rules.Slow;
import io.spg99.tests.Limits;
import io.spg99.tests.ledger.Ledger;
import io.spg99.tests.process.ApiClient;
import io.spg99.tests.process.DevProcess;
import io.spg99.tests.process.InstalledPackage;
import io.spg99.tests.process.Machines;
import io.spg99.tests.process.PrintedDsn;
import io.spg99.tests.process.Program;
import io.spg99.tests.process.S3Server;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * What docs/operations/cluster.md tells its readers to type, typed on three machines with the package. Then all disks
 * are lost, and the commands of docs/operations/backup-and-restore.md bring the cluster back.
 */
@Slow
@Isolated
class ThreeMachinesIT {

    /** A command, and in the comment behind it where it is typed. */
    private static final Pattern COMMAND = Pattern.compile("(?m)^(spg99 .*?) +# db([123])\\b.*$");

    private static final int MACHINES = 3;
    private static final int STORAGE = MACHINES + 1;
    private static final Duration STOP_LIMIT = Duration.ofSeconds(30);

    private static final Duration MOST_LOST = Duration.ofSeconds(15);

    private final List<Process> running = new ArrayList<>();
    private Path directory;
    private InstalledPackage installed;
    private Machines machines;
    private Optional<S3Server> storage = Optional.empty();

    @BeforeEach
    void makeMachines() throws Exception {
        assumeTrue(Machines.allowed(), "needs root, for network namespaces");
        directory = DevProcess.temporaryDirectory();
        Optional<InstalledPackage> found = InstalledPackage.find();
        assumeTrue(found.isPresent(), "no package was made: it needs GNU tar");
        installed = found.orElseThrow();
        machines = Machines.open(STORAGE);
        storage = S3Server.start(machines, STORAGE, directory.resolve("s3"));
        for (int machine = 1; machine <= MACHINES; machine++) {
            makeDisk(machine);
            Files.writeString(home(machine).resolve("node.conf"), configuration(machine));
        }
    }

    private void makeDisk(int machine) throws IOException {
        Files.createDirectories(data(machine));
        Files.setPosixFilePermissions(home(machine), PosixFilePermissions.fromString("rwx--x--x"));
        Files.setPosixFilePermissions(data(machine), PosixFilePermissions.fromString("rwx--x--x"));
        if (storage.isEmpty()) {
            Files.createSymbolicLink(
                    data(machine).resolve("objects"), Files.createDirectories(directory.resolve("objects")));
        }
    }

    private Path home(int machine) {
        return directory.resolve("db" + machine);
    }

    private Path data(int machine) {
        return home(machine).resolve("data");
    }

    private String configuration(int machine) {
        return """
                spg99 {
                  node { roles = [control, compute, gateway, safekeeper, pageserver], name = db%d, data = "%s" }
                  address.advertise = "%s"
                  cluster.seeds = ["%s:17355", "%s:17355", "%s:17355"]
                  safekeeper.id = sk%d
                }
                pekko.cluster.failure-detector.acceptable-heartbeat-pause = 4s
                %s
                """.formatted(
                        machine,
                        data(machine),
                        machines.address(machine),
                        machines.address(1),
                        machines.address(2),
                        machines.address(3),
                        machine,
                        storage.map(S3Server::settings).orElse(""));
    }

    @AfterEach
    void endMachines() throws IOException {
        running.forEach(Process::destroy);
        running.forEach(process -> Program.end(process, STOP_LIMIT));
        storage.ifPresent(S3Server::close);
        if (machines != null) {
            machines.close();
        }
        if (directory != null) {
            FileTree.delete(directory);
        }
    }

    private Process begin(int machine, String command, String output) throws IOException {
        List<String> words = new ArrayList<>(machines.wrapper(machine));
        words.addAll(List.of("sh", "-c", "exec " + command));
        ProcessBuilder builder = new ProcessBuilder(words)
                .directory(home(machine).toFile())
                .redirectErrorStream(true)
                .redirectOutput(home(machine).resolve(output).toFile());
        installed.configure(builder.environment(), List.of("-Xmx400m", "-XX:TieredStopAtLevel=1"));
        builder.environment().merge("PATH", installed.home().toString(), (path, first) -> first + ":" + path);
        builder.environment().put("SPG99_PASSPHRASE", "correct horse battery staple");
        builder.environment().put("HOME", home(machine).toString());
        builder.environment().put("SPG99_NODE_DATA", data(machine).toString());
        return builder.start();
    }

    private String said(int machine, String output) throws IOException {
        return Files.readString(home(machine).resolve(output));
    }

    private void awaitNode(int machine, String words) {
        Awaitility.await("db" + machine + " says: " + words)
                .atMost(Limits.HANG)
                .pollInterval(Duration.ofMillis(200))
                .untilAsserted(() -> {
                    String said = said(machine, "node.out");
                    assertTrue(said.contains(words), said);
                });
    }

    private String type(int machine, String command) throws Exception {
        Process process = begin(machine, command, "command.out");
        assertTrue(process.waitFor(Limits.HANG_SECONDS, TimeUnit.SECONDS), command);
        String said = said(machine, "command.out");
        assertEquals(0, process.exitValue(), command + ": " + said);
        return said;
    }

    private static List<MatchResult> commands(String page) throws IOException {
        return COMMAND.matcher(Files.readString(Path.of("..", "docs", "operations", page)))
                .results()
                .toList();
    }

    private void typeAll(List<MatchResult> commands) throws Exception {
        for (MatchResult found : commands) {
            String command = found.group(1);
            int machine = Integer.parseInt(found.group(2));
            if (command.startsWith("spg99 node ")) {
                running.add(begin(machine, command, "node.out"));
                awaitNode(machine, machine == 1 ? "Waiting for two of the three Safekeepers" : "This node is ready");
            } else {
                // Nobody is at a terminal to confirm.
                type(machine, command.startsWith("spg99 recover ") ? command + " --yes" : command);
                carryTokens();
            }
        }
        awaitNode(1, "This node is ready");
    }

    @Test
    void whenTheManualsCommandsAreTyped_thenThreeMachinesServeADatabase_andSurviveTheLossOfAllDisks() throws Exception {
        List<MatchResult> commands = commands("cluster.md");
        assertTrue(commands.size() > MACHINES && commands.size() < 10, "commands: " + commands.size());
        typeAll(commands);
        // Clients keep their copy of the CA.
        Path authority = Files.copy(data(2).resolve("pki/ca.crt"), directory.resolve("ca.crt"));
        PrintedDsn dsn = PrintedDsn.parse(type(1, "spg99 dsn acme/shop -o json"), authority);
        for (int machine = 1; machine <= MACHINES; machine++) {
            assertEquals("42", dsn.query(machines.address(machine), "SELECT 42"));
        }
        recoverFromTheBucket(dsn);
        assumeTrue(storage.isPresent(), "minio is not installed, so the machines shared a directory");
    }

    private ApiClient api(String key) {
        return ApiClient.secured("https://" + machines.address(1) + ":8443", key, directory.resolve("ca.crt"));
    }

    private String jdbcUrl(String database) {
        return "jdbc:postgresql://%s:6432/%s?sslmode=verify-full&sslrootcert=%s"
                .formatted(machines.address(2), database, directory.resolve("ca.crt"));
    }

    private void recoverFromTheBucket(PrintedDsn dsn) throws Exception {
        ApiClient first = api(new ObjectMapper()
                .readTree(data(1).resolve("dev.json").toFile())
                .path("api_key")
                .asText());
        ApiClient api = api(first.post("/v2/keys", "{\"name\":\"deploy\"}")
                .body()
                .path("secret")
                .asText());
        List<MatchResult> commands = commands("backup-and-restore.md");
        try (Ledger ledger = new Ledger(
                        jdbcUrl("shop"),
                        dsn.json().path("user").asText(),
                        dsn.json().path("password").asText())
                .thinking(Duration.ofMillis(25))) {
            ledger.createTable();
            ledger.start(2);
            ledger.awaitProgress(20);
            long beforeBranch = ledger.mark();
            ApiClient.Answer branch =
                    first.post("/v2/tenants/acme/dbs", "{\"name\":\"preview\",\"from\":{\"database\":\"shop\"}}");
            assertEquals(201, branch.status(), branch::toString);
            first.awaitDatabase(
                    "acme",
                    "preview",
                    Limits.HANG,
                    view -> !view.path("state").asText().equals("creating"));
            long afterBranch = ledger.mark();
            Instant marked = Instant.now();
            typeAll(commands.subList(0, 1));
            // The loss is measured without asking the platform: all of the above is this old when the disks go.
            Awaitility.await().atMost(Limits.HANG).until(() -> Instant.now().isAfter(marked.plus(MOST_LOST)));
            ledger.awaitProgress(5);
            loseAllDisks();
            ledger.stop();

            typeAll(commands.subList(1, commands.size()));
            startOldSafekeeper();

            ledger.verify(jdbcUrl("shop"), afterBranch, Long.MAX_VALUE);
            ledger.verify(jdbcUrl("preview"), beforeBranch, afterBranch);
            assertEquals("1", dsn.query(machines.address(1), "INSERT INTO account VALUES (-1, 1) RETURNING balance"));
            assertEquals(200, api.get("/v2/tenants/acme").status());
            assertEquals(2, first.get("/v2/nodes").body().findValues("roles").size());
            assertTrue(first.safekeepers().contains("2 of 3"), first::safekeepers);
        }
    }

    /** The last machine is only switched off. */
    private void loseAllDisks() throws IOException {
        for (int machine = 1; machine <= MACHINES; machine++) {
            machines.kill(machine);
        }
        running.forEach(process -> Program.end(process, STOP_LIMIT));
        for (int machine = 1; machine < MACHINES; machine++) {
            FileTree.delete(data(machine));
            makeDisk(machine);
        }
    }

    /** With no other role, it does not read the bucket, and so cannot know of the recovery. */
    private void startOldSafekeeper() throws IOException {
        Files.writeString(
                home(MACHINES).resolve("node.conf"),
                configuration(MACHINES).replaceFirst("roles = \\[.*?]", "roles = [safekeeper]"));
        running.add(begin(MACHINES, "spg99 node --config node.conf", "node.out"));
        awaitNode(MACHINES, "Waiting for the cluster");
    }

    /** As the reader does who has made them on the first machine. */
    private void carryTokens() throws IOException {
        for (int machine = 2; machine <= MACHINES; machine++) {
            Path made = home(1).resolve("db" + machine + ".token");
            if (Files.exists(made)) {
                Files.copy(made, home(machine).resolve(made.getFileName()), StandardCopyOption.REPLACE_EXISTING);
            }
        }
    }
}
