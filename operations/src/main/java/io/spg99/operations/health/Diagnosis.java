package io.spg99.operations.health;

import io.spg99.control.cluster.ClusterFigures;
import io.spg99.control.cluster.ClusterFigures.DiskFigures;
import io.spg99.control.cluster.ClusterFigures.NodeFigures;
import io.spg99.control.cluster.ClusterFigures.SafekeeperFigures;
import io.spg99.control.cluster.ClusterNodes.ClusterNode;
import io.spg99.control.cluster.ClusterRoom;
import io.spg99.control.cluster.Health.Kind;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.StoreReport;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Derives the cluster's faults and figures from what a control node knows at one moment. It has no side effects. A
 * member without a report is no fault, because it may just have joined.
 */
final class Diagnosis {

    /** A report and the time of its arrival, by the clock of this node. */
    record Received(NodeReport report, Instant at) {}

    /** If a node has sent reports and then none for this long, its checks hang. */
    static final Duration SILENCE = SelfCheck.INTERVAL.multipliedBy(5);

    private static final Set<String> ABSENT = Set.of("unreachable", "down", "stopped");

    private static final String START_IT = "start the node again, and check its log and its network";

    private final ClusterView view;
    private final List<Received> reports;
    private final Map<String, String> homes;
    private final long lagLimit;
    private final Instant now;

    /**
     * @param reports      the latest of each current member
     * @param earlierHomes the {@link #homes} of the previous diagnosis
     */
    Diagnosis(ClusterView view, List<Received> reports, Map<String, String> earlierHomes, long lagLimit, Instant now) {
        this.view = view;
        this.reports = reports;
        this.homes = findHomes(view, earlierHomes);
        this.lagLimit = lagLimit;
        this.now = now;
    }

    /** The name of the node on which each Safekeeper runs or last ran, as far as that is known. */
    Map<String, String> homes() {
        return homes;
    }

    private static Map<String, String> findHomes(ClusterView view, Map<String, String> earlier) {
        List<String> candidates =
                withRole(view, "safekeeper").map(ClusterNode::name).toList();
        Map<String, String> homes = new HashMap<>(earlier);
        homes.values().retainAll(candidates);
        view.safekeepers()
                .forEach((id, address) -> view.nodes().stream()
                        .filter(node -> node.address().equals(address) && !isAbsent(node))
                        .findFirst()
                        .ifPresent(node -> homes.put(id, node.name())));
        // This node may have started after a Safekeeper was lost. One missing ID then belongs to the one spare node.
        List<String> ids = view.groups().stream()
                .flatMap(group -> ClusterView.membersOf(group).stream())
                .filter(id -> !homes.containsKey(id))
                .toList();
        List<String> spare =
                candidates.stream().filter(name -> !homes.containsValue(name)).toList();
        if (ids.size() == 1 && spare.size() == 1) {
            homes.put(ids.getFirst(), spare.getFirst());
        }
        return Map.copyOf(homes);
    }

    List<Fault> faults() {
        List<Fault> faults = new ArrayList<>();
        view.nodes().forEach(node -> memberFault(node).ifPresent(faults::add));
        view.nodes().forEach(node -> drainFault(node).ifPresent(faults::add));
        reports.forEach(received -> silence(received).ifPresent(faults::add));
        reports.forEach(received -> faults.addAll(received.report().allFaults()));
        view.stores().forEach(store -> storeFault(store).ifPresent(faults::add));
        for (SafekeeperGroup group : view.groups()) {
            ClusterView.membersOf(group)
                    .forEach(id -> safekeeperFault(group, id).ifPresent(faults::add));
        }
        faults.addAll(pageserverFaults());
        return faults;
    }

    /** A drained node is meant to be stopped. A node that only runs PostgreSQL servers for others may come and go. */
    static boolean isNeeded(ClusterNode node) {
        return !node.drained() && !node.roles().equals(List.of("generation"));
    }

    private static Optional<Fault> memberFault(ClusterNode node) {
        if (!isAbsent(node) || !isNeeded(node)) {
            return Optional.empty();
        }
        return Optional.of(new Fault(
                Kind.MEMBER,
                node.name(),
                "",
                "node %s is %s".formatted(node.name(), node.state()),
                "%s; if it is gone for good, run 'spg99 nodes remove %s'".formatted(START_IT, node.name())));
    }

