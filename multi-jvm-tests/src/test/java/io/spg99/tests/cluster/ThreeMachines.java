package io.spg99.tests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.storage.file.FileTree;
import io.spg99.tests.Limits;
import io.spg99.tests.ledger.Ledger;
import io.spg99.tests.process.ApiClient;
import io.spg99.tests.process.DevProcess;
import io.spg99.tests.process.HttpProbe;
import io.spg99.tests.process.InstalledPackage;
import io.spg99.tests.process.Machines;
import io.spg99.tests.process.NodeLogs;
import io.spg99.tests.process.PrintedDsn;
import io.spg99.tests.process.Program;
import io.spg99.tests.process.S3Server;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;

/**
 * The cluster of docs/operations/cluster.md: the machines db1, db2 and db3 have all roles, and MinIO runs on a fourth.
 * Everything is typed into a shell, as an operator does it. The program is this build's package, or the checkout's
 * launcher if the tests run without Maven.
 */
final class ThreeMachines implements AutoCloseable {

    static final List<Integer> ALL = List.of(1, 2, 3);

    /** The tenant that the manual's commands create. It has the database {@code shop}. */
    static final String TENANT = "acme";

    private static final int STORAGE = 4;
    private static final String START = "spg99 node --config node.conf";
    private static final List<String> JAVA_OPTIONS = List.of("-Xmx400m", "-XX:TieredStopAtLevel=1");
    private static final Duration STOP_LIMIT = Duration.ofSeconds(30);
    private static final Duration LOOK_AGAIN = Duration.ofMillis(200);
    private static final Duration CLIENTS_PAUSE = Duration.ofMillis(25);

    private final Path directory;
    private final Optional<InstalledPackage> installed;
    private final Machines machines;
    private final String settings;
    private final Map<Integer, Process> nodes = new HashMap<>();
    private final Map<Integer, ApiClient> apis = new HashMap<>();
    private Optional<S3Server> storage = Optional.empty();
    private String key;
    private PrintedDsn dsn;

    private ThreeMachines(Path directory, Optional<InstalledPackage> installed, Machines machines, String settings) {
        this.directory = directory;
        this.installed = installed;
        this.machines = machines;
        this.settings = settings;
    }

    /**
     * Types the manual's commands, and returns when all nodes are ready.
     *
     * @param settings lines of HOCON for every node
     */
    static ThreeMachines setUp(String settings) throws Exception {
        assumeTrue(Machines.allowed(), "needs root, for network namespaces");
        Optional<InstalledPackage> installed = InstalledPackage.find();
        assumeTrue(
                installed.isPresent() || System.getProperty("spg99.packages") == null,
                "no package was made: it needs GNU tar");
        ThreeMachines cluster =
                new ThreeMachines(DevProcess.temporaryDirectory(), installed, Machines.open(STORAGE), settings);
        try {
            cluster.followTheManual();
            return cluster;
        } catch (Exception | AssertionError e) {
            cluster.close();
            throw e;
        }
    }

