package io.spg99.harness;

import io.spg99.base.file.FileTree;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.zip.GZIPInputStream;

/** Reads the logs of a test's nodes, and keeps them so that a failure's cause outlives their directories. */
public final class NodeLogs {

    private NodeLogs() {}

    /**
     * Returns a node's log with the files of earlier days, so that no line and no position in it is lost at midnight.
     *
     * @param data the node's data directory
     */
    public static String read(Path data) throws IOException {
        Path logs = data.resolve("logs");
        StringBuilder text = new StringBuilder();
        for (Path file : FileTree.children(logs).stream()
                .filter(file -> file.toString().endsWith(".log.gz"))
                .sorted()
                .toList()) {
            try (InputStream in = new GZIPInputStream(Files.newInputStream(file))) {
                text.append(new String(in.readAllBytes(), StandardCharsets.UTF_8));
            }
        }
        return text + Files.readString(logs.resolve("spg99.log"));
    }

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
