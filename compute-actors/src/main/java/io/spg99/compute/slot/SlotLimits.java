package io.spg99.compute.slot;

import com.typesafe.config.Config;
import io.spg99.compute.disk.DiskShare;

/**
 * What one slot may keep before the agent drops it.
 *
 * @param transactions the age of the oldest transaction whose catalog rows it keeps
 */
public record SlotLimits(long walBytes, long transactions) {

    public SlotLimits {
        if (walBytes < 1 || transactions < 1) {
            throw new IllegalArgumentException(
                    "the limits of slots must be positive: max-wal=" + walBytes + " max-age=" + transactions);
        }
    }

    public static SlotLimits of(Config root) {
        Config config = root.getConfig("spg99.compute.slots");
        return new SlotLimits(config.getBytes("max-wal"), config.getLong("max-age"));
    }

    /** Compares a slot with the limit to which it is nearer. */
    SlotReport.Usage usage(long keptBytes, long age) {
        double ofWal = (double) keptBytes / walBytes;
        double ofAge = (double) age / transactions;
        return ofWal >= ofAge
                ? new SlotReport.Usage(
                        ofWal,
                        "keeps %d MiB of WAL, and the limit is %d MiB".formatted(keptBytes >> 20, walBytes >> 20))
                : new SlotReport.Usage(
                        ofAge,
                        "holds vacuum back by %d transactions, and the limit is %d".formatted(age, transactions));
    }

    /** Compares a slot with the room on the writer's disk. WAL from before the last wake may be in object storage only. */
    static SlotReport.Usage onDisk(long keptBytes, DiskShare disk) {
        long local = Math.min(keptBytes, disk.walBytes());
        long limit = disk.slotLimit(local);
        return new SlotReport.Usage(
                (double) local / limit,
                "keeps %d MiB of WAL on its node's disk, and the free space there limits it to %d MiB"
                        .formatted(local >> 20, limit >> 20));
    }
}
