package io.spg99.storage.quorum;

import io.spg99.storage.safekeeper.SafekeeperCommand;
import io.spg99.storage.safekeeper.SafekeeperDirectory;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.SafekeeperReply;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalSource;
import io.spg99.storage.safekeeper.WriterAddress;
import io.spg99.storage.wal.Lsn;
import io.spg99.storage.wal.TimelineId;
import io.spg99.storage.wal.WalHistory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Every decision of {@link WalQuorum}, apart from the actor, so that a simulation can run it: two of a timeline's three
 * Safekeepers decide where it ends and what is durable. Keeps nothing that could not be asked for again. For one thread;
 * the world is what it is given: refs, timers, a log.
 *
 * <pre>
 * phase         on                       does, then
 * idle          Create                   Create to all                    -> creating
 *               Prepare                  Promise to all                   -> promising
 *               Follow (prepared)        Attach to the established        -> following
 *               Delete                   Delete to all                    -> deleting
 * creating      two Created              answers Created; goes on for the third until the deadline
 * promising     two Promised             chooses the end, Establish       -> establishing
 *               Refused (higher, taken)  answers Superseded               -> idle
 * idle          Refill                   as Prepare, answers Whole once all three are established
 * establishing  two Established          answers Prepared; QuorumPosition -> prepared
 * prepared      late answers             looks after the third
 *               Refused (higher)         tells the owner Unfollowable     -> idle
 * following     two Positions beyond R   answers Following; QuorumPosition whenever it moves
 *               two Stranded             tells the owner Unfollowable, once
 *               fewer than two take WAL  tells the owner Waiting, if one is full
 *               Refused (higher)         tells the owner Unfollowable     -> idle
 *               Release                  Detach and GetPosition to all    -> released
 * released      Positions                QuorumPosition when it moves: all that the writer left may be served
 * deleting      three Deleted            answers Deleted                  -> idle
 * any           a new request            the one under way is answered Unavailable
 * </pre>
 *
 * <p>For one generation the end is chosen once. Two choices could differ, and Safekeepers established for either would both
 * hold it to be the generation's; so whoever has to choose again needs another number, and is told by Superseded. That
 * includes an owner whose quorum died while it prepared.
 *
 * <p>Everything here is of seats, {@code sk1} to {@code sk3}. Which store has a seat is told by the answers: by the names they come
 * under, and by whom a promise says to have the other seats. Once a store is known to be replaced, nothing that it has said, or says
 * later, counts. Two Safekeepers know of a replacement, on their disks, before the new store is listed; so of two promises that the
 * former is one of, the other tells that it is none.
 *
 * <p>Whoever is in the way of another owner takes a higher number at once, and is then in that one's way. From the second time on it
 * waits before it asks, each time longer and never as long as the other: one of them comes to work, and each turn is longer than the
 * one before.
 */
public final class QuorumProtocol {

    private enum Phase {
        IDLE,
        CREATING,
        PROMISING,
        ESTABLISHING,
        PREPARED,
        FOLLOWING,
        RELEASED,
        DELETING
    }

    private enum Tick implements QuorumCommand.Private {
        /** Repeats the request to Safekeepers that did not answer. */
        RETRY,
        /** The third promise did not come in time to help. */
        DECIDE,
        DEADLINE
    }

    private static final int MOST_DOUBLINGS = 10;

    /** The intervals between two polls for an idle writer. A node may have hundreds of such writers. */
    private static final int REST = 5;

    /** Safekeepers report changes by themselves, but a report can be lost, so one poll in this many asks them. */
    private static final int ASKED = 6;

    private final TimelineBase base;
    private final TimelineId timeline;
    private final SafekeeperDirectory safekeepers;
    private final WalQuorumSettings settings;

    /** Identifies this owner in the Safekeepers' promises. */
    private final long ownerToken;

    /** Differ from those of every other owner. */
    private final SplittableRandom waits;

    private final TimerScheduler<QuorumCommand> timers;
    private final ActorRef<SafekeeperReply> replies;
    private final Supplier<Logger> log;

    private Phase phase = Phase.IDLE;

    /** The sender of the request in progress; null once it was answered. */
    private @Nullable ActorRef<QuorumReply> asker;

    private Duration nextRetry;

    /** The conflicts with another owner since a writer was last followed to its end. */
    private int contested;

    /** Generation that the last choice was made for; 0 before the first. */
    private int chosenFor;

    /** Generation that was last prepared or is being prepared or followed; 0 before the first. */
    private int generation;

    /** No generation can have been established before this one. A restore begins a timeline with a high number. */
    private int firstGeneration = TimelineBase.CREATION + 1;

    /** The data directory that holds each Safekeeper ID, as far as replies have reported it. */
    private final Map<SafekeeperId, SafekeeperId> stores = new TreeMap<>();

    /** Replaced Safekeepers that may still follow the writer of {@link #generation}. */
    private final Set<SafekeeperId> former = new TreeSet<>();

    /** No writer will have {@link #generation}: it is taken to bring the timeline to all three. */
    private boolean refilling;

    /** Safekeepers that have answered the request of this phase. */
    private final Set<SafekeeperId> answered = new HashSet<>();

    /** Genuine promises for {@link #generation}. */
    private final Map<SafekeeperId, SafekeeperReply.Promised> promised = new TreeMap<>();

