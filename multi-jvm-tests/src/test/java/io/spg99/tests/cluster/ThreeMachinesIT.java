package io.spg99.tests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.storage.file.FileTree;
import io.spg99.testing.rules.Slow;
import io.spg99.tests.Limits;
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

/** What docs/operations/cluster.md tells its readers to type, typed on three machines with the package. */
@Slow
@Isolated
class ThreeMachinesIT {

    /** A command, and in the comment behind it where it is typed. */
    private static final Pattern COMMAND = Pattern.compile("(?m)^(spg99 .*?) +# db([123])\\b.*$");

    private static final int MACHINES = 3;
    private static final int STORAGE = MACHINES + 1;
    private static final Duration STOP_LIMIT = Duration.ofSeconds(30);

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
            Files.createDirectories(data(machine));
            Files.setPosixFilePermissions(home(machine), PosixFilePermissions.fromString("rwx--x--x"));
            Files.setPosixFilePermissions(data(machine), PosixFilePermissions.fromString("rwx--x--x"));
            if (storage.isEmpty()) {
                Files.createSymbolicLink(
                        data(machine).resolve("objects"), Files.createDirectories(directory.resolve("objects")));
            }
            Files.writeString(home(machine).resolve("node.conf"), configuration(machine));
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

    @Test
    void whenTheManualsCommandsAreTyped_thenThreeMachinesServeADatabase() throws Exception {
        List<MatchResult> commands = COMMAND.matcher(
                        Files.readString(Path.of("..", "docs", "operations", "cluster.md")))
                .results()
                .toList();
        assertTrue(commands.size() > MACHINES && commands.size() < 10, "commands: " + commands.size());
        for (MatchResult found : commands) {
            String command = found.group(1);
            int machine = Integer.parseInt(found.group(2));
            if (command.startsWith("spg99 node ")) {
                running.add(begin(machine, command, "node.out"));
                awaitNode(machine, machine == 1 ? "Waiting for two of the three Safekeepers" : "This node is ready");
            } else {
                type(machine, command);
                carryTokens();
            }
        }
        awaitNode(1, "This node is ready");
        PrintedDsn dsn = PrintedDsn.parse(type(1, "spg99 dsn acme/shop -o json"), data(2).resolve("pki/ca.crt"));
        for (int machine = 1; machine <= MACHINES; machine++) {
            assertEquals("42", dsn.query(machines.address(machine), "SELECT 42"));
        }
        assumeTrue(storage.isPresent(), "minio is not installed, so the machines shared a directory");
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
