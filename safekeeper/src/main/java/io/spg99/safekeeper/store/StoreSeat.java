package io.spg99.safekeeper.store;

import io.spg99.base.actor.OnFailure;
import io.spg99.base.actor.Supervisor;
import io.spg99.base.actor.WireNames;
import io.spg99.base.thread.Repetition;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.safekeeper.log.TimelineLog;
import io.spg99.safekeeper.serve.InactiveTimelines;
import io.spg99.safekeeper.serve.ServedTimeline;
import io.spg99.safekeeper.store.MemberIdClaim.Standing;
import io.spg99.storage.quorum.WalQuorum;
import io.spg99.storage.quorum.WalQuorumSettings;
import io.spg99.storage.safekeeper.ReceptionistSafekeepers;
import io.spg99.storage.safekeeper.SafekeeperCommand;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.StoreReport;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;
import org.slf4j.Logger;

/**
 * Manages the membership of one Safekeeper: agrees with the other two on whether this data directory ("store") holds
 * its Safekeeper ID ("seat"). Once it does, this actor registers the Safekeeper with the receptionist and has it
 * refilled. It is a child of the Safekeeper, which stops serving when this actor ends, because the directory was
 * replaced.
 */
public final class StoreSeat extends AbstractBehavior<StoreMessage> {

    private enum Tick implements StoreMessage.Private {
        LOOK
    }

    private enum Opened implements StoreMessage.Private {
        ALL
    }

    /** Sent by the Safekeeper when all its stored timelines are open. Only then is it known which ones it has. */
    public static final StoreMessage OPEN = Opened.ALL;

    private record StoresListed(Receptionist.Listing listing) implements StoreMessage.Private {}

    private record ListenersListed(Receptionist.Listing listing) implements StoreMessage.Private {}

    /** The interval of checks while the store waits for something. */
    private static final Duration LOOK_OFTEN = Duration.ofMillis(500);

    private static final Duration LOOK_EVERY = Duration.ofSeconds(2);

    /** Longer than the time from a writer's promises until it is followed, so that a wake is not disturbed. */
    private static final Duration QUIET = Duration.ofSeconds(3);

    /** The most timelines on one page. A name takes about 35 bytes, and a message has at most 256 KiB. */
    private static final int MOST_LISTED = 4000;

    /** The most requests that wait until all timelines are open. A dropped one is repeated by its sender. */
    private static final int MOST_EARLY = 16;

    /**
     * The parts of the Safekeeper that this actor uses.
     *
     * @param caughtUp run once, see {@link CatchingUp}; must not block
     */
    public record Home(
            SeatOf seat,
            Map<TimelineId, ServedTimeline> served,
            InactiveTimelines sleepers,
            ActorRef<SafekeeperCommand> safekeeper,
            Runnable caughtUp) {}

    /** The identity of this data directory. Thread-safe. */
    public static final class SeatOf {
        private final MemberIdClaim claim;

        private SeatOf(MemberIdClaim claim) {
            this.claim = claim;
        }

        /** The name that it answers under. */
        public SafekeeperId name() {
            return claim.name();
        }

        /** Returns the data directories that hold the Safekeeper IDs. */
        public List<SafekeeperId> stores() {
            return claim.seats().names();
        }
    }

    private final MemberIdClaim claim;
    private final Home home;
    private final ActorRef<Receptionist.Command> receptionist;
    private final TimerScheduler<StoreMessage> timers;
    private final ReceptionistSafekeepers safekeepers;

    /** Lists the data directories of this group only. */
    private final ServiceKey<StoreMessage> storesKey;

    private final Repetition repetition = new Repetition();

    private Set<ActorRef<StoreMessage>> stores = Set.of();
    private Set<ActorRef<StoreReport>> listeners = Set.of();

    /** Where each store was heard from last. */
    private final Map<String, ActorRef<StoreMessage>> refs = new HashMap<>();

    /** This is volatile, because {@link Refill} reads it on its own thread. */
    private volatile Map<SafekeeperId, ActorRef<StoreMessage>> others = Map.of();

    private Standing standing = new Standing.Waiting("it is starting");
    private boolean listed;
    private boolean open;

