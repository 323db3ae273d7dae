package io.spg99.lifecycle.database.replica;

import io.spg99.base.time.ClusterClock;
import io.spg99.compute.replica.Replica;
import io.spg99.compute.replica.ReplicaEvent;
import io.spg99.compute.replica.ReplicaHost;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.spec.Recovery;
import io.spg99.gateway.lease.ReplicaDemand;
import io.spg99.gateway.lease.ReplicaRoutes;
import io.spg99.lifecycle.database.DatabaseCatalog;
import io.spg99.lifecycle.database.DatabaseTimings;
import io.spg99.lifecycle.database.InternalMessage.ReplicaStatus;
import io.spg99.lifecycle.database.ReplicaServices;
import io.spg99.lifecycle.database.children.PoolsChild;
import io.spg99.lifecycle.database.children.QuorumChild;
import io.spg99.lifecycle.metrics.Meter;
import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.quorum.QuorumCommand;
import io.spg99.storage.quorum.QuorumEvent;
import io.spg99.storage.quorum.QuorumReply;
import io.spg99.storage.safekeeper.WalSource;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;

/**
 * Runs the read replicas of one database. The Database actor spawns it for the first read session, and stops it at a
 * stop, a restore or a deletion. It persists nothing, and its replicas end with it.
 *
 * <p>Each message only updates what is known. {@link #reconcile} then applies these rules, and tells the Gateways and
 * the Database actor what has changed. A replica is outdated if it is of an earlier generation, gets no WAL, or runs
 * on a node that is being drained.
 *
 * <pre>
 * condition                                          action
 * a replica fails or is silent                       end it; pause before the next start
 * fewer replicas are up to date than are wanted      ask the quorum for its position, then start replicas from there
 * more replicas serve than are wanted                retire some, the outdated ones first
 * a retired replica is unused, or its time is over   end it
 * no replica is wanted or left                       stop
 * </pre>
 */
final class Replicas extends AbstractBehavior<Replicas.Command> {

    /** This is the resolution of the lag. */
    private static final Duration SAMPLE_INTERVAL = Duration.ofMillis(100);

    private static final Duration RENEW_INTERVAL = Duration.ofSeconds(1);

    /** Sessions use the writer if a start takes longer. */
    private static final Duration SLOW_START = Duration.ofSeconds(10);

    /** A Gateway's report within this time after a retirement may have been sent before the Gateway knew of it. */
    private static final Duration CROSSING = Duration.ofSeconds(1);

    /** Earlier failures no longer count when all wanted replicas have served this long. */
    private static final Duration STABLE = Duration.ofSeconds(10);

    /** After this many failures, sessions still wait for the next start. */
    private static final int TOLERATED_FAILURES = 1;

    private static final int MOST_REMEMBERED_FAILURES = 16;

    record Services(
            ReplicaServices replicas, Meter meter, DatabaseCatalog catalog, DatabaseTimings timings, Clock clock) {}

    sealed interface Command {}

    record FromGateway(ReplicaDemand demand) implements Command {}

    /**
     * What the Database actor knows. It sends this at each change.
     *
     * @param most     the database's setting {@code replicas}
     * @param writer   empty while no generation is ready
     * @param sources  the Safekeepers that serve the WAL, best first
     * @param snapshot the end of the newest snapshot
     */
    record Facts(
            int most,
            Duration idleTimeout,
            Optional<GenerationSpec> writer,
            Optional<ActorRef<QuorumCommand>> quorum,
            List<WalSource> sources,
            Lsn snapshot)
            implements Command {}

    /** The writer's node is full, and the writer can sleep only after its replicas. */
    enum SleepWanted implements Command {
        INSTANCE
    }

    private record FromReplica(ReplicaEvent event) implements Command {}

    private record FromQuorum(QuorumReply reply) implements Command {}

    private record Confirmed(int generation, Optional<QuorumEvent.Advanced> wal) implements Command {}

    private enum Sample implements Command {
        INSTANCE
    }

    private enum Renew implements Command {
        INSTANCE
    }

    private final String databaseId;
    private final Services services;
    private final ReplicaServices settings;
    private final ActorRef<ReplicaStatus> owner;
    private final ActorRef<ReplicaEvent> events;
    private final ActorRef<QuorumReply> positions;

    private final ReadDemand demand = new ReadDemand();
    private final QuorumTimes quorum = new QuorumTimes();

    /** The replicas by ID, oldest first. */
    private final Map<String, ReplicaState> replicas = new LinkedHashMap<>();

    private final List<ActorRef<ReplicaHost.Begin>> failedHosts = new ArrayList<>();
    private int failures;
    private String lastFailure = "";
    private Instant nextStart = Instant.MIN;
    private boolean confirming;

    private Facts facts;
    private Instant now;
    private ReplicaRoutes toldRoutes = ReplicaRoutes.NONE;
    private Optional<ReplicaStatus> toldStatus = Optional.empty();

