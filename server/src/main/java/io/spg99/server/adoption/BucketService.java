package io.spg99.server.adoption;

import io.spg99.base.actor.WireNames;
import io.spg99.base.message.MessageBounds;
import io.spg99.base.thread.Blocking;
import io.spg99.base.thread.Parallel;
import io.spg99.control.cluster.UnknownTimelines.Leftovers;
import io.spg99.control.cluster.UnknownTimelines.Timeline;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.StorageMessage;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Offers {@link BucketTimelines} to control nodes, which need no access to the bucket. It runs on each Pageserver.
 */
public final class BucketService {

    static final ServiceKey<Command> KEY = WireNames.serviceKey(Command.class, "spg99-bucket-timelines");

    private static final Logger LOG = LoggerFactory.getLogger(BucketService.class);

    /** This many ids fit into a message between nodes. */
    static final int MOST_IDS = 4000;

    private static final int DESCRIBED_AT_ONCE = 8;

    /** A request to the service. Each can also be answered with {@link Refusal} or {@link Failed}. */
    public sealed interface Command extends StorageMessage {
        ActorRef<Answer> replyTo();
    }

    /** Answered with {@link Listed}, for the ids that sort after {@code after}. */
    record ListIds(String after, ActorRef<Answer> replyTo) implements Command {}

    /** Answered with {@link Described}, which leaves out those that have been deleted. */
    record Describe(List<TimelineId> ids, ActorRef<Answer> replyTo) implements Command {}

    /** Answered with {@link Deleted}. The sender has made sure that no database uses the timeline. */
    record Delete(TimelineId id, ActorRef<Answer> replyTo) implements Command {}

    /** Ends this node's uploads for purged timelines. Answered with {@link Left}, also if another platform has the bucket. */
    record FindLeft(List<TimelineId> ids, ActorRef<Answer> replyTo) implements Command {}

    public sealed interface Answer extends StorageMessage {}

    record Listed(List<TimelineId> ids, boolean more) implements Answer {}

    record Described(List<Timeline> timelines) implements Answer {}

    record Deleted() implements Answer {}

    record Left(Leftovers leftovers) implements Answer {}

    /** A refusal that is final, because a repeated request gets the same answer. */
    record Refusal(String reason) implements Answer {
        Refusal {
            reason = MessageBounds.text(reason);
        }
    }

    record Failed(String reason) implements Answer {
        Failed {
            reason = MessageBounds.text(reason);
        }
    }

    private BucketService() {}

    public static Behavior<Command> create(BucketTimelines bucket, Executor blocking) {
        return Behaviors.setup(context -> {
            context.getSystem().receptionist().tell(Receptionist.register(KEY, context.getSelf()));
            return Behaviors.receiveMessage(command -> {
                var _ = Blocking.run(blocking, () -> answer(bucket, command))
                        .exceptionally(BucketService::failed)
                        .thenAccept(command.replyTo()::tell);
                return Behaviors.same();
            });
        });
    }

    private static Answer answer(BucketTimelines bucket, Command command) throws IOException {
        Optional<String> shared = command instanceof FindLeft ? Optional.empty() : bucket.whyShared();
        if (shared.isPresent()) {
            return new Refusal(shared.get());
        }
        return switch (command) {
            case ListIds list -> listed(bucket.list(), list.after());
            case Describe describe ->
                new Described(Parallel.map(describe.ids(), DESCRIBED_AT_ONCE, bucket::describe).stream()
                        .flatMap(Optional::stream)
                        .toList());
            case FindLeft find ->
                new Left(Parallel.map(find.ids(), DESCRIBED_AT_ONCE, bucket::leftOf).stream()
                        .reduce(Leftovers.NONE, Leftovers::and));
            case Delete delete -> {
                LOG.info("timeline={} is deleted at the operator's request", delete.id());
                bucket.delete(delete.id());
                yield new Deleted();
            }
        };
    }

    private static Listed listed(List<TimelineId> all, String after) {
        List<TimelineId> rest =
                all.stream().filter(id -> id.value().compareTo(after) > 0).toList();
        return new Listed(rest.stream().limit(MOST_IDS).toList(), rest.size() > MOST_IDS);
    }

    private static Answer failed(Throwable failure) {
        Throwable cause = Objects.requireNonNullElse(failure.getCause(), failure);
        if (cause instanceof IOException) {
            return new Failed(String.valueOf(cause.getMessage()));
        }
        LOG.error("a request about the bucket's timelines has failed unexpectedly", cause);
        return new Failed(cause.toString());
    }
}
