package io.spg99.gateway.client;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A client that has logged in at a Gateway.
 *
 * @param id unique among all Gateways; the order of IDs is that of the connections' beginnings
 * @param database the name with which the client has connected
 * @param state {@code waiting}, {@code active}, {@code idle_in_transaction} or {@code idle}
 * @param poolMode {@code transaction} or {@code session}
 * @param pinned why it keeps its server connection between transactions
 * @param process the process ID of the server connection that it uses or has reserved
 * @param loginId the ID of its login, if that is a temporary login
 */
public record ConnectedClient(
        String id,
        String databaseId,
        String database,
        ClientOrigin origin,
        int port,
        String state,
        String poolMode,
        List<String> pinned,
        Optional<Integer> process,
        Instant connectedAt,
        Instant lastRequestAt,
        Optional<String> loginId) {

    public ConnectedClient {
        pinned = List.copyOf(pinned);
    }
}
