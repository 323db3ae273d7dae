package io.spg99.lifecycle.sharding;

import io.spg99.base.time.ClusterClock;
import io.spg99.gateway.client.ClientOrigin;
import io.spg99.gateway.lease.DatabaseLeases;
import io.spg99.gateway.lease.LeaseCommand;
import io.spg99.gateway.lease.ReplicaDemand;
import io.spg99.gateway.lease.WriterLocation;
import io.spg99.lifecycle.actor.DatabaseActor;
import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.DatabaseServices;
import io.spg99.lifecycle.database.Databases;
import io.spg99.lifecycle.database.Histories;
import io.spg99.lifecycle.database.HistoryReply;
import io.spg99.lifecycle.database.StatementsSeen;
import io.spg99.lifecycle.database.timeline.SealPlans;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.GroupMove;
import io.spg99.lifecycle.model.Moment;
import io.spg99.lifecycle.model.PointRequest;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.MessageTooLargeException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Scheduler;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.sharding.ShardRegion;
import org.apache.pekko.cluster.sharding.typed.ClusterShardingQuery;
import org.apache.pekko.cluster.sharding.typed.ClusterShardingSettings;
import org.apache.pekko.cluster.sharding.typed.GetShardRegionState;
import org.apache.pekko.cluster.sharding.typed.HashCodeMessageExtractor;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.Entity;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityContext;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.japi.function.Function;
import org.apache.pekko.pattern.Patterns;

/** Reaches Database actors through cluster sharding: for the API as {@link Databases}, for Gateways as leases. */
public final class ShardedDatabases implements Databases, Histories, DatabaseLeases, Evacuation.Shards {

    /** Role of the nodes on which Database actors run. */
    public static final String ROLE = "compute";

    private static final Duration LIST_LIMIT = Duration.ofSeconds(5);

    /** A longer list would tell an operator nothing new. */
    private static final int MOST_UNANSWERED = 20;

    private final ActorSystem<?> system;
    private final Cluster cluster;
    private final ClusterSharding sharding;
    private final Scheduler scheduler;
    /** Other nodes reach this one by this host name. */
    private final Optional<String> host;

    private final Duration createTimeout;
    private final Duration askTimeout;
    private final CompletableFuture<DatabaseServices> hosted = new CompletableFuture<>();

    /** Knows no node until this one runs databases. */
    private volatile NodeStates states = new NodeStates(Set::of, Optional.empty(), (node, build) -> false);

    /** The databases whose latest request from this node has timed out. */
    private final Set<String> unanswered = ConcurrentHashMap.newKeySet();

    private ShardedDatabases(ActorSystem<?> system) {
        this.cluster = Cluster.get(system);
        this.system = system;
        this.sharding = ClusterSharding.get(system);
        this.scheduler = system.scheduler();
        this.host = cluster.selfMember().address().getHost();
        this.createTimeout = system.settings().config().getDuration("spg99.lifecycle.create-timeout");
        this.askTimeout = system.settings().config().getDuration("spg99.lifecycle.ask-timeout");
    }

    /**
     * Takes part in sharding before this node can run databases. The coordinator keeps its state on the members with
     * the role {@link #ROLE}, and can stand still while one of them has not called this. A shard comes here before
     * {@link #host(DatabaseServices, NodeStates)} only if no node is open, and its messages then wait.
     */
    public static ShardedDatabases join(ActorSystem<?> system) {
        ShardedDatabases databases = new ShardedDatabases(system);
        // This is the extractor that sharding uses by default.
        HashCodeMessageExtractor<Database.Command> extractor = new HashCodeMessageExtractor<>(
                ClusterShardingSettings.create(system).numberOfShards());
        databases.sharding.init(Entity.of(Database.KEY, databases::actor)
                .withRole(ROLE)
                .withAllocationStrategy(new ShardAllocation(() -> databases.states, extractor::shardId))
                .withStopMessage(Database.Leave.INSTANCE));
        return databases;
    }

    /** Runs Database actors from now on. Must follow {@link #join}. */
    public void host(DatabaseServices services, NodeStates states) {
        this.states = states;
        hosted.complete(services);
    }