    /** Safekeepers that hold the promise for {@link #generation}, by promising or by being restored with it. */
    private final Set<SafekeeperId> bound = new HashSet<>();

    /** Safekeepers whose WAL is the chosen history up to its end. */
    private final Set<SafekeeperId> established = new HashSet<>();

    /** Safekeepers that were established for {@link #generation} at one time. */
    private final Set<SafekeeperId> onceEstablished = new HashSet<>();

    /** Safekeepers that know nothing of the timeline although they should: their disk is lost. */
    private final Set<SafekeeperId> lost = new HashSet<>();

    /** The Safekeepers that have confirmed their promise and WAL since another one was found lost. */
    private final Set<SafekeeperId> confirmed = new HashSet<>();

    /** The WAL server of each Safekeeper that has replied. */
    private final Map<SafekeeperId, WalSource> sources = new TreeMap<>();

    /** The last error of each Safekeeper, for the reason in Unavailable. */
    private final Map<SafekeeperId, String> troubles = new TreeMap<>();

    /** Chosen end of the timeline for {@link #generation}; null before the choice. */
    private @Nullable QuorumDecision decision;

    private @Nullable WriterAddress writer;

    /** Last position of each Safekeeper in {@link #generation}, while following. */
    private final Map<SafekeeperId, SafekeeperReply.Position> positions = new TreeMap<>();

    /** {@link #positions} when Safekeepers were asked last, and who these were. */
    private Map<SafekeeperId, SafekeeperReply.Position> positionsThen = Map.of();

    private Map<SafekeeperId, ActorRef<SafekeeperCommand>> askedThen = Map.of();

    /** True while the next poll is delayed, until a Safekeeper reports a change. */
    private boolean resting;

    /** The consecutive polls that found no change. */
    private int rests;

    /** Last position heard of each Safekeeper in any generation. */
    private final Map<SafekeeperId, Lsn> flushed = new TreeMap<>();

    private Lsn quorum = Lsn.ZERO;

    /** WAL before this position is reported to be archived and covered by a published snapshot. */
    private Lsn horizon;

    /** Safekeepers that the writer can give nothing any more, and where they stand. */
    private final Map<SafekeeperId, Lsn> stranded = new TreeMap<>();

    /** Receives events; null before the first Prepare. */
    private @Nullable ActorRef<QuorumEvent> owner;

    /** The owner has heard that two are stranded. */
    private boolean toldStranded;

    /** The owner has heard that commits wait for a snapshot. */
    private boolean toldWaiting;

    /** Up to where the owner has heard that the WAL goes. */
    private Lsn toldEnd = Lsn.ZERO;

    /** The owner has heard that more may follow. */
    private boolean toldOpen;

    /**
     * @param ownerToken what no other life of a quorum has: promises are given to it alone
     * @param replies    where Safekeepers are to answer: leads to {@link #onReply}
     */
    public QuorumProtocol(
            TimelineBase base,
            SafekeeperDirectory safekeepers,
            WalQuorumSettings settings,
            long ownerToken,
            TimerScheduler<QuorumCommand> timers,
            ActorRef<SafekeeperReply> replies,
            Supplier<Logger> log) {
        this.base = base;
        this.timeline = base.timeline();
        this.safekeepers = safekeepers;
        this.settings = settings;
        this.ownerToken = ownerToken;
        this.waits = new SplittableRandom(ownerToken);
        this.timers = timers;
        this.nextRetry = settings.firstRetry();
        this.horizon = base.start();
        this.replies = replies;
        this.log = log;
    }

    public void onCommand(QuorumCommand command) {
        switch (command) {
            case QuorumCommand.Create create -> onCreate(create);
            case QuorumCommand.Prepare prepare -> onPrepare(prepare);
            case QuorumCommand.Refill refill -> onRefill(refill);
            case QuorumCommand.Follow follow -> onFollow(follow);
            case QuorumCommand.Horizon told -> onHorizon(told);
            case QuorumCommand.Release release -> onRelease(release);
            case QuorumCommand.GetPositions get -> onGetPositions(get);
            case QuorumCommand.Delete delete -> onDelete(delete);
            case QuorumCommand.Private own -> onPrivate(own);
        }
    }

    private void onPrivate(QuorumCommand.Private own) {
        if (own instanceof Tick tick) {
            onTick(tick);
        }
    }

    private void onTick(Tick tick) {
        switch (tick) {
            case RETRY -> askAgain();
            case DECIDE -> onDecide();
            case DEADLINE -> onDeadline();
        }
    }

    private void onCreate(QuorumCommand.Create create) {
        begin(Phase.CREATING, create.replyTo());
        askAgain();
    }

    private void onPrepare(QuorumCommand.Prepare prepare) {
        begin(Phase.PROMISING, prepare.replyTo());
        owner = prepare.owner();
        refilling = false;
        firstGeneration = prepare.first() ? prepare.generation() : firstGeneration;
        prepare(prepare.generation());
    }

    private void onRefill(QuorumCommand.Refill refill) {
        begin(Phase.PROMISING, refill.replyTo());
        owner = null;
        refilling = true;
        prepare(refill.generation());
    }

    private void prepare(int next) {
        if (next == chosenFor) {
            chooseNoMore();
            return;
        }
        generation = next;
        former.clear();
        promised.clear();
        bound.clear();
        established.clear();
        onceEstablished.clear();
        lost.clear();
        confirmed.clear();
        positions.clear();
        decision = null;
        writer = null;
        if (contested > 1) {
            timers.startSingleTimer(Tick.RETRY, waitForOther());
        } else {
            askAgain();
        }
    }

