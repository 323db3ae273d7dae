package io.spg99.base.time;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The time by which a node dates and expires things. It is the machine's time, unless that differs from the median of
 * the cluster's clocks. Then it is the median, so that one wrong machine changes nothing. Thread-safe.
 *
 * <p>The other nodes' times advance with a steady clock, so a jump of this machine's clock has no effect even before
 * the next comparison.
 */
public final class ClusterClock implements InstantSource {
    /** Two times that differ by no more than this come from clocks that agree. */
    public static final Duration TOLERANCE = Duration.ofSeconds(10);

    /** There is one for each process, because it stands in for the system's clock. */
    public static final ClusterClock OF_PROCESS = new ClusterClock(InstantSource.system(), SteadyClock.CLOCK);

    public static final Clock CLOCK = OF_PROCESS.withZone(ZoneOffset.UTC);

    /**
     * Each clock is given as its lead over the steady one.
     *
     * @param agreed the last result that two clocks have shown; it breaks a tie, as while one of three nodes restarts
     */
    private record Votes(List<Duration> others, Optional<Duration> agreed) {
        /** Returns the median. Of two middle values it takes the earlier one, so that nothing expires early. */
        Duration median(Duration own) {
            List<Duration> all = new ArrayList<>(others);
            all.add(own);
            if (all.size() % 2 == 0) {
                agreed.ifPresent(all::add);
            }
            Collections.sort(all);
            return all.get((all.size() - 1) / 2);
        }
    }

    private final InstantSource machine;
    private final InstantSource steady;
    private volatile Votes votes = new Votes(List.of(), Optional.empty());

    /** The lead of the machine's clock at the last comparison. */
    private Duration comparedLead = Duration.ZERO;

    public ClusterClock(InstantSource machine, InstantSource steady) {
        this.machine = machine;
        this.steady = steady;
    }

    public static Instant now() {
        return OF_PROCESS.instant();
    }

    /** Returns whether the time of a past event is so far after {@code now} that one of them is from a wrong clock. */
    public static boolean isAhead(Instant stamp, Instant now) {
        return stamp.isAfter(now.plus(TOLERANCE));
    }

    @Override
    public Instant instant() {
        Instant own = machine.instant();
        return own.minus(error(own));
    }

    /** Returns by how much the machine's clock is ahead. It is negative if that is behind, and zero if it agrees. */
    public Duration error() {
        return error(machine.instant());
    }

    /**
     * Like {@link #error()}, but zero from a jump until the next comparison. The steady clock stands still while the
     * machine is suspended, so a right clock seems to jump when it resumes.
     */
    public synchronized Duration confirmedError() {
        Instant time = machine.instant();
        Duration error = error(time);
        return agree(comparedLead, leadOf(time)) ? error : Duration.ZERO;
    }

    private Duration error(Instant time) {
        Votes known = votes;
        if (known.others().isEmpty()) {
            return Duration.ZERO;
        }
        Duration own = leadOf(time);
        Duration median = known.median(own);
        return agree(own, median) ? Duration.ZERO : own.minus(median).truncatedTo(ChronoUnit.MILLIS);
    }

    /** Returns what this node tells the others. A corrected time would count another node's clock twice. */
    public Instant machineTime() {
        return machine.instant();
    }

    /** Converts the time that a clock shows now into a value for {@link #compareWith}, which does not age. */
    public Duration leadOf(Instant time) {
        return Duration.between(steady.instant(), time);
    }

    /** Returns whether this time of the machine continues the last one that two clocks have shown. */
    public boolean isAgreed(Instant machineTime) {
        return votes.agreed().filter(lead -> agree(lead, leadOf(machineTime))).isPresent();
    }

    /** Takes the agreed time of another node, unless this one has its own. A node that has just started has none. */
    public synchronized void learnAgreed(Duration lead) {
        votes = new Votes(votes.others(), votes.agreed().or(() -> Optional.of(lead)));
    }

    /** Returns how many clocks of other nodes the last comparison had. */
    public int otherClocks() {
        return votes.others().size();
    }

    /** Replaces the clocks of the other nodes. */
    public synchronized void compareWith(Collection<Duration> leads) {
        Votes next = new Votes(List.copyOf(leads), votes.agreed());
        Duration own = leadOf(machine.instant());
        comparedLead = own;
        Duration median = next.median(own);
        long agreeing = Stream.concat(leads.stream(), Stream.of(own))
                .filter(lead -> agree(lead, median))
                .count();
        votes = agreeing > 1 ? new Votes(next.others(), Optional.of(median)) : next;
    }

    static boolean agree(Duration lead, Duration other) {
        return lead.minus(other).abs().compareTo(TOLERANCE) <= 0;
    }
}
