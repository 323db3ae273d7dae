package io.spg99.gateway.lease;

import io.spg99.gateway.client.ClientOrigin;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.ChildFailed;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.Terminated;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has one {@link GatewayDatabase} child for each database with sessions on this Gateway. A child is spawned for the
 * first session, and stopped after the last. A child that fails is not restarted: its sessions are closed, and the next
 * session gets a new child. The Gateway's server owns this actor.
 */
public final class GatewayRegistry {

    /** The requests of connection pools. */
    public sealed interface Command {}

    /**
     * Asks for a lease. The holder is told when it is granted or refused.
     *
     * @param connections client connections that count as activity of the database
     * @param onlyIfAwake whether a sleeping database must not be woken for it
     * @param since when the first of its clients began to wait
     */
    public record Checkout(String databaseId, LeaseHolder holder, int connections, boolean onlyIfAwake, Instant since)
            implements Command {}

    /**
     * Reports the holder's current counts of clients.
     *
     * @param waiting clients that have waited for a server connection for longer than it takes to open one
     * @param idle how many of the connections do not keep the database awake
     */
    public record Count(String databaseId, LeaseHolder holder, int connections, int waiting, int idle)
            implements Command {}

    /** What still uses the writer, in answer to {@link LeaseHolder#frozen}. */
    public record Draining(String databaseId, LeaseHolder holder, int freeze, int running, int pinned, boolean listens)
            implements Command {}

    /** Names the client whose request may be about to wake the database. */
    public record Waiting(String databaseId, ClientOrigin client) implements Command {}

    /** The holder is done, or does not want to wait any longer. */
    public record Return(String databaseId, LeaseHolder holder) implements Command {}

    /** Reports a failed connection to the writer of this generation, and asks for a new grant. */
    public record ConnectFailed(String databaseId, LeaseHolder holder, int generation, boolean onlyIfAwake)
            implements Command {}

    /** The holder has had this lease since before this actor started. */
    public record Keep(String databaseId, LeaseHolder holder, int connections, Lease lease) implements Command {}

    /**
     * Passes a {@link ReplicaDemand} on to the database.
     *
     * @param router receives the database's routes on an actor's thread, until {@link EndDemand}
     */
    public record Demand(
            String databaseId,
            Consumer<ReplicaRoutes> router,
            int connections,
            int active,
            int waiting,
            List<String> busy)
            implements Command {}

    /** The router has no more sessions. */
    public record EndDemand(Consumer<ReplicaRoutes> router) implements Command {}

    /** Renews every lease at once, because the actor that granted it may be gone. Its successor then answers. */
    public enum RenewAll implements Command {
        INSTANCE
    }

    /** The actor stops, and gives the leases back. */
    public enum Stop implements Command {
        INSTANCE
    }

    /** The actor stops, but the holders keep their leases for another registry. */
    public enum Leave implements Command {
        INSTANCE
    }

    private record Emptied(String databaseId, long checkouts) implements Command {}

    /** A child, and how many checkouts it was sent. */
    private static final class Entry {
        final ActorRef<GatewayDatabase.Command> actor;
        long checkouts;

        Entry(ActorRef<GatewayDatabase.Command> actor) {
            this.actor = actor;
        }
    }

    private static final Logger LOG = LoggerFactory.getLogger(GatewayRegistry.class);

    private final ActorContext<Command> context;
    private final LeaseSettings settings;
    private final DatabaseLeases leases;
    private final LeaseMetrics metrics;
    private final Runnable ended;
    private final Map<String, Entry> databases = new HashMap<>();

    /** The child that receives the routes for each router. */
    private final Map<Consumer<ReplicaRoutes>, ActorRef<ReplicaRoutes>> routers = new HashMap<>();

    private GatewayRegistry(
            ActorContext<Command> context,
            LeaseSettings settings,
            DatabaseLeases leases,
            LeaseMetrics metrics,
            Runnable ended) {
        this.context = context;
        this.settings = settings;
        this.leases = leases;
        this.metrics = metrics;
        this.ended = ended;
    }

    /** @param ended runs when this actor and its children have stopped for any reason, so no holder is called any more */
    public static Behavior<Command> create(
            LeaseSettings settings, DatabaseLeases leases, LeaseMetrics metrics, Runnable ended) {
        return Behaviors.setup(context -> new GatewayRegistry(context, settings, leases, metrics, ended).behavior());
    }

    private Behavior<Command> behavior() {
        return Behaviors.receive(Command.class)
                .onMessage(Command.class, this::onCommand)
                .onSignal(Terminated.class, this::onTerminated)
                .onSignal(PostStop.class, _ -> onPostStop())
                .build();
    }

