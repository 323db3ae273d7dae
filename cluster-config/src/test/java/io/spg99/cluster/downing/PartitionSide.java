package io.spg99.cluster.downing;

import io.spg99.cluster.downing.Partition.Host;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.pekko.cluster.HeartbeatNodeRing;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.Reachability;
import org.apache.pekko.cluster.UniqueAddress;
import scala.Option;
import scala.jdk.javaapi.CollectionConverters;

/**
 * One side of a {@link Partition}. Its members report those that they watch in Pekko's ring, and the real
 * {@link FewestDowned} decides. Any member may decide at any moment, so no result depends on {@link DowningDelay}.
 */
final class PartitionSide {

    private record Report(UniqueAddress observer, UniqueAddress subject) {}

    private final Partition partition;
    private final boolean left;
    private final Random random;
    private final Map<Host, MemberStatus> statuses = new LinkedHashMap<>();
    private final List<Host> downed = new ArrayList<>();
    private Reachability reports = Reachability.empty();

    PartitionSide(Partition partition, boolean left, Random random) {
        this.partition = partition;
        this.left = left;
        this.random = random;
        partition.knownOn(left).forEach(host -> statuses.put(host, host.statusOn(left)));
    }

    /**
     * Adds reports of the far side that arrived before the last link broke.
     *
     * @param aboutAnyone false if they name only members of this side
     */
    void receiveCrossedReports(boolean aboutAnyone) {
        HeartbeatNodeRing ring = partition.ring(left, reports);
        List<Report> possible = new ArrayList<>();
        for (Host observer : statuses.keySet()) {
            if (observer.left() != left) {
                watchedBy(observer, ring).stream()
                        .filter(subject -> aboutAnyone || subject.left() == left)
                        .forEach(subject -> possible.add(new Report(observer.address(), subject.address())));
            }
        }
        Collections.shuffle(possible, random);
        add(possible.subList(0, Math.min(possible.size(), random.nextInt(random.nextBoolean() ? 4 : 40))));
    }

    /**
     * Detects the far side step by step. After each step, a member decides while gossip has reached only some others.
     *
     * @param overloaded whether that gossip may take longer than the limit of the wait
     */
    void detect(boolean overloaded) {
        for (List<Report> due = dueReports(); !due.isEmpty(); due = dueReports()) {
            int first = random.nextInt(due.size());
            for (List<Report> step : List.of(due.subList(0, first), due.subList(first, due.size()))) {
                add(step);
                double share = random.nextDouble() * 1.5;
                List<Host> heard = gossiping().stream()
                        .filter(host -> random.nextDouble() < share)
                        .toList();
                decide(heard, overloaded && random.nextBoolean());
            }
        }
    }

    /** Adds all reports that will ever come, without a decision. */
    void detectAll() {
        for (List<Report> due = dueReports(); !due.isEmpty(); due = dueReports()) {
            add(due);
        }
    }

    /** Decides with all reports, which all members of this side have seen, until nothing changes. */
    void settle(boolean overdue) {
        do {
            detectAll();
        } while (decide(gossiping(), overdue));
    }

    /** True if no condition of {@link DowningDelay} that waits for a silent member applies. */
    boolean awaitsNobody() {
        FewestDowned view = view(gossiping());
        return view.haveVotersHeard() && !view.mayReporterBeLost();
    }

    boolean survives() {
        return gossiping().stream().anyMatch(host -> is(host, MemberStatus.up()) || is(host, MemberStatus.leaving()));
    }

    /** True if Pekko's leader can go on: it has no member of the far side to wait for, and no report that counts. */
    boolean converges() {
        Set<UniqueAddress> staying = statuses.keySet().stream()
                .filter(this::isStaying)
                .map(Host::address)
                .collect(Collectors.toSet());
        Set<UniqueAddress> down = statuses.keySet().stream()
                .filter(host -> is(host, MemberStatus.down()))
                .map(Host::address)
                .collect(Collectors.toSet());
        return staying.size() == gossiping().size()
                && CollectionConverters.asJava(reports.records()).stream()
                        .noneMatch(report -> staying.contains(report.subject()) && !down.contains(report.observer()));
    }

    boolean hasDownedItsOwn() {
        return downed.stream().anyMatch(host -> host.left() == left);
    }

    private List<Report> dueReports() {
        HeartbeatNodeRing ring = partition.ring(left, reports);
        List<Report> due = new ArrayList<>();
        for (Host observer : statuses.keySet()) {
            if (isRunningHere(observer)) {
                watchedBy(observer, ring).stream()
                        .filter(subject ->
                                !isRunningHere(subject) && reports.isReachable(observer.address(), subject.address()))
                        .forEach(subject -> due.add(new Report(observer.address(), subject.address())));
            }
        }
        Collections.shuffle(due, random);
        return due;
    }

    private List<Host> watchedBy(Host observer, HeartbeatNodeRing ring) {
        scala.collection.Set<UniqueAddress> watched = ring.receivers(observer.address());
        return statuses.keySet().stream()
                .filter(host -> watched.contains(host.address()))
                .toList();
    }

    private void add(List<Report> more) {
        // Reachability.unreachable would index all records again for each new one.
        List<Reachability.Record> all = new ArrayList<>(CollectionConverters.asJava(reports.records()));
        for (Report report : more) {
            all.add(new Reachability.Record(
                    report.observer(), report.subject(), Reachability.Unreachable$.MODULE$, all.size()));
        }
        reports = new Reachability(CollectionConverters.asScala(all).toIndexedSeq(), reports.versions());
    }

    /** The first of those that have seen the latest state decides. Returns true if it has downed a member. */
    private boolean decide(List<Host> heard, boolean overdue) {
        if (heard.isEmpty()) {
            return false;
        }
        FewestDowned view = view(heard);
        view.setOverdue(overdue);
        if (view.unreachable().isEmpty()) {
            return false;
        }
        scala.collection.Set<UniqueAddress> chosen = view.nodesToDown(view.decide());
        List<Host> down = statuses.keySet().stream()
                .filter(host -> chosen.contains(host.address()) && !is(host, MemberStatus.down()))
                .toList();
        down.forEach(host -> statuses.put(host, MemberStatus.down()));
        return downed.addAll(down);
    }

    private FewestDowned view(List<Host> heard) {
        UniqueAddress self = heard.getFirst().address();
        FewestDowned view = new FewestDowned("default", self, Option.apply("control"), partition.watchers());
        statuses.forEach((host, status) -> {
            boolean missed = !reports.isReachable(host.address()) || status.equals(MemberStatus.down());
            if (missed && !host.address().equals(self)) {
                view.addUnreachable(host.as(status));
            } else {
                view.addReachable(host.as(status));
            }
        });
        view.setReachability(reports);
        view.setSeenBy(CollectionConverters.asScala(
                        heard.stream().map(host -> host.address().address()).toList())
                .toSet());
        return view;
    }

    /** An exiting member still watches others, but confirms no state. */
    private List<Host> gossiping() {
        return statuses.keySet().stream()
                .filter(host -> host.left() == left && isStaying(host))
                .toList();
    }

    private boolean isRunningHere(Host host) {
        return host.left() == left && !is(host, MemberStatus.down());
    }

    private boolean isStaying(Host host) {
        return !is(host, MemberStatus.down()) && !is(host, MemberStatus.exiting());
    }

    private boolean is(Host host, MemberStatus status) {
        return status.equals(statuses.get(host));
    }
}
