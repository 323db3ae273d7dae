package io.spg99.server.health;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.spg99.base.actor.OnFailure;
import io.spg99.base.time.Deadline;
import io.spg99.base.time.SteadyClock;
import io.spg99.catalog.database.DatabaseRows;
import io.spg99.catalog.database.OperationRows;
import io.spg99.catalog.sql.CatalogPing;
import io.spg99.control.cluster.ClusterFigures;
import io.spg99.control.cluster.ClusterNodes;
import io.spg99.control.cluster.Health;
import io.spg99.control.cluster.Health.Problem;
import io.spg99.control.cluster.KeyRotation.Status;
import io.spg99.control.group.GroupWatch;
import io.spg99.control.integrity.Scrubber;
import io.spg99.lifecycle.sharding.ShardedDatabases;
import io.spg99.operations.health.StallWatch;
import io.spg99.server.compute.Drain;
import io.spg99.server.resource.NodeContext;
import io.spg99.server.resource.RepeatedCheck;
import io.spg99.server.settings.NodeRole;
import io.spg99.server.storage.SafekeeperRole;
import io.spg99.server.storage.StorageDiscovery;
import io.spg99.storage.safekeeper.SafekeeperId;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;

/** Answers the health and readiness checks of a node, role by role. No check waits for another process. */
public final class NodeHealth implements Health {

    private static final Duration CATALOG_PING_INTERVAL = Duration.ofSeconds(5);

    /** The query reads the rows of all databases. */
    private static final Duration BUILDS_INTERVAL = Duration.ofSeconds(20);

    /**
     * All control nodes lose the catalog together while the system database moves. If they reported not ready at once,
     * a load balancer would refuse connections instead of passing on their 503.
     */
    private static final Duration CATALOG_GRACE = Duration.ofMinutes(5);

    /** Only this many operations are watched, because a stalled operation soon is among the oldest. */
    private static final int WATCHED_OPERATIONS = 20;

    private final NodeContext node;
    private final StorageDiscovery discovery;
    private final SafekeeperRole ownSafekeepers;
    private final Drain drain;
    private final HealthChecks checks;

    /** The result of the latest ping; false until the first one succeeds. */
    private volatile boolean catalogAnswers;

    /** Until when the latest successful ping keeps this node ready. */
    private volatile Deadline catalogTrusted = Deadline.in(Duration.ZERO);

    private volatile boolean started;

    public NodeHealth(NodeContext node, StorageDiscovery discovery, SafekeeperRole ownSafekeepers, Drain drain) {
        this.node = node;
        this.discovery = discovery;
        this.ownSafekeepers = ownSafekeepers;
        this.drain = drain;
        this.checks = new HealthChecks(node, discovery, ownSafekeepers, drain);
    }

    /** Starts the periodic checks. They need neither the catalog nor object storage. */
    public void start(ClusterNodes nodes) throws IOException {
        MeterRegistry meters = node.resources().meters();
        Gauge.builder("spg99.node.ready", () -> Status.of(readiness(), List.of()) == Status.READY ? 1 : 0)
                .description("1 while all roles of this node are ready, otherwise 0")
                .register(meters);
        Gauge.builder(
                        "spg99.safekeepers.reachable",
                        () -> discovery.safekeepers().reachable().size())
                .description("The Safekeepers of the first group that this node can reach")
                .register(meters);
        checks.start(nodes);
    }

    /** Pings the catalog, reads which builds are in use, and looks for stalls, until the node stops. */
    public void watch(CatalogPing catalog, OperationRows operations, DatabaseRows rows, ShardedDatabases databases) {
        RepeatedCheck ping = new RepeatedCheck(catalog::run, this::onPinged);
        ping.run();
        StallWatch.Ports ports = new StallWatch.Ports(
                () -> catalogAnswers,
                databases::coordinatorAnswers,
                databases::unanswered,
                databases::describe,
                () -> operations.runningWithoutReports(WATCHED_OPERATIONS),
                checks::onStalls,
                SteadyClock.CLOCK);
        node.spawn(
                StallWatch.create(ports, node.config().getDuration("spg99.health.operation-stall")),
                "stall-watch",
                OnFailure.RESTART);
        ActorSystem<?> system = node.system();
        system.scheduler()
                .scheduleWithFixedDelay(CATALOG_PING_INTERVAL, CATALOG_PING_INTERVAL, ping, system.executionContext());
        system.scheduler()
                .scheduleWithFixedDelay(
                        Duration.ZERO,
                        BUILDS_INTERVAL,
                        new RepeatedCheck(() -> rows.builds().thenAccept(checks::onUsedBuilds), passed -> {}),
                        system.executionContext());
    }

