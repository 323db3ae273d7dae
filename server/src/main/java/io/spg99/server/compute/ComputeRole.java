package io.spg99.server.compute;

import com.typesafe.config.Config;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.spg99.base.actor.OnFailure;
import io.spg99.base.time.ClusterClock;
import io.spg99.base.time.DeletionTime;
import io.spg99.catalog.Catalog;
import io.spg99.compute.replica.ReplicaHost;
import io.spg99.compute.replica.ReplicaPlacement;
import io.spg99.compute.role.SharedRoles;
import io.spg99.compute.server.ComputeNode;
import io.spg99.compute.server.EndedLogins;
import io.spg99.control.role.CatalogRoles;
import io.spg99.control.role.RoleListener;
import io.spg99.control.sibling.SiblingClient;
import io.spg99.gateway.client.ListenerService;
import io.spg99.gateway.pool.ConnectionPools;
import io.spg99.gateway.pool.PoolsSettings;
import io.spg99.lifecycle.actor.DatabaseWarmUp;
import io.spg99.lifecycle.autoscale.AutoscalerSettings;
import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.DatabaseCatalog;
import io.spg99.lifecycle.database.DatabaseLoads;
import io.spg99.lifecycle.database.DatabaseServices;
import io.spg99.lifecycle.database.DatabaseTimings;
import io.spg99.lifecycle.database.DeletionPolicy;
import io.spg99.lifecycle.database.HandoffTimings;
import io.spg99.lifecycle.database.HistoryServices;
import io.spg99.lifecycle.database.ReplicaServices;
import io.spg99.lifecycle.database.SchedulerServices;
import io.spg99.lifecycle.database.StorageLags;
import io.spg99.lifecycle.metrics.ColdStarts;
import io.spg99.lifecycle.metrics.HandoffMetrics;
import io.spg99.lifecycle.metrics.Meter;
import io.spg99.lifecycle.metrics.MeterBook;
import io.spg99.lifecycle.metrics.ReplicaMetrics;
import io.spg99.lifecycle.metrics.RoutineCommits;
import io.spg99.lifecycle.model.Base;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.sharding.ShardedDatabases;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.server.resource.GapWatch;
import io.spg99.server.resource.NodeContext;
import io.spg99.server.resource.NodeResources;
import io.spg99.server.settings.NodeRole;
import io.spg99.server.settings.Zones;
import io.spg99.server.storage.StorageDiscovery;
import io.spg99.server.system.SystemDatabase;
import io.spg99.server.system.SystemTimeline;
import io.spg99.server.system.TimelineDeletion;
import io.spg99.snapshot.retention.HistoryCollector;
import io.spg99.storage.history.HistoryClient;
import io.spg99.storage.pageserver.PageserverCommand;
import io.spg99.storage.pageserver.PageserverReply;
import io.spg99.storage.quorum.WalQuorum;
import io.spg99.storage.quorum.WalQuorumSettings;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.cluster.typed.Cluster;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs Database actors and their PostgreSQL servers on this node. */
public final class ComputeRole {

    /** How long the jobs and subscriptions of a new writer wait for listeners. */
    private static final Duration LISTENERS_LIMIT = Duration.ofSeconds(5);

    private static final Logger LOG = LoggerFactory.getLogger(ComputeRole.class);

    private static final Duration SWEEP_INTERVAL = Duration.ofMinutes(5);

    private static final Duration LEASE_TTL = Duration.ofSeconds(15);

    /** How many Gateways one database keeps track of; a cluster has only a few. */
    private static final int MAX_GATEWAYS = 1000;

    /** How long a Pageserver may take to stop a redo worker that is working on a deleted timeline. */
    private static final Duration FORGET_LIMIT = Duration.ofSeconds(10);

    /** The system database's archive waits this long for the catalog, which may be waiting for that database. */
    private static final Duration ROUTINE_LIMIT = Duration.ofSeconds(1);

    private final NodeContext node;
    private final StorageDiscovery discovery;
    private final NodeResources.Storage storage;
    private final GapWatch gaps;
    private final HistoryClient histories;
    private final SystemTimeline systemTimeline;
    private final StorageLags lags;
    private final DatabaseMoves moves;
    private final CompletableFuture<Void> open = new CompletableFuture<>();

    /** These services have no catalog and no metering, because the system database starts before either exists. */
    private final DatabaseServices services;

    /** Until the catalog is open, no commit counts as routine. */
    private volatile RoutineCommits routine =
            mark -> CompletableFuture.completedStage(new RoutineCommits.Answer(false, mark));

