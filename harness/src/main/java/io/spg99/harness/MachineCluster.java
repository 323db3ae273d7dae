package io.spg99.harness;

import io.spg99.base.file.FileTree;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.harness.client.ApiClient;
import io.spg99.operations.pki.PlatformPki;
import io.spg99.server.machine.MachineJoin;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/**
 * A platform of eight machines: {@link #CONTROLS three} with control and compute, three with a Safekeeper and a
 * Pageserver, and two Gateways. The first makes the platform, the others join with tokens. Their object storage is a
 * MinIO server on a ninth one, or a directory where that program is not installed. Spare machines are idle until they
 * {@linkplain #replace replace} one.
 */
public final class MachineCluster implements AutoCloseable {

    public static final int CONTROLS = 3;

    /** The machines that begin with a Safekeeper and a Pageserver. */
    public static final List<Integer> STORAGE_NODES = List.of(4, 5, 6);

    /** The number of the first of the two Gateway machines. */
    public static final int GATEWAY = 7;

    public static final int ALL = 8;

    /**
     * Settings for nodes that share the processors of one machine. No node is removed for being late. Heartbeats are
     * rarer too, because they would take a third of a processor at the usual interval.
     */
    public static final String PATIENT = """
            pekko.cluster.failure-detector {
              heartbeat-interval = 1s
              acceptable-heartbeat-pause = 6s
            }
            """;

    private static final int STORAGE = ALL + 1;

    /** This long after a machine has joined, its certificates are due for renewal. */
    private static final Duration LONG_AGO = Duration.ofDays(700);

    private static final String OWN_DISK =
            "mount -t tmpfs -o \"size=$2,mode=711\" tmpfs \"$1\" && shift 2 && exec \"$@\"";

    private static final Duration START_LIMIT = Duration.ofMinutes(4);
    private static final Duration LOOK_AGAIN = Duration.ofMillis(250);

    private final Path root;
    private final String settings;
    private final int disk;
    private final List<String> jvmOptions;
    private final Machines machines;
    private final SortedMap<Integer, ClusterNodeProcess> nodes = new TreeMap<>();
    private Optional<S3Server> storage = Optional.empty();

    /** The last machine that was ever in use. */
    private int last = STORAGE;

    private MachineCluster(Path root, String settings, int disk, List<String> jvmOptions, Machines machines) {
        this.root = root;
        this.settings = settings;
        this.disk = disk;
        this.jvmOptions = jvmOptions;
        this.machines = machines;
    }

    /**
     * Starts all nodes and returns when they are ready. It requires {@link Machines#allowed}.
     *
     * @param root a directory of its own, which {@link #close} deletes
     * @param settings lines of HOCON for every node
     */
    public static MachineCluster start(Path root, String settings) throws IOException {
        return start(root, settings, 0);
    }

    /**
     * @param disk the megabytes of a disk in memory for the PostgreSQL servers of each control node; 0 to use the real
     *     disk
     */
    public static MachineCluster start(Path root, String settings, int disk) throws IOException {
        return start(root, settings, disk, ClusterNodeProcess.FOR_LITTLE_DATA);
    }

    /** These nodes have the usual heap and both compilers, so they start more slowly. */
    public static MachineCluster startForMuchData(Path root, String settings) throws IOException {
        return start(root, settings, 0, ClusterNodeProcess.FOR_MUCH_DATA);
    }

    private static MachineCluster start(Path root, String settings, int disk, List<String> jvmOptions)
            throws IOException {
        MachineCluster cluster =
                new MachineCluster(root, settings, disk, jvmOptions, Machines.open(STORAGE + CONTROLS));
        try {
            cluster.storage = S3Server.start(cluster.machines, STORAGE, root.resolve("s3"));
            cluster.install(1, 1);
            cluster.startNode(1);
            cluster.await("the platform's authority", () -> cluster.hasAuthority() ? List.of() : List.of(1));
            for (int machine = 2; machine <= ALL; machine++) {
                cluster.install(machine, machine);
                cluster.join(machine);
                cluster.startNode(machine);
            }
            cluster.awaitAllReady();
            return cluster;
        } catch (IOException | RuntimeException e) {
            cluster.close();
            throw e;
        }
    }

