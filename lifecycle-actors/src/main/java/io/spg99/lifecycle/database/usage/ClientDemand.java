package io.spg99.lifecycle.database.usage;

import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.gateway.client.ClientOrigin;
import io.spg99.gateway.lease.LeaseCommand;
import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.InternalMessage;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.children.Computes;
import io.spg99.lifecycle.database.children.PoolsChild;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.message.Outcome;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/** Tracks whether clients, subscriptions or scheduled jobs want a database's writer, and passes lease commands on to the pools. */
public final class ClientDemand {

    private enum Waiters {
        UNKNOWN,
        ONLY_BACKGROUND,
        CUSTOMER
    }

    private final DatabaseContext actor;
    private final Computes computes;
    private final PoolsChild pools;
    private final SleepMaintenance maintenance;
    private final DatabaseMeter meter;
    private final GatewayReach reach;

    /** When a Gateway last asked for the writer or reported busy connections. */
    private Optional<Instant> lastUsed = Optional.empty();

    /** Since when a client has been waiting for the current wake, as its Gateway reports it. */
    private Optional<Instant> wantedSince = Optional.empty();

    /** The last client that has asked for a writer while none was running or starting. */
    private Optional<ClientOrigin> waitingClient = Optional.empty();

    /** Who waits for the current wake. */
    private Waiters waiters = Waiters.UNKNOWN;

    /** A writer was wanted at a time when none could be started. */
    private boolean wakeDeferred;

    /** This actor has lost a writer. Its clients get another one even if the plan is used up. */
    private boolean interrupted;

    /**
     * The generation that was serving when the previous actor was lost. Unlike with {@link #interrupted}, the pools
     * know none of its clients, so the wake waits until a Gateway reports busy ones, and the plan applies to it.
     */
    private OptionalInt lostWithActor = OptionalInt.empty();

    /** The next writer replaces a lost one, and so starts before those of other databases. */
    private boolean replacing;

    /** Whether a subscription needs the writer, as the last writer or the Reconciler has said. */
    private boolean subscribed;

    /** A sentence for each scheduled job that needs the writer. */
    private List<String> jobs = List.of();

    /** Since when the database would be asleep without its jobs. A later use by a client ends that. */
    private Optional<Instant> onlyJobsSince = Optional.empty();

    /** The number of read sessions; empty unless replicas are wanted or running. */
    private OptionalInt readSessions = OptionalInt.empty();

    public ClientDemand(
            DatabaseContext actor,
            Computes computes,
            PoolsChild pools,
            SleepMaintenance maintenance,
            DatabaseMeter meter) {
        this.actor = actor;
        this.computes = computes;
        this.pools = pools;
        this.maintenance = maintenance;
        this.meter = meter;
        this.reach = new GatewayReach(actor);
    }

    public void onLease(Existing database, LeaseCommand command) {
        if (meter.lease(command, actor.now())) {
            computes.tellWriter(GenerationCommand.Attend.INSTANCE);
        }
        if (command instanceof LeaseCommand.Unanswered) {
            reach.onUnanswered(database, command.gateway());
        }
        switch (command) {
            case LeaseCommand.Acquire acquire -> onAcquire(database, acquire);
            case LeaseCommand.Renew renew -> onRenew(database, renew);
            case LeaseCommand.Unanswered unanswered -> {} // WriterWatch probes the writer.
            case LeaseCommand.Draining draining -> pools.tell(new PoolsCommand.FromGateway(draining));
            case LeaseCommand.Release release -> pools.tell(new PoolsCommand.FromGateway(release));
        }
    }

    public void onWriterReported(Existing database) {
        reach.onWriterReported(database);
    }

    public void onClientWaits(Existing database, ClientOrigin client) {
        if (database.lifecycle() != Lifecycle.READY && database.lifecycle() != Lifecycle.BOOTING) {
            waitingClient = Optional.of(client);
        }
        if (!client.wakesInBackground()) {
            onCustomerWaits(database);
        } else if (waiters == Waiters.UNKNOWN && database.lifecycle() != Lifecycle.READY) {
            waiters = Waiters.ONLY_BACKGROUND;
        }
    }

    /** A background wake that has begun already becomes that of a customer. */
    public void onCustomerWaits(Existing database) {
        if (waiters == Waiters.CUSTOMER || database.lifecycle() == Lifecycle.READY) {
            return;
        }
        waiters = Waiters.CUSTOMER;
        if (database.lifecycle() == Lifecycle.BOOTING) {
            computes.tellWriter(GenerationCommand.CustomerWaits.INSTANCE);
        }
    }

    /** Returns the reason for a wake that no request of the API has caused. */
    public String whyWake() {
        if (isOnlyForJobs()) {
            return "a scheduled job is due";
        }
        return "a client is waiting"
                + waitingClient.map(client -> ": " + client.describe()).orElse("");
    }

    public static void onLeaseWithoutDatabase(LeaseCommand command) {
        if (command instanceof LeaseCommand.Acquire acquire) {
            acquire.replyTo()
                    .tell(new LeaseEvent.Refused("3D000", "database does not exist", "Create it through the API."));
        }
    }

