package io.spg99.harness;

import io.spg99.base.file.FileTree;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.client.Metrics;
import io.spg99.server.machine.MachineJoin;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;

/** Three nodes with all roles, as in the manual. Each has a loopback address of its own, so it needs no root. */
public final class LoopbackCluster implements AutoCloseable {

    public static final int NODES = 3;

    private static final Duration START_LIMIT = Duration.ofMinutes(5);
    private static final Duration LOOK_AGAIN = Duration.ofMillis(250);
    private static final AtomicInteger CLUSTERS = new AtomicInteger();

    /** The nodes listen on the default ports, so no two clusters on a machine may have the same addresses. */
    private final String subnet =
            "127.%d.%d.".formatted(ProcessHandle.current().pid() % 250 + 1, CLUSTERS.incrementAndGet() % 250);

    private final Path root;
    private final boolean sharesDirectory;
    private final List<ClusterNodeProcess> nodes = new ArrayList<>();

    private LoopbackCluster(Path root, boolean sharesDirectory) {
        this.root = root;
        this.sharesDirectory = sharesDirectory;
    }

    /**
     * Returns when all nodes are ready.
     *
     * @param settings   lines of HOCON for every node, which name its bucket
     * @param otherBuild a class path, or empty for this JVM's
     */
    public static LoopbackCluster start(Path root, String settings, Optional<String> otherBuild) throws IOException {
        return start(new LoopbackCluster(root, false), NODES, node -> settings, otherBuild);
    }

    /**
     * Starts nodes whose object storage is the directory {@code objects} of the first one, with lines of HOCON for
     * every node. Nodes after the third must not be Safekeepers.
     *
     * @param roles of each node, separated by commas
     */
    public static LoopbackCluster startOnDirectory(Path root, List<String> roles, String settings) throws IOException {
        return startEachOnDirectory(
                root,
                roles.stream()
                        .map(own -> "spg99.node.roles = [%s]\n".formatted(own) + settings)
                        .toList());
    }

    /** Does the same with a text of HOCON for each node, which overrides its roles and its ID. */
    public static LoopbackCluster startEachOnDirectory(Path root, List<String> settings) throws IOException {
        return start(
                new LoopbackCluster(root, true), settings.size(), node -> settings.get(node - 1), Optional.empty());
    }

    /** Starts one node for each of these texts of HOCON, which name its bucket and override its roles and its ID. */
    public static LoopbackCluster startEach(Path root, List<String> settings) throws IOException {
        return start(
                new LoopbackCluster(root, false), settings.size(), node -> settings.get(node - 1), Optional.empty());
    }

    private static LoopbackCluster start(
            LoopbackCluster cluster, int count, IntFunction<String> settings, Optional<String> otherBuild)
            throws IOException {
        try {
            for (int node = 1; node <= count; node++) {
                cluster.add(node, settings.apply(node), otherBuild);
            }
            cluster.awaitReady();
            return cluster;
        } catch (IOException | RuntimeException e) {
            cluster.close();
            throw e;
        }
    }

    /** The caller adds the nodes, with settings that name their bucket. */
    public static LoopbackCluster withoutNodes(Path root) {
        return new LoopbackCluster(root, false);
    }

    public void awaitReady() {
        await("the nodes", () -> nodes.stream().allMatch(ClusterNodeProcess::isReady));
    }

    /** Starts the next node, and does not wait until it is ready. */
    public void add(int node, String settings, Optional<String> otherBuild) throws IOException {
        // PostgreSQL's user must be able to pass through these directories.
        for (Path directory : List.of(root, data(node))) {
            Files.setPosixFilePermissions(
                    Files.createDirectories(directory), PosixFilePermissions.fromString("rwx--x--x"));
        }
        Path config = Files.writeString(root.resolve("db" + node + ".conf"), configuration(node) + settings);
        if (node > 1) {
            await("the first node's API", this::hasApi);
            String token =
                    api().post("/v2/nodes/tokens", "{}").body().path("token").asText();
            MachineJoin.run(config, token, said -> {});
            if (sharesDirectory) {
                FileTree.delete(data(node).resolve("objects"));
                Files.createSymbolicLink(data(node).resolve("objects"), data(1).resolve("objects"));
            }
        }
        nodes.add(ClusterNodeProcess.start(
                List.of(), ClusterNodeProcess.FOR_LITTLE_DATA, config, address(node), otherBuild));
    }

    /** The nodes share one machine, so the settings keep a late node from being removed. They change no interval. */
    private String configuration(int node) {
        return """
                spg99 {
                  node { roles = [control, compute, gateway, safekeeper, pageserver], name = db%d, data = "%s" }
                  address.advertise = "%s"
                  cluster.seeds = ["%s:17355", "%s:17355", "%s:17355"]
                  safekeeper.id = sk%d
                }
                pekko.cluster.failure-detector.acceptable-heartbeat-pause = 30s
                """.formatted(
                        node, data(node), address(node), address(1), address(2), address(3), Math.min(node, NODES));
    }

    private boolean hasApi() {
        try {
            return Files.exists(authority()) && api().get("/v2/health").status() > 0;
        } catch (UncheckedIOException e) {
            return false;
        }
    }

    private static void await(String what, BooleanSupplier ready) {
        long end = System.nanoTime() + START_LIMIT.toNanos();
        while (!ready.getAsBoolean()) {
            if (System.nanoTime() > end) {
                throw new IllegalStateException("not ready in time: " + what + " limit=" + START_LIMIT);
            }
            LockSupport.parkNanos(LOOK_AGAIN.toNanos());
        }
    }

    /** @param node its number, from 1 */
    public String address(int node) {
        return subnet + node;
    }

    public ClusterNodeProcess node(int node) {
        return nodes.get(node - 1);
    }

    /** Stops a node cleanly. */
    public void stop(int node) {
        nodes.get(node - 1).stop();
    }

    public Path data(int node) {
        return root.resolve("db" + node);
    }

    private Path authority() {
        return data(1).resolve("pki").resolve("ca.crt");
    }

    /** Returns a client of the first node's API. */
    public ApiClient api() {
        return ApiClient.secured("https://" + address(1) + ":8443", MachineCluster.key(data(1)), authority());
    }

    public Metrics metrics(int node) throws IOException {
        return nodes.get(node - 1).metrics();
    }

    public List<Long> nodePids() {
        return nodes.stream().map(ClusterNodeProcess::pid).toList();
    }

    /** The processes of all PostgreSQL servers, including the spare ones. */
    public List<Long> serverPids() {
        List<Long> pids = new ArrayList<>();
        for (int node = 1; node <= nodes.size(); node++) {
            pids.addAll(PostgresProcesses.workingBelow(data(node)));
        }
        return pids;
    }

    @Override
    public void close() {
        nodes.forEach(ClusterNodeProcess::close);
    }
}