    /** Removes the network of a cluster that this process could not close, because a signal ends it. */
    public static void removeNetwork() {
        Machines.remove(STORAGE + CONTROLS);
    }

    /** @param place which of the eight machines this one is, or replaces */
    private void install(int machine, int place) throws IOException {
        Path data = Files.createDirectories(data(machine));
        // PostgreSQL's user must be able to pass through this directory.
        Files.setPosixFilePermissions(data, PosixFilePermissions.fromString("rwx--x--x"));
        if (storage.isEmpty()) {
            Files.createSymbolicLink(data.resolve("objects"), Files.createDirectories(root.resolve("objects")));
        }
        Files.writeString(config(machine), configuration(machine, place));
    }

    private boolean hasAuthority() {
        try {
            // The node may still report that it waits for the others, but it already creates tokens.
            return Files.exists(authority()) && api(1).get("/v2/health").status() > 0;
        } catch (UncheckedIOException e) {
            return false;
        }
    }

    /**
     * Joins a machine as {@code spg99 join} does, but without a JVM for each. This JVM reaches all machines over their
     * bridge.
     */
    private void join(int machine) throws IOException {
        String token =
                api(1).post("/v2/nodes/tokens", "{}").body().path("token").asText();
        MachineJoin.run(config(machine), token, said -> {});
    }

    public Path data(int machine) {
        return root.resolve("machine" + machine);
    }

    private Path config(int machine) {
        return root.resolve("machine" + machine + ".conf");
    }

    private String configuration(int machine, int place) {
        String roles = switch (place) {
            case 1, 2, 3 -> "[control, compute]";
            case 4, 5, 6 -> "[safekeeper, pageserver]";
            default -> "[gateway]";
        };
        return """
                spg99 {
                  node { roles = %s, name = m%d, data = "%s" }
                  address.advertise = "%s"
                  cluster.seeds = ["%s:17355", "%s:17355", "%s:17355"]
                  safekeeper.id = sk%d
                }
                %s%s
                """.formatted(
                        roles,
                        machine,
                        data(machine),
                        machines.address(machine),
                        machines.address(1),
                        machines.address(2),
                        machines.address(3),
                        place - CONTROLS,
                        storage.map(S3Server::settings).orElse(""),
                        settings);
    }

    /**
     * Loses a machine for good, and replaces it with an empty one that has another address.
     *
     * @return the new machine, whose node may not be ready
     */
    public int replace(int machine) throws IOException {
        machines.kill(machine);
        leaveOut(machine).close();
        last++;
        install(last, machine);
        join(last);
        startNode(last);
        return last;
    }

    /** Gives a machine, while its node does not run, the certificate that it would have if it had joined long ago. */
    public void age(int machine) throws IOException {
        age(data(1), data(machine));
    }

    /** Does the same for any two data directories, of which the first has the CA's key. */
    public static void age(Path withAuthority, Path data) throws IOException {
        Path old = Files.createDirectories(data.resolveSibling("old"));
        for (String file : List.of("ca.crt", "ca.key")) {
            Files.copy(
                    withAuthority.resolve("pki").resolve(file), old.resolve(file), StandardCopyOption.REPLACE_EXISTING);
        }
        TlsIdentity made = PlatformPki.open(old, Clock.offset(Clock.systemUTC(), LONG_AGO.negated()))
                .internal(TlsIdentity.MEMBER);
        for (Path file : List.of(made.key(), made.keyDer(), made.certificate())) {
            Files.copy(file, data.resolve("pki").resolve(file.getFileName()), StandardCopyOption.REPLACE_EXISTING);
        }
    }

    private void startNode(int machine) throws IOException {
        List<String> wrapper = new ArrayList<>(machines.wrapper(machine));
        if (disk > 0 && machine <= CONTROLS) {
            Path postgres = Files.createDirectories(postgresDirectory(machine));
            wrapper.addAll(List.of("unshare", "--mount", "sh", "-c", OWN_DISK, "sh", postgres.toString(), disk + "m"));
        }
        nodes.put(
                machine,
                ClusterNodeProcess.start(
                        wrapper, jvmOptions, config(machine), machines.address(machine), Optional.empty()));
    }

