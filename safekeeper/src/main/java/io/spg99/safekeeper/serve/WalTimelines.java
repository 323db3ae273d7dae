package io.spg99.safekeeper.serve;

import io.spg99.postgres.wal.TimelineId;
import java.util.Optional;

/** The timelines that a WAL server serves. Any thread may call it. */
@FunctionalInterface
public interface WalTimelines {

    Optional<ServedTimeline> find(TimelineId timeline);

    /** Begins to open an inactive timeline, which can be found a little later. Returns false if there is none. */
    default boolean open(TimelineId timeline) {
        return false;
    }
}