    private Behavior<Database.Command> actor(EntityContext<Database.Command> entity) {
        CompletableFuture<Behavior<Database.Command>> actor =
                hosted.thenApply(services -> DatabaseActor.create(entity.getEntityId(), entity.getShard(), services));
        return actor.isDone() ? actor.resultNow() : EarlyDatabase.until(actor);
    }

    @Override
    public CompletionStage<Evacuation.Listing> local() {
        return AskPattern.<ClusterShardingQuery, ShardRegion.CurrentShardRegionState>ask(
                        sharding.shardState(),
                        replyTo -> new GetShardRegionState(Database.KEY, replyTo),
                        LIST_LIMIT,
                        scheduler)
                .thenApply(region -> new Evacuation.Listing(
                        region.getShards().stream()
                                .collect(Collectors.toMap(
                                        ShardRegion.ShardState::shardId, ShardRegion.ShardState::getEntityIds)),
                        region.getFailed()));
    }

    @Override
    public void tell(String databaseId, Database.Move move) {
        sharding.entityRefFor(Database.KEY, databaseId).tell(move);
    }

    /** Reaches the Database actors from a node that runs none. */
    public static ShardedDatabases proxy(ActorSystem<?> system) {
        ShardedDatabases databases = new ShardedDatabases(system);
        databases.sharding.init(Entity.of(Database.KEY, entity -> Behaviors.<Database.Command>stopped())
                .withRole(ROLE)
                .withStopMessage(Database.Leave.INSTANCE));
        return databases;
    }

    @Override
    public void tell(String databaseId, LeaseCommand command) {
        sharding.entityRefFor(Database.KEY, databaseId).tell(new Database.FromGateway(command));
    }

    @Override
    public void nameWaiting(String databaseId, ClientOrigin client) {
        sharding.entityRefFor(Database.KEY, databaseId).tell(new Database.ClientWaits(client));
    }

    @Override
    public void demand(String databaseId, ReplicaDemand demand) {
        sharding.entityRefFor(Database.KEY, databaseId).tell(new Database.FromReaders(demand));
    }

    @Override
    public WriterLocation seen(WriterLocation writer) {
        return host.filter(writer.host()::equals).isPresent() ? writer : writer.fromAfar();
    }

    @Override
    public CompletionStage<DatabaseReply> create(DatabaseSpec spec) {
        return askRepeatable(spec.databaseId(), replyTo -> new Database.Create(spec, replyTo), createTimeout);
    }

    @Override
    public CompletionStage<DatabaseReply> describe(String databaseId) {
        return askRepeatable(databaseId, Database.Describe::new, askTimeout);
    }

    @Override
    public CompletionStage<StatementsSeen> look(String databaseId, Optional<String> cancel) {
        return sharding.entityRefFor(Database.KEY, databaseId)
                .ask(replyTo -> new Database.Look(cancel, replyTo), askTimeout);
    }

    @Override
    public CompletionStage<DatabaseReply> start(String databaseId) {
        return askRepeatable(databaseId, replyTo -> new Database.Start(false, replyTo), askTimeout);
    }

    @Override
    public CompletionStage<DatabaseReply> startSubscriber(String databaseId) {
        return askRepeatable(databaseId, replyTo -> new Database.Start(true, replyTo), askTimeout);
    }

    @Override
    public CompletionStage<DatabaseReply> runJobs(String databaseId, Instant dueSince) {
        return askRepeatable(databaseId, replyTo -> new Database.JobsDue(dueSince, replyTo), askTimeout);
    }

    @Override
    public CompletionStage<DatabaseReply> disconnect(String databaseId) {
        return askRepeatable(databaseId, Database.Disconnect::new, askTimeout);
    }

    @Override
    public CompletionStage<DatabaseReply> stop(String databaseId) {
        return askRepeatable(databaseId, Database.Stop::new, askTimeout);
    }

    @Override
    public CompletionStage<DatabaseReply> restart(String databaseId, int generation) {
        return askRepeatable(databaseId, replyTo -> new Database.Restart(generation, replyTo), createTimeout);
    }

