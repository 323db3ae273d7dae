package io.spg99.snapshot.build;

import io.spg99.snapshot.BaseCache;
import io.spg99.snapshot.SnapshotBlocks;
import io.spg99.snapshot.SnapshotReader;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Executor;

/** Values for tests, with the usual defaults for what a test does not care about. */
public final class SnapshotFixtures {

    private SnapshotFixtures() {}

    public static DirectoryChanges directoryChanges(Path root, List<String> directories, List<FileChange> files) {
        return new DirectoryChanges(root, directories, files, BlockObserver.NONE, BaseCache.NONE);
    }

    public static SnapshotBlocks snapshotBlocks(SnapshotReader snapshot, Executor blocking) {
        return new SnapshotBlocks(snapshot, blocking, false, BaseCache.NONE);
    }
}