    /** Leaves as much of the deadline as two Safekeepers need to answer. */
    private Duration waitForOther() {
        long longest = settings.deadline().toMillis() / 2;
        long most = Math.min(longest, settings.firstRetry().toMillis() << Math.min(contested, MOST_DOUBLINGS));
        return Duration.ofMillis(waits.nextLong(most + 1));
    }

    private void onFollow(QuorumCommand.Follow follow) {
        if (decision == null
                || refilling
                || follow.generation() != generation
                || established.size() < SafekeeperId.QUORUM) {
            follow.replyTo()
                    .tell(new QuorumReply.Unavailable("generation " + follow.generation() + " is not prepared"));
            return;
        }
        begin(Phase.FOLLOWING, follow.replyTo());
        writer = follow.writer();
        owner = follow.owner();
        toldStranded = false;
        stranded.clear();
        // Two Safekeepers make the writer ready. The third attaches at the next poll, because now it would only compete
        // with them and with the first client for the machine.
        safekeepers.reachable().entrySet().stream()
                .filter(safekeeper -> established.contains(safekeeper.getKey()))
                .sorted(Map.Entry.comparingByKey())
                .limit(SafekeeperId.QUORUM)
                .forEach(safekeeper -> look(safekeeper.getKey(), safekeeper.getValue()));
        timers.startSingleTimer(Tick.RETRY, nextRetry);
    }

    private void onRelease(QuorumCommand.Release release) {
        if (release.generation() != generation || phase != Phase.FOLLOWING) {
            return;
        }
        contested = 0;
        begin(Phase.RELEASED, null);
        tellAll(safekeeper -> {
            safekeeper.tell(new SafekeeperCommand.Detach(timeline, generation, replies));
            safekeeper.tell(new SafekeeperCommand.GetPosition(timeline, replies));
        });
    }

    private void onHorizon(QuorumCommand.Horizon told) {
        horizon = Lsn.max(horizon, told.horizon().segmentStart(base.segmentSize()));
        // Also without a writer, so that a sleeping database keeps no WAL that its newest snapshot covers.
        if ((phase == Phase.FOLLOWING && asker == null) || phase == Phase.RELEASED || phase == Phase.PREPARED) {
            safekeepers.reachable().forEach(this::trim);
        }
    }

    /** Where the WAL of Safekeepers may begin: two have what lies before, as a snapshot of it could be made, and go on from there. */
    private Lsn horizonOf(QuorumDecision chosen) {
        Lsn known = phase == Phase.FOLLOWING || phase == Phase.RELEASED ? quorum : chosen.end();
        return Lsn.min(horizon, known).segmentStart(base.segmentSize());
    }

    private void trim(SafekeeperId id, ActorRef<SafekeeperCommand> safekeeper) {
        QuorumDecision chosen = decision;
        if (chosen != null && established.contains(id)) {
            Lsn begin = horizonOf(chosen);
            if (begin.isAfter(base.start())) {
                safekeeper.tell(new SafekeeperCommand.Trim(timeline, generation, begin));
            }
        }
    }

    /** Returns the quorum position as it was last heard, if the Safekeepers follow the writer of {@code followed}. */
    Optional<QuorumEvent.Advanced> position(int followed) {
        QuorumDecision chosen = decision;
        if (phase != Phase.FOLLOWING || generation != followed || chosen == null) {
            return Optional.empty();
        }
        WalHistory history = chosen.history().append(generation, chosen.end()).upTo(quorum);
        return Optional.of(new QuorumEvent.Advanced(generation, history, quorum, furthestFirst(), false));
    }

    private void onGetPositions(QuorumCommand.GetPositions get) {
        get.replyTo().tell(new QuorumReply.Positions(generation, quorum, Map.copyOf(flushed)));
    }

    /** Returns true if a Safekeeper was replaced while the current writer was followed. */
    boolean hasReplacedSafekeeper() {
        return !former.isEmpty();
    }

    boolean isFollowing() {
        return phase == Phase.FOLLOWING;
    }

    /**
     * Returns the bytes of WAL that the quorum has and each Safekeeper lacks, or nothing if no writer is followed. A
     * Safekeeper that has never answered lacks at least the WAL of this generation.
     */
    Map<SafekeeperId, Long> lags() {
        Map<SafekeeperId, Long> lags = new TreeMap<>();
        QuorumDecision chosen = decision;
        if (isFollowing() && chosen != null) {
            for (SafekeeperId id : SafekeeperId.ALL) {
                lags.put(id, quorum.minus(Lsn.min(quorum, flushed.getOrDefault(id, chosen.end()))));
            }
        }
        return lags;
    }

    private void onDelete(QuorumCommand.Delete delete) {
        begin(Phase.DELETING, delete.replyTo());
        askAgain();
    }

    /** Every change of phase that a request makes goes through here. */
    private void begin(Phase next, @Nullable ActorRef<QuorumReply> newAsker) {
        answer(new QuorumReply.Unavailable("replaced by another request"));
        tellWaiting(List.of());
        move(next);
        asker = newAsker;
        answered.clear();
        troubles.clear();
        nextRetry = settings.firstRetry();
        timers.cancelAll();
        resting = false;
        if (newAsker != null) {
            timers.startSingleTimer(Tick.DEADLINE, settings.deadline());
        }
    }

