package io.spg99.storage.safekeeper;

import java.util.Map;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The port that finds the reachable Safekeepers of one group. Durability does not depend on its result being complete
 * or right.
 */
@FunctionalInterface
public interface SafekeeperDirectory {
    Map<SafekeeperId, ActorRef<SafekeeperCommand>> reachable();
}
