package io.spg99.lifecycle.database;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.spg99.base.message.MessageBounds;
import io.spg99.gateway.client.ClientOrigin;
import io.spg99.gateway.lease.LeaseCommand;
import io.spg99.gateway.lease.ReplicaDemand;
import io.spg99.lifecycle.LifecycleMessage;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.GroupMove;
import io.spg99.lifecycle.model.Moment;
import io.spg99.lifecycle.model.PointRequest;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;
import org.apache.pekko.persistence.typed.PersistenceId;

/**
 * The protocol of a database's actor: the commands that other actors send it. The rest of the protocol is
 * {@link InternalMessage}, and {@code DatabaseActor} has the behavior.
 */
public final class Database {

    /** Cluster sharding knows the actors by this name. It is also the stored prefix of their persistence IDs. */
    public static final EntityTypeKey<Command> KEY = EntityTypeKey.create(Command.class, "Database");

    private Database() {}

    /** Returns the key under which the journal has this database's events. */
    public static PersistenceId persistenceId(String databaseId) {
        return PersistenceId.of(KEY.name(), databaseId);
    }

    public sealed interface Command
            permits Request, FromGateway, FromReaders, ClientWaits, Move, Leave, InternalMessage {}

    /** A command that is sent once and gets exactly one answer, even if the actor stops or restarts first. */
    public sealed interface Request extends Command {
        ActorRef<?> replyTo();
    }

    public sealed interface LifecycleRequest extends Request {
        @Override
        ActorRef<DatabaseReply> replyTo();
    }

    public sealed interface HistoryRequest extends Request {
        @Override
        ActorRef<HistoryReply> replyTo();
    }

    /** Creates the database; answered when its timeline exists. Repeating it is harmless. */
    public record Create(DatabaseSpec spec, ActorRef<DatabaseReply> replyTo)
            implements LifecycleRequest, LifecycleMessage {}

    public record Describe(ActorRef<DatabaseReply> replyTo) implements LifecycleRequest, LifecycleMessage {}

    /**
     * Asks for the statements that the database's sessions are running, without waking it.
     *
     * @param cancel an order that cancels a statement, or ends its transaction
     */
    public record Look(Optional<String> cancel, ActorRef<StatementsSeen> replyTo) implements Request, LifecycleMessage {

        /** No statement has a longer ID, so a shortened one cancels nothing. */
        private static final int ID_BYTES = 64;

        public Look {
            cancel = cancel.map(id -> MessageBounds.text(id, ID_BYTES));
        }
    }

    /**
     * Wakes the database, also out of {@code error}; answered at once.
     *
     * @param subscribed whether the reason is an enabled subscription
     */
    public record Start(boolean subscribed, ActorRef<DatabaseReply> replyTo)
            implements LifecycleRequest, LifecycleMessage {}

    /** Says that the next scheduled job is due by the catalog's time; answered at once. */
    public record JobsDue(Instant since, ActorRef<DatabaseReply> replyTo)
            implements LifecycleRequest, LifecycleMessage {}

    /** Stops the writer, or cancels its start; answered at once. */
    public record Stop(ActorRef<DatabaseReply> replyTo) implements LifecycleRequest, LifecycleMessage {}

    /** See {@link Databases#restart}. */
    public record Restart(int generation, ActorRef<DatabaseReply> replyTo)
            implements LifecycleRequest, LifecycleMessage {}

    /** See {@link Databases#sleepIfUnused}; answered at once. */
    public record SleepIfUnused(ActorRef<DatabaseReply> replyTo) implements LifecycleRequest, LifecycleMessage {}

    /** Ends all sessions, also the pooled ones that outlive a stop, and stops the writer; answered at once. */
    public record Disconnect(ActorRef<DatabaseReply> replyTo) implements LifecycleRequest, LifecycleMessage {}

    /**
     * @param size the new size, or empty to keep the current one
     * @param seen the settings from which the sender has derived the new ones; release 0.6.0 neither sends nor checks them
     */
    public record Change(
            Tunables tunables, Optional<Profile> size, Optional<Tunables> seen, ActorRef<DatabaseReply> replyTo)
            implements LifecycleRequest, LifecycleMessage {

        /** The reply if the database no longer has the settings that the sender has seen. */
        public static final DatabaseReply OUTDATED =
                new DatabaseReply.Unavailable("another request has just changed the settings: try again");

        public Change {
            seen = Objects.requireNonNullElse(seen, Optional.empty());
        }

        public Change(Tunables tunables, Optional<Profile> size, ActorRef<DatabaseReply> replyTo) {
            this(tunables, size, Optional.empty(), replyTo);
        }
    }

    /** See {@link Databases#rename}. */
    public record Rename(String from, String to, ActorRef<DatabaseReply> replyTo)
            implements LifecycleRequest, LifecycleMessage {}