    private static Optional<Fault> drainFault(ClusterNode node) {
        return Optional.ofNullable(node.drainObstacle())
                .map(obstacle -> new Fault(
                        Kind.DRAIN,
                        node.name(),
                        "",
                        "the drain of %s cannot finish, because %s".formatted(node.name(), obstacle),
                        "remove that cause, or run 'spg99 nodes undrain %s'".formatted(node.name())));
    }

    /**
     * Returns a fault for each of these builds on each node that lacks it. A drained node needs builds only for its
     * Pageserver.
     */
    List<Fault> missingBuilds(Set<String> used) {
        Set<String> drained = view.nodes().stream()
                .filter(node -> node.drained() && !node.roles().contains("pageserver"))
                .map(ClusterNode::name)
                .collect(Collectors.toSet());
        return fresh().filter(report -> !report.builds().isEmpty() && !drained.contains(report.name()))
                .flatMap(report -> used.stream()
                        .filter(build -> !report.builds().contains(build))
                        .map(build -> NodeFaults.missingBuild(report.name(), build)))
                .toList();
    }

    private Optional<Fault> silence(Received received) {
        return isFresh(received)
                ? Optional.empty()
                : Optional.of(silent(received.report().name()));
    }

    static Fault silent(String name) {
        return new Fault(
                Kind.MEMBER,
                name,
                "",
                "node %s has stopped reporting its health".formatted(name),
                "check whether one of its disks hangs, and read its log");
    }

    private Optional<Fault> storeFault(StoreReport store) {
        String id = store.safekeeper();
        boolean waits = !store.waits().isEmpty();
        if (store.news().isEmpty() || (!waits && !isReachable(id))) {
            return Optional.empty();
        }
        // If two Safekeepers have this ID, the waiting one runs on another node than the one that holds the ID.
        String node = waits
                ? fresh().filter(report -> report.safekeepers().contains(id))
                        .map(NodeReport::name)
                        .filter(name -> !name.equals(homes.get(id)))
                        .findFirst()
                        .orElse(homes.get(id))
                : homes.get(id);
        return Optional.of(new Fault(
                Kind.SAFEKEEPER,
                node,
                id,
                "Safekeeper " + id + on(node) + store.news().substring(id.length()),
                storeFix(store, node)));
    }

    /** Returns whether the node's Safekeeper shares its disk with a database that the disk's own fault names. */
    private boolean namesDatabaseOnDisk(@Nullable String node) {
        return fresh().filter(report -> report.name().equals(node))
                .flatMap(report ->
                        report.faults().stream().filter(fault -> fault.subject().equals(report.safekeeperDisk())))
                .anyMatch(fault -> fault.kind() == Kind.DISK && fault.message().contains(NodeFaults.TAKES_MOST));
    }

    private String storeFix(StoreReport store, @Nullable String node) {
        if (!store.waits().isEmpty()) {
            return "see \"Safekeeper messages\" in docs/operations/troubleshooting.md";
        }
        if (store.hasFullDisk() && namesDatabaseOnDisk(node)) {
            return "see the problem of that node's disk, which names the database that takes most; delete no WAL by hand";
        }
        return store.hasFullDisk()
                ? "check that snapshots are made, or enlarge the disk, but delete no WAL by hand; it continues by itself"
                : "wait until it has finished, and stop no other Safekeeper meanwhile";
    }

    private Optional<Fault> safekeeperFault(SafekeeperGroup group, String id) {
        String node = homes.get(id);
        if (!isReachable(id)) {
            boolean hasQuorum = ClusterView.membersOf(group).stream()
                            .filter(this::isReachable)
                            .count()
                    >= SafekeeperId.QUORUM;
            String where = view.groups().size() == 1 ? "" : " in group " + group;
            String effect =
                    hasQuorum ? "the loss of another one would stop all commits" + where : "commits" + where + " wait";
            String ifLost = hasQuorum || group.isFirst()
                    ? "if its disk is lost, replace the Safekeeper"
                    : "if the disks of the group are lost, run 'spg99 groups recover " + group + "'";
            return Optional.of(new Fault(
                    Kind.SAFEKEEPER,
                    node,
                    id,
                    "Safekeeper %s%s is unreachable, so %s".formatted(id, on(node), effect),
                    "start its node again; " + ifLost));
        }
        long lag = lag(id);
        return lag <= lagLimit
                ? Optional.empty()
                : Optional.of(new Fault(
                        Kind.SAFEKEEPER,
                        node,
                        id,
                        "Safekeeper %s%s is %s of WAL behind".formatted(id, on(node), Disks.size(lag)),
                        "check its disk, and that it can reach the ports of the compute nodes"));
    }

