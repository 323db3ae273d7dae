package io.spg99.safekeeper.serve;

import io.spg99.postgres.wal.TimelineId;
import java.util.Optional;

/** What a WAL server serves. For any thread. */
@FunctionalInterface
public interface WalTimelines {

    Optional<ServedTimeline> find(TimelineId timeline);

    /** Opens one that nobody has used so far; to be found a little later. False if there is none. */
    default boolean open(TimelineId timeline) {
        return false;
    }
}
