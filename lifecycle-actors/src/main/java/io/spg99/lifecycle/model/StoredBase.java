package io.spg99.lifecycle.model;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.safekeeper.TimelineBase;

/** A {@link Base} as the journal and the catalog store it, so that their form depends on no other module. */
@SuppressWarnings("ArrayRecordComponent") // A few bytes, never compared or changed
public record StoredBase(
        String timelineId, String image, long systemIdentifier, int segmentSize, Lsn start, byte[] firstWal) {

    public static StoredBase of(Base base) {
        TimelineBase timeline = base.timeline();
        return new StoredBase(
                timeline.timeline().value(),
                base.image(),
                timeline.systemIdentifier(),
                timeline.segmentSize(),
                timeline.start(),
                timeline.firstWal());
    }

    public Base toBase() {
        return new Base(
                image, new TimelineBase(new TimelineId(timelineId), systemIdentifier, segmentSize, start, firstWal));
    }
}
