package io.spg99.safekeeper;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.safekeeper.store.StoreMessage;
import io.spg99.safekeeper.store.StoreSeat;
import io.spg99.storage.safekeeper.SafekeeperCommand;
import io.spg99.storage.safekeeper.SafekeeperReply;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.function.Predicate;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * Scans the timelines that a Safekeeper finds on its disk at startup, one at a time and in the background, so that no
 * client waits for a scan of thousands. An inactive timeline stays closed. The scan opens each of the others by asking
 * the Safekeeper for its position; any other command opens a timeline sooner. This actor is a child of
 * {@link Safekeeper} until the scan is done. It reads files, so it runs on a dispatcher that may block.
 */
final class StartupScan extends AbstractBehavior<StartupScan.Message> {

    sealed interface Message {}

    private enum Tick implements Message {
        /** The scan moves on without asking again: the actor of the timeline keeps trying to open it. */
        NO_ANSWER,
        PAUSE_OVER
    }

    private record Answered(SafekeeperReply reply) implements Message {}

    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(5);

    /** After each batch the scan pauses for as long as the batch took, which leaves CPU time for other work. */
    private static final int BATCH_SIZE = 100;

    /** The pause after the first batch is longer, because the rest of the node is starting and needs all CPUs. */
    private static final Duration FIRST_PAUSE = Duration.ofSeconds(3);

    private final ActorRef<SafekeeperCommand> safekeeper;
    private final ActorRef<StoreMessage> seat;
    private final TimerScheduler<Message> timers;
    private final ActorRef<SafekeeperReply> answers;
    private final Predicate<TimelineId> isInactive;
    private final Deque<TimelineId> remaining;
    private int scanned;
    private long batchStart = System.nanoTime();

    /**
     * @param isInactive says whether a timeline may stay closed
     * @param seat       is sent {@link StoreSeat#OPEN} at the end
     */
    static Behavior<Message> create(
            Collection<TimelineId> known,
            Predicate<TimelineId> isInactive,
            ActorRef<SafekeeperCommand> safekeeper,
            ActorRef<StoreMessage> seat) {
        return Behaviors.setup(context -> Behaviors.withTimers(
                timers -> new StartupScan(context, timers, known, isInactive, safekeeper, seat).next()));
    }

    private StartupScan(
            ActorContext<Message> context,
            TimerScheduler<Message> timers,
            Collection<TimelineId> known,
            Predicate<TimelineId> isInactive,
            ActorRef<SafekeeperCommand> safekeeper,
            ActorRef<StoreMessage> seat) {
        super(context);
        this.isInactive = isInactive;
        this.timers = timers;
        this.safekeeper = safekeeper;
        this.seat = seat;
        this.remaining = new ArrayDeque<>(known);
        this.answers = context.messageAdapter(SafekeeperReply.class, Answered::new);
    }

    @Override
    public Receive<Message> createReceive() {
        return newReceiveBuilder().onMessage(Message.class, this::onMessage).build();
    }

    private Behavior<Message> onMessage(Message message) {
        if (message == Tick.PAUSE_OVER) {
            batchStart = System.nanoTime();
            return next();
        }
        timers.cancel(Tick.NO_ANSWER);
        return scanned % BATCH_SIZE == 0 ? pause() : next();
    }

    private Behavior<Message> pause() {
        Duration worked = Duration.ofNanos(System.nanoTime() - batchStart);
        timers.startSingleTimer(Tick.PAUSE_OVER, scanned == BATCH_SIZE ? FIRST_PAUSE : worked);
        return this;
    }

    private Behavior<Message> next() {
        while (!remaining.isEmpty()) {
            TimelineId timeline = remaining.remove();
            scanned++;
            if (!isInactive.test(timeline)) {
                timers.startSingleTimer(Tick.NO_ANSWER, ANSWER_LIMIT);
                safekeeper.tell(new SafekeeperCommand.GetPosition(timeline, answers));
                return this;
            }
            if (scanned % BATCH_SIZE == 0) {
                return pause();
            }
        }
        seat.tell(StoreSeat.OPEN);
        return Behaviors.stopped();
    }
}
