package io.spg99.operations.health;

import io.spg99.base.time.ClusterClock;
import io.spg99.control.cluster.Health.Kind;
import io.spg99.control.cluster.Health.Problem;
import io.spg99.lifecycle.database.DatabaseProblems.Cause;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Remembers since when each current fault has lasted. It is immutable. */
public final class ProblemHistory {

    public static final ProblemHistory EMPTY = new ProblemHistory(Map.of());

    /** Faults of these kinds appear for a moment whenever a node starts, pauses, creates a database or gets a key. */
    private static final Set<Kind> TRANSIENT =
            Set.of(Kind.MEMBER, Kind.SAFEKEEPER, Kind.PAGESERVER, Kind.DRAIN, Kind.BUCKET_KEY);

    /** How long such a fault must last to be a problem. */
    static final Duration GRACE = Duration.ofSeconds(4);

    private record Key(Kind kind, @Nullable String node, String subject) {}

    private record Entry(Problem problem, boolean isShown) {}

    private final Map<Key, Entry> entries;

    private ProblemHistory(Map<Key, Entry> entries) {
        this.entries = entries;
    }

    /** @param faults all that exist now; of several with the same kind, node and subject, the first counts */
    public ProblemHistory next(List<Fault> faults, Instant now) {
        Map<Key, Entry> next = new LinkedHashMap<>();
        for (Fault fault : faults) {
            Key key = new Key(fault.kind(), fault.node(), fault.subject());
            Entry known = entries.get(key);
            Instant since =
                    known == null || ClusterClock.isAhead(known.problem().since(), now)
                            ? now.truncatedTo(ChronoUnit.MILLIS)
                            : known.problem().since();
            next.putIfAbsent(
                    key,
                    new Entry(
                            new Problem(
                                    fault.kind(),
                                    fault.node(),
                                    fault.message(),
                                    fault.fix(),
                                    since,
                                    DatabaseFaults.causeOf(fault)
                                            .map(Cause::word)
                                            .orElse(null)),
                            !TRANSIENT.contains(fault.kind()) || !now.isBefore(since.plus(GRACE))));
        }
        return new ProblemHistory(next);
    }

    static boolean isTransient(Fault fault) {
        return TRANSIENT.contains(fault.kind());
    }

    /** Sorted by kind and node. */
    public List<Problem> problems() {
        return entries.values().stream()
                .filter(Entry::isShown)
                .map(Entry::problem)
                .sorted(Comparator.comparing(Problem::kind)
                        .thenComparing(problem -> Objects.toString(problem.node(), "")))
                .toList();
    }

    /** Logs each problem that has begun or ended since {@code earlier}. */
    public void logChanges(ProblemHistory earlier, Logger log) {
        shownWithout(earlier)
                .forEach(problem -> log.warn("problem: {}. To fix it: {}", problem.message(), problem.fix()));
        earlier.shownWithout(this).forEach(problem -> log.info("problem has ended: {}", problem.message()));
    }

    private List<Problem> shownWithout(ProblemHistory other) {
        return entries.entrySet().stream()
                .filter(entry -> entry.getValue().isShown() && !other.shows(entry.getKey()))
                .map(entry -> entry.getValue().problem())
                .toList();
    }

    private boolean shows(Key key) {
        Entry entry = entries.get(key);
        return entry != null && entry.isShown();
    }
}
