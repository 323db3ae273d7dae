package io.spg99.cluster.node;

import io.spg99.lifecycle.catalog.Catalog;
import io.spg99.lifecycle.http.Health;
import io.spg99.storage.safekeeper.SafekeeperId;
import java.time.Duration;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;

/** Answers the health and readiness checks of a node, role by role. No check waits for another process. */
final class NodeHealth {

    private static final Duration CATALOG_PING_INTERVAL = Duration.ofSeconds(5);

    private final NodeContext node;
    private final StorageDiscovery discovery;
    private final SafekeeperRole ownSafekeepers;

    /** The result of the latest ping; false until the first one succeeds. */
    private volatile boolean catalogAnswers;

    NodeHealth(NodeContext node, StorageDiscovery discovery, SafekeeperRole ownSafekeepers) {
        this.node = node;
        this.discovery = discovery;
        this.ownSafekeepers = ownSafekeepers;
    }

    /** Pings the catalog now, and then periodically until the node stops. */
    void watch(Catalog catalog) {
        ping(catalog);
        ActorSystem<?> system = node.system();
        system.scheduler()
                .scheduleWithFixedDelay(
                        CATALOG_PING_INTERVAL, CATALOG_PING_INTERVAL, () -> ping(catalog), system.executionContext());
    }

    private void ping(Catalog catalog) {
        catalog.ping().whenComplete((done, failure) -> catalogAnswers = failure == null);
    }

    SortedMap<String, Health.RoleHealth> health() {
        boolean up = Cluster.get(node.system()).selfMember().status().equals(MemberStatus.up());
        String membership = up ? "member of the cluster" : "not a member of the cluster yet";
        SortedMap<String, Health.RoleHealth> roles = new TreeMap<>();
        for (Role role : Role.values()) {
            // Every node depends on the Safekeepers, so every node reports on them, wherever they run.
            if (!node.settings().has(role) && role != Role.SAFEKEEPER) {
                continue;
            }
            roles.put(
                    role.word(),
                    switch (role) {
                        case CONTROL -> catalogHealth();
                        case COMPUTE, GATEWAY, PAGESERVER, GENERATION -> new Health.RoleHealth(true, up, membership);
                        case SAFEKEEPER -> safekeeperHealth();
                    });
        }
        return roles;
    }

    private Health.RoleHealth catalogHealth() {
        return new Health.RoleHealth(
                true, catalogAnswers, catalogAnswers ? "the catalog answers" : "the catalog does not answer");
    }

    private Health.RoleHealth safekeeperHealth() {
        int reachable = discovery.safekeepers().reachable().size();
        String count = reachable + " of " + SafekeeperId.ALL.size() + " Safekeepers reachable";
        String detail = Stream.concat(Stream.of(count), discovery.safekeeperNotices().stream())
                .collect(Collectors.joining("; "));
        return new Health.RoleHealth(true, reachable >= SafekeeperId.QUORUM, detail);
    }

    /** Like {@link #health}, but not ready while one of this node's Safekeepers is catching up. */
    SortedMap<String, Health.RoleHealth> readiness() {
        SortedMap<String, Health.RoleHealth> roles = health();
        for (SafekeeperId id : ownSafekeepers.catchingUp()) {
            roles.computeIfPresent(
                    Role.SAFEKEEPER.word(),
                    (role, all) -> new Health.RoleHealth(
                            all.live(), false, all.detail() + "; " + id + " has not caught up with all writers yet"));
        }
        return roles;
    }
}
