package io.spg99.lifecycle.database;

import io.spg99.lifecycle.database.event.StopCause;
import java.util.Optional;

/** All that is forgotten when a Database actor stops. Begins anew with each recovery. */
final class Life {

    /** What was left from the life before is cleaned up; until then everything else is stashed. */
    boolean settled;
    /** Sharding wants this actor gone. */
    boolean leaving;

    /** A stop that waits for the end of a handoff, or for the Safekeepers of a writer that clients are using already. */
    Optional<StopCause> stopLater = Optional.empty();

    /** Writers in a row that were lost soon after ready. */
    int shortLives;
}
