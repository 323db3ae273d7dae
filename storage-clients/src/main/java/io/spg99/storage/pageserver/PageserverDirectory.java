package io.spg99.storage.pageserver;

import io.spg99.postgres.wal.TimelineId;
import java.util.Optional;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The port that says which Pageserver is responsible for a timeline now. It is harmless if two are responsible for a
 * moment.
 */
@FunctionalInterface
public interface PageserverDirectory {

    /** Returns empty if no Pageserver can be reached. */
    Optional<ActorRef<PageserverCommand>> of(TimelineId timeline);

    /** Returns false for a node whose older version must not work on any timeline's history. */
    default boolean mayWork(Address node) {
        return true;
    }
}