    private void move(Phase next) {
        log.get().debug("timeline={} generation={} quorum {} -> {}", timeline, generation, phase, next);
        phase = next;
    }

    private void answer(QuorumReply reply) {
        if (asker != null) {
            asker.tell(reply);
            asker = null;
        }
    }

    // Asking, and asking again

    private void askAgain() {
        Map<SafekeeperId, ActorRef<SafekeeperCommand>> reachable = safekeepers.reachable();
        resting = isQuiet(reachable);
        rests = resting ? rests + 1 : 0;
        if (rests % ASKED == 0) {
            positionsThen = Map.copyOf(positions);
            askedThen = Map.copyOf(reachable);
            reachable.forEach(this::ask);
        }
        if (phase == Phase.FOLLOWING && asker == null) {
            tellAdvanced(false);
        }
        Duration watch = resting ? settings.watchInterval().multipliedBy(REST) : settings.watchInterval();
        Duration wait = phase == Phase.FOLLOWING && asker == null ? watch : nextRetry;
        nextRetry = min(nextRetry.multipliedBy(2), settings.lastRetry());
        boolean done = phase == Phase.IDLE
                || phase == Phase.RELEASED
                || (phase == Phase.PREPARED && established.size() == SafekeeperId.ALL.size());
        if (!done) {
            timers.startSingleTimer(Tick.RETRY, wait);
        }
    }

    /** Returns true if all three follow, are the same actors as at the last poll, and have reported no change. */
    private boolean isQuiet(Map<SafekeeperId, ActorRef<SafekeeperCommand>> reachable) {
        return phase == Phase.FOLLOWING
                && asker == null
                && established.size() == SafekeeperId.ALL.size()
                && stranded.isEmpty()
                && positions.size() == SafekeeperId.ALL.size()
                && positions.values().stream()
                        .allMatch(position -> position.following()
                                && !position.full()
                                && position.flushed().equals(quorum))
                && positions.equals(positionsThen)
                && reachable.equals(askedThen);
    }

    private static Duration min(Duration a, Duration b) {
        return a.compareTo(b) < 0 ? a : b;
    }

    /** Sends one Safekeeper the request of this phase, if there is one. Every request is idempotent. */
    private void ask(SafekeeperId id, ActorRef<SafekeeperCommand> safekeeper) {
        switch (phase) {
            case IDLE, RELEASED -> {}
            case CREATING -> {
                if (!answered.contains(id)) {
                    safekeeper.tell(new SafekeeperCommand.Create(base, replies));
                }
            }
            case PROMISING -> {
                if (!promised.containsKey(id)) {
                    askPromise(safekeeper);
                }
            }
            case ESTABLISHING, PREPARED -> establish(id, safekeeper);
            case FOLLOWING -> look(id, safekeeper);
            case DELETING -> {
                if (!answered.contains(id)) {
                    safekeeper.tell(new SafekeeperCommand.Delete(timeline, replies));
                }
            }
        }
    }

    private void establish(SafekeeperId id, ActorRef<SafekeeperCommand> safekeeper) {
        QuorumDecision chosen = decision;
        if (chosen == null || established.contains(id)) {
            return;
        }
        if (lost.contains(id)) {
            restore(id, safekeeper);
        } else if (bound.contains(id)) {
            sendEstablish(id, safekeeper, chosen);
        } else {
            askPromise(safekeeper);
        }
    }

    private void askPromise(ActorRef<SafekeeperCommand> safekeeper) {
        boolean won = phase == Phase.PREPARED || phase == Phase.FOLLOWING;
        safekeeper.tell(new SafekeeperCommand.Promise(timeline, generation, ownerToken, won, replies));
    }

    private void sendEstablish(SafekeeperId id, ActorRef<SafekeeperCommand> safekeeper, QuorumDecision chosen) {
        safekeeper.tell(new SafekeeperCommand.Establish(
                timeline,
                generation,
                ownerToken,
                chosen.history(),
                chosen.end(),
                horizonOf(chosen),
                donorsFor(id, chosen),
                phase != Phase.FOLLOWING && phase != Phase.RELEASED,
                replies));
    }

    /**
     * An empty log is recreated only when that cannot change a decision: after the loss was seen, both other
     * Safekeepers have confirmed that they are established and promised to no other owner. Otherwise a superseded
     * quorum could win back a vote that the lost disk had given to another.
     */
    private void restore(SafekeeperId id, ActorRef<SafekeeperCommand> safekeeper) {
        if (phase != Phase.PREPARED && phase != Phase.FOLLOWING) {
            return;
        }
        if (confirmed.size() >= SafekeeperId.QUORUM) {
            safekeeper.tell(
                    new SafekeeperCommand.Restore(base, generation, ownerToken, onceEstablished.contains(id), replies));
        } else {
            // It may not be lost at all: an old answer came late.
            askPromise(safekeeper);
            askForConfirmation();
        }
    }

    private void askForConfirmation() {
        QuorumDecision chosen = decision;
        if (chosen != null) {
            safekeepers.reachable().forEach((id, safekeeper) -> {
                if (established.contains(id)) {
                    sendEstablish(id, safekeeper, chosen);
                }
            });
        }
    }