    /** Gives the next writer another profile, and replaces one that runs by a handoff; answered at once. */
    public record Scale(Profile profile, ActorRef<DatabaseReply> replyTo)
            implements LifecycleRequest, LifecycleMessage {}

    /**
     * @param force also while client connections are active
     * @param purge the data is not kept
     * @param dropped SQL asks, so the data is kept for the {@linkplain DeletionPolicy#shortPeriod short period}
     * @param sentAt when the request was first sent, if this is a repetition, which must not undo a later undelete
     */
    public record Delete(
            boolean force, boolean purge, boolean dropped, Optional<Instant> sentAt, ActorRef<DatabaseReply> replyTo)
            implements LifecycleRequest, LifecycleMessage {}

    /** See {@link Databases#undelete}. */
    public record Undelete(String name, String tenant, Instant deletedAt, ActorRef<DatabaseReply> replyTo)
            implements LifecycleRequest, LifecycleMessage {}

    /** See {@link Histories#locate}. */
    public record Locate(Moment moment, ActorRef<HistoryReply> replyTo) implements HistoryRequest, LifecycleMessage {}

    /** See {@link Histories#show}. */
    public record ShowHistory(Optional<Lsn> before, int limit, ActorRef<HistoryReply> replyTo)
            implements HistoryRequest, LifecycleMessage {}

    /**
     * See {@link Histories#points}.
     *
     * @param point the ID of the point that is to be created or deleted, which makes a repetition harmless
     */
    public record Points(PointRequest request, Optional<TimelineId> point, ActorRef<HistoryReply> replyTo)
            implements HistoryRequest, LifecycleMessage {}

    /** See {@link Histories#trial}. */
    public record Try(String id, Optional<String> build, ActorRef<HistoryReply> replyTo)
            implements HistoryRequest, LifecycleMessage {}

    /**
     * See {@link Histories#restore}.
     *
     * @param timeline the ID of the new timeline, apart from its group; the actor recognizes a repetition by it
     */
    public record Restore(Copy from, List<String> extensions, TimelineId timeline, ActorRef<DatabaseReply> replyTo)
            implements LifecycleRequest, LifecycleMessage {

        /** The list only allows an early refusal. The seal checks all extensions. */
        private static final int MOST_EXTENSIONS = 1000;

        public Restore {
            extensions = MessageBounds.first(extensions, MOST_EXTENSIONS);
        }
    }

    /**
     * See {@link Histories#move}.
     *
     * @param timeline as in {@link Restore}
     */
    public record ChangeGroup(GroupMove move, TimelineId timeline, ActorRef<DatabaseReply> replyTo)
            implements LifecycleRequest, LifecycleMessage {}

    /** See {@link Histories#cancel}. */
    public record Cancel(String operationId, ActorRef<DatabaseReply> replyTo)
            implements LifecycleRequest, LifecycleMessage {}

    /** A Gateway's lease command, which the actor passes on to the pools. */
    public record FromGateway(
            @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "type")
            @JsonSubTypes({
                @JsonSubTypes.Type(value = LeaseCommand.Acquire.class, name = "acquire"),
                @JsonSubTypes.Type(value = LeaseCommand.Renew.class, name = "renew"),
                @JsonSubTypes.Type(value = LeaseCommand.Draining.class, name = "draining"),
                @JsonSubTypes.Type(value = LeaseCommand.Unanswered.class, name = "unanswered"),
                @JsonSubTypes.Type(value = LeaseCommand.Release.class, name = "release")
            })
            LeaseCommand command)
            implements Command, LifecycleMessage {}

    /** A Gateway's report of its read sessions. */
    public record FromReaders(ReplicaDemand demand) implements Command, LifecycleMessage {}

    /** Names the client for the event of the wake that may follow. */
    public record ClientWaits(ClientOrigin client) implements Command, LifecycleMessage {}

    /**
     * Prepares the database to leave the sender's node. The sender repeats this for as long as it wants the move.
     * Answer: {@link Movable}, or none while the database is not ready for it.
     *
     * @param generation for {@link MoveKind#GENERATION}, the one to move; otherwise 0
     * @param urgent     whether the writer moves even if that ends open transactions
     */
    public record Move(MoveKind kind, int generation, boolean urgent, ActorRef<Movable> replyTo)
            implements Command, LifecycleMessage {}

    /**
     * Sharding may now move the actor, or the generation is no longer in use.
     *
     * @param stays says instead that no other node can run the writer, so the sender should not wait for it
     * @param lacksRoom whether it stays because no other node has memory for it
     */
    public record Movable(String databaseId, int generation, boolean stays, boolean lacksRoom)
            implements LifecycleMessage {

        public Movable(String databaseId, int generation) {
            this(databaseId, generation, false, false);
        }
    }

    /** Sharding's stop message: stops the writer cleanly, and then the actor. */
    public enum Leave implements Command {
        INSTANCE
    }
}
