package io.spg99.safekeeper;

import io.spg99.base.thread.Threads;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.safekeeper.log.WalDisk;
import io.spg99.storage.safekeeper.SafekeeperCommand;
import java.io.IOException;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorRefResolver;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;

/**
 * The actor of one timeline on one Safekeeper, and a child of {@link Safekeeper}. It runs on a dispatcher of its own,
 * where it may block for the length of a sync. {@link TimelineProtocol} makes all its decisions. It closes a timeline
 * that nobody uses, and its parent then stops it.
 */
final class SafekeeperTimeline extends AbstractBehavior<TimelineProtocol.Message> {

    static final String CLOSE_AFTER = "spg99.safekeeper.close-after";

    /**
     * What an open timeline knows beyond its files.
     *
     * @param promisee is serialized, because the reference would keep the state of a stopped actor in memory
     */
    record Memory(Lsn quorum, Optional<String> promisee) {
        static final Memory NONE = new Memory(Lsn.ZERO, Optional.empty());
    }

    private final TimelineId timeline;
    private final Safekeeper.Parts parts;
    private final ActorRef<SafekeeperCommand> parent;
    private final TimelineProtocol.World world;
    private final ActorRefResolver references;

    /** Null while the timeline is closed. */
    private @Nullable TimelineProtocol protocol;

    private Memory memory;
    private long commands;
    private long commandsAtLastCheck;

    static Behavior<TimelineProtocol.Message> create(
            TimelineId timeline, Safekeeper.Parts parts, Memory memory, ActorRef<SafekeeperCommand> parent) {
        return Behaviors.setup(context -> Behaviors.withTimers(
                timers -> new SafekeeperTimeline(context, timers, timeline, parts, memory, parent)));
    }

    private SafekeeperTimeline(
            ActorContext<TimelineProtocol.Message> context,
            TimerScheduler<TimelineProtocol.Message> timers,
            TimelineId timeline,
            Safekeeper.Parts parts,
            Memory memory,
            ActorRef<SafekeeperCommand> parent) {
        super(context);
        this.timeline = timeline;
        this.parts = parts;
        this.memory = memory;
        this.parent = parent;
        this.references = ActorRefResolver.get(context.getSystem());
        this.world = new TimelineProtocol.World(
                parts.seat().name(),
                parts.seat()::stores,
                parts.settings().identity(),
                parts::source,
                disks(timeline, parts.store()),
                parts.served(),
                parts.settings().connector(),
                parts.settings().maxWal(),
                Threads.JVM,
                context.getSelf(),
                timers,
                context::getLog,
                parts.settings().group(),
                parts.settings().cuts());
        timers.startTimerWithFixedDelay(
                TimelineProtocol.CheckUse.INSTANCE,
                context.getSystem().settings().config().getDuration(CLOSE_AFTER));
    }

    private static TimelineProtocol.Disks disks(TimelineId timeline, SafekeeperStore store) {
        return new TimelineProtocol.Disks() {
            @Override
            public @Nullable WalDisk existing() throws IOException {
                return store.existingDisk(timeline);
            }

            @Override
            public WalDisk create(int segmentSize) throws IOException {
                return store.disk(timeline, segmentSize);
            }

            @Override
            public void delete() throws IOException {
                store.delete(timeline);
            }
        };
    }

    @Override
    public Receive<TimelineProtocol.Message> createReceive() {
        return newReceiveBuilder()
                .onMessage(TimelineProtocol.Message.class, this::onMessage)
                .onSignal(PostStop.class, stop -> onPostStop())
                .build();
    }

    private Behavior<TimelineProtocol.Message> onMessage(TimelineProtocol.Message message) {
        if (message instanceof TimelineProtocol.Told) {
            commands++;
        } else if (protocol == null) {
            return this;
        }
        TimelineProtocol open = protocol == null ? open() : protocol;
        boolean isNeeded = open.onMessage(message);
        if (open.hasFailed()) {
            parts.diskFailed().run();
        }
        if (message instanceof TimelineProtocol.CheckUse) {
            isNeeded = commands != commandsAtLastCheck;
            commandsAtLastCheck = commands;
        }
        if (!isNeeded) {
            closeIfIdle(open);
        }
        return this;
    }

    private TimelineProtocol open() {
        TimelineProtocol opened = new TimelineProtocol(
                timeline, world, memory.quorum(), memory.promisee().map(references::resolveActorRef));
        parts.sleepers().use(timeline);
        protocol = opened;
        return opened;
    }

    private void closeIfIdle(TimelineProtocol open) {
        if (open.isUnknown()) {
            parts.sleepers().forget(timeline);
            close(open, Optional.empty());
        } else if (open.isIdle() && parts.sleepers().takeOver(timeline)) {
            close(
                    open,
                    Optional.of(
                            new Memory(open.quorumPosition(), open.promisee().map(references::toSerializationFormat))));
        }
    }

    private void close(TimelineProtocol open, Optional<Memory> kept) {
        open.stop();
        protocol = null;
        memory = kept.orElse(Memory.NONE);
        parent.tell(new Safekeeper.Unused(timeline, getContext().getSelf(), commands, kept));
    }

    private Behavior<TimelineProtocol.Message> onPostStop() {
        if (protocol != null) {
            protocol.stop();
        }
        return this;
    }
}
