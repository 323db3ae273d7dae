package io.spg99.storage.integrity;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.safekeeper.TimelineBase;

/**
 * A timeline, and what the journal says that object storage has of it.
 *
 * @param image the key of its base image
 * @param walEnd the archive reaches at least this far
 * @param snapshotEnd the newest snapshot reaches at least this far; zero if none is known
 */
public record StoredTimeline(String image, TimelineBase base, Lsn walEnd, Lsn snapshotEnd) {

    public TimelineId id() {
        return base.timeline();
    }
}
