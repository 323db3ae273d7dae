package io.spg99.cluster.downing;

import java.time.Duration;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.apache.pekko.cluster.UniqueAddress;
import scala.jdk.javaapi.CollectionConverters;

/**
 * How long a decision waits for what members still have to tell. Each of them misses each other at a moment of its own, and a part of the
 * picture has another answer than the whole.
 *
 * <pre>
 * it waits while                                       or else
 * a control node that seems to be there has not heard  who is cut off counts those that it misses last as its own side
 * one member alone misses others                       they go for one that was too busy to hear them
 * links between members that live are still being      a control node that is cut from two others costs one of these for the first link,
 *   found cut                                          and itself for the second
 * </pre>
 *
 * <p>A machine that is lost tells nothing, so its clients do not wait for the last of the three.
 */
final class Hearing {

    /** Beyond the time in which a cut is noticed: links that come and go must not put off the decision for ever. */
    private static final Duration LIMIT = Duration.ofSeconds(10);

    private record Miss(UniqueAddress observer, UniqueAddress subject) {}

    private final FewestDowned view;
    private final Duration noticing;
    private final LongSupplier nanoTime;

    private Set<Miss> missed = Set.of();

    /** When {@link #missed} changed last. */
    private long changed;

    /** @param noticing how long it takes until a member misses another: links that were cut together are found no further apart */
    Hearing(FewestDowned view, Duration noticing, LongSupplier nanoTime) {
        this.view = view;
        this.noticing = noticing;
        this.nanoTime = nanoTime;
        this.changed = nanoTime.getAsLong();
    }

    /** To be called when the view has been told who reaches whom. */
    void listen() {
        Set<Miss> now = CollectionConverters.asJava(view.reachability().records()).stream()
                .map(cut -> new Miss(cut.observer(), cut.subject()))
                .collect(Collectors.toUnmodifiableSet());
        if (!now.equals(missed)) {
            missed = now;
            changed = nanoTime.getAsLong();
        }
    }

    /** @param due for how long Pekko would have had the decision made */
    boolean isOver(Duration due) {
        return due.compareTo(noticing.plus(LIMIT)) > 0
                || (view.haveVotersHeard() && !view.isOneAloneInDoubt() && !mayFindMoreCuts());
    }

    private boolean mayFindMoreCuts() {
        return view.hasIndirectlyConnected() && nanoTime.getAsLong() - changed < noticing.toNanos();
    }
}
