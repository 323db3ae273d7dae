package io.spg99.cluster.node;

import io.spg99.storage.pageserver.ReceptionistPageservers;
import io.spg99.storage.safekeeper.ReceptionistSafekeepers;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.StoreReport;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.cluster.typed.Cluster;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tracks the cluster's Safekeepers and Pageservers, on whichever nodes they run. */
final class StorageDiscovery {

    private static final Logger LOG = LoggerFactory.getLogger(Node.class);

    private final NodeContext node;
    private final ReceptionistSafekeepers safekeepers = new ReceptionistSafekeepers();
    private final ReceptionistPageservers pageservers;
    private final PageserverGate gate;
    private final StoreReports reports;
    private final CompletableFuture<Void> quorum = new CompletableFuture<>();

    StorageDiscovery(NodeContext node) {
        this.node = node;
        this.pageservers = node.resources().pageservers();
        Cluster cluster = Cluster.get(node.system());
        this.gate = new PageserverGate(
                pageservers,
                pageserver -> PageserverGate.Host.in(cluster, pageserver.path().address()));
        this.reports = new StoreReports(node.resources().meters());
    }

    void start() {
        node.spawn(safekeepers.follow(this::onSafekeepers), "safekeeper-directory");
        node.spawn(reports.follow(), "safekeeper-reports");
        node.spawn(pageservers.follow(), "pageserver-directory");
    }

    private void onSafekeepers(Set<SafekeeperId> reachable) {
        LOG.info("reachable safekeepers: {}", reachable);
        if (reachable.size() >= SafekeeperId.QUORUM) {
            quorum.complete(null);
        }
    }

    ReceptionistSafekeepers safekeepers() {
        return safekeepers;
    }

    PageserverGate pageservers() {
        return gate;
    }

    /** Completes when two Safekeepers are reachable for the first time. */
    CompletableFuture<Void> quorum() {
        return quorum;
    }

    List<StoreReport> storeReports() {
        return reports.fresh();
    }

    /** Says, for operators, which Safekeepers are being refilled or are waiting for something. */
    List<String> safekeeperNotices() {
        return reports.news();
    }
}
