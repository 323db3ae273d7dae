package io.spg99.server.system;

import io.spg99.base.actor.WireNames;
import io.spg99.base.thread.Blocking;
import io.spg99.operations.recovery.RecoveryRecords;
import io.spg99.storage.replication.CommitFence;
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
 * tells all other nodes.
 *
 * <p>Each check that finds no recovery renews the node's {@link CommitFence}. So a node that was frozen acknowledges
 * nothing until it has checked again. Commits must go on while the bucket is away, so a check also counts if its
 * request fails, or has no answer after half of the interval. A node without the bucket waits that long for the other
 * nodes.
 */
public final class RecoveryWatch {

    public static final Duration INTERVAL = RecoveryRecords.WATCH_INTERVAL;

    /** Requests to a bucket that hangs must not take all blocking threads. */
    private static final int MOST_REQUESTS = 3;

    private static final Logger LOG = LoggerFactory.getLogger(RecoveryWatch.class);

    private static final ServiceKey<Message> KEY = WireNames.serviceKey(Message.class, "spg99-superseded");

    /** These messages never leave the node. */
    public sealed interface Message {}

    private enum Tick implements Message {
        INSTANCE
    }

    /** @param began the {@link System#nanoTime} before the request */
    private record Read(long began, boolean superseded) implements Message {}

    private record WaitedEnough(long began) implements Message {}

    private record Listed(boolean superseded) implements Message {}

    private RecoveryWatch() {}

    /** Returns a fence for the Safekeepers of one node, which stays open only if it is given to {@link #fencing}. */
    public static CommitFence newFence() {
        return new CommitFence(RecoveryRecords.WATCH_VALIDITY);
    }

    /**
     * @param fence is renewed until the platform is recovered
     * @param bucket empty on a node without object storage
     * @param onSuperseded must not block
     * @param onRead is called after each request that has worked, which saves health a request of its own
     */
    public static Behavior<Message> fencing(
            CommitFence fence,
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
            return new Watch(context, timers, fence, bucket, interval, blocking, onSuperseded, onRead).watching(0);
        }));
    }

    private record Watch(
            ActorContext<Message> context,
            TimerScheduler<Message> timers,
            CommitFence fence,
            Optional<SystemTimeline> bucket,
            Duration interval,
            Executor blocking,
            Runnable onSuperseded,
            Runnable onRead) {

        /** @param requests the number of running requests, without those from before a restart */
        Behavior<Message> watching(int requests) {
            return Behaviors.receiveMessage(message -> switch (message) {
                case Tick tick -> check(requests);
                case Read read -> read.superseded() ? tellAllNodes() : renew(read.began(), Math.max(0, requests - 1));
                case WaitedEnough waited -> renew(waited.began(), requests);
                case Listed listed -> listed.superseded() ? superseded() : Behaviors.same();
            });
        }

        private Behavior<Message> check(int requests) {
            long began = System.nanoTime();
            timers.startSingleTimer(Tick.INSTANCE, interval);
            timers.startSingleTimer(WaitedEnough.class, new WaitedEnough(began), interval.dividedBy(2));
            if (bucket.isEmpty() || requests == MOST_REQUESTS) {
                return Behaviors.same();
            }
            context.pipeToSelf(Blocking.run(blocking, bucket.get()::isSuperseded), (superseded, failure) -> {
                if (failure != null) {
                    LOG.debug("cannot read whether the platform was recovered", failure);
                } else {
                    onRead.run();
                }
                return new Read(began, failure == null && superseded);
            });
            return watching(requests + 1);
        }

        private Behavior<Message> renew(long began, int requests) {
            fence.renew(began);
            return watching(requests);
        }

        private Behavior<Message> tellAllNodes() {
            context.getSystem().receptionist().tell(Receptionist.register(KEY, context.getSelf()));
            return superseded();
        }

        /**
         * The fence closes only when its time is over. Until then the journal works, which a Database actor may need
         * before it archives its last WAL. This actor stays, because its registration would end with it.
         */
        private Behavior<Message> superseded() {
            timers.cancelAll();
            onSuperseded.run();
            return Behaviors.ignore();
        }
    }
}