    @Override
    public CompletionStage<DatabaseReply> sleepIfUnused(String databaseId) {
        return askRepeatable(databaseId, Database.SleepIfUnused::new, askTimeout);
    }

    @Override
    public CompletionStage<DatabaseReply> change(
            String databaseId, Tunables tunables, Optional<Profile> size, Optional<Tunables> seen) {
        return askRepeatable(databaseId, replyTo -> new Database.Change(tunables, size, seen, replyTo), askTimeout);
    }

    @Override
    public CompletionStage<DatabaseReply> rename(String databaseId, String from, String to) {
        return askRepeatable(databaseId, replyTo -> new Database.Rename(from, to, replyTo), askTimeout);
    }

    @Override
    public CompletionStage<DatabaseReply> scale(String databaseId, Profile profile) {
        return askRepeatable(databaseId, replyTo -> new Database.Scale(profile, replyTo), askTimeout);
    }

    @Override
    public CompletionStage<DatabaseReply> delete(String databaseId, boolean force) {
        return delete(databaseId, force, false, false);
    }

    @Override
    public CompletionStage<DatabaseReply> drop(String databaseId, boolean force) {
        return delete(databaseId, force, false, true);
    }

    @Override
    public CompletionStage<DatabaseReply> purge(String databaseId, boolean force) {
        return delete(databaseId, force, true, false);
    }

    private CompletionStage<DatabaseReply> delete(String databaseId, boolean force, boolean purge, boolean dropped) {
        Optional<Instant> sentAt = Optional.of(ClusterClock.CLOCK.instant());
        AtomicBoolean sent = new AtomicBoolean();
        // The first attempt has no time, so that a difference between two clocks cannot refuse it.
        return askRepeatable(
                databaseId,
                replyTo -> new Database.Delete(
                        force, purge, dropped, sent.getAndSet(true) ? sentAt : Optional.empty(), replyTo),
                askTimeout);
    }

    @Override
    public CompletionStage<DatabaseReply> undelete(DatabaseSpec spec, Instant deletedAt) {
        return askRepeatable(
                spec.databaseId(),
                replyTo -> new Database.Undelete(spec.name(), spec.tenant(), deletedAt, replyTo),
                askTimeout);
    }

    @Override
    public CompletionStage<HistoryReply> locate(String databaseId, Moment moment) {
        return askHistory(databaseId, replyTo -> new Database.Locate(moment, replyTo), askTimeout);
    }

    @Override
    public CompletionStage<HistoryReply> show(String databaseId, Optional<Lsn> before, int limit) {
        return askHistory(databaseId, replyTo -> new Database.ShowHistory(before, limit, replyTo), createTimeout);
    }

    @Override
    public CompletionStage<HistoryReply> points(String databaseId, PointRequest request) {
        return switch (request) {
            case PointRequest.Create create -> changePoint(databaseId, create, Optional.of(newId()));
            case PointRequest.Delete delete -> deletePoint(databaseId, delete);
            case PointRequest.Show show -> askPoints(databaseId, show);
            case PointRequest.NotKeptBy other -> askPoints(databaseId, other);
            case PointRequest.SetExpiry set -> askPoints(databaseId, set);
        };
    }

    private CompletionStage<HistoryReply> askPoints(String databaseId, PointRequest request) {
        return askHistory(
                databaseId, replyTo -> new Database.Points(request, Optional.empty(), replyTo), createTimeout);
    }

    /** Looks the point up first, so that a repetition neither reports it as missing nor deletes a later one of its name. */
    private CompletionStage<HistoryReply> deletePoint(String databaseId, PointRequest.Delete delete) {
        return askPoints(databaseId, new PointRequest.Show(Optional.of(delete.name())))
                .thenCompose(shown -> {
                    if (!(shown instanceof HistoryReply.Points found)) {
                        return CompletableFuture.completedStage(shown);
                    }
                    Optional<TimelineId> id =
                            found.points().getFirst().operationId().map(TimelineId::new);
                    return changePoint(databaseId, delete, id)
                            .thenApply(reply -> reply instanceof HistoryReply.NoSuchPoint ? found : reply);
                });
    }

