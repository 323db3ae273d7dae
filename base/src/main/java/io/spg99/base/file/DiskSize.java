package io.spg99.base.file;

import java.io.File;

/** The size of a disk as {@code df} counts it for its percentage, so that a reserve is a share of what can be used. */
public final class DiskSize {

    private DiskSize() {}

    /**
     * Returns the bytes that are used or available, and 0 if the file system reports no size. It leaves out free blocks that
     * the file system keeps for others, which can be most of a virtual disk.
     */
    public static long of(File directory) {
        return of(directory.getTotalSpace(), directory.getFreeSpace(), directory.getUsableSpace());
    }

    /** The values are read at three different moments, so they may contradict each other. */
    static long of(long total, long free, long usable) {
        return total - Math.clamp(free - usable, 0, total);
    }
}
