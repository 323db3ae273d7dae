package io.spg99.cluster.node;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.base.file.DurableFiles;
import io.spg99.cluster.files.RecoveryNumber;
import io.spg99.cluster.health.Disks;
import io.spg99.cluster.input.UserError;
import io.spg99.nodes.safekeeper.Safekeeper;
import io.spg99.storage.file.FileTree;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.socket.SocketSecret;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The data directory of a Safekeeper process. It holds the Safekeeper's own files, which the Safekeeper locks, the
 * {@code logs}, and {@code node.json} with the Safekeeper ID. A directory keeps its ID permanently, because one
 * Safekeeper's votes must never count as another's.
 */
public final class SafekeeperHome {

    private static final String MARKER = "node.json";
    private static final Set<String> OURS = Set.of(
            MARKER,
            "store.json",
            "store.json.tmp",
            "lock",
            "spare",
            "timelines",
            "logs",
            Safekeeper.SOCKET,
            SocketSecret.FILE,
            RecoveryNumber.FILE);
    private static final ObjectMapper JSON = new ObjectMapper();

    private SafekeeperHome() {}

    /**
     * Makes the directory if it is not there.
     *
     * @return its absolute path
     * @throws UserError if it is another's, or cannot be written to
     */
    public static Path open(Path directory, SafekeeperId id) {
        Path root = directory.toAbsolutePath().normalize();
        try {
            refuseForeign(root, OURS, "files that do not belong to a Safekeeper");
            DurableFiles.createPrivateDirectory(root);
            mark(root, id);
            DurableFiles.createPrivateDirectory(logs(root));
            return root;
        } catch (IOException e) {
            throw unusable(root, e);
        }
    }

    /**
     * Marks a new directory with the node's recovery. A directory from before a recovery would claim a Safekeeper ID
     * that a new one holds, or tell the others that they were replaced.
     *
     * @throws UserError if the directory was used under another recovery
     */
    static void requireRecovery(Path root, int recovery) throws IOException {
        if (!Files.exists(root.resolve("store.json")) && !hasWal(root)) {
            RecoveryNumber.write(root, recovery);
        } else if (RecoveryNumber.read(root) != recovery) {
            throw new UserError(("%s is a Safekeeper's directory from another recovery of the platform (%d, and this"
                            + " node has %d), so its WAL is of no use: move it away, and start again")
                    .formatted(root, RecoveryNumber.read(root), recovery));
        }
    }

    /** Returns true if the Safekeeper in {@code root} has any timeline. */
    public static boolean hasWal(Path root) throws IOException {
        Path timelines = root.resolve("timelines");
        if (!Files.isDirectory(timelines)) {
            return false;
        }
        try (Stream<Path> content = Files.list(timelines)) {
            return content.findAny().isPresent();
        }
    }

    /** Where the process of the Safekeeper in {@code root} logs. */
    public static Path logs(Path root) {
        return root.resolve("logs");
    }

    /** @param foreign says what else the directory contains */
    static void refuseForeign(Path root, Set<String> ours, String foreign) throws IOException {
        if (!Files.exists(root)) {
            return;
        }
        if (!Files.isDirectory(root)) {
            throw new UserError("%s is not a directory: choose another with --data DIR".formatted(root));
        }
        if (FileTree.children(root).stream()
                .map(path -> String.valueOf(path.getFileName()))
                .anyMatch(name -> !ours.contains(name) && !name.startsWith(Disks.CHECK_FILE))) {
            throw new UserError(
                    "%s contains %s: choose an empty or new directory with --data DIR".formatted(root, foreign));
        }
    }

    static UserError unusable(Path root, IOException e) {
        return new UserError(
                e instanceof AccessDeniedException denied
                        ? "cannot write to %s: give this user access, or choose another directory with --data DIR"
                                .formatted(denied.getFile())
                        : "cannot use the directory %s (%s): choose another with --data DIR"
                                .formatted(root, e.getMessage() == null ? e : e.getMessage()));
    }

    private static void mark(Path root, SafekeeperId id) throws IOException {
        Path file = root.resolve(MARKER);
        if (!Files.exists(file)) {
            DurableFiles.writePrivate(
                    file, JSON.writeValueAsBytes(JSON.createObjectNode().put("safekeeper", id.value())));
            return;
        }
        JsonNode json = JSON.readTree(file.toFile());
        String owner = json.path("safekeeper").asText();
        if (!owner.equals(id.value())) {
            throw new UserError(
                    "%s is the directory of Safekeeper %s: choose another for %s with --data DIR, or --safekeeper-id %s"
                            .formatted(root, owner, id, owner));
        }
    }
}