    private Behavior<Command> onCommand(Command command) {
        switch (command) {
            case Checkout checkout -> onCheckout(checkout);
            case Count count ->
                route(
                        count.databaseId(),
                        new GatewayDatabase.Count(count.holder(), count.connections(), count.waiting(), count.idle()));
            case Draining draining ->
                route(
                        draining.databaseId(),
                        new GatewayDatabase.Draining(
                                draining.holder(),
                                draining.freeze(),
                                draining.running(),
                                draining.pinned(),
                                draining.listens()));
            case Return returned -> route(returned.databaseId(), new GatewayDatabase.Return(returned.holder()));
            case ConnectFailed failed -> onConnectFailed(failed);
            case RenewAll now ->
                databases.values().forEach(entry -> entry.actor.tell(GatewayDatabase.RenewDue.INSTANCE));
            case Keep keep ->
                child(keep.databaseId())
                        .tell(new GatewayDatabase.Keep(keep.holder(), keep.connections(), keep.lease()));
            case Waiting waiting -> leases.nameWaiting(waiting.databaseId(), waiting.client());
            case Demand demand -> onDemand(demand);
            case EndDemand end ->
                Optional.ofNullable(routers.remove(end.router())).ifPresent(context::stop);
            case Emptied emptied -> onEmptied(emptied);
            case Leave _ -> {
                return leave();
            }
            case Stop _ -> {
                return Behaviors.stopped();
            }
        }
        return Behaviors.same();
    }

    private void onCheckout(Checkout checkout) {
        child(checkout.databaseId())
                .tell(new GatewayDatabase.Checkout(
                        checkout.holder(), checkout.connections(), checkout.onlyIfAwake(), checkout.since()));
    }

    private void onDemand(Demand demand) {
        ActorRef<ReplicaRoutes> replyTo = routers.computeIfAbsent(demand.router(), this::spawnReceiver);
        ReplicaDemand wanted = new ReplicaDemand(
                settings.gateway(), demand.connections(), demand.active(), demand.waiting(), demand.busy(), replyTo);
        leases.demand(demand.databaseId(), wanted);
    }

    private ActorRef<ReplicaRoutes> spawnReceiver(Consumer<ReplicaRoutes> router) {
        Behavior<ReplicaRoutes> receiver = Behaviors.receiveMessage(routes -> {
            router.accept(routes.withLocations(leases::seen));
            return Behaviors.same();
        });
        // Nobody replaces it, and the answer to the next demand makes up for lost routes.
        return context.spawnAnonymous(Behaviors.supervise(receiver).onFailure(SupervisorStrategy.resume()));
    }

    /** Returns the database's actor for a new lease holder. */
    private ActorRef<GatewayDatabase.Command> child(String databaseId) {
        Entry entry = databases.computeIfAbsent(databaseId, this::spawn);
        entry.checkouts++;
        return entry.actor;
    }

    /**
     * The children are told first, because a child that its parent stops tells its holders that their writer is lost.
     */
    private Behavior<Command> leave() {
        if (databases.isEmpty()) {
            return Behaviors.stopped();
        }
        databases.values().forEach(entry -> entry.actor.tell(GatewayDatabase.Leave.INSTANCE));
        return Behaviors.receive(Command.class)
                .onAnyMessage(late -> Behaviors.same())
                .onSignal(Terminated.class, terminated -> {
                    onTerminated(terminated);
                    return databases.isEmpty() ? Behaviors.stopped() : Behaviors.same();
                })
                .onSignal(PostStop.class, _ -> onPostStop())
                .build();
    }

    private Behavior<Command> onPostStop() {
        ended.run();
        return Behaviors.same();
    }

    private void onConnectFailed(ConnectFailed failed) {
        route(
                failed.databaseId(),
                new GatewayDatabase.ConnectFailed(failed.holder(), failed.generation(), failed.onlyIfAwake()));
    }

    private void route(String databaseId, GatewayDatabase.Command command) {
        Entry entry = databases.get(databaseId);
        if (entry != null) {
            entry.actor.tell(command);
        }
    }

    /** Stops a child that has handled every checkout that it was sent, and has no holder left. */
    private void onEmptied(Emptied emptied) {
        Entry entry = databases.get(emptied.databaseId());
        if (entry != null && entry.checkouts == emptied.checkouts()) {
            databases.remove(emptied.databaseId());
            entry.actor.tell(GatewayDatabase.Stop.INSTANCE);
        }
    }

    private Entry spawn(String databaseId) {
        ActorRef<GatewayDatabase.Command> actor = context.spawnAnonymous(GatewayDatabase.create(
                databaseId,
                settings,
                leases,
                metrics,
                checkouts -> context.getSelf().tell(new Emptied(databaseId, checkouts))));
        context.watch(actor);
        return new Entry(actor);
    }

    private Behavior<Command> onTerminated(Terminated terminated) {
        if (terminated instanceof ChildFailed failed) {
            LOG.error("the Gateway's actor of a database failed: closing its sessions", failed.getCause());
        }
        databases
                .values()
                .removeIf(entry -> entry.actor.path().equals(terminated.getRef().path()));
        return Behaviors.same();
    }
}
