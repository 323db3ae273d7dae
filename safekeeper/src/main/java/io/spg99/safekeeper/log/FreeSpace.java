package io.spg99.safekeeper.log;

import io.spg99.base.file.DiskSize;
import java.io.File;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/**
 * Watches the free space on a Safekeeper's disk, so that WAL does not take the last of it. Removing WAL needs a
 * snapshot of it and a new control file, and a log that has failed on a full disk can neither serve its WAL nor write
 * that file. Any thread may call it.
 */
public final class FreeSpace {

    public enum Level {
        ENOUGH,
        /** The timelines that hold the most WAL take no more, if a snapshot could remove some of it. */
        LOW,
        /** No tenant's timeline takes WAL. The rest is kept for the system database and for control files. */
        NONE;

        /** A file system that reports no size is not limited. */
        static Level of(long freeBytes, long totalBytes) {
            if (freeBytes < lastBytes(totalBytes)) {
                return NONE;
            }
            return freeBytes < lowBytes(totalBytes) ? LOW : ENOUGH;
        }
    }

    /** On a usual disk, the page cache has given way and health has warned long before this. */
    private static final long LOW_BYTES = 256L << 20;

    /** A log stops only after two checkpoints, and a writer with a long gap between snapshots makes few of them. */
    private static final long TIGHT_BYTES = 2L << 30;

    /** Every commit asks, so the answer is kept for a time in which a disk takes only a few megabytes. */
    private static final long FRESH_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private record Measured(long freeBytes, long totalBytes, long atNanos) {

        static Measured of(File directory, long now) {
            return new Measured(directory.getUsableSpace(), DiskSize.of(directory), now);
        }
    }

    private final File directory;
    private volatile Measured last;

    FreeSpace(Path directory) {
        this.directory = directory.toFile();
        this.last = Measured.of(this.directory, System.nanoTime());
    }

    Level level() {
        Measured known = fresh();
        return Level.of(known.freeBytes(), known.totalBytes());
    }

    private static long lowBytes(long totalBytes) {
        return Math.min(LOW_BYTES, totalBytes / 4);
    }

    private static long lastBytes(long totalBytes) {
        return lowBytes(totalBytes) / 4;
    }

    long mostWalWhenLow() {
        Measured known = fresh();
        return mostWalWhenLow(known.freeBytes(), known.totalBytes());
    }

    /**
     * The limit falls with the free space, so the timelines stop in the order of their sizes. It reaches zero well before
     * {@link Level#NONE}, where a timeline may lack the checkpoints for the snapshot that would free its WAL.
     */
    static long mostWalWhenLow(long freeBytes, long totalBytes) {
        return Math.max(0, freeBytes - 2 * lastBytes(totalBytes)) / 2;
    }

    boolean hasRoomForSystem() {
        Measured known = fresh();
        return hasRoomForSystem(known.freeBytes(), known.totalBytes());
    }

    static boolean hasRoomForSystem(long freeBytes, long totalBytes) {
        return freeBytes >= lastBytes(totalBytes) / 2;
    }

    /** Returns whether writers must make frequent checkpoints, which begins long before {@link Level#LOW}. */
    boolean isTight() {
        Measured known = fresh();
        return isTight(known.freeBytes(), known.totalBytes());
    }

    static boolean isTight(long freeBytes, long totalBytes) {
        return totalBytes > 0 && freeBytes < TIGHT_BYTES;
    }

    private Measured fresh() {
        Measured known = last;
        long now = System.nanoTime();
        if (now - known.atNanos() > FRESH_NANOS) {
            known = Measured.of(directory, now);
            last = known;
        }
        return known;
    }

    /** Measures the free space now. Blocks. */
    public static Level measure(File directory) {
        return Level.of(directory.getUsableSpace(), DiskSize.of(directory));
    }
}
