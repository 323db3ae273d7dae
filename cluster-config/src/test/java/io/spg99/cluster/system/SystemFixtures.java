package io.spg99.cluster.system;

import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.wal.TimelineId;

/** Values for tests, with the usual defaults for what a test does not care about. */
public final class SystemFixtures {

    private SystemFixtures() {}

    public static SystemTimeline systemTimeline(ObjectStore objects, TimelineId id) {
        return new SystemTimeline(objects, id, 0);
    }
}
