package io.spg99.server.dev;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.base.file.DurableFiles;
import io.spg99.base.file.FileTree;
import io.spg99.base.input.UserError;
import io.spg99.base.socket.SocketSecret;
import io.spg99.operations.files.RecoveryNumber;
import io.spg99.operations.health.Disks;
import io.spg99.safekeeper.Safekeeper;
import io.spg99.storage.safekeeper.SafekeeperId;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import java.util.Set;

/**
 * The data directory of a {@link GuestNode}. It holds the {@code logs}, and the files of the node's one role.
 *
 * @param lock is empty for a Safekeeper, which locks the directory itself
 */
public record GuestDirectory(Path root, Optional<FileChannel> lock) implements AutoCloseable {

    private static final String MARKER = "node.json";
    private static final String LOCK = "lock";
    private static final String LOGS = "logs";
    private static final String POSTGRES = "postgres";

    private static final Set<String> OF_SAFEKEEPER = Set.of(
            MARKER,
            "store.json",
            "store.json.tmp",
            LOCK,
            "spare",
            "timelines",
            LOGS,
            Safekeeper.SOCKET,
            SocketSecret.FILE,
            RecoveryNumber.FILE);

    private static final Set<String> OF_GENERATIONS = Set.of(LOCK, LOGS, POSTGRES);

    private static final ObjectMapper JSON = new ObjectMapper();

    /**
     * Opens or creates a Safekeeper's directory. It keeps its ID permanently in {@code node.json}, because one
     * Safekeeper's votes must never count as another's.
     *
     * @throws UserError if the directory belongs to something else, or cannot be written
     */
    public static GuestDirectory ofSafekeeper(Path directory, SafekeeperId id) {
        Path root = directory.toAbsolutePath().normalize();
        try {
            refuseForeign(root, OF_SAFEKEEPER, "files that do not belong to a Safekeeper");
            DurableFiles.createPrivateDirectory(root);
            mark(root, id);
            DurableFiles.createPrivateDirectory(root.resolve(LOGS));
            return new GuestDirectory(root, Optional.empty());
        } catch (IOException e) {
            throw unusable(root, e);
        }
    }

    /**
     * Opens or creates a directory for PostgreSQL servers, and locks it. The next process needs none of its files.
     *
     * @throws UserError if the directory belongs to something else, is in use, or cannot be written
     */
    public static GuestDirectory ofGenerations(Path directory) {
        Path root = directory.toAbsolutePath().normalize();
        try {
            refuseForeign(root, OF_GENERATIONS, "unrelated files");
            // PostgreSQL's user only has to pass through the root.
            passable(root, "rwx--x--x");
            GuestDirectory opened = new GuestDirectory(root, Optional.of(takeLock(root)));
            passable(opened.postgres(), "rwxr-xr-x");
            DurableFiles.createPrivateDirectory(opened.logs());
            return opened;
        } catch (IOException e) {
            throw unusable(root, e);
        }
    }

    Path postgres() {
        return root.resolve(POSTGRES);
    }

    Path logs() {
        return root.resolve(LOGS);
    }

    /** @param foreign says what else the directory contains */
    private static void refuseForeign(Path root, Set<String> ours, String foreign) throws IOException {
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

    private static UserError unusable(Path root, IOException e) {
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

    private static void passable(Path directory, String permissions) throws IOException {
        Files.createDirectories(directory);
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString(permissions));
    }

    private static FileChannel takeLock(Path root) throws IOException {
        FileChannel channel = FileChannel.open(root.resolve(LOCK), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        if (channel.tryLock() == null) {
            channel.close();
            throw new UserError(
                    "another spg99 is running on %s: stop it first, or choose another directory with --data DIR"
                            .formatted(root));
        }
        return channel;
    }

    @Override
    public void close() throws IOException {
        if (lock.isPresent()) {
            lock.get().close();
        }
    }
}
