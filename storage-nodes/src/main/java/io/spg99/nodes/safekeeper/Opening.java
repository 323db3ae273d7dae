package io.spg99.nodes.safekeeper;

import io.spg99.nodes.safekeeper.store.StoreMessage;
import io.spg99.nodes.safekeeper.store.StoreSeat;
import io.spg99.storage.safekeeper.SafekeeperCommand;
import io.spg99.storage.safekeeper.SafekeeperReply;
import io.spg99.storage.wal.TimelineId;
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
 * Looks at each timeline that a Safekeeper had before its start, one after the other: nobody is to wait until it has seen thousands. Those
 * at rest sleep on; of the others the Safekeeper is asked for their position, which opens them. Whoever wants one sooner opens it by
 * any command. Child of {@link Safekeeper} until it is done; reads files, so it has a dispatcher that may block.
 */
final class Opening extends AbstractBehavior<Opening.Message> {

    sealed interface Message {}

    private enum Tick implements Message {
        /** It is not asked again: its own actor goes on trying. */
        NO_ANSWER,
        RESTED
    }

    private record Answered(SafekeeperReply reply) implements Message {}

    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(5);

    /** So many, then a rest for as long as they took: others want the processors, too. */
    private static final int AT_A_STRETCH = 100;

    /** After the first stretch: the rest of the node starts meanwhile, and needs all processors. */
    private static final Duration FIRST_REST = Duration.ofSeconds(3);

    private final ActorRef<SafekeeperCommand> safekeeper;
    private final ActorRef<StoreMessage> seat;
    private final TimerScheduler<Message> timers;
    private final ActorRef<SafekeeperReply> answers;
    private final Predicate<TimelineId> sleeps;
    private final Deque<TimelineId> left;
    private int seen;
    private long began = System.nanoTime();

    /**
     * @param sleeps whether a timeline need not be opened
     * @param seat   is told {@link StoreSeat#OPEN} at the end
     */
    static Behavior<Message> create(
            Collection<TimelineId> known,
            Predicate<TimelineId> sleeps,
            ActorRef<SafekeeperCommand> safekeeper,
            ActorRef<StoreMessage> seat) {
        return Behaviors.setup(context ->
                Behaviors.withTimers(timers -> new Opening(context, timers, known, sleeps, safekeeper, seat).next()));
    }

    private Opening(
            ActorContext<Message> context,
            TimerScheduler<Message> timers,
            Collection<TimelineId> known,
            Predicate<TimelineId> sleeps,
            ActorRef<SafekeeperCommand> safekeeper,
            ActorRef<StoreMessage> seat) {
        super(context);
        this.sleeps = sleeps;
        this.timers = timers;
        this.safekeeper = safekeeper;
        this.seat = seat;
        this.left = new ArrayDeque<>(known);
        this.answers = context.messageAdapter(SafekeeperReply.class, Answered::new);
    }

    @Override
    public Receive<Message> createReceive() {
        return newReceiveBuilder().onMessage(Message.class, this::onMessage).build();
    }

    private Behavior<Message> onMessage(Message message) {
        if (message == Tick.RESTED) {
            began = System.nanoTime();
            return next();
        }
        timers.cancel(Tick.NO_ANSWER);
        return seen % AT_A_STRETCH == 0 ? rest() : next();
    }

    private Behavior<Message> rest() {
        Duration worked = Duration.ofNanos(System.nanoTime() - began);
        timers.startSingleTimer(Tick.RESTED, seen == AT_A_STRETCH ? FIRST_REST : worked);
        return this;
    }

    private Behavior<Message> next() {
        while (!left.isEmpty()) {
            TimelineId timeline = left.remove();
            seen++;
            if (!sleeps.test(timeline)) {
                timers.startSingleTimer(Tick.NO_ANSWER, ANSWER_LIMIT);
                safekeeper.tell(new SafekeeperCommand.GetPosition(timeline, answers));
                return this;
            }
            if (seen % AT_A_STRETCH == 0) {
                return rest();
            }
        }
        seat.tell(StoreSeat.OPEN);
        return Behaviors.stopped();
    }
}
