package io.spg99.pageserver;

import io.spg99.storage.pageserver.PageserverReply;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorRef;

/** Tells a timeline's Database actors of its newest snapshot. It belongs to that timeline's actor. */
final class SnapshotAskers {

    /** A database has one actor, and another after it has moved. */
    private static final int MOST_ASKERS = 4;

    private final Set<ActorRef<PageserverReply>> askers = new HashSet<>();
    private Optional<PageserverReply.Snapshot> newest = Optional.empty();

    /** @param again the asker may have missed the last answer, so it gets that even if it is known */
    void add(ActorRef<PageserverReply> asker, boolean again) {
        if (askers.size() == MOST_ASKERS) {
            askers.clear();
        }
        if (askers.add(asker) || again) {
            newest.ifPresent(asker::tell);
        }
    }

    /** Tells all askers of a snapshot if it is new to them, and returns whether it is. */
    boolean announce(PageserverReply.Snapshot next) {
        if (newest.filter(known -> known.equals(next) || known.end().isAfter(next.end()))
                .isPresent()) {
            return false;
        }
        newest = Optional.of(next);
        askers.forEach(asker -> asker.tell(next));
        return true;
    }
}
