package io.spg99.nodes.pageserver;

import io.spg99.storage.postgres.OsUser;
import io.spg99.storage.postgres.PostgresBinaries;
import io.spg99.storage.readthrough.ReadThroughLibrary;
import io.spg99.storage.thread.Blocking;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadPoolExecutor;

/**
 * What all {@linkplain Replay replays} of one redo worker or sealer share.
 *
 * @param readers runs their reads of object storage
 */
record Replayer(
        PostgresBinaries binaries,
        OsUser user,
        BaseFiles images,
        ReadThroughLibrary library,
        RedoDirectories directories,
        PageserverSettings settings,
        Executor readers) {

    /** Recovery has two dozen requests in flight to a far source, and its own reads must not queue behind them. */
    private static final int READERS = 64;

    /** Removes what an earlier run of the program left in {@code directory}. Blocks. */
    static Replayer open(
            PostgresBinaries binaries,
            OsUser user,
            BaseFiles images,
            ReadThroughLibrary library,
            Path directory,
            PageserverSettings settings)
            throws IOException {
        ThreadPoolExecutor readers =
                Blocking.pool(READERS, Duration.ofSeconds(10), Integer.MAX_VALUE, RedoThreads.named("redo-read"));
        return new Replayer(binaries, user, images, library, RedoDirectories.open(directory, user), settings, readers);
    }

    /** Returns the build that runs the timelines of this base image. */
    PostgresBinaries programs(String image) throws IOException {
        return images.programs(image).orElse(binaries);
    }
}
