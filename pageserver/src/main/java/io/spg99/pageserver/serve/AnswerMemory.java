package io.spg99.pageserver.serve;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.pages.PageRequest;
import java.util.HashMap;
import java.util.Map;

/**
 * Limits the memory of the answers that are being prepared and sent. A request that finds no room is refused at once, and
 * its compute reads the bucket. Starts have room of their own, so that scans cannot delay a wake.
 */
final class AnswerMemory {

    /** A read up to this size is always admitted, because the number of connections limits these. */
    private static final int SMALL = 128 << 10;

    private static final long LARGE_READS = 96 << 20;
    private static final long LARGE_READS_OF_A_TIMELINE = 32 << 20;

    /** The size of these answers is not known beforehand. It is usually below 1 MB. */
    private static final int STARTS = 24;

    private final Map<TimelineId, Long> ofTimelines = new HashMap<>();
    private long ofAll;
    private int starts;

    /** If this returns true, {@link #release} must follow. */
    synchronized boolean tryReserve(PageRequest request) {
        if (!(request instanceof PageRequest.Blocks blocks)) {
            boolean admitted = starts < STARTS;
            starts += admitted ? 1 : 0;
            return admitted;
        }
        long bytes = blocks.bytes();
        if (bytes <= SMALL) {
            return true;
        }
        long own = ofTimelines.getOrDefault(request.timeline(), 0L) + bytes;
        if (own > LARGE_READS_OF_A_TIMELINE || ofAll + bytes > LARGE_READS) {
            return false;
        }
        ofTimelines.put(request.timeline(), own);
        ofAll += bytes;
        return true;
    }

    synchronized void release(PageRequest request) {
        if (!(request instanceof PageRequest.Blocks blocks)) {
            starts--;
        } else if (blocks.bytes() > SMALL) {
            long bytes = blocks.bytes();
            ofAll -= bytes;
            ofTimelines.computeIfPresent(request.timeline(), (timeline, own) -> own == bytes ? null : own - bytes);
        }
    }
}
