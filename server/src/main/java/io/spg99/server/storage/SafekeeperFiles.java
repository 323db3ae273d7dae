package io.spg99.server.storage;

import io.spg99.base.input.UserError;
import io.spg99.operations.files.RecoveryNumber;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Checks the directory of a Safekeeper before the Safekeeper opens it. */
public final class SafekeeperFiles {

    private SafekeeperFiles() {}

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
}