    private List<WalSource> donorsFor(SafekeeperId id, QuorumDecision chosen) {
        List<WalSource> donors = new ArrayList<>(chosen.donors());
        sources.forEach((source, address) -> {
            if (established.contains(source) && !donors.contains(address)) {
                donors.add(address);
            }
        });
        donors.removeIf(donor -> donor.safekeeper().equals(id));
        return donors;
    }

    /** While following: attaches an established Safekeeper, establishes any other, or asks for its position. */
    private void look(SafekeeperId id, ActorRef<SafekeeperCommand> safekeeper) {
        SafekeeperReply.Position position = positions.get(id);
        if (!established.contains(id)) {
            establish(id, safekeeper);
        } else if (position == null || !position.following()) {
            attach(id, safekeeper);
        } else {
            safekeeper.tell(new SafekeeperCommand.GetPosition(timeline, replies));
            trim(id, safekeeper);
        }
    }

    private void attach(SafekeeperId id, ActorRef<SafekeeperCommand> safekeeper) {
        WriterAddress address = writer;
        if (address != null) {
            List<WalSource> donors = sources.values().stream()
                    .filter(source -> !source.safekeeper().equals(id))
                    .toList();
            List<SafekeeperId> before =
                    former.stream().filter(store -> store.seat().equals(id)).toList();
            safekeeper.tell(new SafekeeperCommand.Attach(
                    timeline, generation, address, donors, stores.getOrDefault(id, id), before, replies));
        }
    }

    private void tellAll(Consumer<ActorRef<SafekeeperCommand>> message) {
        safekeepers.reachable().values().forEach(message);
    }

    private void tell(SafekeeperId id, Consumer<ActorRef<SafekeeperCommand>> message) {
        ActorRef<SafekeeperCommand> safekeeper = safekeepers.reachable().get(id);
        if (safekeeper != null) {
            message.accept(safekeeper);
        }
    }

    // Answers of Safekeepers

    public void onReply(SafekeeperReply reply) {
        if (reply.timeline().equals(timeline) && hear(reply.safekeeper())) {
            onReplyOfSeat(reply.ofSeat());
            if (resting && !isQuiet(safekeepers.reachable())) {
                askAgain();
            }
        }
    }

    /** @return false if that store is known to be replaced */
    private boolean hear(SafekeeperId store) {
        SafekeeperId seat = store.seat();
        SafekeeperId known = stores.putIfAbsent(seat, store);
        if (known == null || known.equals(store)) {
            return true;
        }
        if (!store.hasReplaced(known)) {
            return false;
        }
        stores.put(seat, store);
        replaced(seat, known);
        return true;
    }

    /** Discards all replies of the Safekeeper that was replaced. */
    private void replaced(SafekeeperId seat, SafekeeperId known) {
        log.get().info("timeline={} safekeeper={} was replaced by {}", timeline, known, stores.get(seat));
        if (phase == Phase.FOLLOWING) {
            former.add(known);
        }
        answered.remove(seat);
        onceEstablished.remove(seat);
        lost.remove(seat);
        confirmed.remove(seat);
        sources.remove(seat);
        flushed.remove(seat);
        stranded.remove(seat);
        withdraw(seat);
    }

    private void onReplyOfSeat(SafekeeperReply reply) {
        switch (reply) {
            case SafekeeperReply.Created created -> onCreated(created);
            case SafekeeperReply.Promised promise -> onPromised(promise);
            case SafekeeperReply.Refused refused -> onRefused(refused);
            case SafekeeperReply.UnknownTimeline unknown -> onUnknown(unknown);
            case SafekeeperReply.Established done -> onEstablished(done);
            case SafekeeperReply.Position position -> onPosition(position);
            case SafekeeperReply.Stranded at -> onStranded(at);
            case SafekeeperReply.Detached ignored -> {}
            case SafekeeperReply.Restored restored -> onRestored(restored);
            case SafekeeperReply.Deleted deleted -> onDeleted(deleted);
            case SafekeeperReply.Failed failed -> onFailed(failed);
        }
    }

    private void onCreated(SafekeeperReply.Created created) {
        if (phase != Phase.CREATING) {
            return;
        }
        answered.add(created.safekeeper());
        if (answered.size() == SafekeeperId.QUORUM) {
            answer(new QuorumReply.Created());
        }
        if (answered.size() == SafekeeperId.ALL.size()) {
            begin(Phase.IDLE, null);
        }
    }

    private void onPromised(SafekeeperReply.Promised promise) {
        if (promise.generation() != generation
                || phase == Phase.IDLE
                || phase == Phase.RELEASED
                || phase == Phase.DELETING) {
            return;
        }
        SafekeeperId id = promise.safekeeper();
        promise.stores().forEach(this::hear);
        if (phase == Phase.IDLE) {
            return; // a promise that the choice was made with is void
        }
        if (isUnborn(promise) && onceEstablished.contains(id)) {
            lose(id, "was created again");
            return;
        }
        promised.put(id, promise);
        bound.add(id);
        lost.remove(id);
        sources.put(id, promise.source());
        flushed.put(id, promise.flushed());
        horizon = Lsn.max(horizon, promise.horizon());
        switch (phase) {
            case PROMISING -> {
                if (promised.size() == SafekeeperId.ALL.size() || (mayDecide() && agree())) {
                    decide();
                } else if (mayDecide()) {
                    timers.startSingleTimer(Tick.DECIDE, settings.thirdWait());
                }
            }
            // WAL that only the third has was never acknowledged. It is dropped, because the end is already chosen.
            case ESTABLISHING -> {
                if (decision != null && !canWait(id, decision)) {
                    tell(id, safekeeper -> ask(id, safekeeper));
                }
            }
            // The next poll handles the third, because a fetch now would compete with the start.
            case PREPARED, FOLLOWING, IDLE, CREATING, RELEASED, DELETING -> {}
        }
    }