    /** Present from the time it holds its ID until it follows the same writers as the others. */
    private Optional<CatchingUp> catchingUp = Optional.empty();

    /** The requests that are answered once all timelines are open. */
    private final List<StoreMessage.Ask> early = new ArrayList<>();

    private Optional<Refill.Progress> progress = Optional.empty();

    /**
     * Reads or creates the identity of this data directory. Blocks.
     *
     * @param used true if it has timelines
     * @param atOnce replace a lost Safekeeper even while another one is still copying timelines
     */
    public static SeatOf open(Path directory, SafekeeperGroup group, SafekeeperId seat, boolean used, boolean atOnce)
            throws IOException {
        return new SeatOf(MemberIdClaim.open(directory, group, seat, used, atOnce, System.nanoTime()));
    }

    public static Behavior<StoreMessage> create(Home home) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> new StoreSeat(context, timers, home)));
    }

    private StoreSeat(ActorContext<StoreMessage> context, TimerScheduler<StoreMessage> timers, Home home) {
        super(context);
        context.setLoggerName(StoreSeat.class);
        this.claim = home.seat().claim;
        this.home = home;
        this.timers = timers;
        this.safekeepers = new ReceptionistSafekeepers(claim.group());
        this.storesKey = WireNames.serviceKey(
                StoreMessage.class, "spg99-safekeeper-" + claim.group().qualify("stores"));
        claim.locate(claim.store(), nodeOf(context.getSelf()));
        this.receptionist = context.getSystem().receptionist();
        receptionist.tell(Receptionist.register(storesKey, context.getSelf()));
        receptionist.tell(Receptionist.subscribe(
                storesKey, context.messageAdapter(Receptionist.Listing.class, StoresListed::new)));
        Supervisor.spawnChild(
                context,
                Behaviors.<Receptionist.Listing>setup(listener -> {
                    receptionist.tell(Receptionist.subscribe(StoreReport.listeners(claim.group()), listener.getSelf()));
                    return Behaviors.receiveMessage(listing -> {
                        context.getSelf().tell(new ListenersListed(listing));
                        return Behaviors.same();
                    });
                }),
                "listeners",
                OnFailure.RESTART,
                Props.empty());
        Supervisor.spawnChild(
                context, safekeepers.follow(reachable -> {}), "safekeepers", OnFailure.RESTART, Props.empty());
        look();
        lookLater();
    }

    @Override
    public Receive<StoreMessage> createReceive() {
        return newReceiveBuilder()
                .onMessage(StoreMessage.class, this::onMessage)
                .build();
    }

    private Logger log() {
        return getContext().getLog();
    }

    private Behavior<StoreMessage> onMessage(StoreMessage message) {
        switch (message) {
            case StoreMessage.Hello hello -> onHello(hello);
            case StoreMessage.Ask ask -> onAsk(ask);
            case StoreMessage.Describe describe -> onDescribe(describe);
            case StoreMessage.Private own -> onPrivate(own);
        }
        return standing instanceof Standing.Replaced ? Behaviors.stopped() : this;
    }

    private void onPrivate(StoreMessage.Private own) {
        switch (own) {
            case StoresListed it -> {
                stores = it.listing().getServiceInstances(storesKey);
                greet();
            }
            case ListenersListed it -> {
                listeners = it.listing().getServiceInstances(StoreReport.listeners(claim.group()));
                report();
            }
            case Refill.Progress made -> onProgress(made);
            case Opened all -> {
                open = true;
                early.forEach(this::onAsk);
                early.clear();
                refill();
            }
            default -> {
                repeatGreeting();
                look();
                catchingUp.ifPresent(this::lookAtWriters);
                report();
                lookLater();
            }
        }
    }

    /** Only a tick schedules the next one. If greetings did, frequent ones would postpone it forever. */
    private void lookLater() {
        timers.startSingleTimer(Tick.LOOK, isSettled() ? LOOK_EVERY : LOOK_OFTEN);
    }

    private boolean isSettled() {
        return standing instanceof Standing.Seated && others.size() > 1 && catchingUp.isEmpty();
    }

    // Membership

    /** A store that waits for something needs answers. Between settled ones, a greeting only replaces a lost one. */
    private void repeatGreeting() {
        if (!isSettled()) {
            greet();
        } else if (repetition.onTick()) {
            greet(false);
        }
    }

    private void greet() {
        repetition.onChange();
        greet(true);
    }

    private void greet(boolean asks) {
        stores.stream()
                .filter(store -> !store.equals(getContext().getSelf()))
                .forEach(store -> store.tell(hello(asks)));
    }

    private StoreMessage.Hello hello(boolean asks) {
        return new StoreMessage.Hello(
                claim.store(),
                claim.seats(),
                progress.filter(made -> made.lacking() > 0).isPresent(),
                asks,
                Optional.of(count(ServedTimeline::isFollowed)),
                getContext().getSelf());
    }

    private void onHello(StoreMessage.Hello hello) {
        try {
            Seats before = claim.seats();
            claim.hear(hello.store(), hello.seats(), hello.lacks(), System.nanoTime());
            refs.put(hello.store(), hello.from());
            claim.locate(hello.store(), nodeOf(hello.from()));
            look();
            catchingUp.ifPresent(it -> it.hear(hello.store(), hello.writers(), System.nanoTime()));
            if (hello.asks()) {
                hello.from().tell(hello(false));
            }
            if (!before.equals(claim.seats())) {
                greet();
            }
        } catch (IOException e) {
            log().error("safekeeper={} cannot save the Safekeeper membership: {}", claim.seat(), e.getMessage());
        }
    }

    /** The path of an actor of this node has no host. */
    private String nodeOf(ActorRef<StoreMessage> store) {
        Address address = store.path().address();
        Address node =
                address.hasGlobalScope() ? address : getContext().getSystem().address();
        return node.getHost().orElse("localhost")
                + node.getPort().map(port -> ":" + port).orElse("");
    }

    private void look() {
        Standing next;
        try {
            Seats before = claim.seats();
            next = claim.look(System.nanoTime());
            if (!before.equals(claim.seats())) {
                greet();
            }
        } catch (IOException e) {
            next = new Standing.Waiting("cannot save its identity: " + e.getMessage());
        }
        Map<SafekeeperId, ActorRef<StoreMessage>> there = new HashMap<>();
        claim.seats().holders().stream()
                .filter(holder -> !holder.seat().equals(claim.seat()) && refs.containsKey(holder.store()))
                .forEach(holder -> there.put(holder.seat(), refs.get(holder.store())));
        others = Map.copyOf(there);
        if (!next.equals(standing)) {
            become(next);
        }
    }

    private void become(Standing next) {
        standing = next;
        switch (next) {
            case Standing.Seated seated -> {
                log().info("safekeeper={} is a member as {}", claim.seat(), seated.name());
                if (!listed) {
                    listed = true;
                    catchingUp = Optional.of(new CatchingUp(System.nanoTime()));
                    register();
                    refill();
                }
            }
            case Standing.Waiting waiting -> log().info("safekeeper={} waits: {}", claim.seat(), waiting.why());
            case Standing.Replaced replaced -> {
                log().warn(
                                "safekeeper={} was replaced by {}: it no longer votes or serves WAL."
                                        + " Delete its directory, or empty it to use it again",
                                claim.seat(),
                                replaced.by());
                String name = "replaced-" + claim.group().qualify(claim.seat().value());
                Supervisor.of(getContext().getSystem()).spawn(FormerStore.create(words()), name, OnFailure.RESTART);
            }
        }
        report();
    }

    private void register() {
        receptionist.tell(
                Receptionist.register(ReceptionistSafekeepers.key(claim.group(), claim.seat()), home.safekeeper()));
    }

    private void refill() {
        if (!listed || !open) {
            return;
        }
        Refill.World world = new Refill.World(
                () -> others,
                this::votes,
                base -> WalQuorum.create(base, safekeepers, settings(), lags -> {}),
                getContext().getSelf());
        Supervisor.spawnChild(getContext(), Refill.create(world), "refill", OnFailure.RESTART, Props.empty());
    }

    private static WalQuorumSettings settings() {
        WalQuorumSettings usual = WalQuorumSettings.DEFAULT;
        return new WalQuorumSettings(
                Refill.FILL_LIMIT, usual.firstRetry(), usual.lastRetry(), usual.thirdWait(), usual.watchInterval());
    }

    // Which writers it follows

    private void lookAtWriters(CatchingUp since) {
        long now = System.nanoTime();
        int writers = count(ServedTimeline::isAbreast);
        if (since.isDone(writers, now)) {
            log().info("safekeeper={} has caught up: writers={}", claim.seat(), writers);
        } else if (since.isOverdue(now)) {
            log().warn(
                            "safekeeper={} did not catch up with the others in time,"
                                    + " and reports ready anyway: writers={} limit={}",
                            claim.seat(),
                            writers,
                            CatchingUp.LIMIT);
        } else {
            return;
        }
        catchingUp = Optional.empty();
        home.caughtUp().run();
    }

    private int count(Predicate<ServedTimeline> which) {
        return (int) home.served().values().stream().filter(which).count();
    }

    // Timelines

    /**
     * Any thread may call it. It asks the inactive timelines twice, because the timeline may be opened or closed
     * meanwhile.
     */
    private boolean votes(TimelineId timeline) {
        if (home.sleepers().votes(timeline)) {
            return true;
        }
        ServedTimeline serving = home.served().get(timeline);
        return serving == null
                ? home.sleepers().votes(timeline)
                : serving.view().votes();
    }

    private void onAsk(StoreMessage.Ask ask) {
        if (!open) {
            // The sender would take an incomplete list for the whole.
            if (early.size() < MOST_EARLY) {
                early.add(ask);
            }
            return;
        }
        List<TimelineId> page = Stream.concat(
                        home.served().keySet().stream(), home.sleepers().known())
                .distinct()
                .filter(timeline -> timeline.value().compareTo(ask.after()) > 0 && votes(timeline))
                .sorted(Comparator.comparing(TimelineId::value))
                .limit(MOST_LISTED)
                .toList();
        ask.replyTo().tell(new StoreMessage.Listed(page, page.size() == MOST_LISTED));
    }

    private void onDescribe(StoreMessage.Describe describe) {
        Optional<TimelineLog.AtRest> sleeping = home.sleepers().describe(describe.timeline());
        if (sleeping.isPresent()) {
            TimelineLog.AtRest atRest = sleeping.get();
            describe.replyTo().tell(new StoreMessage.Described(Optional.of(atRest.base()), atRest.promised(), true));
            return;
        }
        Optional<ServedTimeline> serving = Optional.ofNullable(home.served().get(describe.timeline()))
                .filter(it -> it.view().votes());
        describe.replyTo()
                .tell(new StoreMessage.Described(
                        serving.map(ServedTimeline::base),
                        serving.map(it -> it.view().promised()).orElse(0),
                        serving.map(it -> it.isQuiet(System.nanoTime(), QUIET)).orElse(false)));
    }

    private void onProgress(Refill.Progress made) {
        boolean news = !progress.equals(Optional.of(made));
        progress = Optional.of(made);
        if (made.lacking() == 0 && !claim.isWhole()) {
            try {
                claim.setWhole();
                log().info("safekeeper={} has copied all timelines: timelines={}", claim.seat(), made.known());
                greet();
            } catch (IOException e) {
                log().warn(
                                "safekeeper={} cannot record that it has copied all timelines: {}",
                                claim.seat(),
                                e.getMessage());
            }
        }
        if (news) {
            report();
        }
    }

    private void report() {
        StoreReport report = words();
        listeners.forEach(listener -> listener.tell(report));
    }

    private StoreReport words() {
        int timelines = home.served().size() + home.sleepers().count();
        return new StoreReport(
                claim.store(),
                claim.name(),
                switch (standing) {
                    case Standing.Seated seated -> "";
                    case Standing.Waiting waiting -> waiting.why();
                    case Standing.Replaced replaced -> "it was replaced by " + replaced.by();
                },
                progress.map(Refill.Progress::known).orElse(0),
                progress.map(Refill.Progress::lacking).orElse(-1),
                claim.isWhole(),
                claim.group(),
                Optional.of(new StoreReport.Room(claim.freeBytes(), timelines, claim.isDiskFull())));
    }
}
