package io.spg99.gateway.backend;

import io.netty.channel.EventLoop;
import io.spg99.gateway.lease.GatewayRegistry;
import io.spg99.gateway.login.LoginRequest;
import io.spg99.gateway.settings.GatewaySettings;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * What all parts of one pool share.
 *
 * @param pools all pools of the Gateway
 * @param loop  the event loop to which the pool, its clients and its backends are confined
 * @param login the startup parameters of the owner's shared server connections
 * @param replica what stands in for the registry if the pool does not use the writer
 */
record PoolContext(
        ServerPools pools,
        EventLoop loop,
        String databaseId,
        Map<String, String> login,
        SharedSessionData shared,
        Optional<ReplicaPool> replica) {

    BackendContext gateway() {
        return pools.gateway();
    }

    /** Identifies the server. The pools of one server share its limit of connections. */
    String server() {
        return replica.map(known -> databaseId + "/" + known.id()).orElse(databaseId);
    }

    /** Whether its sessions cannot write. They are those of a {@link ReadRouter}, or of read-only logins. */
    boolean readOnly() {
        return login.containsKey(LoginRequest.READ_ONLY);
    }

    /** A database keeps its ID when it is renamed, and a pool that logs in with the old name may still exist. */
    boolean hasNameOf(Map<String, String> other) {
        return Objects.equals(login.get("database"), other.get("database"));
    }

    /** The startup parameters of a shared server connection of this role. */
    Map<String, String> loginAs(String role) {
        Map<String, String> parameters = new HashMap<>(login);
        parameters.put("user", role);
        return parameters;
    }

    PoolContext at(ReplicaPool other) {
        return new PoolContext(pools, loop, databaseId, login, shared, Optional.of(other));
    }

    GatewaySettings.Pool limits() {
        return gateway().settings().pool();
    }

    void tell(GatewayRegistry.Command command) {
        if (replica.isPresent()) {
            replica.get().onLeaseRequest(command);
        } else {
            gateway().registry().get().tell(command);
        }
    }
}
