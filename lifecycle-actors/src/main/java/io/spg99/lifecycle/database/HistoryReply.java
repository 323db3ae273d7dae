package io.spg99.lifecycle.database;

import io.spg99.base.message.MessageBounds;
import io.spg99.lifecycle.LifecycleMessage;
import io.spg99.lifecycle.model.LocatedMoment;
import io.spg99.lifecycle.view.History;
import io.spg99.lifecycle.view.RestorePointView;
import io.spg99.storage.agent.BuildEffect;
import java.time.Instant;
import java.util.List;

/** What a Database actor answers to a question about its history. */
public sealed interface HistoryReply extends LifecycleMessage {

    /** @param beforeMask the moment has rows that the script which the branch's parent requires has not masked */
    record Located(LocatedMoment source, boolean beforeMask) implements HistoryReply {}

    record Shown(History history) implements HistoryReply {}

    record Points(List<RestorePointView> points) implements HistoryReply {
        public Points {
            points = List.copyOf(points);
        }
    }

    /** The trial of a check is still running, or has passed with these effects. One that has failed is a conflict. */
    record Tried(boolean passed, List<BuildEffect> effects) implements HistoryReply {

        public Tried {
            effects = List.copyOf(effects);
        }
    }

    record NoSuchPoint() implements HistoryReply {}

    /** The moment is not in the window, whose ends the other fields give. */
    record Outside(Instant earliest, String earliestLsn, Instant latest, String latestLsn) implements HistoryReply {}

    /** The database's state forbids the request. The caller must change something first. */
    record Conflict(String message) implements HistoryReply {
        public Conflict {
            message = MessageBounds.text(message);
        }
    }

    record NotFound() implements HistoryReply {}

    /**
     * The same request may succeed in a moment.
     *
     * @param interrupted whether the actor stopped or restarted with the request open
     */
    record Unavailable(String message, boolean interrupted) implements HistoryReply {
        public Unavailable {
            message = MessageBounds.text(message);
        }

        public Unavailable(String message) {
            this(message, false);
        }
    }
}
