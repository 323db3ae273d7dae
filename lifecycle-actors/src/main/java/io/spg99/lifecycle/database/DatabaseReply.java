package io.spg99.lifecycle.database;

import io.spg99.base.message.MessageBounds;
import io.spg99.lifecycle.LifecycleMessage;
import io.spg99.lifecycle.preflight.Obstacle;
import io.spg99.lifecycle.view.CurrentLoad;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.lifecycle.view.LongOperation;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** What a Database actor answers. */
public sealed interface DatabaseReply extends LifecycleMessage {

    /**
     * The request was executed, or its work has begun.
     *
     * @param sequence number of the event that {@code view} was made after
     * @param operation the branch, restore or move that the request has begun
     */
    record Accepted(DatabaseView view, long sequence, Optional<LongOperation> operation) implements DatabaseReply {}

    /**
     * @param keptFor  how long a deletion by the API would keep the data
     * @param recovery the estimated time of a recovery of a running database
     * @param jobs     a sentence for each scheduled job that keeps the database awake
     * @param load     what its writer takes of its machine
     */
    record Described(
            DatabaseView view,
            Optional<Duration> keptFor,
            Optional<Duration> recovery,
            List<String> jobs,
            Optional<CurrentLoad> load)
            implements DatabaseReply {
        public Described {
            jobs = List.copyOf(jobs);
        }

        public Described(DatabaseView view) {
            this(view, Optional.empty(), Optional.empty(), List.of(), Optional.empty());
        }
    }

    /** The database's state forbids the request. The caller must change something first. */
    record Conflict(String message) implements DatabaseReply {
        public Conflict {
            message = MessageBounds.text(message);
        }
    }

    /** There is no such database, or there is none any longer. */
    record NotFound() implements DatabaseReply {}

    /**
     * The actor cannot answer now. The same request may succeed in a moment.
     *
     * @param interrupted whether the actor stopped or restarted with the request open
     */
    record Unavailable(String message, boolean interrupted) implements DatabaseReply {
        public Unavailable {
            message = MessageBounds.text(message);
        }

        public Unavailable(String message) {
            this(message, false);
        }
    }

    /** Returns the refusal of a request that has met this obstacle. */
    static DatabaseReply of(Obstacle obstacle) {
        return obstacle.kind() == Obstacle.Kind.UNAVAILABLE
                ? new Unavailable(obstacle.message())
                : new Conflict(obstacle.message());
    }
}