    /** @param first the report that makes a replica wanted */
    static Behavior<Command> create(
            String databaseId, Services services, Facts facts, ReplicaDemand first, ActorRef<ReplicaStatus> owner) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> {
            timers.startTimerWithFixedDelay(Sample.INSTANCE, SAMPLE_INTERVAL);
            timers.startTimerWithFixedDelay(Renew.INSTANCE, RENEW_INTERVAL);
            return new Replicas(context, databaseId, services, facts, owner).onCommand(new FromGateway(first));
        }));
    }

    private Replicas(
            ActorContext<Command> context,
            String databaseId,
            Services services,
            Facts facts,
            ActorRef<ReplicaStatus> owner) {
        super(context);
        context.setLoggerName(Replicas.class);
        this.databaseId = databaseId;
        this.services = services;
        this.settings = services.replicas();
        this.facts = facts;
        this.owner = owner;
        this.events = context.messageAdapter(ReplicaEvent.class, FromReplica::new);
        this.positions = context.messageAdapter(QuorumReply.class, FromQuorum::new);
        this.now = services.clock().instant();
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Command.class, this::onCommand)
                .onSignal(PostStop.class, signal -> onPostStop())
                .build();
    }

    private Behavior<Command> onCommand(Command command) {
        if (ClusterClock.isAhead(now, services.clock().instant())) {
            nextStart = Instant.MIN;
        }
        now = services.clock().instant();
        switch (command) {
            case FromGateway from -> onDemand(from.demand());
            case Facts changed -> facts = changed;
            case SleepWanted wanted -> demand.expireEarly(now);
            case FromReplica from -> onEvent(from.event());
            case FromQuorum from -> onQuorum(from.reply());
            case Confirmed confirmed -> onConfirmed(confirmed);
            case Sample sample ->
                facts.quorum().ifPresent(actor -> actor.tell(new QuorumCommand.GetPositions(positions)));
            case Renew renew -> onRenew();
        }
        reconcile();
        return wanted() == 0 && replicas.isEmpty() ? Behaviors.stopped() : this;
    }

    private void onDemand(ReplicaDemand report) {
        demand.add(
                report,
                those(replica -> replica.isServing() && !isUsable(replica)).size(),
                facts.most(),
                now);
        report.replyTo().tell(routes());
    }

    private void onQuorum(QuorumReply reply) {
        if (reply instanceof QuorumReply.Positions known) {
            quorum.add(known.quorum(), now);
        }
    }

    private void onEvent(ReplicaEvent event) {
        Optional<ReplicaState> known = Optional.ofNullable(replicas.get(event.id()));
        switch (event) {
            case ReplicaEvent.Begun begun -> onBegun(known, begun);
            case ReplicaEvent.Replayed replayed -> known.ifPresent(replica -> onReplayed(replica, replayed));
            case ReplicaEvent.Logged logged -> services.catalog().logged(databaseId, logged.lines());
            case ReplicaEvent.SleepWanted wanted -> demand.expireEarly(now);
            case ReplicaEvent.Failed failed -> known.ifPresent(replica -> onFailed(replica, failed));
        }
    }

    private void onBegun(Optional<ReplicaState> known, ReplicaEvent.Begun begun) {
        ActorRef<Replica.Command> agent = begun.replica();
        if (known.isEmpty()) {
            agent.tell(Replica.Stop.INSTANCE);
            return;
        }
        ReplicaState replica = known.get().begun(agent);
        put(begun.awaitsTransaction() ? replica.waiting(now) : replica);
        getContext()
                .watchWith(
                        agent,
                        new FromReplica(
                                new ReplicaEvent.Failed(known.get().id(), "its agent or its node is gone", false)));
    }

    /** The time between two reports is metered like a writer's: a compute unit is a CPU of the profile. */
    private void onReplayed(ReplicaState replica, ReplicaEvent.Replayed replayed) {
        Duration elapsed = Duration.between(replica.heardAt(), now);
        if (replica.isStarting()) {
            settings.metrics().started(elapsed);
            log(replica, "serves after " + elapsed.toMillis() + " ms");
        } else if (elapsed.isPositive() && replica.failure(now).isEmpty()) {
            services.meter()
                    .used(
                            databaseId,
                            elapsed.toNanos() / 1e9 * replica.writer().profile().cpus(),
                            0);
        }
        put(replica.reported(replayed, now));
    }

    /** The next start would lack memory too, so sessions do not wait for it. */
    private void onFailed(ReplicaState replica, ReplicaEvent.Failed failed) {
        if (failed.lacksRoom()) {
            failures = Math.max(failures, TOLERATED_FAILURES);
        }
        fail(replica, failed.reason());
    }

    private void onRenew() {
        Optional<Instant> lastUsed = facts.idleTimeout().isZero() ? Optional.empty() : demand.lastNeeded();
        Replica.Renew renew = new Replica.Renew(quorum.end(), facts.sources(), facts.snapshot(), lastUsed);
        replicas.values().forEach(replica -> replica.tell(renew));
        quorum.forgetUpTo(those(replica -> replica.retiredAt().isEmpty()).stream()
                .map(replica ->
                        replica.report().map(ReplicaEvent.Replayed::replayed).orElse(Lsn.ZERO))
                .reduce(quorum.end(), Lsn::min));
        if (those(replica -> replica.isServing() && !isOutdated(replica) && replica.isOlderThan(STABLE, now))
                        .size()
                >= wanted()) {
            failures = 0;
            failedHosts.clear();
        }
        tell(status());
    }

    // ---- the rules -----------------------------------------------------------------------------------------------

    private void reconcile() {
        demand.expire(facts.idleTimeout(), now);
        for (ReplicaState replica : List.copyOf(replicas.values())) {
            replica.failure(now).ifPresent(reason -> fail(replica, reason));
        }
        those(replica -> replica.isStarting() && (isOutdated(replica) || wanted() == 0))
                .forEach(replica -> end(replica, "it is no longer needed"));
        retireSurplus();
        those(this::hasFinished).forEach(replica -> end(replica, "it was retired"));
        if (missing() > 0 && !confirming && !now.isBefore(nextStart)) {
            facts.writer().ifPresent(this::confirm);
        }
        publish();
    }

    private int wanted() {
        return Math.min(facts.most(), demand.replicas());
    }

    private int missing() {
        return wanted()
                - those(replica -> replica.retiredAt().isEmpty() && !isOutdated(replica))
                        .size();
    }

    private boolean isOutdated(ReplicaState replica) {
        return !facts.writer()
                        .map(writer -> writer.generation() == replica.writer().generation())
                        .orElse(true)
                || replica.getsNoWal(quorum)
                || settings.placement().shouldLeave(replica.host(), replica.writer());
    }

    private boolean isUsable(ReplicaState replica) {
        return replica.isServing() && replica.lag(quorum, now).compareTo(settings.lagLimit()) <= 0;
    }

    /** A replica with a running transaction stays rather than an unused one, because retirement limits its time. */
    private void retireSurplus() {
        List<ReplicaState> bestFirst = those(ReplicaState::isServing).stream()
                .sorted(Comparator.comparing(this::isOutdated)
                        .thenComparing(replica -> demand.isUnused(replica.id(), Instant.MIN)))
                .toList();
        bestFirst.stream().skip(wanted()).forEach(replica -> {
            log(replica, "gets no new transactions, because it is replaced or no longer needed");
            put(replica.retired(now));
        });
    }

    private boolean hasFinished(ReplicaState replica) {
        return replica.retiredAt()
                .filter(at -> demand.isUnused(replica.id(), at.plus(CROSSING))
                        || at.plus(settings.maxStandbyDelay()).isBefore(now))
                .isPresent();
    }

    // ---- starts and ends -----------------------------------------------------------------------------------------

    /** The confirmed position includes every commit so far, so a new replica begins without lag. */
    private void confirm(GenerationSpec writer) {
        facts.quorum().ifPresent(actor -> {
            confirming = true;
            getContext()
                    .pipeToSelf(
                            QuorumChild.confirm(
                                    actor,
                                    writer.generation(),
                                    getContext().getSystem().scheduler()),
                            (wal, failure) -> new Confirmed(writer.generation(), wal == null ? Optional.empty() : wal));
        });
    }

    private void onConfirmed(Confirmed confirmed) {
        confirming = false;
        Optional<GenerationSpec> writer = facts.writer().filter(ready -> ready.generation() == confirmed.generation());
        if (writer.isEmpty()) {
            return;
        }
        Optional<Recovery> from = confirmed
                .wal()
                .map(wal -> new Recovery(wal.history(), wal.end(), wal.sources()))
                .filter(wal -> wal.parent() == confirmed.generation());
        if (from.isEmpty()) {
            pauseAfter("the Safekeepers have not confirmed the end of the WAL");
            return;
        }
        // Sessions on the old replicas may be waiting for a commit of this generation.
        those(replica -> replica.writer().generation() < confirmed.generation())
                .forEach(replica -> replica.tell(new Replica.Follow(from.get())));
        for (int count = missing(); count > 0; count--) {
            start(writer.get(), from.get());
        }
    }

    private void start(GenerationSpec writer, Recovery from) {
        List<ActorRef<ReplicaHost.Begin>> used = those(replica -> !isOutdated(replica)).stream()
                .map(ReplicaState::host)
                .toList();
        Optional<ActorRef<ReplicaHost.Begin>> host = settings.placement().choose(writer, used, failedHosts);
        if (host.isEmpty()) {
            pauseAfter("no node can run it");
            return;
        }
        String id = "r" + Long.toUnsignedString(UUID.randomUUID().getLeastSignificantBits(), Character.MAX_RADIX);
        ReplicaState replica = ReplicaState.starting(id, writer, host.get(), now);
        put(replica);
        log(replica, "starts at " + from.end() + " on " + host.get().path().address());
        host.get().tell(new ReplicaHost.Begin(id, writer, from, settings.maxStandbyDelay(), events));
    }

    private void fail(ReplicaState replica, String reason) {
        end(replica, "it has failed");
        failedHosts.add(replica.host());
        if (failedHosts.size() > MOST_REMEMBERED_FAILURES) {
            failedHosts.removeFirst();
        }
        pauseAfter(reason);
    }

    private void pauseAfter(String reason) {
        failures++;
        lastFailure = "a read replica has failed: " + reason;
        nextStart = now.plus(services.timings().backOff(failures));
        settings.metrics().failed();
        getContext().getLog().warn("database={} {}", databaseId, lastFailure);
    }

    private void end(ReplicaState replica, String reason) {
        log(replica, "ends, because " + reason);
        replicas.remove(replica.id());
        replica.tell(Replica.Stop.INSTANCE);
    }

    private Behavior<Command> onPostStop() {
        demand.tellAll(new ReplicaRoutes(List.of(), facts.most() > 0));
        replicas.values().forEach(replica -> replica.tell(Replica.Stop.INSTANCE));
        settings.metrics().forget(this);
        return this;
    }

    // ---- what others are told ------------------------------------------------------------------------------------

    /** The lag and the limits change too often to be told at once. The next renewal tells them. */
    private void publish() {
        ReplicaStatus status = status();
        if (toldStatus
                .filter(told -> told.running() == status.running()
                        && told.connections() == status.connections()
                        && told.trouble().equals(status.trouble()))
                .isEmpty()) {
            tell(status);
        }
        ReplicaRoutes routes = routes();
        if (!routes.equals(toldRoutes)) {
            toldRoutes = routes;
            demand.tellAll(routes);
        }
    }

    private ReplicaRoutes routes() {
        boolean starting = facts.most() > 0
                && !keepsFailing()
                && (wanted() == 0
                        || missing() > 0
                        || !those(replica -> replica.isStarting() && !replica.isOlderThan(SLOW_START, now))
                                .isEmpty());
        return new ReplicaRoutes(
                those(replica -> !replica.isStarting()).stream()
                        .map(this::route)
                        .toList(),
                starting);
    }

    private ReplicaRoutes.Replica route(ReplicaState replica) {
        return new ReplicaRoutes.Replica(
                replica.id(),
                PoolsChild.location(replica.report().orElseThrow().address()),
                Math.max(1, replica.writer().profile().serverConnections() / demand.gateways()),
                isUsable(replica));
    }

    private boolean keepsFailing() {
        return failures > TOLERATED_FAILURES;
    }

    private ReplicaStatus status() {
        List<ReplicaState> serving = those(ReplicaState::isServing);
        return new ReplicaStatus(
                getContext().getSelf(),
                serving.size(),
                serving.stream().map(replica -> replica.lag(quorum, now)).max(Comparator.naturalOrder()),
                demand.connections(),
                trouble(),
                replicas.values().stream()
                        .flatMap(replica -> replica.report().flatMap(ReplicaEvent.Replayed::heldBack).stream())
                        .findFirst());
    }

    /** The failures still count for the next pause when all wanted replicas serve again, but they are not shown. */
    private Optional<String> trouble() {
        if (!those(replica -> replica.awaitsTransaction(now) && replica.isOlderThan(SLOW_START, now))
                .isEmpty()) {
            return Optional.of("a read replica cannot serve until a transaction with more than 64 subtransactions has"
                    + " ended, which may be a prepared one");
        }
        int serving =
                those(replica -> replica.isServing() && !isOutdated(replica)).size();
        return keepsFailing() && serving < wanted() ? Optional.of(lastFailure) : Optional.empty();
    }

    private void tell(ReplicaStatus status) {
        if (toldStatus.filter(status::equals).isEmpty()) {
            toldStatus = Optional.of(status);
            settings.metrics().report(this, status.running(), status.lag().orElse(Duration.ZERO));
            owner.tell(status);
        }
    }

    private List<ReplicaState> those(Predicate<ReplicaState> condition) {
        return replicas.values().stream().filter(condition).toList();
    }

    private void put(ReplicaState replica) {
        replicas.put(replica.id(), replica);
    }

    private void log(ReplicaState replica, String what) {
        int generation = replica.writer().generation();
        getContext()
                .getLog()
                .info("database={} replica={} of generation={} {}", databaseId, replica.id(), generation, what);
    }
}
