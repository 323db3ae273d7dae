package io.spg99.server.storage;

import io.spg99.base.actor.OnFailure;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.server.resource.NodeContext;
import io.spg99.storage.pageserver.ReceptionistPageservers;
import io.spg99.storage.safekeeper.ReceptionistSafekeepers;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.StoreReport;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.apache.pekko.cluster.typed.Cluster;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tracks the cluster's Safekeepers and Pageservers, on whichever nodes they run. */
public final class StorageDiscovery {

    private static final Logger LOG = LoggerFactory.getLogger(StorageDiscovery.class);

    private final NodeContext node;
    private final ReceptionistSafekeepers safekeepers = new ReceptionistSafekeepers(SafekeeperGroup.FIRST);

    /** The groups beyond the first, from the time at which one of them is first needed or heard of. */
    private final Map<SafekeeperGroup, ReceptionistSafekeepers> otherGroups = new ConcurrentHashMap<>();

    private final ReceptionistPageservers pageservers;
    private final PageserverGate gate;
    private final StoreReports reports;
    private final CompletableFuture<Void> quorum = new CompletableFuture<>();

    public StorageDiscovery(NodeContext node) {
        this.node = node;
        this.pageservers = node.resources().pageservers();
        Cluster cluster = Cluster.get(node.system());
        this.gate = new PageserverGate(
                pageservers,
                pageserver -> PageserverGate.Host.in(cluster, pageserver.path().address()));
        this.reports = new StoreReports(node.resources().meters(), this::safekeepers);
    }

    public void start() {
        node.spawn(safekeepers.follow(this::onSafekeepers), "safekeeper-directory", OnFailure.RESTART);
        node.spawn(reports.follow(), "safekeeper-reports", OnFailure.RESTART);
        node.spawn(pageservers.follow(), "pageserver-directory", OnFailure.RESTART);
    }

    private void onSafekeepers(Set<SafekeeperId> reachable) {
        LOG.info("reachable safekeepers: {}", reachable);
        if (reachable.size() >= SafekeeperId.QUORUM) {
            quorum.complete(null);
        }
    }

    /** Returns the first group, on which the system database depends. */
    public ReceptionistSafekeepers safekeepers() {
        return safekeepers;
    }

    public ReceptionistSafekeepers safekeepers(SafekeeperGroup group) {
        return group.isFirst() ? safekeepers : otherGroups.computeIfAbsent(group, this::follow);
    }

    private ReceptionistSafekeepers follow(SafekeeperGroup group) {
        ReceptionistSafekeepers directory = new ReceptionistSafekeepers(group);
        node.spawn(
                directory.follow(reachable -> LOG.info("reachable safekeepers of group {}: {}", group, reachable)),
                group.qualify("safekeeper-directory"),
                OnFailure.RESTART);
        return directory;
    }

    /** Returns the first group, and those whose Safekeepers have reported lately. */
    public SortedSet<SafekeeperGroup> reportingGroups() {
        SortedSet<SafekeeperGroup> groups = new TreeSet<>(Set.of(SafekeeperGroup.FIRST));
        reports.fresh().forEach(report -> groups.add(report.group()));
        return groups;
    }

    public PageserverGate pageservers() {
        return gate;
    }

    /** Completes when two Safekeepers of the first group are reachable for the first time. */
    public CompletableFuture<Void> quorum() {
        return quorum;
    }

    public List<StoreReport> storeReports() {
        return reports.fresh();
    }

    /** Returns the names of a group's Safekeepers that are unreachable, are being refilled, or have a full disk. */
    public Set<String> unusable(SafekeeperGroup group) {
        Set<SafekeeperId> reachable = safekeepers(group).reachable().keySet();
        Set<String> usable = reports.fresh().stream()
                .filter(report -> report.news().isEmpty())
                .map(StoreReport::safekeeper)
                .collect(Collectors.toSet());
        return SafekeeperId.ALL.stream()
                .filter(id -> !reachable.contains(id) || !usable.contains(group.qualify(id.value())))
                .map(id -> group.qualify(id.value()))
                .collect(Collectors.toSet());
    }

    /** Says, for operators, which Safekeepers are being refilled or are waiting for something. */
    public List<String> safekeeperNotices() {
        return reports.news();
    }
}
