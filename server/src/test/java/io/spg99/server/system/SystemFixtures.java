package io.spg99.server.system;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.object.ObjectStore;

/** Values for tests, with the usual defaults for what a test does not care about. */
public final class SystemFixtures {

    private SystemFixtures() {}

    public static SystemTimeline systemTimeline(ObjectStore objects, TimelineId id) {
        return new SystemTimeline(objects, id, 0);
    }
}