    private CompletionStage<HistoryReply> changePoint(
            String databaseId, PointRequest request, Optional<TimelineId> id) {
        return askHistory(databaseId, replyTo -> new Database.Points(request, id, replyTo), createTimeout);
    }

    private static TimelineId newId() {
        return SealPlans.id(UUID.randomUUID());
    }

    @Override
    public CompletionStage<DatabaseReply> restore(String databaseId, Copy from, List<String> extensions) {
        TimelineId timeline = newId();
        return askRepeatable(
                databaseId, replyTo -> new Database.Restore(from, extensions, timeline, replyTo), createTimeout);
    }

    @Override
    public CompletionStage<DatabaseReply> move(String databaseId, GroupMove move) {
        TimelineId timeline = newId();
        return askRepeatable(databaseId, replyTo -> new Database.ChangeGroup(move, timeline, replyTo), createTimeout);
    }

    @Override
    public CompletionStage<HistoryReply> trial(String databaseId, String trialId, Optional<String> build) {
        return askHistory(databaseId, replyTo -> new Database.Try(trialId, build, replyTo), askTimeout);
    }

    @Override
    public CompletionStage<DatabaseReply> cancel(String databaseId, String operationId) {
        return askRepeatable(databaseId, replyTo -> new Database.Cancel(operationId, replyTo), askTimeout);
    }

    /** Sends a request that has the same effect if the database gets it twice. */
    private CompletionStage<DatabaseReply> askRepeatable(
            String databaseId, Function<ActorRef<DatabaseReply>, Database.Command> command, Duration timeout) {
        return InterruptedRequest.repeat(
                left -> ask(databaseId, command, left),
                reply -> reply instanceof DatabaseReply.Unavailable later && later.interrupted(),
                hostLoss(),
                timeout);
    }

    /** Sends a request about the history that has the same effect if the database gets it twice. */
    private CompletionStage<HistoryReply> askHistory(
            String databaseId, Function<ActorRef<HistoryReply>, Database.Command> command, Duration timeout) {
        return InterruptedRequest.repeat(
                left -> sharding.entityRefFor(Database.KEY, databaseId).ask(command, left),
                reply -> reply instanceof HistoryReply.Unavailable later && later.interrupted(),
                hostLoss(),
                timeout);
    }

    /** Tells whether the cluster has removed a node with Database actors since this call. */
    private BooleanSupplier hostLoss() {
        ClusterEvent.CurrentClusterState before = cluster.state();
        return () -> before.members().exists(member -> member.hasRole(ROLE) && !isMember(member));
    }

    private boolean isMember(Member member) {
        return cluster.state().members().exists(member::equals);
    }

    private CompletionStage<DatabaseReply> ask(
            String databaseId, Function<ActorRef<DatabaseReply>, Database.Command> command, Duration timeout) {
        return sharding.entityRefFor(Database.KEY, databaseId)
                .ask(command, timeout)
                .whenComplete((reply, failure) -> {
                    if (failure == null || MessageTooLargeException.in(failure).isPresent()) {
                        unanswered.remove(databaseId);
                    } else if (unanswered.size() < MOST_UNANSWERED) {
                        unanswered.add(databaseId);
                    }
                });
    }

    /** Returns the IDs of some databases whose actors have not answered this node's latest request. */
    public Set<String> unanswered() {
        return Set.copyOf(unanswered);
    }

    /** Completes with whether the shard coordinator answers. It does not while it waits to store its state. */
    public CompletionStage<Boolean> coordinatorAnswers() {
        org.apache.pekko.actor.ActorRef region = org.apache.pekko.cluster.sharding.ClusterSharding.get(
                        system.classicSystem())
                .shardRegion(Database.KEY.name());
        // A region that knows no coordinator answers itself, with an empty list.
        return Patterns.ask(region, ShardRegion.getCurrentRegionsInstance(), askTimeout)
                .handle((reply, failure) -> reply instanceof ShardRegion.CurrentRegions known
                        && !known.getRegions().isEmpty());
    }
}