    private void onAcquire(Existing database, LeaseCommand.Acquire acquire) {
        Optional<String> exhausted = whyMayNotWake(database);
        if (exhausted.isPresent()) {
            String message = "database \"" + database.spec().name() + "\" may not wake";
            acquire.replyTo().tell(new LeaseEvent.Refused("53400", message, exhausted.get()));
            return;
        }
        if (reach.followsFailure(acquire)) {
            // A writer that no client reaches is idle, and would report its load too seldom to count as running.
            computes.tellWriter(GenerationCommand.Attend.INSTANCE);
        }
        Optional<LeaseEvent.Refused> unreachable = reach.judge(database, acquire);
        if (unreachable.isPresent()) {
            acquire.replyTo().tell(unreachable.get());
            return;
        }
        if (!acquire.onlyIfAwake()) {
            if (database.lifecycle() != Lifecycle.READY && acquire.since().isPresent()) {
                wantedSince = acquire.since();
            }
            lastUsed = Optional.of(actor.now());
            maintenance.interrupt();
        }
        pools.spawnIfAbsent(database);
        pools.tell(new PoolsCommand.FromGateway(acquire));
    }

    /** A plan that is used up prevents wakes only. Current clients go on, even if their writer was just lost. */
    private Optional<String> whyMayNotWake(Existing database) {
        return database.isAsleep() && !interrupted ? actor.services().meter().exhausted() : Optional.empty();
    }

    private void onRenew(Existing database, LeaseCommand.Renew renew) {
        if (renew.connections() > renew.idle()) {
            lastUsed = Optional.of(actor.now());
            if (database.lifecycle() == Lifecycle.READY) {
                maintenance.interrupt();
            }
            replaceLostWriter(database, renew.generation());
        }
        pools.spawnIfAbsent(database);
        pools.tell(new PoolsCommand.FromGateway(renew));
    }

    /** The next writer starts while the lost one's clients still get their errors and log in again. */
    private void replaceLostWriter(Existing database, int leased) {
        if (lostWithActor.equals(OptionalInt.of(leased)) && database.generation() == leased) {
            lostWithActor = OptionalInt.empty();
            if (whyMayNotWake(database).isEmpty()) {
                actor.tellSelf(InternalMessage.Wake.INSTANCE);
            }
        }
    }

    /**
     * Records what a writer has reported, and tells the catalog, from which the Reconciler learns it after a restart.
     */
    public CompletionStage<Done> onSubscribed(boolean enabled) {
        subscribed = enabled;
        if (enabled) {
            maintenance.interrupt();
        }
        return Outcome.attempt(() -> actor.services().catalog().subscribed(actor.id(), enabled));
    }

    /** A writer reports its subscriptions only a moment after its start, and must not fall asleep before that. */
    public void expectSubscribed() {
        subscribed = true;
    }

    /** A stop on request lasts until the next wake. If the catalog misses this, the database wakes again. */
    public void suspendSubscriptions() {
        if (subscribed) {
            var _ = onSubscribed(false);
        }
    }

    public boolean isSubscribed() {
        return subscribed;
    }

    public void onJobs(List<String> causes) {
        jobs = List.copyOf(causes);
    }

    public List<String> jobs() {
        return jobs;
    }

    public boolean hasJobs() {
        return !jobs.isEmpty();
    }

    /** The database wakes for a job, or is idle. So it sleeps as soon as no job needs it. */
    public void markOnlyJobs() {
        onlyJobsSince = Optional.of(actor.now());
    }

    public void clearOnlyJobs() {
        onlyJobsSince = Optional.empty();
    }

    public boolean isOnlyForJobs() {
        return onlyJobsSince
                .filter(since -> lastUsed.filter(used -> !used.isBefore(since)).isEmpty())
                .isPresent();
    }

    public void onReplicas(int sessions) {
        readSessions = OptionalInt.of(sessions);
        maintenance.interrupt();
    }

    public void onReplicasEnded() {
        readSessions = OptionalInt.empty();
    }

    public boolean hasReplicas() {
        return readSessions.isPresent();
    }

    public int readSessions() {
        return readSessions.orElse(0);
    }

    public void markUsed() {
        lastUsed = Optional.of(actor.now());
    }

    public void markLostWithActor(int generation) {
        lostWithActor = OptionalInt.of(generation);
        replacing = true;
    }

    public Optional<Instant> lastUsed() {
        return lastUsed;
    }

    public Optional<Instant> wantedSince() {
        return wantedSince;
    }

    /** Returns the time by which the next writer is ordered in its node's queues. */
    public Optional<Instant> placeInQueue() {
        if (replacing) {
            return Optional.of(GenerationSpec.FIRST);
        }
        boolean inBackground = waiters == Waiters.ONLY_BACKGROUND || (wantedSince.isEmpty() && isOnlyForJobs());
        return inBackground ? Optional.of(GenerationSpec.FOR_JOBS) : wantedSince;
    }

    /** Keeps the place in the queue, because a wake on request has no client whose waiting time could give it. */
    public void keepPlace(Instant since) {
        wantedSince = Optional.of(since);
    }

    public void clearWantedSince() {
        waiters = Waiters.UNKNOWN;
        wantedSince = Optional.empty();
        replacing = false;
    }

    public void deferWake() {
        wakeDeferred = true;
        maintenance.interrupt();
    }

    public void clearDeferredWake() {
        wakeDeferred = false;
        waitingClient = Optional.empty();
    }

    public boolean isWakeDeferred() {
        return wakeDeferred;
    }

    public void markInterrupted() {
        interrupted = true;
        replacing = true;
    }

    public void clearInterrupted() {
        interrupted = false;
        replacing = false;
    }

    public boolean isInterrupted() {
        return interrupted;
    }
}
