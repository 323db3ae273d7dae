package io.spg99.safekeeper;

import io.spg99.base.actor.OnFailure;
import io.spg99.base.actor.Supervisor;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.safekeeper.log.FileWalDisk;
import io.spg99.safekeeper.log.TimelineLog;
import io.spg99.safekeeper.serve.InactiveTimelines;
import io.spg99.safekeeper.serve.ServedTimeline;
import io.spg99.safekeeper.serve.WalServer;
import io.spg99.safekeeper.serve.WalTimelines;
import io.spg99.safekeeper.store.StoreMessage;
import io.spg99.safekeeper.store.StoreSeat;
import io.spg99.storage.safekeeper.ReceptionistSafekeepers;
import io.spg99.storage.safekeeper.SafekeeperCommand;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.SafekeeperReply;
import io.spg99.storage.safekeeper.WalSource;
import io.spg99.storage.timeline.TimelineActors;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Terminated;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.receptionist.Receptionist;

/**
 * The root actor of one Safekeeper. It passes each command to the actor of its timeline, in order, and answers for
 * timelines that it does not have. Each timeline in use has a child actor. The node must end when this actor does.
 *
 * <p>Another child, {@link StoreSeat}, registers it under {@link ReceptionistSafekeepers#key} once this store is known
 * to hold its seat. If that child ends, the store was replaced, and this actor answers nothing from then on.
 */
public final class Safekeeper extends AbstractBehavior<SafekeeperCommand> {

    /** Name of the Unix socket in a Safekeeper's directory; it stays there when the process is killed. */
    public static final String SOCKET = "wal.sock";

    static final String TIMELINE_DISPATCHER = "spg99.safekeeper.timeline-dispatcher";

    /** The delay keeps a timeline whose actor always fails from a busy loop. */
    private static final Duration REOPEN_AFTER = Duration.ofSeconds(1);

    private final SafekeeperId id;
    private final Parts parts;
    private final ActorRef<StoreMessage> seat;
    private boolean replaced;
    private final TimelineActors<TimelineProtocol.Message> timelines;

    /** The timelines on the disk that have no actor. */
    private final Map<TimelineId, SafekeeperTimeline.Memory> closed = new HashMap<>();

    /**
     * An actor has closed its timeline, and asks to be stopped.
     *
     * @param commands how many it has handled
     * @param memory   is empty if the timeline is not on the disk
     */
    record Unused(
            TimelineId timeline,
            ActorRef<TimelineProtocol.Message> actor,
            long commands,
            Optional<SafekeeperTimeline.Memory> memory)
            implements SafekeeperCommand.Private {}

    /** What a Safekeeper's timelines share. */
    record Parts(
            SafekeeperSettings settings,
            SafekeeperStore store,
            StoreSeat.SeatOf seat,
            WalServer server,
            Map<TimelineId, ServedTimeline> served,
            InactiveTimelines sleepers,
            Runnable diskFailed) {

        WalSource source() {
            String socket = server.socket().map(Path::toString).orElse(null);
            return new WalSource(settings.id(), settings.publicHost(), server.port(), socket);
        }

        void close() throws IOException {
            server.close();
            store.close();
        }
    }

    /**
     * Locks the directory and binds the WAL server, and releases both when the behavior stops. Blocks. Call it once per
     * start, and not for a restart by supervision.
     *
     * @param caughtUp runs once, when the store holds its seat and follows the same writers as the others; it must not
     *     block
     * @param diskFailed runs at least every few seconds while the files of a timeline cannot be used; it must not block
     * @throws IOException if the directory is unusable or in use, or the address cannot be bound
     */
    public static Behavior<SafekeeperCommand> create(
            SafekeeperSettings settings, Runnable caughtUp, Runnable diskFailed) throws IOException {
        SafekeeperStore store = SafekeeperStore.open(settings.directory());
        try {
            Map<TimelineId, ServedTimeline> served = new ConcurrentHashMap<>();
            List<TimelineId> known = store.timelines();
            InactiveTimelines sleepers = new InactiveTimelines(timeline -> atRest(store, timeline));
            StoreSeat.SeatOf seat = StoreSeat.open(
                    settings.directory(), settings.group(), settings.id(), !known.isEmpty(), settings.atOnce());
            WalServer server = WalServer.bind(
                    settings.bindHost(),
                    settings.port(),
                    Optional.of(settings.directory().resolve(SOCKET).toAbsolutePath()),
                    settings.identity(),
                    new WalTimelines() {
                        @Override
                        public Optional<ServedTimeline> find(TimelineId timeline) {
                            return Optional.ofNullable(served.get(timeline));
                        }

                        @Override
                        public boolean open(TimelineId timeline) {
                            return sleepers.open(timeline);
                        }
                    });
            Parts parts = new Parts(settings, store, seat, server, served, sleepers, diskFailed);
            return Behaviors.setup(context -> new Safekeeper(context, parts, known, caughtUp));
        } catch (IOException | RuntimeException e) {
            store.close();
            throw e;
        }
    }