    public void onStorageOpen() {
        checks.onStorageOpen();
    }

    /** All roles of the node are running. */
    public void onStarted() {
        started = true;
        checks.onStarted();
    }

    public boolean isReady() {
        return started && Status.of(readiness(), List.of()) == Status.READY;
    }

    public Set<String> laggingSafekeepers() {
        return checks.laggingSafekeepers();
    }

    public void onScrubbed(Scrubber.Status status) {
        checks.onScrubbed(status);
    }

    public void onStalledImports(List<String> databaseIds) {
        checks.onStalledImports(databaseIds);
    }

    public void onWideGrants(List<String> names) {
        checks.onWideGrants(names);
    }

    private void onPinged(boolean answered) {
        boolean works = answered && !checks.systemCommitsWait();
        if (works) {
            catalogTrusted = Deadline.in(CATALOG_GRACE);
        }
        catalogAnswers = works;
        checks.onCatalogPinged(works);
    }

    @Override
    public List<Problem> problems() {
        return checks.problems();
    }

    @Override
    public ClusterFigures figures() {
        return checks.figures();
    }

    @Override
    public GroupWatch groups() {
        return checks.groups();
    }

    @Override
    public SortedMap<String, RoleHealth> roles() {
        return roles(catalogAnswers);
    }

    private SortedMap<String, RoleHealth> roles(boolean controlIsReady) {
        boolean up = Cluster.get(node.system()).selfMember().status().equals(MemberStatus.up());
        String membership = up ? "member of the cluster" : "not a member of the cluster yet";
        SortedMap<String, RoleHealth> roles = new TreeMap<>();
        for (NodeRole role : NodeRole.values()) {
            // Every node depends on the first group of Safekeepers, so every node reports on them, wherever they run.
            if (!node.settings().has(role) && role != NodeRole.SAFEKEEPER) {
                continue;
            }
            roles.put(
                    role.word(),
                    switch (role) {
                        case CONTROL -> catalogHealth(controlIsReady);
                        case COMPUTE, GATEWAY, PAGESERVER, GENERATION -> new RoleHealth(true, up, membership);
                        case SAFEKEEPER -> safekeeperHealth();
                    });
        }
        if (drain.reasons().contains(Drain.Reason.STOPPING)) {
            roles.replaceAll((role, health) -> notReady(health, "the node is stopping"));
        }
        return roles;
    }

    private RoleHealth catalogHealth(boolean ready) {
        return new RoleHealth(
                true, ready, catalogAnswers ? "the catalog answers" : "the catalog does not answer or cannot commit");
    }

    private RoleHealth safekeeperHealth() {
        int reachable = discovery.safekeepers().reachable().size();
        String count = reachable + " of " + SafekeeperId.ALL.size() + " Safekeepers reachable";
        String detail = Stream.concat(Stream.of(count), discovery.safekeeperNotices().stream())
                .collect(Collectors.joining("; "));
        return new RoleHealth(true, reachable >= SafekeeperId.QUORUM, detail);
    }

    /**
     * Like {@link #roles}, but not ready while one of this node's Safekeepers is catching up or cannot write, or while
     * the node cannot run databases or examine itself. None of these keeps its API from working. It stays ready for a
     * while without the catalog.
     */
    public SortedMap<String, RoleHealth> readiness() {
        SortedMap<String, RoleHealth> roles = roles(catalogTrusted.left().isPositive());
        for (SafekeeperId id : ownSafekeepers.catchingUp()) {
            roles.computeIfPresent(
                    NodeRole.SAFEKEEPER.word(),
                    (role, all) -> notReady(all, id + " has not caught up with all writers yet"));
        }
        checks.unfit()
                .ifPresent(why -> roles.computeIfPresent(
                        NodeRole.COMPUTE.word(),
                        (role, compute) -> notReady(compute, "gets no databases, because " + why)));
        if (!checks.canWriteWal()) {
            roles.computeIfPresent(
                    NodeRole.SAFEKEEPER.word(),
                    (role, all) -> notReady(all, "the disk of this node's Safekeeper cannot be written"));
        }
        if (checks.hangs()) {
            roles.replaceAll((role, health) -> notReady(health, "the node's health check hangs"));
        }
        return roles;
    }

    private static RoleHealth notReady(RoleHealth health, String why) {
        return new RoleHealth(health.live(), false, health.detail() + "; " + why);
    }
}
