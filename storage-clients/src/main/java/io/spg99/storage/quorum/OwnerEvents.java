package io.spg99.storage.quorum;

import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.safekeeper.SafekeeperId;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;

/** Sends events to the quorum's owner, the Database actor, and remembers what it was told so that none is repeated. */
final class OwnerEvents {

    /** Null before the first Prepare, and during a refill. */
    private @Nullable ActorRef<QuorumEvent> owner;

    /** The owner knows that commits wait for a snapshot. */
    private boolean toldWaiting;

    /** The end of the WAL in the last {@link QuorumEvent.Advanced}. */
    private Lsn toldEnd = Lsn.ZERO;

    /** That event said that more WAL may follow. */
    private boolean toldOpen;

    void setOwner(@Nullable ActorRef<QuorumEvent> next) {
        owner = next;
    }

    boolean hasOwner() {
        return owner != null;
    }

    void tell(QuorumEvent event) {
        if (owner != null) {
            owner.tell(event);
        }
    }

    Lsn toldEnd() {
        return toldEnd;
    }

    /**
     * Whether the owner needs to hear of this end. While commits wait, it hears the same end again, because each such
     * event makes it ask for the snapshot that they wait for.
     */
    boolean needs(Lsn end, boolean over) {
        return end.isAfter(toldEnd) || (over && toldOpen) || toldWaiting;
    }

    void tellAdvanced(QuorumEvent.Advanced advanced) {
        if (owner != null) {
            toldEnd = advanced.end();
            toldOpen = !advanced.over();
            tell(advanced);
        }
    }

    /**
     * Tells the owner when commits begin to wait, and when they continue.
     *
     * @param full the acceptors whose WAL limit makes commits wait; empty if commits do not wait
     */
    void tellWaiting(int generation, List<SafekeeperId> full) {
        boolean waiting = !full.isEmpty();
        if (owner != null && waiting != toldWaiting) {
            toldWaiting = waiting;
            String reason = "commits wait until the next snapshot is published: the Safekeepers " + full
                    + " have reached their WAL limit, or their disks are full";
            tell(new QuorumEvent.Waiting(generation, waiting ? Optional.of(reason) : Optional.empty()));
        }
    }
}
