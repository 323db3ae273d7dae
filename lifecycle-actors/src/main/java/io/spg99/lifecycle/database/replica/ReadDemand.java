package io.spg99.lifecycle.database.replica;

import io.spg99.base.time.ClusterClock;
import io.spg99.gateway.lease.ReplicaDemand;
import io.spg99.gateway.lease.ReplicaRoutes;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

/** Keeps the Gateways' reports of their read sessions, and derives from them how many replicas should run. */
final class ReadDemand {

    /** Gateways report every second, so a shorter idle timeout would pass between two reports. */
    private static final Duration SHORTEST_IDLE = Duration.ofSeconds(2);

    private record Report(ReplicaDemand demand, Instant at) {}

    private final Map<String, Report> reports = new HashMap<>();

    /** When each number of replicas was last needed. */
    private final NavigableMap<Integer, Instant> neededAt = new TreeMap<>();

    /**
     * Each session that works at the same time as others gets a replica. So does one whose replicas all lag.
     *
     * @param lagging the number of replicas beyond the lag limit
     */
    void add(ReplicaDemand demand, int lagging, int most, Instant now) {
        reports.put(demand.gateway(), new Report(demand, now));
        if (demand.active() > 0 || demand.waiting() > 0) {
            int concurrent = sum(each -> Math.min(each.active(), each.connections()));
            neededAt.put(Math.min(most, Math.max(concurrent, lagging + 1)), now);
        }
    }

    /** @param idleTimeout zero for never */
    void expire(Duration idleTimeout, Instant now) {
        reports.values()
                .removeIf(report -> report.at().plus(ReplicaRoutes.VALIDITY).isBefore(now)
                        || ClusterClock.isAhead(report.at(), now));
        if (!idleTimeout.isZero()) {
            neededAt.values()
                    .removeIf(at -> at.plus(idleTimeout).isBefore(now)
                            && at.plus(SHORTEST_IDLE).isBefore(now));
        }
    }

    /** Gives up the replicas that no session needs now, without waiting for the idle timeout. */
    void expireEarly(Instant now) {
        expire(SHORTEST_IDLE, now);
    }

    Optional<Instant> lastNeeded() {
        return neededAt.values().stream().max(Comparator.naturalOrder());
    }

    int replicas() {
        return neededAt.isEmpty() ? 0 : neededAt.lastKey();
    }

    int connections() {
        return sum(ReplicaDemand::connections);
    }

    /** Returns how many Gateways share the server connections; at least one. */
    int gateways() {
        return Math.max(1, reports.size());
    }

    /** Returns true if every Gateway has said after {@code since} that it has no transaction on the replica. */
    boolean isUnused(String replica, Instant since) {
        return reports.values().stream()
                .allMatch(report ->
                        report.at().isAfter(since) && !report.demand().busy().contains(replica));
    }

    void tellAll(ReplicaRoutes routes) {
        demands().forEach(demand -> demand.replyTo().tell(routes));
    }

    private int sum(ToIntFunction<ReplicaDemand> figure) {
        return demands().mapToInt(figure).sum();
    }

    private Stream<ReplicaDemand> demands() {
        return reports.values().stream().map(Report::demand);
    }
}
