package io.spg99.server.machine;

import io.spg99.base.thread.Delay;
import io.spg99.server.settings.NodeRole;
import java.time.Duration;
import java.util.Set;

/**
 * Computes how long a node that the cluster has removed waits before it joins again. A node that reaches only some
 * members is admitted by those and removed because of the others, and each time the cluster moves databases. So the
 * delay doubles after each short membership, and a long membership resets it. A Gateway node has no databases and its
 * clients wait with it, so its first delay is shorter.
 */
final class RejoinBackoff {

    /** This is longer than the cluster takes to detect that a member does not reach all the others. */
    private static final Duration SHORT_MEMBERSHIP = Duration.ofMinutes(1);

    private static final Duration FIRST = Duration.ofSeconds(5);

    private static final Duration FIRST_OF_GATEWAY = Duration.ofSeconds(1);

    private static final Duration LONGEST = Duration.ofMinutes(1);

    private final Duration first;
    private int shortInARow;

    RejoinBackoff(Set<NodeRole> roles) {
        first = roles.equals(Set.of(NodeRole.GATEWAY)) ? FIRST_OF_GATEWAY : FIRST;
    }

    /** @param membership how long the node was a member */
    Duration after(Duration membership) {
        shortInARow = membership.compareTo(SHORT_MEMBERSHIP) < 0 ? shortInARow + 1 : 0;
        return shortInARow == 0 ? Duration.ZERO : Delay.doubled(first, LONGEST, shortInARow);
    }
}
