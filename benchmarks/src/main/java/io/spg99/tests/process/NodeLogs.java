package io.spg99.tests.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** Keeps the logs of a test's nodes, so that the cause of a failure can be found after their directories are gone. */
public final class NodeLogs {

    private NodeLogs() {}

    /**
     * Appends a node's log to a file below the directory in the property {@code spg99.node.logs}, if that is set.
     *
     * @param cluster the cluster's directory, whose name the copy's directory gets
     * @param data    the node's data directory
     */
    public static void keep(Path cluster, String node, Path data) throws IOException {
        String kept = System.getProperty("spg99.node.logs");
        Path log = data.resolve("logs").resolve("spg99.log");
        if (kept == null || !Files.exists(log)) {
            return;
        }
        Path to = Files.createDirectories(Path.of(kept).resolve(String.valueOf(cluster.getFileName())));
        Files.write(
                to.resolve(node + ".log"),
                Files.readAllBytes(log),
                StandardOpenOption.CREATE,
                StandardOpenOption.APPEND);
    }
}
