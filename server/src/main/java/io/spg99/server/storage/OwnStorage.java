package io.spg99.server.storage;

import io.spg99.base.file.FileTree;
import io.spg99.base.input.UserError;
import io.spg99.server.system.SystemTimeline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Refuses object storage that lacks the platform of a data directory. The system database would treat that as a first
 * start, and try without end to create a timeline that the Safekeepers already have.
 */
public final class OwnStorage {

    private static final Logger LOG = LoggerFactory.getLogger(OwnStorage.class);

    private OwnStorage() {}

    /** A platform stores its first record before any Safekeeper creates the timeline. */
    public static void require(SystemTimeline system, Path data) {
        try {
            boolean hasRun = FileTree.children(data.resolve("safekeepers")).stream()
                    .anyMatch(safekeeper -> Files.isDirectory(
                            safekeeper.resolve("timelines").resolve(system.id().value())));
            if (hasRun && !system.exists()) {
                throw new UserError(("object storage does not have the platform of %s: give it the spg99.object-storage"
                                + " settings and the objects of its last run. To move it to another store, see"
                                + " 'spg99 backup copy --help'. To start a new platform, use an empty data directory")
                        .formatted(data));
            }
        } catch (IOException e) {
            // A node may start while object storage is away.
            LOG.info("cannot check that object storage has the platform: {}", e.getMessage());
        }
    }
}