    private List<Fault> pageserverFaults() {
        boolean none = view.outdated().containsAll(view.pageservers());
        String effect = none ? "no snapshots are made and no WAL is archived" : "the other Pageservers do its work";
        Stream<Fault> outdated = withRole(view, "pageserver")
                .filter(node -> !isAbsent(node) && view.outdated().contains(node.address()))
                .map(node -> new Fault(
                        Kind.PAGESERVER,
                        node.name(),
                        "",
                        "the Pageserver on %s has an older version that would delete shared data, so %s"
                                .formatted(node.name(), effect),
                        "upgrade the node; it gets no work until then"));
        Stream<Fault> unreachable = withRole(view, "pageserver")
                .filter(node -> isAbsent(node) || !view.pageservers().contains(node.address()))
                .filter(node -> none || !node.drained())
                .map(node -> new Fault(
                        Kind.PAGESERVER,
                        node.name(),
                        "",
                        "the Pageserver on %s is unreachable, so %s".formatted(node.name(), effect),
                        START_IT));
        List<Fault> faults = Stream.concat(unreachable, outdated).toList();
        return none && faults.isEmpty()
                ? List.of(new Fault(
                        Kind.PAGESERVER,
                        null,
                        "",
                        "the cluster has no Pageserver, so " + effect,
                        "start a node with the role pageserver"))
                : faults;
    }

    /** Whether object storage works for any node, according to a recent report. */
    boolean objectStorageWorksSomewhere() {
        return fresh().anyMatch(report -> report.objectStorage() == NodeReport.Storage.OK);
    }

    Optional<BackupCopyAge.Copy> backupCopy() {
        return BackupCopyAge.newest(reports.stream().map(Received::report));
    }

    ClusterFigures figures() {
        return new ClusterFigures(
                reports.stream()
                        .filter(received -> received.report().hasFigures())
                        .map(Diagnosis::figures)
                        .sorted(Comparator.comparing(NodeFigures::name))
                        .toList(),
                view.groups().stream()
                        .flatMap(group -> ClusterView.membersOf(group).stream()
                                .map(id -> new SafekeeperFigures(
                                        id,
                                        homes.get(id),
                                        isReachable(id),
                                        isReachable(id) ? lag(id) : null,
                                        group.number())))
                        .toList(),
                fresh().mapToLong(report -> report.lag().snapshotBytes()).max().orElse(0),
                fresh().mapToDouble(report -> report.lag().archiveSeconds())
                        .max()
                        .orElse(0),
                backupCopy().flatMap(copy -> copy.ageSeconds(now)).orElse(null),
                BackupCopyAge.longestKeepDeletedSeconds(reports.stream().map(Received::report))
                        .orElse(null),
                ClusterRoom.of(view.nodes()).orElse(null),
                BucketKeyFaults.isEncrypted(
                                reports.stream().map(Received::report).toList())
                        .orElse(null));
    }

    private static NodeFigures figures(Received received) {
        NodeReport report = received.report();
        return new NodeFigures(
                report.name(),
                received.at(),
                report.load().cpus(),
                report.load().cpu(),
                report.load().memoryBytes(),
                report.load().memoryUsedBytes(),
                report.databases(),
                switch (report.objectStorage()) {
                    case UNKNOWN -> null;
                    case OK -> "ok";
                    case UNWRITABLE, UNREADABLE -> "failing";
                },
                report.disks().stream()
                        // A failed disk has no size to show, and is reported as a fault instead.
                        .filter(disk -> disk.totalBytes() > 0)
                        .map(disk -> new DiskFigures(disk.name(), disk.totalBytes(), disk.freeBytes()))
                        .toList(),
                report.certificates(),
                report.landlockAbi());
    }

    private long lag(String id) {
        return fresh().mapToLong(report -> report.lag().safekeeperBytes().getOrDefault(id, 0L))
                .max()
                .orElse(0);
    }

    private boolean isReachable(String id) {
        return view.safekeepers().containsKey(id);
    }

    private Stream<NodeReport> fresh() {
        return reports.stream().filter(this::isFresh).map(Received::report);
    }

    private boolean isFresh(Received received) {
        return now.isBefore(received.at().plus(SILENCE));
    }

    private static Stream<ClusterNode> withRole(ClusterView view, String role) {
        return view.nodes().stream().filter(node -> node.roles().contains(role));
    }

    private static boolean isAbsent(ClusterNode node) {
        return ABSENT.contains(node.state());
    }

    private static String on(@Nullable String node) {
        return node == null ? "" : " on " + node;
    }
}