    private ComputeRole(NodeContext node, StorageDiscovery discovery, GapWatch gaps) {
        this.node = node;
        this.discovery = discovery;
        this.storage = node.resources().storage();
        this.gaps = gaps;
        this.histories =
                new HistoryClient(discovery.pageservers(), node.system().scheduler());
        node.spawn(histories.follow(), "history-directory", OnFailure.RESTART);
        this.systemTimeline = node.systemTimeline();
        this.lags = new StorageLags(
                ClusterClock.CLOCK,
                node.config().getBytes("spg99.pageserver.wal-for-snapshot"),
                node.resources().databaseProblems());
        lags.bindTo(node.resources().meters());
        node.system()
                .scheduler()
                .scheduleWithFixedDelay(
                        DatabaseLoads.RANK_INTERVAL,
                        DatabaseLoads.RANK_INTERVAL,
                        lags.loads()::rank,
                        node.system().executionContext());
        double recoveryBound =
                node.config().getDuration("spg99.compute.recovery-bound").toMillis() / 1000.0;
        Gauge.builder("spg99.recovery.bound.seconds", () -> recoveryBound)
                .description("estimated time of a recovery beyond which writers are slowed")
                .register(node.resources().meters());
        this.moves = new DatabaseMoves(node, storage.compute().orElseThrow());
        SourcePolicies.of(node.system()).forEach(storage.compute().orElseThrow()::allowSources);
        storage.compute().orElseThrow().reachSiblingsThrough(new SiblingClient(node.system()));
        this.services = startServices();
    }

    /** Waits until the node's storage is open, and then starts the actors that run generations on this node. */
    public static ComputeRole start(NodeContext node, StorageDiscovery discovery, GapWatch gaps) {
        return new ComputeRole(node, discovery, gaps);
    }

    /** Offers this node as a host of the system database, which is a cluster singleton. */
    public ActorRef<Database.Command> startSystemDatabase() {
        return SystemDatabase.start(
                node.system(),
                services.with(services.historyServices()
                        .withRoutine(mark -> routine.since(mark)
                                .toCompletableFuture()
                                .copy()
                                .orTimeout(ROUTINE_LIMIT.toMillis(), TimeUnit.MILLISECONDS))),
                new SystemDatabase.Surroundings(
                        systemTimeline,
                        timeline -> new Base(
                                storage.images().ensure(), storage.images().newBase(timeline)),
                        discovery.safekeepers(),
                        discovery.quorum(),
                        node.resources().blocking()));
    }

    /** Offers this node as a host of the tenants' Database actors, which must know whether a recovery has happened. */
    public void hostDatabases(ShardedDatabases databases, Catalog catalog, MeterBook usage, Drain drain) {
        routine = catalog.metrics()::onlyBatchesSince;
        SharedRoles roles = storage.compute().orElseThrow().roles();
        roles.use(new CatalogRoles(catalog.roles(), RoleListener.all(node.system())));
        node.spawn(RoleListener.create(roles), "role-listener", OnFailure.RESTART);
        node.repeat(
                EndedLogins.INTERVAL,
                storage.compute().orElseThrow().endedLogins(catalog.directory()::validLogins)::check);
        databases.host(
                services.with(
                                catalog.forDatabases(),
                                new ColdStarts(node.resources().meters()),
                                usage)
                        .with(history(systemTimeline.recovery())
                                .with(new DeletionPolicy(DeletionPolicy.configuredPeriod(node.config())))
                                .withDeletionTime(gaps::at))
                        .with(startReplicaServices())
                        .with(SchedulerServices.from(
                                        node.config(),
                                        storage.compute().orElseThrow()::hasWaitingStarts,
                                        node.resources().meters())
                                .withListeners(
                                        id -> ListenerService.awaitListeners(node.system(), id, LISTENERS_LIMIT))),
                moves.states());
        moves.start(node, databases);
        // The node takes databases only after its warm-up. A node without seeds skips that, because it is alone and no
        // database moves to it.
        CompletionStage<?> warm = node.settings().member().seeds().isEmpty()
                ? CompletableFuture.completedStage(true)
                : DatabaseWarmUp.run(node.system(), services, node.resources().blocking());
        warm.thenRun(() -> {
            drain.control(moves, catalog.databases()::builds);
            open.complete(null);
        });
    }

    /** Completes when databases can move to this node, unless it is drained. */
    public CompletableFuture<Void> open() {
        return open;
    }

