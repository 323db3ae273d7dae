package io.spg99.cluster.node;

import io.spg99.base.file.DurableFiles;
import io.spg99.cluster.input.UserError;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/**
 * The directory that a user gives a process with generations, locked while that runs: {@code postgres} for what PostgreSQL
 * touches, and {@code logs}. Nothing in it is of any use to the next process.
 */
public final class GenerationHome implements AutoCloseable {

    private static final String LOCK = "lock";
    private static final Set<String> OURS = Set.of(LOCK, "logs", "postgres");

    private final Path root;
    private final FileChannel lock;

    private GenerationHome(Path root, FileChannel lock) {
        this.root = root;
        this.lock = lock;
    }

    /**
     * Makes the directory if it is not there.
     *
     * @throws UserError if it is another's, in use, or cannot be written to
     */
    public static GenerationHome open(Path directory) {
        Path root = directory.toAbsolutePath().normalize();
        try {
            SafekeeperHome.refuseForeign(root, OURS, "unrelated files");
            // Passing through is enough for PostgreSQL's user.
            passable(root, "rwx--x--x");
            GenerationHome home = new GenerationHome(root, lock(root));
            passable(home.postgres(), "rwxr-xr-x");
            DurableFiles.createPrivateDirectory(home.logs());
            return home;
        } catch (IOException e) {
            throw SafekeeperHome.unusable(root, e);
        }
    }

    public Path postgres() {
        return root.resolve("postgres");
    }

    public Path logs() {
        return root.resolve("logs");
    }

    private static void passable(Path directory, String permissions) throws IOException {
        Files.createDirectories(directory);
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString(permissions));
    }

    private static FileChannel lock(Path root) throws IOException {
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
        lock.close();
    }
}
