package io.spg99.gateway.lease;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.Optional;

/**
 * Where a writer accepts connections.
 *
 * @param host together with {@code port}, the address for TLS with the Gateway's client certificate
 * @param socket the path of its Unix socket, for a Gateway that finds it on its own machine
 */
public record WriterLocation(
        String host,
        int port,
        @JsonProperty("securedSocket") Optional<String> socket) {

    /** Returns the location for a Gateway on another machine, which cannot use the socket. */
    public WriterLocation fromAfar() {
        return new WriterLocation(host, port, Optional.empty());
    }
}