    /**
     * Two promises decide. But a log that no generation was ever established on, although there has been one, may stand
     * where one was lost, if a Create came late: then the two others have to be heard, too. If one of them says that it is
     * the lost one, that log is what it seems.
     */
    private boolean mayDecide() {
        long counting = promised.values().stream()
                .filter(promise -> generation == firstGeneration || !isUnborn(promise))
                .count();
        return counting >= SafekeeperId.QUORUM
                || (promised.size() >= SafekeeperId.QUORUM && promised.size() + lost.size() == SafekeeperId.ALL.size());
    }

    private static boolean isUnborn(SafekeeperReply.Promised promise) {
        return promise.established() == TimelineBase.CREATION;
    }

    /** A Safekeeper turns out not to hold the promise it gave, or never to have given it. */
    private void withdraw(SafekeeperId id) {
        promised.remove(id);
        bound.remove(id);
        established.remove(id);
        positions.remove(id);
        if (phase == Phase.ESTABLISHING && promised.size() < SafekeeperId.QUORUM) {
            chooseNoMore();
        }
    }

    /** A generation chooses once: the next one has to have another number. */
    private void chooseNoMore() {
        supersededBy(generation);
    }

    private void supersededBy(int other) {
        answer(new QuorumReply.Superseded(generation, other));
        established.clear();
        decision = null;
        begin(Phase.IDLE, null);
    }

    /** True if all promises name the same end: nothing that the third could say would spare us work. */
    private boolean agree() {
        return QuorumDecision.choose(List.copyOf(promised.values())).donors().size() == promised.size()
                && promised.values().stream()
                                .map(SafekeeperReply.Promised::flushed)
                                .distinct()
                                .count()
                        == 1;
    }

    private void onDecide() {
        if (phase == Phase.PROMISING && mayDecide()) {
            decide();
        }
    }

    private void decide() {
        QuorumDecision best = QuorumDecision.choose(List.copyOf(promised.values()));
        decision = best;
        chosenFor = generation;
        log.get()
                .info(
                        "timeline={} generation={} begins at end={} of generation={}, promised by {}",
                        timeline,
                        generation,
                        best.end(),
                        best.history().last().generation(),
                        promised.keySet());
        announce(best);
        move(Phase.ESTABLISHING);
        nextRetry = settings.firstRetry();
        safekeepers.reachable().forEach((id, safekeeper) -> {
            if (promised.containsKey(id) && !canWait(id, best)) {
                establish(id, safekeeper);
            }
        });
        timers.startSingleTimer(Tick.RETRY, nextRetry);
    }

    /** If two Safekeepers have all WAL, establishing only records that, so a compute need not wait for it. */
    private void announce(QuorumDecision chosen) {
        ActorRef<QuorumEvent> told = owner;
        if (told != null && chosen.donors().size() >= SafekeeperId.QUORUM) {
            told.tell(new QuorumEvent.Chosen(generation, chosen.history(), chosen.end(), chosen.donors()));
        }
    }

    /**
     * If two Safekeepers have all WAL, a fetch by the third would only compete with the start. The next poll does it.
     */
    private static boolean canWait(SafekeeperId id, QuorumDecision chosen) {
        return chosen.donors().size() >= SafekeeperId.QUORUM
                && chosen.donors().stream()
                        .noneMatch(donor -> donor.safekeeper().equals(id));
    }

    private void onRefused(SafekeeperReply.Refused refused) {
        if (refused.generation() != generation) {
            return;
        }
        if (refused.taken() && phase == Phase.PROMISING && mayDecide()) {
            decide(); // two have promised: the third cannot help any more
            return;
        }
        if (refused.promised() < generation || (refused.taken() && phase != Phase.PROMISING)) {
            withdraw(refused.safekeeper());
            return;
        }
        if (refused.promised() == generation && phase != Phase.PROMISING) {
            // A Promise came late, after our own Establish: the answer proves that the promise is still there.
            lost.remove(refused.safekeeper());
            bound.add(refused.safekeeper());
            return;
        }
        switch (phase) {
            case PROMISING, ESTABLISHING, PREPARED, FOLLOWING, RELEASED -> {
                log.get()
                        .info(
                                "timeline={} generation={} superseded: safekeeper={} promised={}",
                                timeline,
                                generation,
                                refused.safekeeper(),
                                refused.promised());
                contested++;
                tellSuperseded(refused);
                supersededBy(refused.promised());
            }
            case IDLE, CREATING, DELETING -> {}
        }
    }

    /** A pending request learns of it from its reply instead. */
    private void tellSuperseded(SafekeeperReply.Refused refused) {
        ActorRef<QuorumEvent> told = owner;
        if ((phase == Phase.FOLLOWING || phase == Phase.PREPARED) && asker == null && told != null) {
            told.tell(new QuorumEvent.Unfollowable(
                    generation,
                    "its Safekeepers have promised generation " + refused.promised() + " to another owner"));
        }
    }

