package io.spg99.cluster.system;

import io.spg99.storage.thread.Blocking;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out that the platform was recovered from its bucket while this cluster still runs. Only compute nodes and
 * Pageservers can read the bucket. The first one that sees a later recovery registers with the receptionist, and so
 * tells all other nodes. A node of an earlier release ignores that registration.
 */
public final class RecoveryWatch {

    public static final Duration INTERVAL = Duration.ofSeconds(10);

    private static final Logger LOG = LoggerFactory.getLogger(RecoveryWatch.class);

    private static final ServiceKey<Message> KEY = ServiceKey.create(Message.class, "spg99-superseded");

    /** These messages never leave the node. */
    public sealed interface Message {}

    private enum Tick implements Message {
        INSTANCE
    }

    private record Read(boolean superseded) implements Message {}

    private record Listed(boolean superseded) implements Message {}

    private RecoveryWatch() {}

    /**
     * @param bucket empty on a node without object storage
     * @param onSuperseded may be called several times, and must not block
     */
    public static Behavior<Message> create(
            Optional<SystemTimeline> bucket, Duration interval, Executor blocking, Runnable onSuperseded) {
        return create(bucket, interval, blocking, onSuperseded, () -> {});
    }

    /** @param onRead is called after each request that has worked, which saves health a request of its own */
    public static Behavior<Message> create(
            Optional<SystemTimeline> bucket,
            Duration interval,
            Executor blocking,
            Runnable onSuperseded,
            Runnable onRead) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> {
            context.getSystem()
                    .receptionist()
                    .tell(Receptionist.subscribe(
                            KEY,
                            context.messageAdapter(
                                    Receptionist.Listing.class,
                                    listing -> new Listed(
                                            !listing.getAllServiceInstances(KEY).isEmpty()))));
            context.getSelf().tell(Tick.INSTANCE);
            return Behaviors.receiveMessage(message -> {
                switch (message) {
                    case Tick tick -> bucket.ifPresent(timeline -> read(context, timeline, blocking, onRead));
                    case Read read -> onRead(context, timers, read, interval);
                    case Listed listed -> {
                        if (listed.superseded()) {
                            onSuperseded.run();
                        }
                    }
                }
                return Behaviors.same();
            });
        }));
    }

    /** Commits go on while the bucket is away, so a failed request stops nothing. Health reports the outage. */
    private static void read(
            ActorContext<Message> context, SystemTimeline timeline, Executor blocking, Runnable onRead) {
        context.pipeToSelf(Blocking.run(blocking, timeline::isSuperseded), (superseded, failure) -> {
            if (failure != null) {
                LOG.debug("cannot read whether the platform was recovered", failure);
            } else {
                onRead.run();
            }
            return new Read(failure == null && superseded);
        });
    }

    private static void onRead(
            ActorContext<Message> context, TimerScheduler<Message> timers, Read read, Duration interval) {
        if (read.superseded()) {
            context.getSystem().receptionist().tell(Receptionist.register(KEY, context.getSelf()));
        } else {
            timers.startSingleTimer(Tick.INSTANCE, interval);
        }
    }
}
