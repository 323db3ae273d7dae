package io.spg99.tests.faults.wakes;

import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.GenerationNodeProcess;
import io.spg99.harness.NodeLogs;
import io.spg99.harness.PostgresProcesses;
import io.spg99.harness.process.ReservedPorts;
import io.spg99.testrules.Waits;
import io.spg99.tests.faults.support.SmallDisk;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A {@code dev} whose servers have a small disk, and a second node with more memory. A database wakes on the second node
 * if it has the size {@link #SIZE_OF_OTHER_NODE}, because the first is smaller than that.
 */
final class TwoComputeNodes implements AutoCloseable {

    static final String SIZE_OF_OTHER_NODE = "L4";

    /** No step ends a node. Old snapshots are collected soon. */
    private static final String SETTINGS = """
            pekko.cluster.failure-detector { heartbeat-interval = 2s, acceptable-heartbeat-pause = 1m }
            spg99.pageserver.retention = 3s
            """;

    private static final String MOUNT =
            "mkdir -p \"$1\" && mount -t tmpfs -o size=1g,mode=711 tmpfs \"$1\" && shift && exec \"$@\"";

    /** Every tenant is refused space below 64 MiB. The system database needs the rest. */
    private static final long LEFT_ON_FULL_DISK = 56 << 20;

    private final Path directory = DevProcess.temporaryDirectory();
    private final Path data = directory.resolve("data");
    private final Path otherData = DevProcess.temporaryDirectory();
    private @Nullable Process process;
    private @Nullable GenerationNodeProcess other;

    TwoComputeNodes() throws IOException {}

    /** Returns the first node, when it knows the second. */
    DevProcess start() throws IOException {
        int port = ReservedPorts.next();
        process = DevProcess.launch(
                List.of("unshare", "--mount", "sh", "-c", MOUNT, "sh", disk().toString()),
                data,
                "--config",
                settings("3GiB"),
                "--cluster-port",
                String.valueOf(port),
                "--idle-timeout",
                "never");
        DevProcess dev = DevProcess.ready(process, data);
        other = GenerationNodeProcess.start(data, port, otherData, List.of(), List.of("--config", settings("16GiB")));
        Waits.await(
                "the second node",
                () -> NodeLogs.read(data).contains("nodes that can run generations, including this one: 2"));
        return dev;
    }

    private String settings(String memory) throws IOException {
        return Files.writeString(directory.resolve(memory + ".conf"), SETTINGS + "spg99.compute.memory = " + memory)
                .toString();
    }

    private Path disk() {
        return data.resolve("postgres");
    }

    boolean runsOnOtherNode(String databaseId) {
        return !PostgresProcesses.ofDatabase(otherData, databaseId).isEmpty();
    }

    /** Fills the first node's disk, and returns the file whose deletion makes room again. */
    Path fillDisk(DevProcess dev) throws IOException {
        Path filler = SmallDisk.seenBy(dev.process().pid(), disk()).resolve("filler");
        byte[] zeros = new byte[1 << 20];
        try (OutputStream out = Files.newOutputStream(filler)) {
            while (filler.toFile().getUsableSpace() > LEFT_ON_FULL_DISK) {
                out.write(zeros);
            }
        }
        return filler;
    }

    @Override
    public void close() throws IOException {
        if (other != null) {
            other.close();
        }
        if (process != null) {
            process.destroyForcibly().onExit().join();
        }
        NodeLogs.keep(directory, "dev", data);
        NodeLogs.keep(directory, "other", otherData);
        FileTree.delete(directory);
        FileTree.delete(otherData);
    }
}
