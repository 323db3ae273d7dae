package io.spg99.nodes.pageserver;

import io.spg99.storage.postgres.OsUser;
import io.spg99.storage.postgres.PostgresBinaries;
import io.spg99.storage.readthrough.ReadThroughLibrary;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * What all {@linkplain Replay replays} of one redo worker or sealer share.
 *
 * @param library empty where it was not built: each replay then fetches all files of its snapshot first
 * @param readers runs their reads of object storage
 */
record Replayer(
        PostgresBinaries binaries,
        OsUser user,
        BaseFiles images,
        Optional<ReadThroughLibrary> library,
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
            Optional<ReadThroughLibrary> library,
            Path directory,
            PageserverSettings settings)
            throws IOException {
        ThreadPoolExecutor readers = new ThreadPoolExecutor(
                READERS,
                READERS,
                10,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                Pageserver.background("redo-read"));
        readers.allowCoreThreadTimeOut(true);
        return new Replayer(binaries, user, images, library, RedoDirectories.open(directory, user), settings, readers);
    }
}
