package io.spg99.pageserver.replay;

import io.spg99.base.thread.Blocking;
import io.spg99.pageserver.settings.PageserverSettings;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.snapshot.readthrough.ReadThroughLibrary;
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
public record Replayer(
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
    public static Replayer open(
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
    public PostgresBinaries programs(String image) throws IOException {
        return images.programs(image).orElse(binaries);
    }
}
