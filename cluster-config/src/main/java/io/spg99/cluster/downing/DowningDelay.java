package io.spg99.cluster.downing;

import java.time.Duration;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.apache.pekko.cluster.UniqueAddress;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Delays the split brain resolver's decision until the members have reported what they cannot reach. Each member
 * detects each failure at a different moment, and a decision on partial reports can differ from the one on all of them.
 *
 * <pre>
 * the decision waits while                  because otherwise
 * a control node that seems reachable has   a member that is cut off counts the members whose loss it detects last
 *   not seen the latest reports             as part of its own side
 * only one member reports others as         those others are downed because that member was too busy to receive
 *   unreachable                             their heartbeats
 * broken links between live members are     a control node that is cut off from two others costs one of those two
 *   still being detected                    for the first link, and itself for the second
 * a member that has reported a broken link  a live member is downed for the report of one that is lost, but whose
 *   has not seen the latest reports         loss is not detected yet
 * </pre>
 *
 * <p>A lost machine reports nothing, so its clients do not wait for the last two conditions. These waits only
 * save members. That at most one side survives does not depend on them.
 */
final class DowningDelay {

    /** The longest delay beyond the detection time: flapping links must not postpone the decision for ever. */
    private static final Duration LIMIT = Duration.ofSeconds(10);

    /** The limit for the last condition. A node that was frozen grants a silent member two allowances. */
    private static final Duration LOSS_LIMIT = LIMIT.plus(PatientDetector.ALLOWANCE.multipliedBy(2));

    private record Observation(UniqueAddress observer, UniqueAddress subject) {}

    private final FewestDowned view;
    private final Duration detectionTime;
    private final LongSupplier nanoTime;

    private Set<Observation> unreachable = Set.of();

    /** When {@link #unreachable} last changed. */
    private long changedAt;

    /**
     * @param detectionTime how long a member takes to detect a failure; links that broke together are detected no
     *     further apart than this
     */
    DowningDelay(FewestDowned view, Duration detectionTime, LongSupplier nanoTime) {
        this.view = view;
        this.detectionTime = detectionTime;
        this.nanoTime = nanoTime;
        this.changedAt = nanoTime.getAsLong();
    }

    /** Must be called after the view has received new reachability data. */
    void onReachabilityChanged() {
        Set<Observation> now = CollectionConverters.asJava(view.reachability().records()).stream()
                .map(cut -> new Observation(cut.observer(), cut.subject()))
                .collect(Collectors.toUnmodifiableSet());
        if (!now.equals(unreachable)) {
            unreachable = now;
            changedAt = nanoTime.getAsLong();
        }
    }

    /** @param due how long ago Pekko would have made the decision */
    boolean isOver(Duration due) {
        if (view.hasIndirectlyConnected() && view.mayReporterBeLost()) {
            return due.compareTo(detectionTime.plus(LOSS_LIMIT)) > 0;
        }
        return isOverdue(due) || (view.haveVotersHeard() && !view.isOneAloneInDoubt() && !mayFindMoreCuts());
    }

    /** True if every member that runs and is connected has had the time to see the latest reports. */
    boolean isOverdue(Duration due) {
        return due.compareTo(detectionTime.plus(LIMIT)) > 0;
    }

    private boolean mayFindMoreCuts() {
        return view.hasIndirectlyConnected() && nanoTime.getAsLong() - changedAt < detectionTime.toNanos();
    }
}
