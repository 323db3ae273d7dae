package io.spg99.gateway.server;

import io.netty.channel.EventLoop;
import io.spg99.gateway.lease.GatewayRegistry;
import java.util.Map;

/**
 * What all parts of one pool share.
 *
 * @param loop  the event loop to which the pool, its clients and its backends are confined
 * @param login the startup parameters of shared server connections
 */
record PoolContext(
        GatewayContext gateway,
        EventLoop loop,
        String databaseId,
        Map<String, String> login,
        SharedSessionData shared) {

    GatewaySettings.Pool limits() {
        return gateway.settings().pool();
    }

    void tell(GatewayRegistry.Command command) {
        gateway.registry().tell(command);
    }
}
