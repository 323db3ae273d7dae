package io.spg99.pageserver.replay;

import io.spg99.base.file.FileTree;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.BaseCache;
import io.spg99.snapshot.PostgresDirectory;
import io.spg99.snapshot.SnapshotBlocks;
import io.spg99.snapshot.SnapshotReader;
import io.spg99.snapshot.SoftBasebackup;
import io.spg99.snapshot.readthrough.ReadThrough;
import io.spg99.snapshot.readthrough.ReadThroughLibrary;
import io.spg99.snapshot.readthrough.ReadThroughSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.Executor;

/**
 * The data directory of one run of redo, which reads a snapshot through the same library as a compute does.
 *
 * @param untouched its content before the run
 */
public record RedoFiles(
        PostgresDirectory.Content untouched, ReadThrough through, Map<String, String> environment, Path shared)
        implements AutoCloseable {

    /**
     * Blocks for as long as it takes to write what PostgreSQL must have to start.
     *
     * @param pgdata has a part of the base image's files, and was not used since
     */
    static RedoFiles lay(
            SnapshotReader snapshot,
            Path pgdata,
            OsUser user,
            ReadThroughLibrary library,
            RedoDirectories directories,
            ReadThroughSettings settings,
            Executor blocking,
            BaseCache bases)
            throws IOException {
        PostgresDirectory directory = new PostgresDirectory(pgdata);
        PostgresDirectory.Content content = directory.content();
        TimelineId timeline = snapshot.manifest().timeline();
        Path shared = directories.makeShared(timeline, user);
        try {
            SoftBasebackup laid = SoftBasebackup.lay(snapshot, pgdata, content, user);
            ReadThrough agent = ReadThrough.create(
                    pgdata, shared, user, laid.sizes(), new SnapshotBlocks(snapshot, blocking, true, bases), settings);
            laid.tell(agent);
            Map<String, String> environment = library.environment(shared, pgdata);
            return new RedoFiles(directory.content(), agent, environment, shared);
        } catch (IOException | RuntimeException e) {
            FileTree.delete(shared);
            throw e;
        }
    }

    /** Ends the agent. The directory stays. */
    @Override
    public void close() throws IOException {
        through.closeAndWait();
        FileTree.delete(shared);
    }
}
