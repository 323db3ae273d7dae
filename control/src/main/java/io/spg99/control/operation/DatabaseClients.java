package io.spg99.control.operation;

import io.spg99.control.rule.Refused;
import io.spg99.gateway.client.ConnectedClient;
import io.spg99.lifecycle.model.DatabaseSpec;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** Port: the clients that a database has at all Gateways. Both methods fail if a Gateway does not answer. */
public interface DatabaseClients {

    CompletionStage<List<ConnectedClient>> of(DatabaseSpec database);

    /** It is no failure if the client has left. */
    CompletionStage<Void> end(ConnectedClient client);

    static Refused unanswered() {
        return Refused.of(
                Refused.Kind.UNAVAILABLE, "a Gateway has not answered a question about its clients: try again");
    }
}
