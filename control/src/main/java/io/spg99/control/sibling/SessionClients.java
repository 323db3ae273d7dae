package io.spg99.control.sibling;

import io.spg99.compute.sibling.SiblingAnswer;
import io.spg99.gateway.client.ConnectedClient;
import io.spg99.lifecycle.model.ApiJson;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;

/** The value of {@code spg99.clients}. It has only what {@code pg_stat_activity} shows to every role. */
final class SessionClients {

    /** @param process that of its server connection, if the client has one to itself */
    record Client(String role, String application, Optional<Integer> process) {}

    private SessionClients() {}

    /** Equal clients share an entry. A list is never cut, because a cutover relies on what it lacks. */
    static SiblingAnswer answer(List<ConnectedClient> clients) {
        String json = ApiJson.write(clients.stream()
                .map(client -> new Client(
                        client.origin().role(),
                        client.origin().applicationName(),
                        client.process().filter(_ -> client.poolMode().equals("session"))))
                .distinct()
                .toList());
        return json.getBytes(StandardCharsets.UTF_8).length <= RoleRequests.MOST_BYTES
                ? SiblingAnswer.ofRoles(json, Optional.empty())
                : SiblingAnswer.error(
                        StatementRefusal.WRONG_STATE,
                        "the database has too many clients to list them",
                        "'spg99 clients' shows them.");
    }
}