    /** Returns empty for a timeline that cannot be read. It is then opened, which reports the error. */
    private static Optional<TimelineLog.AtRest> atRest(SafekeeperStore store, TimelineId timeline) {
        try {
            FileWalDisk disk = store.existingDisk(timeline);
            return disk == null ? Optional.empty() : TimelineLog.look(disk);
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    private Safekeeper(
            ActorContext<SafekeeperCommand> context, Parts parts, List<TimelineId> known, Runnable caughtUp) {
        super(context);
        context.setLoggerName(Safekeeper.class);
        this.id = parts.settings().id();
        this.parts = parts;
        DispatcherSelector dispatcher = DispatcherSelector.fromConfig(TIMELINE_DISPATCHER);
        this.timelines = new TimelineActors<>(context, this::open, dispatcher);
        known.forEach(timeline -> closed.put(timeline, SafekeeperTimeline.Memory.NONE));
        StoreSeat.Home home =
                new StoreSeat.Home(parts.seat(), parts.served(), parts.sleepers(), context.getSelf(), caughtUp);
        this.seat = Supervisor.spawnChild(context, StoreSeat.create(home), "seat", OnFailure.END_NODE, dispatcher);
        context.watch(seat);
        parts.sleepers().openWith(timeline -> context.getSelf().tell(opening(timeline)));
        Supervisor.spawnChild(
                context,
                StartupScan.create(known, parts.sleepers()::add, context.getSelf(), seat),
                "opening",
                OnFailure.RESTART,
                dispatcher);
        context.getLog()
                .info(
                        "safekeeper={} up: timelines={} wal={}:{}",
                        parts.settings().group().qualify(id.value()),
                        known.size(),
                        parts.source().host(),
                        parts.source().port());
    }

    @Override
    public Receive<SafekeeperCommand> createReceive() {
        return newReceiveBuilder()
                .onMessage(Unused.class, this::onUnused)
                .onMessage(SafekeeperCommand.class, this::onCommand)
                .onSignal(Terminated.class, this::onTerminated)
                .onSignal(PostStop.class, stop -> onPostStop())
                .build();
    }

    private Behavior<SafekeeperCommand> onCommand(SafekeeperCommand command) {
        if (replaced
                || OtherGroups.refuse(
                        command, parts.settings().group(), parts.seat().name())) {
            return this;
        }
        if (timelines.has(command.timeline()) || closed.containsKey(command.timeline())) {
            forward(command);
        } else {
            onUnknown(command);
        }
        return this;
    }

    private void onUnknown(SafekeeperCommand command) {
        SafekeeperReply unknown =
                new SafekeeperReply.UnknownTimeline(parts.seat().name(), command.timeline());
        switch (command) {
            case SafekeeperCommand.Create create -> forward(create);
            case SafekeeperCommand.Restore restore -> forward(restore);
            case SafekeeperCommand.Promise promise -> promise.replyTo().tell(unknown);
            case SafekeeperCommand.Establish establish -> establish.replyTo().tell(unknown);
            case SafekeeperCommand.Attach attach -> attach.replyTo().tell(unknown);
            case SafekeeperCommand.GetPosition get -> get.replyTo().tell(unknown);
            case SafekeeperCommand.QuorumPosition ignored -> {}
            case SafekeeperCommand.Trim ignored -> {}
            case SafekeeperCommand.Private ignored -> {}
            case SafekeeperCommand.Detach detach ->
                detach.replyTo()
                        .tell(new SafekeeperReply.Detached(
                                unknown.safekeeper(), detach.timeline(), detach.generation()));
            case SafekeeperCommand.Delete delete ->
                delete.replyTo().tell(new SafekeeperReply.Deleted(unknown.safekeeper(), delete.timeline()));
        }
    }

    private void forward(SafekeeperCommand command) {
        timelines.tell(command.timeline(), new TimelineProtocol.Told(command));
    }

    private Behavior<TimelineProtocol.Message> open(TimelineId timeline) {
        SafekeeperTimeline.Memory memory =
                Objects.requireNonNullElse(closed.remove(timeline), SafekeeperTimeline.Memory.NONE);
        return SafekeeperTimeline.create(timeline, parts, memory, getContext().getSelf());
    }

    /** The actor stays if a command is on its way to it. It then opens the timeline again. */
    private Behavior<SafekeeperCommand> onUnused(Unused unused) {
        if (timelines.stopIfUnused(unused.timeline(), unused.actor(), unused.commands())) {
            unused.memory().ifPresent(memory -> closed.put(unused.timeline(), memory));
        }
        return this;
    }

    private Behavior<SafekeeperCommand> onTerminated(Terminated ended) {
        if (seat.equals(ended.getRef().unsafeUpcast())) {
            replaced = true;
            ActorRef<Receptionist.Command> receptionist =
                    getContext().getSystem().receptionist();
            receptionist.tell(Receptionist.deregister(
                    ReceptionistSafekeepers.key(parts.settings().group(), id),
                    getContext().getSelf()));
            getContext().getChildren().forEach(getContext()::stop);
            return this;
        }
        timelines.onTerminated(ended).ifPresent(this::reopen);
        return this;
    }

    /** The timeline's actor has failed. Its files remain, so the timeline is opened as it is after a start. */
    private void reopen(TimelineId timeline) {
        closed.put(timeline, SafekeeperTimeline.Memory.NONE);
        getContext().scheduleOnce(REOPEN_AFTER, getContext().getSelf(), opening(timeline));
    }

    /** Any command opens a timeline, and this one changes nothing. */
    private SafekeeperCommand opening(TimelineId timeline) {
        return new SafekeeperCommand.GetPosition(
                timeline, getContext().getSystem().ignoreRef());
    }

    private Behavior<SafekeeperCommand> onPostStop() throws IOException {
        parts.close();
        getContext().getLog().info("safekeeper={} down", id);
        return this;
    }
}
