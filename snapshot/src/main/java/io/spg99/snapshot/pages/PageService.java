package io.spg99.snapshot.pages;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.object.ObjectRange;
import java.io.IOException;
import java.util.List;

/**
 * What a Pageserver answers for computes. All methods block. Each throws {@link java.io.FileNotFoundException} if
 * object storage lacks the object; after any other failure the caller asks object storage itself.
 */
public interface PageService {

    /** The limit of one answer. */
    int MOST_BYTES = 8 << 20;

    /** The limit of the ranges in one call of {@link #blocks}. */
    int MOST_RANGES = 256;

    /**
     * Returns what a generation needs to start from the timeline's newest snapshot.
     *
     * @param previous no snapshot has WAL of a later generation than this one
     */
    Basebackup basebackup(TimelineId timeline, int previous) throws IOException;

    /**
     * Returns parts of layers as they are stored: compressed, and with checksums that the reader verifies.
     *
     * @param reader the timeline that reads them
     */
    List<byte[]> blocks(TimelineId reader, List<ObjectRange> ranges) throws IOException;

    /** Returns a whole object. Fails if that has more than {@link #MOST_BYTES}. */
    byte[] object(TimelineId reader, String key) throws IOException;
}