    private void onUnknown(SafekeeperReply.UnknownTimeline unknown) {
        SafekeeperId id = unknown.safekeeper();
        troubles.put(id, "does not know the timeline");
        switch (phase) {
            case PROMISING, ESTABLISHING, PREPARED, FOLLOWING -> {
                lose(id, "does not know the timeline");
            }
            case IDLE, CREATING, RELEASED, DELETING -> {}
        }
    }

    private void lose(SafekeeperId id, String what) {
        withdraw(id);
        if (lost.add(id)) {
            log.get().warn("timeline={} safekeeper={} {}: its disk was lost", timeline, id, what);
            confirmed.clear();
            tell(id, safekeeper -> establish(id, safekeeper));
            if (phase == Phase.PROMISING && mayDecide()) {
                decide();
            }
        }
    }

    private void onRestored(SafekeeperReply.Restored restored) {
        sources.put(restored.safekeeper(), restored.source());
        if (lost.remove(restored.safekeeper())) {
            bound.add(restored.safekeeper());
            tell(restored.safekeeper(), safekeeper -> ask(restored.safekeeper(), safekeeper));
        }
    }

    private void onEstablished(SafekeeperReply.Established done) {
        QuorumDecision chosen = decision;
        if (done.generation() != generation || chosen == null || !done.end().equals(chosen.end())) {
            return;
        }
        SafekeeperId id = done.safekeeper();
        boolean first = established.add(id);
        onceEstablished.add(id);
        flushed.merge(id, done.end(), Lsn::max);
        if (!lost.isEmpty()
                && (phase == Phase.PREPARED || phase == Phase.FOLLOWING)
                && confirmed.add(id)
                && confirmed.size() == SafekeeperId.QUORUM) {
            restoreLost();
        }
        switch (phase) {
            case ESTABLISHING -> {
                if (established.size() >= SafekeeperId.QUORUM) {
                    onPrepared(chosen);
                }
            }
            case PREPARED -> {
                sendQuorum(id);
                answerWhole();
            }
            case FOLLOWING -> {
                sendQuorum(id);
                if (first) {
                    tell(id, safekeeper -> attach(id, safekeeper));
                }
            }
            case IDLE, CREATING, PROMISING, RELEASED, DELETING -> {}
        }
    }

    private void onPrepared(QuorumDecision chosen) {
        quorum = chosen.end();
        established.forEach(this::sendQuorum);
        // First those that had all of it from the start.
        List<WalSource> complete = established.stream()
                .sorted(Comparator.comparing(
                                (SafekeeperId id) -> !chosen.donors().contains(sources.get(id)))
                        .thenComparing(Comparator.naturalOrder()))
                .map(sources::get)
                .filter(source -> source != null)
                .toList();
        move(Phase.PREPARED);
        if (refilling) {
            answerWhole();
        } else {
            answer(new QuorumReply.Prepared(generation, chosen.history(), chosen.end(), complete));
            timers.cancel(Tick.DEADLINE);
        }
        restoreLost();
    }

    private void answerWhole() {
        if (refilling && established.size() == SafekeeperId.ALL.size()) {
            answer(new QuorumReply.Whole(generation));
            begin(Phase.IDLE, null);
        }
    }

    private void restoreLost() {
        lost.forEach(id -> tell(id, safekeeper -> establish(id, safekeeper)));
    }

    private void sendQuorum(SafekeeperId id) {
        tell(id, safekeeper -> safekeeper.tell(new SafekeeperCommand.QuorumPosition(timeline, generation, quorum)));
    }

    private void onPosition(SafekeeperReply.Position position) {
        SafekeeperId id = position.safekeeper();
        QuorumDecision chosen = decision;
        if ((phase != Phase.FOLLOWING && phase != Phase.RELEASED) || chosen == null) {
            return;
        }
        if (position.promised() > generation) {
            onRefused(new SafekeeperReply.Refused(id, timeline, generation, position.promised(), false));
            return;
        }
        flushed.put(id, position.flushed());
        positions.put(id, position);
        stranded.computeIfPresent(id, (any, at) -> position.flushed().isAfter(at) ? null : at);
        if (position.generation() != generation) {
            if (!position.following() && position.flushed().isBefore(chosen.end())) {
                established.remove(id);
            }
            return;
        }
        if (asker != null && followers(chosen) >= SafekeeperId.QUORUM) {
            log.get().info("timeline={} generation={} is followed by a quorum", timeline, generation);
            answer(new QuorumReply.Following(generation));
            timers.cancel(Tick.DEADLINE);
            if (chosen.end().isAfter(toldEnd)) {
                tellAdvanced(chosen.history(), chosen.end(), true);
            }
        }
        Lsn now = quorumPosition();
        if (now.isAfter(quorum)) {
            quorum = now;
            safekeepers.reachable().forEach((other, safekeeper) -> {
                if (established.contains(other)) {
                    safekeeper.tell(new SafekeeperCommand.QuorumPosition(timeline, generation, now));
                }
            });
        }
        if (phase == Phase.FOLLOWING) {
            tellWaiting(fullOnes());
        }
        if (phase == Phase.RELEASED) {
            tellAdvanced(true);
        }
    }