    private void followTheManual() throws Exception {
        storage = S3Server.start(machines, STORAGE, directory.resolve("s3"));
        for (int machine : ALL) {
            makeDisk(machine);
            Files.writeString(config(machine), configuration(machine));
        }
        List<TypedCommand> commands = TypedCommand.below("cluster.md", "## Set up three machines");
        assertTrue(commands.size() > ALL.size() && commands.size() < 10, "commands: " + commands.size());
        typeFromTheStart(commands);
        // Clients keep their copy of the CA.
        Files.copy(data(2).resolve("pki/ca.crt"), authority());
        key = new ObjectMapper()
                .readTree(data(1).resolve("dev.json").toFile())
                .path("api_key")
                .asText();
        dsn = PrintedDsn.parse(type(1, "spg99 dsn acme/shop -o json"), authority());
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

    /** The machine's node must not be running. */
    void loseDisk(int machine) throws IOException {
        NodeLogs.keep(directory, name(machine), data(machine));
        FileTree.delete(data(machine));
        makeDisk(machine);
    }

    private String configuration(int machine) {
        return """
                spg99 {
                  node { roles = [control, compute, gateway, safekeeper, pageserver], name = %s, data = "%s" }
                  address.advertise = "%s"
                  cluster.seeds = ["%s:17355", "%s:17355", "%s:17355"]
                  safekeeper.id = sk%d
                }
                %s
                %s
                """.formatted(
                        name(machine),
                        data(machine),
                        address(machine),
                        address(1),
                        address(2),
                        address(3),
                        machine,
                        storage.map(S3Server::settings).orElse(""),
                        settings);
    }

    static String name(int machine) {
        return "db" + machine;
    }

    String address(int machine) {
        return machines.address(machine);
    }

    /** The directory in which commands are typed. */
    Path home(int machine) {
        return directory.resolve(name(machine));
    }

    Path config(int machine) {
        return home(machine).resolve("node.conf");
    }

    Path data(int machine) {
        return home(machine).resolve("data");
    }

    /** False if MinIO is not installed, and the machines share a directory. */
    boolean hasBucket() {
        return storage.isPresent();
    }

    private Process begin(int machine, String command, String output) throws IOException {
        List<String> words = new ArrayList<>(machines.wrapper(machine));
        words.addAll(List.of("sh", "-c", "exec " + command));
        ProcessBuilder builder = new ProcessBuilder(words)
                .directory(home(machine).toFile())
                .redirectErrorStream(true)
                .redirectOutput(home(machine).resolve(output).toFile());
        Map<String, String> environment = builder.environment();
        installed.ifPresentOrElse(found -> found.configure(environment, JAVA_OPTIONS), () -> {
            environment.put("JAVA_HOME", System.getProperty("java.home"));
            environment.put("SPG99_JAVA_OPTS", String.join(" ", JAVA_OPTIONS));
        });
        Path launcher =
                installed.map(InstalledPackage::home).orElse(Path.of("..").toAbsolutePath());
        environment.merge("PATH", launcher.toString(), (path, first) -> first + ":" + path);
        environment.put("SPG99_PASSPHRASE", "correct horse battery staple");
        environment.put("HOME", home(machine).toString());
        environment.put("SPG99_NODE_DATA", data(machine).toString());
        return builder.start();
    }

    private String said(int machine, String output) throws IOException {
        return Files.readString(home(machine).resolve(output));
    }

    /** Runs a command, which must succeed, and returns its output. */
    String type(int machine, String command) throws IOException, InterruptedException {
        Process process = begin(machine, command, "command.out");
        boolean ended = process.waitFor(Limits.HANG_SECONDS, TimeUnit.SECONDS);
        process.destroyForcibly();
        String said = said(machine, "command.out");
        assertTrue(ended, command + " does not end: " + said);
        assertEquals(0, process.exitValue(), command + ": " + said);
        return said;
    }

    /** Types a procedure that begins while no node runs, and waits for the messages that the manual promises. */
    void typeFromTheStart(List<TypedCommand> commands) throws IOException, InterruptedException {
        for (TypedCommand command : commands) {
            int machine = command.machine();
            if (command.startsNode()) {
                nodes.put(machine, begin(machine, command.line(), "node.out"));
                awaitWords(machine, machine == 1 ? "Waiting for two of the three Safekeepers" : "This node is ready");
            } else {
                // Nobody is at a terminal to confirm.
                type(machine, command.line() + (command.line().startsWith("spg99 recover ") ? " --yes" : ""));
                carryTokens(machine);
            }
        }
        awaitWords(1, "This node is ready");
    }

    /** Copies each token to the machine that it is named after, as the reader does. */
    private void carryTokens(int from) throws IOException {
        for (int machine : ALL) {
            Path made = home(from).resolve(name(machine) + ".token");
            if (machine != from && Files.exists(made)) {
                Files.move(made, home(machine).resolve(made.getFileName()), StandardCopyOption.REPLACE_EXISTING);
            }
        }
    }

    /** Waits until the machine's node has printed these words since its start. */
    void awaitWords(int machine, String words) {
        Awaitility.await(name(machine) + " says: " + words)
                .atMost(Limits.HANG)
                .pollInterval(LOOK_AGAIN)
                .untilAsserted(() -> {
                    String said = said(machine, "node.out");
                    assertTrue(said.contains(words), said);
                });
    }

    /** Starts the node, and does not wait for it. */
    void start(int machine) throws IOException {
        nodes.put(machine, begin(machine, START, "node.out"));
    }

    URI statusPort(int machine, String path) {
        return URI.create("http://" + address(machine) + ":8558" + path);
    }

    boolean isReady(int machine) {
        return HttpProbe.isOk(statusPort(machine, "/ready"));
    }

    void awaitReady(int machine) {
        Awaitility.await(name(machine) + " is ready")
                .atMost(Limits.HANG)
                .pollDelay(Duration.ZERO)
                .pollInterval(LOOK_AGAIN)
                .until(() -> isReady(machine));
    }

    void awaitAllReady() {
        ALL.forEach(this::awaitReady);
    }

    /** Sends SIGTERM to the node, and waits until it has ended by itself. */
    void stop(int machine) throws InterruptedException {
        Process node = nodes.get(machine);
        node.destroy();
        assertTrue(node.waitFor(Limits.HANG_SECONDS, TimeUnit.SECONDS), name(machine) + " does not stop");
    }

    /** Ends all processes of the machine at once, as a loss of power does. */
    void kill(int machine) throws IOException {
        machines.kill(machine);
        Program.end(nodes.get(machine), STOP_LIMIT);
    }

    void freeze(int machine) throws IOException {
        machines.freeze(machine);
    }

    void thaw(int machine) throws IOException {
        machines.thaw(machine);
    }

    /** The clients' copy of the CA's certificate. */
    Path authority() {
        return directory.resolve("ca.crt");
    }

    /** The machine's API, with a key for the whole account. */
    ApiClient api(int machine) {
        return apis.computeIfAbsent(machine, ignored -> api(machine, key));
    }

    ApiClient api(int machine, String otherKey) {
        return ApiClient.secured("https://" + address(machine) + ":8443", otherKey, authority());
    }

    /** The DSN of {@code acme/shop}. Its user and password are valid for all databases of the tenant. */
    PrintedDsn dsn() {
        return dsn;
    }

    /** @param gateways machines, in the order in which a client tries them */
    String jdbcUrl(String database, int... gateways) {
        String hosts = IntStream.of(gateways)
                .mapToObj(machine -> address(machine) + ":6432")
                .collect(Collectors.joining(","));
        return "jdbc:postgresql://%s/%s?hostRecheckSeconds=0&sslmode=verify-full&sslrootcert=%s"
                .formatted(hosts, database, authority());
    }

    void createDatabase(String database) {
        ApiClient.Answer made = api(1).post("/v2/tenants/" + TENANT + "/dbs", "{\"name\":\"" + database + "\"}");
        assertEquals(201, made.status(), made::toString);
    }

    /** A ledger that has no tables yet and is not started. */
    Ledger ledger(String database, int... gateways) {
        return new Ledger(
                        jdbcUrl(database, gateways),
                        dsn.json().path("user").asText(),
                        dsn.json().path("password").asText())
                .thinking(CLIENTS_PAUSE);
    }

    /** The machine on which an awake database runs, according to the machine {@code asked}. */
    int writersMachine(int asked, String database) {
        String worker = api(asked).database(TENANT, database).path("worker_id").asText();
        return Integer.parseInt(worker.substring("db".length()));
    }

    @Override
    public void close() throws IOException {
        // An orderly stop would take seconds, and a frozen machine would not answer SIGTERM.
        for (int machine : nodes.keySet()) {
            kill(machine);
        }
        storage.ifPresent(S3Server::close);
        machines.close();
        for (int machine : ALL) {
            NodeLogs.keep(directory, name(machine), data(machine));
        }
        FileTree.delete(directory);
    }
}