    /** Returns a control node's directory for PostgreSQL, as its own processes see it. */
    public Path postgresDirectory(int machine) {
        return data(machine).resolve("postgres");
    }

    /** Waits until all nodes are ready, and fails after some minutes. */
    public void awaitAllReady() {
        await("nodes that are ready", this::notReady);
    }

    /** @param missing the machines that are not there yet */
    private void await(String what, Supplier<List<Integer>> missing) {
        long end = System.nanoTime() + START_LIMIT.toNanos();
        List<Integer> left = missing.get();
        while (!left.isEmpty()) {
            if (System.nanoTime() > end) {
                throw new IllegalStateException("not there: " + what + " machines=" + left + " limit=" + START_LIMIT);
            }
            LockSupport.parkNanos(LOOK_AGAIN.toNanos());
            left = missing.get();
        }
    }

    private List<Integer> notReady() {
        return nodes.entrySet().stream()
                .filter(node -> !node.getValue().isReady())
                .map(Map.Entry::getKey)
                .toList();
    }

    /** @param machine its number, from 1 */
    public ClusterNodeProcess node(int machine) {
        return Objects.requireNonNull(nodes.get(machine));
    }

    /** Returns all nodes that are expected to run. */
    public List<ClusterNodeProcess> nodes() {
        return List.copyOf(nodes.values());
    }

    /**
     * Stops expecting a node to be ready until it is {@link #bringBack brought back}. The caller decides whether it
     * runs.
     */
    public ClusterNodeProcess leaveOut(int machine) {
        return Objects.requireNonNull(nodes.remove(machine));
    }

    public void bringBack(int machine, ClusterNodeProcess node) {
        nodes.put(machine, node);
    }

    /** The directory in which MinIO keeps the bucket. */
    public Path bucket() {
        return root.resolve("s3").resolve(S3Server.BUCKET);
    }

    public Machines machines() {
        return machines;
    }

    /** Returns a client of a control node's API. */
    public ApiClient api(int machine) {
        return ApiClient.secured("https://" + machines.address(machine) + ":8443", key(data(1)), authority());
    }

    /** Returns the API key that the first node has made in its data directory. */
    static String key(Path data) {
        try {
            byte[] secret = Base64.getDecoder()
                    .decode(Files.readString(data.resolve("secrets").resolve("api.key"))
                            .strip());
            return "spg99_" + Base64.getUrlEncoder().withoutPadding().encodeToString(secret);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the file of a machine's member certificate. */
    public Path memberCertificate(int machine) {
        return data(machine).resolve("pki").resolve(TlsIdentity.MEMBER + ".crt");
    }

    /** Returns the file of the platform's CA certificate. */
    public Path authority() {
        return data(1).resolve("pki").resolve("ca.crt");
    }

    /** @param gateway the Gateways' machines, in the order in which a client tries them */
    public String jdbcUrl(String database, int... gateway) {
        StringBuilder hosts = new StringBuilder();
        for (int machine : gateway) {
            hosts.append(hosts.isEmpty() ? "" : ",")
                    .append(machines.address(machine))
                    .append(":6432");
        }
        // As docs/operations/upgrades.md says: a Gateway may be back, and the next one gone, before PgJDBC would try it
        // again.
        return "jdbc:postgresql://%s/%s?hostRecheckSeconds=0&sslmode=verify-full&sslrootcert=%s"
                .formatted(hosts, database, authority());
    }

    /**
     * Returns the machine of a database's writer.
     *
     * @param asked a running control node
     */
    public int writersMachine(int asked, String tenant, String database) {
        // The API answers 503 for as long as the system database is starting on another machine.
        String worker = api(asked)
                .awaitDatabase(tenant, database, START_LIMIT, view -> view.hasNonNull("worker_id"))
                .path("worker_id")
                .asText();
        return Integer.parseInt(worker.substring(1));
    }

    @Override
    public void close() throws IOException {
        nodes.values().forEach(ClusterNodeProcess::close);
        storage.ifPresent(S3Server::close);
        machines.close();
        for (int machine = 1; machine <= last; machine++) {
            NodeLogs.keep(root, "m" + machine, data(machine));
        }
        FileTree.delete(root);
    }
}
