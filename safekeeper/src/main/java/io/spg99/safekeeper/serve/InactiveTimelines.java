package io.spg99.safekeeper.serve;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.safekeeper.log.TimelineLog;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The inactive timelines of a Safekeeper: those that it has closed, or has not opened since its start. They have
 * no actor and no buffers, because there may be thousands of them. Any thread may use this class.
 */
public final class InactiveTimelines {

    private enum State {
        VOTES,
        /** The timeline was restored after the loss of its disk, and may still lack WAL. */
        DOES_NOT_VOTE,
        /** An actor has opened it. */
        USED
    }

    private final Map<TimelineId, State> states = new ConcurrentHashMap<>();
    /** How many states are not {@code USED}. The Safekeeper reports that every few seconds. */
    private final AtomicInteger asleep = new AtomicInteger();

    private final Function<TimelineId, Optional<TimelineLog.AtRest>> disks;
    /** This does nothing until the Safekeeper has started. */
    private volatile Consumer<TimelineId> opener = timeline -> {};

    /** @param disks reads what is known of a timeline at rest; empty if it has to be opened for that */
    public InactiveTimelines(Function<TimelineId, Optional<TimelineLog.AtRest>> disks) {
        this.disks = disks;
    }

    /**
     * Adds a timeline that has not been used since the start. Blocks.
     *
     * @return false if it has to be opened
     */
    public boolean add(TimelineId timeline) {
        Optional<TimelineLog.AtRest> found = disks.apply(timeline);
        // Somebody may have begun to use it meanwhile.
        found.ifPresent(rest -> states.computeIfAbsent(timeline, absent -> counted(null, stateOf(rest))));
        return found.isPresent();
    }

    /**
     * Takes over an open timeline, which its actor then closes. Blocks.
     *
     * @return false if it must stay open
     */
    public boolean takeOver(TimelineId timeline) {
        Optional<TimelineLog.AtRest> found = disks.apply(timeline);
        found.ifPresent(rest -> set(timeline, stateOf(rest)));
        return found.isPresent();
    }

    private static State stateOf(TimelineLog.AtRest rest) {
        return rest.votes() ? State.VOTES : State.DOES_NOT_VOTE;
    }

    /** Drops a timeline that was deleted. */
    public void forget(TimelineId timeline) {
        set(timeline, null);
    }

    /** @param next opens a timeline, which is {@link #use used} then */
    public void openWith(Consumer<TimelineId> next) {
        opener = next;
    }

    /** Asks the Safekeeper to open an inactive timeline. Returns false if the timeline is not inactive. */
    public boolean open(TimelineId timeline) {
        boolean sleeps = contains(timeline);
        if (sleeps) {
            opener.accept(timeline);
        }
        return sleeps;
    }

    /** Call this after opening the timeline, so that other threads always find it here or among the open ones. */
    public void use(TimelineId timeline) {
        set(timeline, State.USED);
    }

    private void set(TimelineId timeline, @Nullable State next) {
        states.compute(timeline, (same, before) -> counted(before, next));
    }

    private @Nullable State counted(@Nullable State before, @Nullable State next) {
        asleep.addAndGet(weight(next) - weight(before));
        return next;
    }

    private static int weight(@Nullable State state) {
        return state == null || state == State.USED ? 0 : 1;
    }

    private boolean contains(TimelineId timeline) {
        return states.getOrDefault(timeline, State.USED) != State.USED;
    }

    public boolean votes(TimelineId timeline) {
        return states.get(timeline) == State.VOTES;
    }

    public int count() {
        return asleep.get();
    }

    /** Also returns those that were opened, so that a caller misses none that is being opened or closed. */
    public Stream<TimelineId> known() {
        return states.keySet().stream();
    }

    /** Returns empty if the timeline cannot vote or is not inactive. Blocks. */
    public Optional<TimelineLog.AtRest> describe(TimelineId timeline) {
        return votes(timeline) ? disks.apply(timeline) : Optional.empty();
    }
}
