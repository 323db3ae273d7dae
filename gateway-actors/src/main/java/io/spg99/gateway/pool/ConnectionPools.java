package io.spg99.gateway.pool;

import io.spg99.base.time.ClusterClock;
import io.spg99.gateway.lease.LeaseCommand;
import io.spg99.gateway.lease.LeaseEvent;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * Knows which Gateways use a database, and grants their leases. It is a child of the Database actor, and restarts with it.
 * Nothing here is persistent, because the Gateways repeat their requests.
 *
 * <pre>
 * no writer  -- Acquire ------> waits; Demand to the database, once
 * no writer  -- WriterComing -> the waiting Gateways, and later ones, are told and keep waiting
 * no writer  -- WriterReady --> writer; everybody waiting is granted
 * no writer  -- Acquire, only if awake -> Refused
 * writer     -- Acquire ------> granted
 * writer     -- WriterComing -> everybody with a lease is told, and may connect to the next one
 * writer     -- Renew --------> lease kept (or made again: an expiry or restart here is not the Gateway's fault)
 * writer     -- Freeze -------> frozen: every lease is told; Acquires of other Gateways wait
 * frozen     -- Draining -----> frozen; Drained to the sender of Freeze, once nothing runs and nothing is pinned
 * frozen     -- the same, with listeners -> frozen anew, so that they take their last notifications first
 * frozen     -- Resume, limit > writer; every lease is told
 * writer     -- WriterGone ---> no writer, not frozen; every lease revoked
 * writer     -- idle timeout -> Idle to the database, again after every further timeout
 * writer     -- ReportIfUnused > writer; after a pause, Idle to the database if no client is there
 * refusing   -- Acquire ------> Refused
 * </pre>
 */
public final class ConnectionPools {

    /** The earliest deadline has come. */
    private enum Due implements PoolsCommand.Private {
        INSTANCE
    }

    /**
     * @param connections counted client connections; empty until the Gateway's first Renew
     * @param queue clients that waited for a server connection at the last Renew
     * @param idle connections that do not keep the database awake
     * @param expires when the lease expires
     */
    private record Held(
            ActorRef<LeaseEvent> replyTo, Optional<Integer> connections, int queue, int idle, Instant expires) {}

    /** @param expires when the wait is forgotten */
    private record Waiter(ActorRef<LeaseEvent> replyTo, Instant expires) {}

    /**
     * @param number larger than that of any earlier freeze
     * @param until when it ends by itself
     * @param forListeners whether it follows a freeze that has drained
     * @param drained whether Drained was sent
     */
    private record Freezing(
            int generation,
            int number,
            Instant until,
            ActorRef<FreezeEvent> replyTo,
            boolean forListeners,
            boolean drained) {

        Freezing whenDrained() {
            return new Freezing(generation, number, until, replyTo, forListeners, true);
        }
    }

    /** Expiries and the idle timeout are checked at most this often. */
    private static final Duration SHORTEST_WAIT = Duration.ofMillis(20);

    /** Pekko's timers refuse very long delays. */
    private static final Duration LONGEST_WAIT = Duration.ofHours(1);

    private static final LeaseEvent.Refused TOO_MANY =
            new LeaseEvent.Refused("53300", "too many gateways use this database", "");

    /** The answer to health checks and exporters, which wake no database. */
    private static final LeaseEvent.Refused ASLEEP = new LeaseEvent.Refused(
            "57P03", "the database is asleep", "Health checks and exporters do not wake it; any other client does.");

    private final ActorRef<PoolsEvent> database;
    private final PoolsSettings settings;
    private final Clock clock;
    private final TimerScheduler<PoolsCommand> timers;
    /** This reference reaches the actor even while its database leaves the node. */
    private final ActorRef<LeaseCommand.Draining> drainingHere;

    private final Map<String, Held> leases = new HashMap<>();
    private final Map<String, Waiter> waiting = new HashMap<>();
    private Optional<PoolsCommand.WriterReady> writer = Optional.empty();
    /** The writer that is starting, of which waiting Gateways are told. It is empty while none starts. */
    private Optional<LeaseEvent.Coming> coming = Optional.empty();

    private Optional<LeaseEvent.Refused> refusal = Optional.empty();
    /** The highest generation that is known to be gone, or zero. */
    private int goneGeneration;
    /** It is empty unless the database is frozen. */
    private Optional<Freezing> freezing = Optional.empty();

    private int freezes;
    /** What each Gateway last said of the freeze. */
    private final Map<String, LeaseCommand.Draining> draining = new HashMap<>();
    /** Whether the database was told that a Gateway waits. */
    private boolean demanded;

    /** The limit for all Gateways together. */
    private int serverConnections;

    private final IdleTimes idleTimes;

    /** When {@link #onDue} runs next. */
    private Instant watched = Instant.MAX;

    /** The number of waiting clients that the database was last told. */
    private int queueTold;

    private ConnectionPools(
            ActorRef<PoolsEvent> database,
            PoolsSettings settings,
            Clock clock,
            TimerScheduler<PoolsCommand> timers,
            ActorRef<LeaseCommand.Draining> drainingHere) {
        this.database = database;
        this.settings = settings;
        this.clock = clock;
        this.timers = timers;
        this.drainingHere = drainingHere;
        idleTimes = new IdleTimes(settings.idleTimeout(), clock);
        serverConnections = settings.serverConnections();
    }

    /** @param database is told of demand and idleness */
    public static Behavior<PoolsCommand> create(ActorRef<PoolsEvent> database, PoolsSettings settings, Clock clock) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> {
            ActorRef<LeaseCommand.Draining> draining =
                    context.messageAdapter(LeaseCommand.Draining.class, PoolsCommand.FromGateway::new);
            ConnectionPools pools = new ConnectionPools(database, settings, clock, timers, draining);
            pools.watch();
            return Behaviors.receive(PoolsCommand.class)
                    .onMessage(PoolsCommand.class, pools::onCommand)
                    .build();
        }));
    }

    private Behavior<PoolsCommand> onCommand(PoolsCommand command) {
        switch (command) {
            case PoolsCommand.FromGateway from -> onGateway(from.command());
            case PoolsCommand.WriterComing next -> onWriterComing(next);
            case PoolsCommand.WriterReady ready -> onWriterReady(ready);
            case PoolsCommand.Freeze freeze -> onFreeze(freeze);
            case PoolsCommand.FreezeForSleep freeze -> onFreezeForSleep(freeze);
            case PoolsCommand.Resume resume -> onResume();
            case PoolsCommand.ResumeUnlessDrained resume -> undrained().ifPresent(this::thawAndTell);
            case PoolsCommand.WriterGone gone -> onWriterGone(gone.reason());
            case PoolsCommand.Ended ended -> goneGeneration = Math.max(goneGeneration, ended.generation());
            case PoolsCommand.Refuse refuse -> onRefuse(refuse.answer());
            case PoolsCommand.Admit admit -> refusal = Optional.empty();
            case PoolsCommand.SetIdleTimeout set -> idleTimes.setTimeout(set.idleTimeout());
            case PoolsCommand.ReportIfIdle report -> reportIfIdle();
            case PoolsCommand.ReportIfUnused report -> writer.ifPresent(_ -> idleTimes.scheduleUnusedCheck());
            case PoolsCommand.SetServerConnections set -> onSetServerConnections(set.serverConnections());
            case PoolsCommand.GetActivity get -> get.replyTo().tell(activity());
            case PoolsCommand.Private due -> onDue();
        }
        watch();
        return Behaviors.same();
    }

    private void onGateway(LeaseCommand command) {
        switch (command) {
            case LeaseCommand.Acquire acquire -> onAcquire(acquire);
            case LeaseCommand.Renew renew -> onRenew(renew);
            case LeaseCommand.Draining draining -> onDraining(draining);
            case LeaseCommand.Unanswered unanswered -> {} // The Database actor handles it.
            case LeaseCommand.Release release -> onRelease(release);
        }
    }

    private void onAcquire(LeaseCommand.Acquire acquire) {
        if (acquire.onlyIfAwake() && writer.isEmpty() && coming.isEmpty() && waiting.isEmpty()) {
            acquire.replyTo().tell(refusal.orElse(ASLEEP));
            return;
        }
        if (!acquire.onlyIfAwake()) {
            idleTimes.markUsed();
        }
        String gateway = acquire.gateway();
        if (refusal.isPresent()) {
            acquire.replyTo().tell(refusal.get());
        } else if (!leases.containsKey(gateway)
                && !waiting.containsKey(gateway)
                && leases.size() + waiting.size() >= settings.maxGateways()) {
            acquire.replyTo().tell(TOO_MANY);
        } else if (writer.isPresent() && (freezing.isEmpty() || leases.containsKey(gateway))) {
            grant(gateway, acquire.replyTo(), writer.get());
        } else if (writer.isPresent()) {
            // No transaction may begin between a grant and the message that the database is frozen.
            waiting.put(gateway, new Waiter(acquire.replyTo(), expiry()));
        } else {
            waiting.put(gateway, new Waiter(acquire.replyTo(), expiry()));
            if (!demanded) {
                demanded = true;
                database.tell(PoolsEvent.Demand.INSTANCE);
            }
            coming.ifPresent(acquire.replyTo()::tell);
        }
    }

    private void grant(String gateway, ActorRef<LeaseEvent> replyTo, PoolsCommand.WriterReady at) {
        Held before = leases.get(gateway);
        Held held = before == null
                ? new Held(replyTo, Optional.empty(), 0, 0, expiry())
                : new Held(replyTo, before.connections(), before.queue(), before.idle(), expiry());
        leases.put(gateway, held);
        replyTo.tell(granted(at));
        freezing.ifPresent(current -> replyTo.tell(frozen(current)));
        if (before == null) {
            tellShare(gateway);
        }
    }

    private LeaseEvent.Granted granted(PoolsCommand.WriterReady at) {
        int share = Math.max(1, serverConnections / Math.max(1, leases.size()));
        return new LeaseEvent.Granted(at.generation(), at.writer(), settings.leaseTtl(), share);
    }

    /** The number of Gateways has changed, and so has the share of each. */
    private void tellShare(String exceptGateway) {
        writer.ifPresent(at -> leases.forEach((gateway, held) -> {
            if (!gateway.equals(exceptGateway)) {
                held.replyTo().tell(granted(at));
            }
        }));
    }

    private void onRenew(LeaseCommand.Renew renew) {
        int current = writer.map(PoolsCommand.WriterReady::generation).orElse(0);
        if (renew.generation() != current) {
            if (renew.generation() <= Math.max(goneGeneration, current)) {
                renew.replyTo().tell(new LeaseEvent.Revoked(renew.generation(), LeaseEvent.Reason.WRITER_LOST));
            }
            // Otherwise this actor is younger than the lease, and does not know the writer yet. The next Renew settles
            // it.
            return;
        }
        if (!leases.containsKey(renew.gateway()) && leases.size() + waiting.size() >= settings.maxGateways()) {
            return;
        }
        int connections = Math.max(0, renew.connections());
        int idle = Math.clamp(renew.idle(), 0, connections);
        Held held = new Held(renew.replyTo(), Optional.of(connections), Math.max(0, renew.waiting()), idle, expiry());
        changeLeases(() -> leases.put(renew.gateway(), held));
    }

    private void onFreeze(PoolsCommand.Freeze freeze) {
        if (writer.isEmpty()) {
            freeze.replyTo().tell(new FreezeEvent.Thawed(0, 0, 0));
            return;
        }
        thaw();
        freeze(writer.get().generation(), clock.instant().plus(freeze.limit()), freeze.replyTo(), false);
    }

    private void freeze(int generation, Instant until, ActorRef<FreezeEvent> replyTo, boolean forListeners) {
        freezes++;
        draining.clear();
        Freezing next = new Freezing(generation, freezes, until, replyTo, forListeners, false);
        freezing = Optional.of(next);
        leases.values().forEach(held -> held.replyTo().tell(frozen(next)));
        lookIfDrained();
    }

    private void onFreezeForSleep(PoolsCommand.FreezeForSleep freeze) {
        freezing.ifPresentOrElse(
                current -> freeze.replyTo().tell(new FreezeEvent.Thawed(current.generation(), 0, 0)),
                () -> onFreeze(new PoolsCommand.Freeze(freeze.limit(), freeze.replyTo())));
    }

    private LeaseEvent.Frozen frozen(Freezing current) {
        Duration left = Duration.between(clock.instant(), current.until());
        return new LeaseEvent.Frozen(
                current.generation(),
                current.number(),
                left.isNegative() ? Duration.ZERO : left,
                Optional.of(drainingHere),
                current.forListeners());
    }

    private void thaw() {
        freezing.ifPresent(current -> leases.values()
                .forEach(held -> held.replyTo().tell(new LeaseEvent.Resumed(current.generation(), current.number()))));
        freezing = Optional.empty();
        draining.clear();
        grantWaiting();
    }

    private void onDraining(LeaseCommand.Draining part) {
        if (freezing.filter(current -> current.number() == part.freeze()).isPresent()
                && leases.containsKey(part.gateway())) {
            draining.put(part.gateway(), part);
            lookIfDrained();
        }
    }

    private void lookIfDrained() {
        undrained().ifPresent(current -> {
            boolean drained = leases.keySet().stream()
                    .allMatch(gateway -> draining.containsKey(gateway)
                            && draining.get(gateway).running() == 0
                            && draining.get(gateway).pinned() == 0);
            if (drained
                    && !current.forListeners()
                    && draining.values().stream().anyMatch(LeaseCommand.Draining::listens)) {
                freeze(current.generation(), current.until(), current.replyTo(), true);
            } else if (drained) {
                freezing = Optional.of(current.whenDrained());
                current.replyTo().tell(new FreezeEvent.Drained(current.generation()));
            }
        });
    }

    private void thawWhenDue(Instant now) {
        freezing.filter(current -> !current.until().isAfter(now)).ifPresent(this::thawAndTell);
    }

    private void onResume() {
        undrained().ifPresentOrElse(this::thawAndTell, this::thaw);
    }

    private Optional<Freezing> undrained() {
        return freezing.filter(current -> !current.drained());
    }

    private void thawAndTell(Freezing current) {
        int running = draining.values().stream()
                .mapToInt(LeaseCommand.Draining::running)
                .sum();
        int pinned = draining.values().stream()
                .mapToInt(LeaseCommand.Draining::pinned)
                .sum();
        thaw();
        current.replyTo().tell(new FreezeEvent.Thawed(current.generation(), running, pinned));
    }

    private void onSetServerConnections(int limit) {
        if (limit != serverConnections) {
            serverConnections = limit;
            tellShare("");
        }
    }

    private void onRelease(LeaseCommand.Release release) {
        boolean all = release.generation() == LeaseCommand.Release.ANY_GENERATION;
        if (all) {
            waiting.remove(release.gateway());
            demanded = demanded && !waiting.isEmpty();
        }
        if (all || writer.map(PoolsCommand.WriterReady::generation).orElse(0) == release.generation()) {
            changeLeases(() -> leases.remove(release.gateway()));
            tellShare("");
            lookIfDrained();
        }
    }

    private void onWriterComing(PoolsCommand.WriterComing next) {
        LeaseEvent.Coming said = new LeaseEvent.Coming(next.generation(), next.writer());
        coming = Optional.of(said);
        waiting.values().forEach(waiter -> waiter.replyTo().tell(said));
        leases.values().forEach(held -> held.replyTo().tell(said));
    }

    private void onWriterReady(PoolsCommand.WriterReady ready) {
        if (writer.isPresent() && writer.get().generation() != ready.generation()) {
            onWriterGone(LeaseEvent.Reason.WRITER_LOST);
        }
        writer = Optional.of(ready);
        coming = Optional.empty();
        refusal = Optional.empty();
        demanded = false;
        idleTimes.restartTimeout(clock.instant());
        grantWaiting();
    }

    private void grantWaiting() {
        if (waiting.isEmpty() || writer.isEmpty()) {
            return;
        }
        waiting.forEach(
                (gateway, waiter) -> leases.put(gateway, new Held(waiter.replyTo(), Optional.empty(), 0, 0, expiry())));
        waiting.clear();
        tellShare("");
    }

    private void onWriterGone(LeaseEvent.Reason reason) {
        demanded = false;
        freezing = Optional.empty();
        draining.clear();
        writer.ifPresent(gone -> {
            goneGeneration = Math.max(goneGeneration, gone.generation());
            LeaseEvent revoked = new LeaseEvent.Revoked(gone.generation(), reason);
            leases.values().forEach(held -> held.replyTo().tell(revoked));
        });
        changeLeases(leases::clear);
        idleTimes.cancelUnusedCheck();
        writer = Optional.empty();
        coming = Optional.empty();
    }

    private void onRefuse(LeaseEvent.Refused answer) {
        refusal = Optional.of(answer);
        coming = Optional.empty();
        demanded = false;
        waiting.values().forEach(waiter -> waiter.replyTo().tell(answer));
        waiting.clear();
    }

    private void onDue() {
        watched = Instant.MAX;
        Instant now = clock.instant();
        restartFuturePeriods(now);
        waiting.values().removeIf(waiter -> !waiter.expires().isAfter(now));
        demanded = demanded && !waiting.isEmpty();
        int before = leases.size();
        changeLeases(() -> leases.values().removeIf(held -> !held.expires().isAfter(now)));
        if (leases.size() != before) {
            tellShare("");
            lookIfDrained();
        }
        thawWhenDue(now);
        checkUnusedWhenDue(now);
        if (writer.isPresent() && isIdle() && !idleTimes.timeoutEnd().isAfter(now)) {
            idleTimes.restartTimeout(now);
            reportIfIdle();
        }
    }

    /** Unlike for the idle timeout, an idle connection counts as a use. */
    private void checkUnusedWhenDue(Instant now) {
        if (idleTimes.checkUnused(now) && connections() == 0) {
            reportIfIdle();
        }
    }

    /** After the clock was set back, these would keep the database awake until the wrong time has come. */
    private void restartFuturePeriods(Instant now) {
        Instant expiry = expiry();
        idleTimes.restartTimeoutIfAhead(now);
        leases.replaceAll((holder, held) -> ClusterClock.isAhead(held.expires(), expiry)
                ? new Held(held.replyTo(), held.connections(), held.queue(), held.idle(), expiry)
                : held);
        waiting.replaceAll((holder, waiter) ->
                ClusterClock.isAhead(waiter.expires(), expiry) ? new Waiter(waiter.replyTo(), expiry) : waiter);
    }

    private void reportIfIdle() {
        if (writer.isPresent() && isIdle()) {
            database.tell(new PoolsEvent.Idle(writer.get().generation()));
        }
    }

    /** Whether the idle timeout runs, because all Gateways have reported that nobody uses the writer. */
    private boolean isIdle() {
        return idleTimes.hasTimeout()
                && active() == 0
                && leases.values().stream().allMatch(held -> held.connections().isPresent());
    }

    /** Every change of the leases goes through this method, because it may begin or end an idle period. */
    private void changeLeases(Runnable change) {
        boolean usedBefore = active() > 0;
        change.run();
        idleTimes.useChanged(usedBefore, active() > 0);
        int queue = leases.values().stream().mapToInt(Held::queue).sum();
        if (queue != queueTold) {
            queueTold = queue;
            database.tell(new PoolsEvent.Queue(queue));
        }
    }

    private int connections() {
        return leases.values().stream()
                .mapToInt(held -> held.connections().orElse(0))
                .sum();
    }

    private int active() {
        return connections() - leases.values().stream().mapToInt(Held::idle).sum();
    }

    private PoolsEvent.Activity activity() {
        if (active() > 0) {
            idleTimes.markUsed();
        }
        return new PoolsEvent.Activity(connections(), leases.size(), waiting.size(), idleTimes.lastUsed());
    }

    private Instant expiry() {
        return clock.instant().plus(settings.leaseTtl());
    }

    /**
     * Makes {@link #onDue} run at the earliest deadline. Most deadlines are postponed before they come. It then runs in
     * vain, which costs less than setting the timer each time.
     */
    private void watch() {
        Stream<Instant> ends = Stream.of(
                        leases.values().stream().map(Held::expires),
                        waiting.values().stream().map(Waiter::expires),
                        freezing.stream().map(Freezing::until),
                        idleTimes.unusedCheck().stream(),
                        writer.stream().filter(any -> isIdle()).map(any -> idleTimes.timeoutEnd()))
                .flatMap(any -> any);
        ends.min(Comparator.naturalOrder())
                .filter(next -> next.isBefore(watched))
                .ifPresent(next -> {
                    watched = next;
                    Duration wait = Duration.between(clock.instant(), next);
                    Duration limited = wait.compareTo(LONGEST_WAIT) > 0 ? LONGEST_WAIT : wait;
                    timers.startSingleTimer(
                            Due.INSTANCE, limited.compareTo(SHORTEST_WAIT) < 0 ? SHORTEST_WAIT : limited);
                });
    }
}
