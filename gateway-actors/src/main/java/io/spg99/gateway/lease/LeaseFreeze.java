package io.spg99.gateway.lease;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The freeze of one lease, and what its holders have reported during it. */
final class LeaseFreeze {

    private Optional<LeaseEvent.Frozen> current = Optional.empty();

    /** The number of the last freeze of this lease that has begun or ended. It is zero before the first. */
    private int last;

    private record Report(int running, int pinned, boolean listens) {}

    private final Map<LeaseHolder, Report> reports = new HashMap<>();

    Optional<LeaseEvent.Frozen> current() {
        return current;
    }

    /** @return false for a late or repeated message */
    boolean begin(LeaseEvent.Frozen next) {
        if (next.freeze() <= last) {
            return false;
        }
        last = next.freeze();
        current = Optional.of(next);
        reports.clear();
        return true;
    }

    /** @return whether this has ended the current freeze */
    boolean resume(int number) {
        last = Math.max(last, number);
        boolean ends = current.filter(frozen -> frozen.freeze() <= number).isPresent();
        if (ends) {
            current = Optional.empty();
        }
        return ends;
    }

    /** The numbers of freezes start again with the next lease. */
    void leaseEnded() {
        current = Optional.empty();
        last = 0;
    }

    boolean isCurrent(int number) {
        return current.filter(frozen -> frozen.freeze() == number).isPresent();
    }

    void report(LeaseHolder holder, int running, int pinned, boolean listens) {
        reports.put(holder, new Report(running, pinned, listens));
    }

    /** @return whether the holder had reported */
    boolean forget(LeaseHolder holder) {
        return reports.remove(holder) != null;
    }

    /** Returns the sum of the reports, once all these holders have reported during a freeze. */
    Optional<LeaseCommand.Draining> total(String gateway, Set<LeaseHolder> holders) {
        return current.filter(_ -> reports.keySet().containsAll(holders))
                .map(frozen -> new LeaseCommand.Draining(
                        gateway,
                        frozen.generation(),
                        frozen.freeze(),
                        reports.values().stream().mapToInt(Report::running).sum(),
                        reports.values().stream().mapToInt(Report::pinned).sum(),
                        reports.values().stream().anyMatch(Report::listens)));
    }
}
