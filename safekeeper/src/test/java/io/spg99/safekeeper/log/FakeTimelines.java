package io.spg99.safekeeper.log;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.record.FakeWal;
import io.spg99.storage.safekeeper.TimelineBase;

/** Makes a timeline of generated WAL. */
public final class FakeTimelines {

    private static final TimelineId ID = new TimelineId("00000000000000000000000000000001");

    private FakeTimelines() {}

    public static TimelineBase baseOf(FakeWal wal) {
        return new TimelineBase(ID, FakeWal.SYSTEM_IDENTIFIER, FakeWal.SEGMENT_SIZE, wal.start(), wal.firstRecord());
    }
}
