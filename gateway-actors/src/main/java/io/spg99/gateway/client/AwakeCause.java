package io.spg99.gateway.client;

import java.time.Instant;
import java.util.Optional;

/**
 * One way in which a client keeps its database awake.
 *
 * @param reason one of the constants here, or the label of a pin; it is text because a later release may add some
 * @param clientId empty for {@link #RECENT_STATEMENT}, which counts all clients of one origin, also those that have left
 * @param intervalSeconds the time between recent statements, once they have repeated
 */
public record AwakeCause(
        String reason,
        ClientOrigin origin,
        Optional<String> clientId,
        Instant lastRequestAt,
        Optional<Long> intervalSeconds) {

    public static final String REPLICATION = "replication";
    public static final String SESSION_MODE = "session_mode";
    public static final String TRANSACTION = "transaction";
    public static final String RUNNING_STATEMENT = "running_statement";
    public static final String RECENT_STATEMENT = "recent_statement";
}