    private ReplicaServices startReplicaServices() {
        ReplicaPlacement placement = new ReplicaPlacement(
                node.system().address(),
                moves.states(),
                writer -> moves.placement().addressOf(writer.databaseId(), writer.generation()),
                address -> Zones.ofMember(Cluster.get(node.system()), address));
        node.spawn(ReplicaHost.create(storage.compute().orElseThrow()), "replica-host", OnFailure.END_NODE);
        node.spawn(placement.follow(), "replica-placement", OnFailure.RESTART);
        return ReplicaServices.from(
                node.config(), placement, new ReplicaMetrics(node.resources().meters()));
    }

    private HistoryServices history(int recovery) {
        return new HistoryServices(
                histories,
                recovery,
                lags,
                group -> discovery.reportingGroups().contains(group),
                DeletionPolicy.FINAL,
                Optional.empty(),
                DeletionTime::of);
    }

    /** A Pageserver on a node without the catalog knows no gaps, so it cannot tell when a recovery's first day ends. */
    private static void sweep(TimelineDeletion deletion) {
        try {
            deletion.sweepDeferred();
        } catch (IOException e) {
            LOG.debug("cannot carry out the deferred deletions, will retry: reason={}", e.getMessage());
        }
    }

    private DatabaseServices startServices() {
        Config config = node.config();
        Map<Profile, io.spg99.compute.spec.ServerProfile> profiles = Arrays.stream(Profile.values())
                .collect(Collectors.toMap(
                        Function.identity(),
                        profile -> io.spg99.compute.spec.ServerProfile.named(profile.name(), config)));
        ComputeNode compute = storage.compute().orElseThrow();
        TimelineDeletion deletion = new TimelineDeletion(
                systemTimeline,
                new HistoryCollector(
                        storage.objects(),
                        config.getDuration("spg99.pageserver.retention"),
                        ClusterClock.CLOCK,
                        () -> true),
                () -> gaps.at(ClusterClock.now()));
        node.repeat(SWEEP_INTERVAL, () -> sweep(deletion));
        return new DatabaseServices(
                base -> WalQuorum.create(
                        base,
                        discovery.safekeepers(base.timeline().group()),
                        WalQuorumSettings.DEFAULT,
                        lags.quorumReporter(base.timeline().group())),
                moves.placement(),
                owner -> ConnectionPools.create(
                        owner, new PoolsSettings(LEASE_TTL, Duration.ZERO, MAX_GATEWAYS, 1), ClusterClock.CLOCK),
                new ImageTimelines(
                        storage.images(),
                        storage.builds(),
                        moves.states(),
                        storage.objects(),
                        deletion,
                        this::forgetTimeline,
                        node.resources().blocking(NodeRole.COMPUTE)),
                discovery.pageservers(),
                DatabaseCatalog.NONE,
                new ColdStarts(new SimpleMeterRegistry()),
                new HandoffMetrics(node.resources().meters()),
                Meter.NONE,
                profile -> Objects.requireNonNull(profiles.get(profile)),
                compute.enforcesLimits(),
                node.settings().name(),
                DatabaseTimings.from(config),
                HandoffTimings.from(config),
                AutoscalerSettings.from(config),
                ClusterClock.CLOCK,
                // The system database gets the timeline of the last recovery from its singleton.
                history(0),
                moves.placement(),
                Optional.empty(),
                SchedulerServices.unmeasured());
    }

    /**
     * Asks every Pageserver, because one that owned the timeline earlier may still have work planned for it. This is
     * best effort: a timeline's objects are deleted even if a Pageserver does not answer.
     */
    private CompletionStage<?> forgetTimeline(TimelineId timeline) {
        return CompletableFuture.allOf(discovery.pageservers().all().stream()
                .map(pageserver -> forget(pageserver, timeline).toCompletableFuture())
                .toArray(CompletableFuture<?>[]::new));
    }

    private CompletionStage<PageserverReply> forget(ActorRef<PageserverCommand> pageserver, TimelineId timeline) {
        return AskPattern.<PageserverCommand, PageserverReply>ask(
                        pageserver,
                        replyTo -> new PageserverCommand.Forget(timeline, replyTo),
                        FORGET_LIMIT,
                        node.system().scheduler())
                .exceptionally(failure -> {
                    LOG.warn("timeline={} a Pageserver does not answer: {}", timeline, failure.toString());
                    return new PageserverReply.Forgotten(timeline);
                });
    }
}