    private void tellAdvanced(boolean over) {
        QuorumDecision chosen = decision;
        boolean news = quorum.isAfter(toldEnd) || (over && toldOpen) || toldWaiting;
        if (chosen != null && quorum.isAfter(chosen.end()) && news) {
            tellAdvanced(chosen.history().append(generation, chosen.end()), quorum, over);
        }
    }

    private void tellAdvanced(WalHistory history, Lsn end, boolean over) {
        ActorRef<QuorumEvent> told = owner;
        if (told != null) {
            toldEnd = end;
            toldOpen = !over;
            told.tell(new QuorumEvent.Advanced(generation, history, end, furthestFirst(), over));
        }
    }

    /** A reader waits for seconds at a Safekeeper that has stopped, before it tries the next. */
    private List<WalSource> furthestFirst() {
        return sources.entrySet().stream()
                .sorted(Comparator.comparing(source ->
                        flushed.getOrDefault(source.getKey(), Lsn.ZERO).isBefore(quorum)))
                .map(Map.Entry::getValue)
                .toList();
    }

    /** Safekeepers that hold as much WAL as they may, if for want of them commits wait. */
    private List<SafekeeperId> fullOnes() {
        long takers = positions.values().stream()
                .filter(position -> position.following() && !position.full())
                .count();
        return takers >= SafekeeperId.QUORUM
                ? List.of()
                : positions.values().stream()
                        .filter(SafekeeperReply.Position::full)
                        .map(SafekeeperReply.Position::safekeeper)
                        .toList();
    }

    private void tellWaiting(List<SafekeeperId> full) {
        ActorRef<QuorumEvent> told = owner;
        if (told != null && toldWaiting == full.isEmpty()) {
            toldWaiting = !full.isEmpty();
            told.tell(new QuorumEvent.Waiting(
                    generation,
                    Optional.of(full)
                            .filter(any -> toldWaiting)
                            .map(any -> "commits wait until the next snapshot is published: the Safekeepers " + any
                                    + " have reached their WAL limit")));
        }
    }

    /** A single stranded Safekeeper catches up from a peer. With two, no commit could ever be acknowledged again. */
    private void onStranded(SafekeeperReply.Stranded at) {
        if (phase != Phase.FOLLOWING || at.generation() != generation) {
            return;
        }
        QuorumDecision chosen = decision;
        if (chosen != null && at.flushed().isBefore(horizonOf(chosen))) {
            // The others have removed it as well: it begins again at their horizon.
            tell(at.safekeeper(), safekeeper -> sendEstablish(at.safekeeper(), safekeeper, chosen));
            return;
        }
        stranded.put(at.safekeeper(), at.flushed());
        ActorRef<QuorumEvent> told = owner;
        if (stranded.size() >= SafekeeperId.QUORUM && told != null && !toldStranded) {
            toldStranded = true;
            String reason = "the writer no longer has the WAL that its Safekeepers lack: " + stranded;
            log.get().error("timeline={} generation={} {}", timeline, generation, reason);
            told.tell(new QuorumEvent.Unfollowable(generation, reason));
        }
    }

    private long followers(QuorumDecision chosen) {
        return positions.values().stream()
                .filter(position -> position.generation() == generation
                        && position.following()
                        && position.flushed().isAfter(chosen.end()))
                .count();
    }

    /** The second highest position in this generation. */
    private Lsn quorumPosition() {
        return positions.values().stream()
                .filter(position -> position.generation() == generation)
                .map(SafekeeperReply.Position::flushed)
                .sorted(Comparator.reverseOrder())
                .skip(SafekeeperId.QUORUM - 1)
                .findFirst()
                .orElse(Lsn.ZERO);
    }

    private void onDeleted(SafekeeperReply.Deleted deleted) {
        if (phase != Phase.DELETING) {
            return;
        }
        answered.add(deleted.safekeeper());
        if (answered.size() == SafekeeperId.ALL.size()) {
            answer(new QuorumReply.Deleted());
            begin(Phase.IDLE, null);
        }
    }

    private void onFailed(SafekeeperReply.Failed failed) {
        if (!failed.reason().equals(troubles.put(failed.safekeeper(), failed.reason()))) {
            log.get().warn("timeline={} safekeeper={} failed: {}", timeline, failed.safekeeper(), failed.reason());
        }
        positions.remove(failed.safekeeper());
        if (phase == Phase.FOLLOWING) {
            established.remove(failed.safekeeper());
        }
    }

    private void onDeadline() {
        if (phase == Phase.CREATING && asker == null) {
            // The third is left to Prepare, which restores a Safekeeper that does not know the timeline.
            begin(Phase.IDLE, null);
            return;
        }
        answer(new QuorumReply.Unavailable(reason()));
        if (phase != Phase.FOLLOWING) {
            begin(Phase.IDLE, null);
        }
    }

    private String reason() {
        List<String> parts = new ArrayList<>();
        Set<SafekeeperId> reachable = safekeepers.reachable().keySet();
        for (SafekeeperId id : SafekeeperId.ALL) {
            String trouble = troubles.get(id);
            if (!reachable.contains(id)) {
                parts.add(id + " cannot be reached");
            } else if (trouble != null) {
                parts.add(id + " " + trouble);
            }
        }
        String phaseName = phase.name().toLowerCase(Locale.ROOT);
        return "no quorum of Safekeepers within " + settings.deadline().toMillis() + " ms (" + phaseName + ")"
                + (parts.isEmpty() ? "" : ": " + String.join(", ", parts));
    }
}
