package io.spg99.pageserver;

import io.spg99.base.fair.Requester;
import io.spg99.pageserver.redo.RedoJob;
import io.spg99.pageserver.redo.SnapshotMaker;
import io.spg99.pageserver.replay.ReplayBuffers;
import io.spg99.pageserver.seal.HistoryService;
import io.spg99.pageserver.seal.SharedReplays;
import io.spg99.pageserver.settings.PageserverSettings;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.pageserver.PageserverCommand;
import io.spg99.storage.pageserver.PageserverReply;
import io.spg99.storage.pageserver.ReceptionistPageservers;
import io.spg99.storage.timeline.TimelineActors;
import java.time.Clock;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.Terminated;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.receptionist.Receptionist;

/**
 * The root actor of one Pageserver. It passes each command to the actor of its timeline, and registers with the
 * receptionist under {@link ReceptionistPageservers#KEY}. All its lasting state is in object storage.
 */
public final class Pageserver extends AbstractBehavior<PageserverCommand> {

    private final SnapshotMaker maker;
    private final RedoPools workers;
    private final TimelineActors<PageserverTimeline.Message> timelines;

    /**
     * The actor of a sleeping database's timeline has no work left, and asks to be stopped.
     *
     * @param commands how many it has handled
     */
    record Unused(TimelineId timeline, ActorRef<PageserverTimeline.Message> actor, long commands)
            implements PageserverCommand.Private {}

    /** A seal on this node asks for the job's snapshot. The answer comes when it should not wait any longer. */
    record CatchUp(RedoJob job, ActorRef<Done> replyTo) implements PageserverCommand.Private {

        @Override
        public TimelineId timeline() {
            return job.base().timeline();
        }
    }

    public static Behavior<PageserverCommand> create(PageserverSettings settings, SnapshotMaker maker, Clock clock) {
        return Behaviors.setup(context -> new Pageserver(context, settings, maker, clock));
    }

    private Pageserver(
            ActorContext<PageserverCommand> context, PageserverSettings settings, SnapshotMaker maker, Clock clock) {
        super(context);
        context.setLoggerName(Pageserver.class);
        this.maker = maker;
        this.workers = RedoPools.of(settings.workers());
        this.timelines = new TimelineActors<>(
                context,
                timeline -> PageserverTimeline.create(timeline, settings, maker, workers, clock, context.getSelf()),
                Props.empty());
        context.getSystem().receptionist().tell(Receptionist.register(ReceptionistPageservers.KEY, context.getSelf()));
        context.getLog().info("pageserver up: workers={}", settings.workers());
    }

    /** Returns the bytes of memory that the servers of all replays can take, if as many run as a node allows. */
    public static long replayMemory(PageserverSettings settings) {
        return ReplayBuffers.mostBytes(
                2 * settings.workers() + SharedReplays.MOST_SERVERS + HistoryService.MOST_SERVERS);
    }

    @Override
    public Receive<PageserverCommand> createReceive() {
        return newReceiveBuilder()
                .onMessage(Unused.class, this::onUnused)
                .onMessage(CatchUp.class, this::onCatchUp)
                .onMessage(PageserverCommand.class, this::onCommand)
                .onSignal(Terminated.class, this::onTerminated)
                .onSignal(PostStop.class, stop -> onPostStop())
                .build();
    }

    private Behavior<PageserverCommand> onCommand(PageserverCommand command) {
        switch (command) {
            case PageserverCommand.Private ignored -> {}
            case PageserverCommand.Advance advance -> forward(advance);
            case PageserverCommand.Forget forget -> {
                if (!timelines.has(forget.timeline())) {
                    workers.forShort()
                            .execute(Requester.of(forget.timeline().value()), () -> maker.forget(forget.timeline()));
                    forget.replyTo().tell(new PageserverReply.Forgotten(forget.timeline()));
                } else {
                    forward(forget);
                }
            }
        }
        return this;
    }

    private void forward(PageserverCommand command) {
        timelines.tell(command.timeline(), new PageserverTimeline.Told(command));
    }

    private Behavior<PageserverCommand> onCatchUp(CatchUp seal) {
        if (timelines.has(seal.timeline())) {
            forward(seal);
        } else {
            seal.replyTo().tell(Done.getInstance());
        }
        return this;
    }

    private Behavior<PageserverCommand> onUnused(Unused unused) {
        timelines.stopIfUnused(unused.timeline(), unused.actor(), unused.commands());
        return this;
    }

    private Behavior<PageserverCommand> onTerminated(Terminated ended) {
        timelines.onTerminated(ended);
        return this;
    }

    private Behavior<PageserverCommand> onPostStop() {
        workers.shutDown();
        getContext().getLog().info("pageserver down");
        return this;
    }
}
