package io.spg99.storage.quorum;

import io.spg99.storage.safekeeper.SafekeeperCommand;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.SafekeeperReply.Position;
import java.time.Duration;
import java.util.Map;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Decides how often the proposer asks the acceptors. An unanswered request is repeated with exponential backoff. A
 * running writer is watched at a fixed interval, and less often while it writes nothing.
 */
final class AcceptorPolls {

    /** The interval is this many times as long for an idle writer, because a node may have hundreds of them. */
    private static final int IDLE_INTERVALS = 5;

    /** Acceptors report changes by themselves, but a report can be lost. So one idle poll in this many asks them. */
    private static final int IDLE_POLLS_PER_REQUEST = 6;

    private final WalQuorumSettings settings;
    private final Acceptors acceptors;

    private Duration backoff;

    /** The positions at the last poll that asked, and the actors that it asked. */
    private Map<SafekeeperId, Position> positionsThen = Map.of();

    private Map<SafekeeperId, ActorRef<SafekeeperCommand>> askedThen = Map.of();

    /** True while the next poll is delayed, until an acceptor reports a change. */
    private boolean idle;

    /** The consecutive polls that found no change. */
    private int idlePolls;

    AcceptorPolls(WalQuorumSettings settings, Acceptors acceptors) {
        this.settings = settings;
        this.acceptors = acceptors;
        this.backoff = settings.firstRetry();
    }

    void beginRequest() {
        resetBackoff();
        idle = false;
    }

    void resetBackoff() {
        backoff = settings.firstRetry();
    }

    boolean isIdle() {
        return idle;
    }

    /** Whether the positions and the reachable actors are the same as at the last poll that asked. */
    boolean unchanged(Map<SafekeeperId, ActorRef<SafekeeperCommand>> reachable) {
        return acceptors.known(Acceptor::position).equals(positionsThen) && reachable.equals(askedThen);
    }

    /**
     * Begins a poll.
     *
     * @param quiet all acceptors have all WAL, and nothing has changed
     * @return whether this poll asks the acceptors
     */
    boolean begin(boolean quiet, Map<SafekeeperId, ActorRef<SafekeeperCommand>> reachable) {
        idle = quiet;
        idlePolls = quiet ? idlePolls + 1 : 0;
        if (idlePolls % IDLE_POLLS_PER_REQUEST != 0) {
            return false;
        }
        positionsThen = acceptors.known(Acceptor::position);
        askedThen = Map.copyOf(reachable);
        return true;
    }

    /**
     * Ends a poll, and returns the time until the next one.
     *
     * @param watching the acceptors follow a writer, and no request is in progress
     */
    Duration end(boolean watching) {
        Duration watch = idle ? settings.watchInterval().multipliedBy(IDLE_INTERVALS) : settings.watchInterval();
        Duration wait = watching ? watch : backoff;
        Duration doubled = backoff.multipliedBy(2);
        backoff = doubled.compareTo(settings.lastRetry()) < 0 ? doubled : settings.lastRetry();
        return wait;
    }
}
