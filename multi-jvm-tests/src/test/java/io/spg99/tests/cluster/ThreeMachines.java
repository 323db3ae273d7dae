package io.spg99.tests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.InstalledPackage;
import io.spg99.harness.Machines;
import io.spg99.harness.NodeLogs;
import io.spg99.harness.S3Server;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.client.HttpProbe;
import io.spg99.harness.client.PrintedDsn;
import io.spg99.harness.process.Program;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.faults.support.SmallDisk;
import io.spg99.tests.ledger.Ledger;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;

/**
 * The cluster of docs/operations/cluster.md: the machines db1, db2 and db3 have all roles, and MinIO runs on another.
 * Everything is typed into a {@link Terminal}, as an operator does it.
 */
final class ThreeMachines implements AutoCloseable {

    static final List<Integer> ALL = List.of(1, 2, 3);

    /** The tenant that the manual's commands create. It has the database {@code shop}. */
    static final String TENANT = "acme";

    /** The name of the platform's CA among those that clients {@linkplain #trust trust}. */
    static final String PLATFORM = "platform";

    /** These machines stay empty, unless a test adds the second Safekeeper group. */
    static final List<Integer> SECOND_GROUP = List.of(4, 5, 6);

    private static final int STORAGE = 7;
    private static final String START = "spg99 node --config node.conf";
    private static final Duration LOOK_AGAIN = Duration.ofMillis(200);
    private static final Duration CLIENTS_PAUSE = Duration.ofMillis(50);
    private static final Pattern SYSTEM_START = Pattern.compile("the system database starts after generation (\\d+)");

    /** How late a node's heartbeats may be. */
    enum FailureDetector {
        SHIPPED(""),
        PATIENT("pekko.cluster.failure-detector.acceptable-heartbeat-pause = 4s");

        private final String setting;

        FailureDetector(String setting) {
            this.setting = setting;
        }
    }

    private final Path directory;
    private final Optional<InstalledPackage> installed;
    private final Machines machines;

    /** What an empty machine is configured with. */
    private final FailureDetector detector;

    /** The machines whose node was last started with the patient failure detector. */
    private final Set<Integer> patient = new HashSet<>();

    private final Map<Integer, Process> nodes = new HashMap<>();
    private final Map<Integer, ApiClient> apis = new HashMap<>();
    private final Map<String, String> trusted = new HashMap<>();
    private Optional<S3Server> storage = Optional.empty();
    private boolean encrypted;
    private String key = "";
    private Optional<PrintedDsn> dsn = Optional.empty();

    private ThreeMachines(
            Path directory, Optional<InstalledPackage> installed, Machines machines, FailureDetector detector) {
        this.directory = directory;
        this.installed = installed;
        this.machines = machines;
        this.detector = detector;
    }

    /** Types the manual's commands, and returns when all nodes are ready. */
    static ThreeMachines setUp(FailureDetector detector) throws Exception {
        return setUp(detector, false);
    }

