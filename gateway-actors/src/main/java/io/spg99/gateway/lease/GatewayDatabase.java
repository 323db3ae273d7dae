package io.spg99.gateway.lease;

import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds one Gateway's lease on one database, for all the pools of that Gateway. It is a child of {@link GatewayRegistry},
 * which stops it when the last pool has closed. If it fails, every pool is told that its writer is lost, because nobody
 * would renew the lease.
 *
 * <pre>
 * no lease, nobody waits    -- Checkout --------------> acquiring (Acquire sent, and again every retry)
 * acquiring                 -- Coming ----------------> acquiring (the first of the waiting holders may connect)
 * acquiring                 -- Granted ---------------> leased (every waiting holder is granted)
 * acquiring                 -- Refused ---------------> no lease (every waiting holder is refused)
 * leased                    -- Checkout --------------> leased (granted at once)
 * leased                    -- Revoked ---------------> no lease, or acquiring if somebody waits; its holders are told
 * leased                    -- ConnectFailed ---------> leased and acquiring: the database confirms the lease or revokes it
 * leased                    -- Frozen ----------------> leased; every holder is told, and what it says is passed on
 * any                       -- last Return -----------> Release, no lease
 * no lease                  -- Keep ------------------> leased and acquiring: the database confirms the lease or revokes it
 * any                       -- Leave -----------------> stopped; nobody is told
 * </pre>
 *
 * A holder is a pool of server connections. No actor takes part when it lends them to sessions.
 */
final class GatewayDatabase {

    sealed interface Command {}

    /** @param connections client connections that count as activity of the database */
    record Checkout(LeaseHolder holder, int connections, boolean onlyIfAwake, Instant since) implements Command {}

    /** The holder's counts of clients have changed. */
    record Count(LeaseHolder holder, int connections, int waiting, int idle) implements Command {}

    record Draining(LeaseHolder holder, int freeze, int running, int pinned, boolean listens) implements Command {}

    record Return(LeaseHolder holder) implements Command {}

    /** The writer of this generation could not be connected to; the holder waits again. */
    record ConnectFailed(LeaseHolder holder, int generation, boolean onlyIfAwake) implements Command {}

    /** The holder has had this lease since before this actor started. */
    record Keep(LeaseHolder holder, int connections, Lease lease) implements Command {}

    enum Stop implements Command {
        INSTANCE
    }

    /** The holders keep their lease, because another actor will renew it. */
    enum Leave implements Command {
        INSTANCE
    }

    private record FromDatabase(LeaseEvent event) implements Command {}

    private enum AcquireAgain implements Command {
        INSTANCE
    }

    enum RenewDue implements Command {
        INSTANCE
    }

    private static final Logger LOG = LoggerFactory.getLogger(GatewayDatabase.class);

    /** With this many renewals in its time to live, a lease survives the loss of two. */
    private static final int RENEWALS_PER_TTL = 3;

    /**
     * @param queue       clients that have waited for long
     * @param idle        connections that do not keep the database awake
     * @param onlyIfAwake whether its clients are no reason to wake the database
     * @param generation  the lease it was granted last, to whose writer it may have connections even while it waits; zero before the first
     * @param waits       whether it waits for a lease, or for a confirmation of the last one
     */
    private record Holder(int connections, int queue, int idle, boolean onlyIfAwake, int generation, boolean waits) {
        /** Clients that are no reason to wake the database are no reason to keep it awake either. */
        static Holder waiting(int connections, boolean onlyIfAwake, int generation) {
            return new Holder(connections, 0, onlyIfAwake ? connections : 0, onlyIfAwake, generation, true);
        }

        Holder with(Count count) {
            return new Holder(count.connections(), count.waiting(), count.idle(), onlyIfAwake, generation, waits);
        }

        Holder in(int leased) {
            return new Holder(connections, queue, idle, onlyIfAwake, leased, false);
        }
    }

    /** The counts of all holders together. */
    private record Usage(int connections, int queue, int idle) {
        /** Whether both agree on whether the database has clients, active clients and a queue. */
        boolean isLike(Usage other) {
            return (connections == 0) == (other.connections == 0)
                    && (connections == idle) == (other.connections == other.idle)
                    && (queue == 0) == (other.queue == 0);
        }
    }

    private final String databaseId;
    private final LeaseSettings settings;
    private final DatabaseLeases leases;
    private final LeaseMetrics metrics;
    private final TimerScheduler<Command> timers;
    private final ActorRef<LeaseEvent> events;

    /** Gets the number of checkouts when no holder is left. The registry stops this actor unless it has sent more. */
    private final LongConsumer emptied;

    /** The holders are in the order of their arrival. */
    private final Map<LeaseHolder, Holder> holders = new LinkedHashMap<>();

