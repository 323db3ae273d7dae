package io.spg99.safekeeper.log;

import io.spg99.base.file.DurableFiles;
import io.spg99.base.file.FileTree;
import io.spg99.base.thread.Lull;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Zero-filled, synced segment files, made in the background and taken by rename. Writing into them changes no metadata, so
 * that the sync of a commit writes nothing but the commit.
 */
public final class SpareSegments implements Closeable {

    /** The number of spares. Each busy generation needs one, and a fast writer needs several. */
    private static final int KEPT = 4;

    /**
     * While this many spares are left, new ones can wait, because making them competes with the start that took one.
     */
    private static final int ENOUGH = 2;

    private static final Duration DELAY = Duration.ofSeconds(1);

    /** Linux may cache a file in pieces as large as its writes, and goes through a whole piece at each commit's write and sync. */
    private static final int CHUNK = 32 << 10;

    private static final Logger LOG = LoggerFactory.getLogger(SpareSegments.class);

    private final Path directory;
    private final ScheduledExecutorService maker;
    private final Lull afterStarts;
    private final FreeSpace space;

    /** Sizes for which spares are being made. */
    private final Set<Integer> making = new HashSet<>();

    private long made;

    public SpareSegments(Path directory) throws IOException {
        this.directory = directory;
        DurableFiles.createDirectories(directory);
        this.space = new FreeSpace(directory);
        for (Path file : FileTree.children(directory).stream()
                .filter(file -> file.toString().endsWith(".tmp"))
                .toList()) {
            Files.deleteIfExists(file);
        }
        this.maker = Executors.newSingleThreadScheduledExecutor(
                Thread.ofPlatform().name("spg99-spare-segments").daemon().factory());
        this.afterStarts = new Lull(maker, DELAY);
    }

    /**
     * Gives a spare segment of that size the name {@code target}, which must not exist.
     *
     * @param filled the writer has filled the previous segment, so it will probably need more. A writer in its
     *     first segment may never need another
     * @return false if there is none
     */
    boolean take(int size, Path target, boolean filled) throws IOException {
        boolean taken = false;
        int left = 0;
        for (Path spare : list(size)) {
            if (!taken) {
                taken = rename(spare, target);
            } else {
                left++;
            }
        }
        if (filled) {
            order(size, left < ENOUGH ? Duration.ZERO : DELAY);
        } else {
            refillAfterStarts(size);
        }
        return taken;
    }

    /** Makes the missing spares of that size, once no generation has started for a moment. */
    void refillAfterStarts(int size) {
        afterStarts.then(() -> order(size, Duration.ZERO));
    }

    /** The spares are on the same disk as the timelines. */
    FreeSpace space() {
        return space;
    }

    private static boolean rename(Path spare, Path target) {
        try {
            Files.move(spare, target, StandardCopyOption.ATOMIC_MOVE);
            return true;
        } catch (IOException e) {
            // Another timeline has taken this spare. The caller uses the next one, or does without.
            return false;
        }
    }

    private List<Path> list(int size) throws IOException {
        return FileTree.children(directory).stream()
                .filter(file -> file.getFileName().toString().startsWith(size + "-")
                        && !file.toString().endsWith(".tmp"))
                .toList();
    }

    private synchronized void order(int size, Duration delay) {
        if (making.add(size)) {
            try {
                maker.schedule(() -> make(size), delay.toMillis(), TimeUnit.MILLISECONDS);
            } catch (RejectedExecutionException e) {
                making.remove(size);
            }
        }
    }

    private void make(int size) {
        try {
            for (int missing = KEPT - list(size).size();
                    missing > 0 && space.level() == FreeSpace.Level.ENOUGH;
                    missing--) {
                makeOne(size);
            }
        } catch (IOException e) {
            // Logs then use sparse files, and report a full disk themselves.
            if (!maker.isShutdown()) {
                LOG.warn("cannot make spare segments in {}: {}", directory, e.toString());
            }
        } finally {
            synchronized (this) {
                making.remove(size);
            }
        }
    }

    private void makeOne(int size) throws IOException {
        Path spare =
                directory.resolve(size + "-" + ProcessHandle.current().pid() + "-" + System.nanoTime() + "-" + made++);
        Path temporary = spare.resolveSibling(spare.getFileName() + ".tmp");
        try (FileChannel channel =
                FileChannel.open(temporary, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            writeZeros(channel, 0, size);
            channel.force(true);
        } catch (IOException e) {
            Files.deleteIfExists(temporary);
            throw e;
        }
        Files.move(temporary, spare, StandardCopyOption.ATOMIC_MOVE);
        DurableFiles.sync(directory);
    }

    static void writeZeros(FileChannel channel, int from, int to) throws IOException {
        ByteBuffer zeros = ByteBuffer.allocate(CHUNK);
        for (int at = from; at < to; ) {
            at += channel.write(zeros.clear().limit(Math.min(CHUNK, to - at)), at);
        }
    }

    @Override
    public void close() {
        maker.shutdownNow();
    }
}
