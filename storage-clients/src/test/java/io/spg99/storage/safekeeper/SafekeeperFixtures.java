package io.spg99.storage.safekeeper;

import io.spg99.storage.wal.Lsn;
import io.spg99.storage.wal.TimelineId;

/** Values for tests, with the usual defaults for what a test does not care about. */
public final class SafekeeperFixtures {

    private SafekeeperFixtures() {}

    public static SafekeeperReply.Position position(
            SafekeeperId safekeeper,
            TimelineId timeline,
            int promised,
            int generation,
            Lsn flushed,
            boolean following,
            boolean full) {
        return new SafekeeperReply.Position(
                safekeeper, timeline, promised, generation, flushed, following, full, null, true, false, null);
    }
}