    private Optional<Lease> lease = Optional.empty();

    /** The highest generation that is known to be gone, or zero. A grant for it is a late message. */
    private int revokedGeneration;

    /** The newest writer that is starting. It is forgotten when the Acquire has its answer. */
    private Optional<ComingWriter> coming = Optional.empty();

    private final LeaseFreeze freeze = new LeaseFreeze();

    /** Whether an Acquire is under way. */
    private boolean acquiring;
    /** When the first client began to wait for its answer. */
    private Optional<Instant> wantedSince = Optional.empty();
    /** Whether the last Acquire leaves a sleeping database asleep. */
    private boolean acquiringIfAwake;
    /** Whether an Acquire with {@code onlyIfAwake} came before the last one, so that its refusal may still arrive. */
    private boolean refusalOfQuiet;

    /** What the last Renew has said. It is empty until a granted lease is renewed for the first time. */
    private Optional<Usage> told = Optional.empty();

    private long checkouts;

    private GatewayDatabase(
            String databaseId,
            LeaseSettings settings,
            DatabaseLeases leases,
            LeaseMetrics metrics,
            LongConsumer emptied,
            ActorContext<Command> context,
            TimerScheduler<Command> timers) {
        this.databaseId = databaseId;
        this.settings = settings;
        this.leases = leases;
        this.metrics = metrics;
        this.emptied = emptied;
        this.timers = timers;
        this.events = context.messageAdapter(LeaseEvent.class, FromDatabase::new);
    }