    static ThreeMachines setUp(FailureDetector detector, boolean encrypted) throws Exception {
        assumeTrue(Machines.allowed(), "needs root, for network namespaces");
        Optional<InstalledPackage> installed = InstalledPackage.find();
        assumeTrue(
                installed.isPresent() || System.getProperty("spg99.packages") == null,
                "no package was made: it needs GNU tar");
        ThreeMachines cluster =
                new ThreeMachines(DevProcess.temporaryDirectory(), installed, Machines.open(STORAGE), detector);
        cluster.encrypted = encrypted;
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
            prepare(machine);
        }
        // To show that the package is complete, one machine runs its jars. It starts more slowly.
        terminal(1).install(Optional.empty());
        terminal(2).install(Optional.empty());
        List<TypedCommand> commands = TypedCommand.below("cluster.md", "## Set up three machines");
        assertTrue(commands.size() > ALL.size() && commands.size() <= 10, "commands: " + commands.size());
        typeFromTheStart(commands);
        terminal(3).install(Optional.empty());
        trust(PLATFORM, data(2).resolve("pki/ca.crt"));
        key = new ObjectMapper()
                .readTree(data(1).resolve("dev.json").toFile())
                .path("api_key")
                .asText();
        dsn = Optional.of(PrintedDsn.parse(type(1, "spg99 dsn acme/shop -o json"), authority()));
    }

    private void prepare(int machine) throws IOException {
        Files.createDirectories(data(machine));
        Files.writeString(config(machine), configuration(machine));
        Files.setPosixFilePermissions(home(machine), PosixFilePermissions.fromString("rwx--x--x"));
        Files.setPosixFilePermissions(data(machine), PosixFilePermissions.fromString("rwx--x--x"));
        if (storage.isEmpty()) {
            Files.createSymbolicLink(
                    data(machine).resolve("objects"), Files.createDirectories(directory.resolve("objects")));
        }
    }

    /** Prepares the machines of the second group as its page in the manual says. */
    void prepareSecondGroup() throws IOException {
        for (int machine : SECOND_GROUP) {
            prepare(machine);
            Files.writeString(
                    config(machine), """
                    spg99.node.roles = [safekeeper]
                    spg99.safekeeper { group = 2, id = sk%d }
                    """.formatted(SECOND_GROUP.indexOf(machine) + 1), StandardOpenOption.APPEND);
            terminal(machine).install(Optional.empty());
        }
    }

    /** Gives the machine, whose node must not be running, an empty data directory and its first settings. */
    void replaceMachine(int machine) throws IOException {
        NodeLogs.keep(directory, name(machine), data(machine));
        FileTree.delete(data(machine));
        prepare(machine);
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
                        encrypted ? "spg99.object-storage.key-file = \"%s\"".formatted(bucketKeys(machine)) : "",
                        detector.setting);
    }

    /** Each node gets the shipped failure detector at its next start. */
    void configureShippedFailureDetector() throws IOException {
        for (int machine : ALL) {
            String settings = Files.readString(config(machine));
            Files.writeString(config(machine), settings.replace(FailureDetector.PATIENT.setting, ""));
        }
    }

    /** Restarts all nodes with the shipped failure detector, unless they already run with it. */
    void runWithShippedFailureDetector() throws IOException {
        if (patient.isEmpty()) {
            return;
        }
        configureShippedFailureDetector();
        killAll();
        for (int machine : ALL) {
            start(machine);
        }
        awaitHealth();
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

    Terminal terminal(int machine) {
        return new Terminal(machines.wrapper(machine), home(machine), data(machine), installed);
    }

    /** Runs a command, which must succeed, and returns its output. */
    String type(int machine, String command) throws IOException, InterruptedException {
        return terminal(machine).type(command, 0);
    }

    /** Types a command of the manual. It does not wait for a node, which stays in the foreground. */
    void type(TypedCommand command) throws IOException, InterruptedException {
        if (command.startsNode()) {
            start(command.machine(), command.line());
        } else {
            // Nobody is at a terminal to confirm.
            type(command.machine(), command.line() + (command.line().startsWith("spg99 recover ") ? " --yes" : ""));
            carryTokens(command.machine());
            if (command.line().matches("spg99 (bucket-key|recover) .*") && Files.exists(bucketKeys(1))) {
                carryBucketKeys();
            }
        }
    }

    /** Types a procedure that begins while no node runs, and waits for the messages that the manual promises. */
    void typeFromTheStart(List<TypedCommand> commands) throws IOException, InterruptedException {
        for (TypedCommand command : commands) {
            type(command);
            if (command.startsNode()) {
                int machine = command.machine();
                awaitWords(machine, machine == 1 ? "Waiting for two of the three Safekeepers" : "This node is ready");
            }
        }
        awaitWords(1, "This node is ready");
    }

    /** Copies each token to the machine that it is named after, as the reader does. */
    private void carryTokens(int from) throws IOException {
        for (int machine = 1; machine < STORAGE; machine++) {
            Path made = home(from).resolve(name(machine) + ".token");
            if (machine != from && Files.exists(made)) {
                Files.move(made, home(machine).resolve(made.getFileName()), StandardCopyOption.REPLACE_EXISTING);
            }
        }
    }

    Path bucketKeys(int machine) {
        return home(machine).resolve("bucket.keys");
    }

    private void carryBucketKeys() throws IOException {
        for (int machine : ALL.subList(1, ALL.size())) {
            Path draft = Files.copy(bucketKeys(1), home(machine).resolve("bucket.keys.new"));
            Files.move(draft, bucketKeys(machine), StandardCopyOption.ATOMIC_MOVE);
        }
    }

    /** Ends the bucket's server. Machines that are replaced afterwards share this directory as their object storage. */
    void replaceBucketBy(Path copy) throws IOException {
        storage.ifPresent(S3Server::close);
        storage = Optional.empty();
        FileTree.delete(directory.resolve("objects"));
        Files.move(copy, directory.resolve("objects"));
    }

    /** Waits until the machine's node has printed these words since its start. */
    void awaitWords(int machine, String words) {
        Awaitility.await(name(machine) + " says: " + words)
                .atMost(WaitLimits.HANG)
                .pollInterval(LOOK_AGAIN)
                .untilAsserted(() -> {
                    String said = terminal(machine).said("node.out");
                    assertTrue(said.contains(words), said);
                });
    }

    /** Starts the node, and does not wait for it. */
    void start(int machine) throws IOException {
        start(machine, START);
    }

    /** Starts the node with an empty file system over one of its directories. The file system ends with the node. */
    void startWithOwnDisk(int machine, Path directory) throws IOException {
        Files.createDirectories(directory);
        startAfter(machine, "mount -t tmpfs -o size=512m tmpfs " + directory);
    }

    /** Starts the node after commands whose mounts only the node sees. */
    void startAfter(int machine, String mounts) throws IOException {
        start(machine, "unshare --mount sh -c '%s && exec %s'".formatted(mounts, START));
    }

    Path seenByNode(int machine, Path directory) {
        return SmallDisk.seenBy(node(machine).pid(), directory);
    }

    private void start(int machine, String command) throws IOException {
        if (Files.readString(config(machine)).contains(FailureDetector.PATIENT.setting)) {
            patient.add(machine);
        } else {
            patient.remove(machine);
        }
        nodes.put(machine, terminal(machine).begin(command, "node.out"));
    }

    private Process node(int machine) {
        return Objects.requireNonNull(nodes.get(machine));
    }

    URI statusPort(int machine, String path) {
        return URI.create("http://" + address(machine) + ":8558" + path);
    }

    boolean isReady(int machine) {
        return HttpProbe.isOk(statusPort(machine, "/ready"));
    }

    void awaitReady(int machine) {
        Awaitility.await(name(machine) + " is ready")
                .atMost(WaitLimits.HANG)
                .pollDelay(Duration.ZERO)
                .pollInterval(LOOK_AGAIN)
                .until(() -> isReady(machine));
    }

    void awaitAllReady() {
        ALL.forEach(this::awaitReady);
    }

    void awaitHealth() {
        HealthyCluster.await(this::awaitAllReady, ALL.stream().map(this::api).toList(), ALL.size());
    }

    /** Sends SIGTERM to the node, and waits until it has ended by itself. */
    void stop(int machine) throws InterruptedException {
        Process node = node(machine);
        node.destroy();
        assertTrue(node.waitFor(WaitLimits.HANG_SECONDS, TimeUnit.SECONDS), name(machine) + " does not stop");
    }

    /** Ends all processes of the machine at once, as a loss of power does. */
    void kill(int machine) throws IOException {
        // Otherwise the node would see its launcher end, and begin an orderly stop.
        machines.freeze(machine);
        machines.kill(machine);
        Program.end(node(machine), WaitLimits.HANG);
    }

    void killAll() throws IOException {
        for (int machine : nodes.keySet()) {
            freeze(machine);
        }
        for (int machine : nodes.keySet()) {
            kill(machine);
        }
    }

    void freeze(int machine) throws IOException {
        machines.freeze(machine);
    }

    void thaw(int machine) throws IOException {
        machines.thaw(machine);
    }

    /** No packet reaches the machine, and no sender is told so. */
    void cut(int machine) throws IOException {
        machines.cut(machine);
    }

    void heal(int machine) throws IOException {
        machines.heal(machine);
    }

    /** No packet reaches the bucket's machine, and no sender is told so. */
    void cutBucket() throws IOException {
        machines.cut(STORAGE);
    }

    void healBucket() throws IOException {
        machines.heal(STORAGE);
    }

    /** Gives all clients a copy of a CA file, in place of the earlier one with this name. */
    void trust(String name, Path file) throws IOException {
        trusted.put(name, Files.readString(file));
        Path draft = Files.writeString(directory.resolve("ca.draft"), String.join("", trusted.values()));
        Files.move(draft, authority(), StandardCopyOption.ATOMIC_MOVE);
        apis.clear();
    }

    /** The API key of {@link #api(int)}, at first {@code bootstrap}. */
    String key() {
        return key;
    }

    void useKey(String secret) {
        key = secret;
        apis.clear();
    }

    String apiUrl(int machine) {
        return "https://" + address(machine) + ":8443";
    }

    /** The file with the CAs that clients trust. */
    Path authority() {
        return directory.resolve("ca.crt");
    }

    /** The machine's API, with a key for the whole account. */
    ApiClient api(int machine) {
        return apis.computeIfAbsent(machine, ignored -> api(machine, key));
    }

    ApiClient api(int machine, String otherKey) {
        return ApiClient.secured(apiUrl(machine), otherKey, authority());
    }

    /** The DSN of {@code acme/shop}. Its user and password are valid for all databases of the tenant. */
    PrintedDsn dsn() {
        return dsn.orElseThrow();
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

    /** Removes a database, so that later steps neither wake nor recover it. */
    void purge(String database) {
        ApiClient.Answer deleted =
                api(1).delete("/v2/tenants/" + TENANT + "/dbs/" + database + "?force=true&purge=true");
        assertEquals(2, deleted.status() / 100, deleted::toString);
    }

    Connection connect(String database, int gateway) throws SQLException {
        return DriverManager.getConnection(
                jdbcUrl(database, gateway),
                dsn().json().path("user").asText(),
                dsn().json().path("password").asText());
    }

    /** A ledger that has no tables yet and is not started. */
    Ledger ledger(String database, int... gateways) {
        return new Ledger(
                        jdbcUrl(database, gateways),
                        dsn().json().path("user").asText(),
                        dsn().json().path("password").asText())
                .thinking(CLIENTS_PAUSE);
    }

    /** Creates a database, and returns when the clients of a ledger commit to it. */
    Ledger startLedger(String database, int... gateways) throws SQLException, InterruptedException {
        createDatabase(database);
        Ledger ledger = ledger(database, gateways);
        ledger.createTable();
        ledger.start(2);
        ledger.awaitProgress(10);
        return ledger;
    }

    /** Stops and verifies a ledger, and stops its database. */
    void finish(Ledger ledger, String database) throws SQLException, InterruptedException {
        ledger.stop();
        ledger.verify();
        api(1).stop(TENANT, database);
    }

    /** The machine on which an awake database runs, according to the machine {@code asked}. */
    int writersMachine(int asked, String database) {
        // The API answers 503 for as long as the system database is starting on another machine.
        String worker = api(asked)
                .awaitDatabase(TENANT, database, WaitLimits.HANG, view -> view.hasNonNull("worker_id"))
                .path("worker_id")
                .asText();
        return Integer.parseInt(worker.substring("db".length()));
    }

    /** The API does not show the system database, but the node that started it last has the highest generation. */
    int systemDatabasesMachine() throws IOException {
        TreeMap<Integer, Integer> starts = new TreeMap<>();
        for (int machine : ALL) {
            SYSTEM_START
                    .matcher(NodeLogs.read(data(machine)))
                    .results()
                    .forEach(start -> starts.put(Integer.parseInt(start.group(1)), machine));
        }
        return starts.lastEntry().getValue();
    }

    @Override
    public void close() throws IOException {
        // An orderly stop would take seconds, and a frozen machine would not answer SIGTERM.
        killAll();
        storage.ifPresent(S3Server::close);
        machines.close();
        for (int machine = 1; machine < STORAGE; machine++) {
            NodeLogs.keep(directory, name(machine), data(machine));
        }
        FileTree.delete(directory);
    }
}
