package io.spg99.storage.pageserver;

import io.spg99.postgres.wal.TimelineId;
import java.util.Optional;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;

/** Port: which Pageserver looks after a timeline now. That two of them do for a moment harms nothing. */
@FunctionalInterface
public interface PageserverDirectory {

    /** Empty if none can be reached. */
    Optional<ActorRef<PageserverCommand>> of(TimelineId timeline);

    /** Returns false for a node whose older version must not work on any timeline's history. */
    default boolean mayWork(Address node) {
        return true;
    }
}