    static Behavior<Command> create(
            String databaseId,
            LeaseSettings settings,
            DatabaseLeases leases,
            LeaseMetrics metrics,
            LongConsumer emptied) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers ->
                new GatewayDatabase(databaseId, settings, leases, metrics, emptied, context, timers).behavior()));
    }

    private Behavior<Command> behavior() {
        return Behaviors.receive(Command.class)
                .onMessage(Command.class, this::onCommand)
                .onSignal(PostStop.class, signal -> onPostStop())
                .build();
    }

    private Behavior<Command> onCommand(Command command) {
        switch (command) {
            case Checkout checkout -> onCheckout(checkout);
            case Count count -> onCount(count);
            case Draining draining -> onDraining(draining);
            case Return returned -> onReturn(returned);
            case ConnectFailed failed -> onConnectFailed(failed);
            case FromDatabase from -> onEvent(from.event());
            case AcquireAgain again -> onAcquireAgain();
            case RenewDue due -> renew();
            case Keep keep -> onKeep(keep);
            case Stop stop -> {
                return Behaviors.stopped();
            }
            case Leave leave -> {
                holders.clear();
                if (lease.isPresent()) {
                    dropLease();
                }
                return Behaviors.stopped();
            }
        }
        return Behaviors.same();
    }

    private void onEvent(LeaseEvent event) {
        switch (event) {
            case LeaseEvent.Coming next ->
                onComing(new LeaseEvent.Coming(next.generation(), leases.seen(next.writer())));
            case LeaseEvent.Granted granted -> onGranted(granted);
            case LeaseEvent.Frozen frozen -> onFrozen(frozen);
            case LeaseEvent.Resumed resumed -> onResumed(resumed);
            case LeaseEvent.Revoked revoked -> onRevoked(revoked.generation(), revoked.reason());
            case LeaseEvent.Refused refused -> onRefused(refused);
        }
    }

    private void onCheckout(Checkout checkout) {
        checkouts++;
        Holder before = holders.get(checkout.holder());
        int generation = before == null ? 0 : before.generation();
        holders.put(checkout.holder(), Holder.waiting(checkout.connections(), checkout.onlyIfAwake(), generation));
        if (lease.isPresent() && !acquiring) {
            grantWaiting(lease.get());
        } else {
            wantedSince = wantedSince.or(() -> Optional.of(checkout.since()));
            if (acquiring && acquiringIfAwake && !checkout.onlyIfAwake()) {
                sendAcquire();
                refusalOfQuiet = true;
            }
            acquire(Duration.ZERO);
            coming.ifPresent(next -> next.announceTo(checkout.holder()));
        }
    }

    private void onKeep(Keep keep) {
        checkouts++;
        int kept = keep.lease().generation();
        holders.put(keep.holder(), new Holder(keep.connections(), 0, 0, true, kept, false));
        if (lease.isEmpty() && kept > revokedGeneration) {
            lease = Optional.of(keep.lease());
            metrics.granted();
            renewEvery(keep.lease().ttl());
            // The share may have changed. If the database sleeps, it answers the Renew with a revocation.
            acquire(Duration.ZERO);
            renew();
        } else if (lease.filter(current -> current.generation() == kept).isEmpty()) {
            keep.holder().revoked(kept, LeaseEvent.Reason.WRITER_LOST);
        }
    }

    private void onCount(Count count) {
        Holder holder = holders.get(count.holder());
        if (holder != null) {
            holders.put(count.holder(), holder.with(count));
            renewIfChanged();
        }
    }

    private void onFrozen(LeaseEvent.Frozen next) {
        if (lease.isPresent() && lease.get().generation() == next.generation() && freeze.begin(next)) {
            holders.keySet().forEach(holder -> holder.frozen(next));
        }
    }

    private void onResumed(LeaseEvent.Resumed resumed) {
        if (freeze.resume(resumed.freeze())) {
            holders.keySet().forEach(holder -> holder.resumed(resumed));
        }
    }

    private void onDraining(Draining part) {
        if (holders.containsKey(part.holder()) && freeze.isCurrent(part.freeze())) {
            freeze.report(part.holder(), part.running(), part.pinned(), part.listens());
            tellDraining();
        }
    }

    /** The database hears of the draining only when all holders have reported. */
    private void tellDraining() {
        freeze.total(settings.gateway(), holders.keySet())
                .ifPresent(all -> freeze.current()
                        .flatMap(LeaseEvent.Frozen::askedBy)
                        .ifPresentOrElse(asker -> asker.tell(all), () -> tell(all)));
    }

    private void onReturn(Return returned) {
        if (holders.remove(returned.holder()) == null) {
            return;
        }
        if (freeze.forget(returned.holder())) {
            tellDraining();
        }
        if (holders.isEmpty()) {
            release();
            emptied.accept(checkouts);
        } else {
            renewIfChanged();
        }
    }

    private void onConnectFailed(ConnectFailed failed) {
        Holder holder = holders.get(failed.holder());
        if (holder == null) {
            return;
        }
        holders.put(failed.holder(), Holder.waiting(holder.connections(), failed.onlyIfAwake(), holder.generation()));
        Lease current = lease.orElse(null);
        if (current != null && current.generation() > failed.generation() && !acquiring) {
            grantWaiting(current);
        } else {
            if (current != null && current.generation() == failed.generation()) {
                tell(new LeaseCommand.Unanswered(settings.gateway()));
            }
            acquire(settings.reconnectDelay());
        }
    }

    /** The database repeats this for every Acquire, and only the first time counts. */
    private void onComing(LeaseEvent.Coming next) {
        if (lease.filter(now -> now.generation() < next.generation()).isPresent()) {
            holders.keySet().forEach(holder -> holder.coming(next));
            return;
        }
        int known = Math.max(
                Math.max(revokedGeneration, lease.map(Lease::generation).orElse(0)),
                coming.map(ComingWriter::generation).orElse(0));
        if (!acquiring || next.generation() <= known) {
            return;
        }
        ComingWriter writer = new ComingWriter(next);
        coming = Optional.of(writer);
        waiting().forEach(writer::announceTo);
    }

    private void onGranted(LeaseEvent.Granted granted) {
        int current = lease.map(Lease::generation).orElse(0);
        if (granted.generation() <= revokedGeneration || granted.generation() < current) {
            LOG.debug("database {}: late grant of generation {}", databaseId, granted.generation());
            return;
        }
        if (holders.isEmpty()) {
            tell(new LeaseCommand.Release(settings.gateway(), granted.generation()));
            return;
        }
        if (current != 0 && granted.generation() > current) {
            onRevoked(current, LeaseEvent.Reason.WRITER_LOST);
        }
        if (lease.isEmpty()) {
            metrics.granted();
            WriterLocation at = granted.writer();
            LOG.info(
                    "database {}: lease on generation {} at {}:{}",
                    databaseId,
                    granted.generation(),
                    at.host(),
                    at.port());
        }
        acquired();
        Lease next = new Lease(
                granted.generation(), leases.seen(granted.writer()), granted.serverConnections(), granted.ttl());
        boolean shareChanged = lease.filter(same -> same.serverConnections() != next.serverConnections())
                .isPresent();
        lease = Optional.of(next);
        told = Optional.empty();
        renewEvery(next.ttl());
        if (shareChanged) {
            holders.forEach((holder, state) -> {
                if (!state.waits()) {
                    holder.granted(next);
                }
            });
        }
        grantWaiting(next);
    }

    private void onRevoked(int generation, LeaseEvent.Reason reason) {
        int known = revokedGeneration;
        revokedGeneration = Math.max(revokedGeneration, generation);
        boolean ours = lease.isPresent() && lease.get().generation() <= generation;
        if (ours) {
            dropLease();
            LOG.info("database {}: lease on generation {} revoked, {}", databaseId, generation, reason);
        }
        holders.forEach((holder, state) -> {
            // A holder that could not connect still has older connections, and a vanished machine closes none.
            if ((!state.waits() || state.generation() > known) && state.generation() <= generation) {
                holder.revoked(state.generation(), reason);
            }
        });
        if (coming.filter(next -> next.generation() <= generation).isPresent()) {
            coming = Optional.empty();
            waiting().forEach(holder -> holder.revoked(generation, reason));
        }
        if (ours && holders.values().stream().anyMatch(Holder::waits)) {
            acquire(Duration.ZERO);
        }
    }

    private void onRefused(LeaseEvent.Refused refused) {
        if (refusalOfQuiet) {
            // If the refusal answers the later Acquire instead, that one is repeated in a moment.
            refusalOfQuiet = false;
            waiting(Holder::onlyIfAwake).forEach(holder -> holder.refused(refused));
            return;
        }
        acquired();
        LOG.info("database {}: refused, {} {}", databaseId, refused.sqlState(), refused.message());
        waiting().forEach(holder -> holder.refused(refused));
    }

    private void onAcquireAgain() {
        if (holders.values().stream().anyMatch(Holder::waits)) {
            sendAcquire();
        } else {
            acquired();
        }
    }

    private void acquire(Duration delay) {
        if (acquiring) {
            return;
        }
        acquiring = true;
        metrics.acquiring();
        if (delay.isZero()) {
            sendAcquire();
        } else {
            timers.startSingleTimer(AcquireAgain.INSTANCE, AcquireAgain.INSTANCE, delay);
        }
    }

    /** Ends the request, because it has its answer or nobody waits any more. */
    private void acquired() {
        acquiring = false;
        wantedSince = Optional.empty();
        refusalOfQuiet = false;
        coming = Optional.empty();
        timers.cancel(AcquireAgain.INSTANCE);
    }

    private void sendAcquire() {
        acquiringIfAwake = holders.values().stream().filter(Holder::waits).allMatch(Holder::onlyIfAwake);
        tell(new LeaseCommand.Acquire(settings.gateway(), acquiringIfAwake, wantedSince, events));
        timers.startSingleTimer(AcquireAgain.INSTANCE, AcquireAgain.INSTANCE, settings.acquireRetry());
    }

    private void grantWaiting(Lease current) {
        for (LeaseHolder holder : waiting()) {
            holders.computeIfPresent(holder, (same, state) -> state.in(current.generation()));
            holder.granted(current);
            freeze.current().ifPresent(holder::frozen);
        }
        renewIfChanged();
    }

    private List<LeaseHolder> waiting() {
        return waiting(any -> true);
    }

    private List<LeaseHolder> waiting(Predicate<Holder> which) {
        return holders.entrySet().stream()
                .filter(entry -> entry.getValue().waits() && which.test(entry.getValue()))
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Renews at once if the database starts or ceases to be in use, or to have a queue. Other changes can wait. */
    private void renewIfChanged() {
        if (told.filter(usage()::isLike).isEmpty()) {
            renew();
        }
    }

    private void renewEvery(Duration ttl) {
        timers.startTimerWithFixedDelay(RenewDue.INSTANCE, RenewDue.INSTANCE, ttl.dividedBy(RENEWALS_PER_TTL));
    }

    private void renew() {
        lease.ifPresent(current -> {
            Usage now = usage();
            told = Optional.of(now);
            tell(new LeaseCommand.Renew(
                    settings.gateway(), current.generation(), now.connections(), now.queue(), now.idle(), events));
        });
    }

    private Usage usage() {
        return new Usage(sum(Holder::connections), sum(Holder::queue), sum(Holder::idle));
    }

    private int sum(ToIntFunction<Holder> count) {
        return holders.values().stream().mapToInt(count).sum();
    }

    private void release() {
        if (lease.isPresent() && !acquiring) {
            tell(new LeaseCommand.Release(settings.gateway(), lease.get().generation()));
        } else if (lease.isPresent() || acquiring) {
            tell(new LeaseCommand.Release(settings.gateway(), LeaseCommand.Release.ANY_GENERATION));
        }
        acquired();
        if (lease.isPresent()) {
            dropLease();
        }
    }

    private void dropLease() {
        freeze.leaseEnded();
        lease = Optional.empty();
        timers.cancel(RenewDue.INSTANCE);
        metrics.given();
    }

    private void tell(LeaseCommand command) {
        leases.tell(databaseId, command);
    }

    private Behavior<Command> onPostStop() {
        holders.forEach((holder, state) -> holder.revoked(Integer.MAX_VALUE, LeaseEvent.Reason.WRITER_LOST));
        if (!holders.isEmpty()) {
            release();
        }
        return Behaviors.same();
    }
}
