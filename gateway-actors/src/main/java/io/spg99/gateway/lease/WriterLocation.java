package io.spg99.gateway.lease;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.Optional;

/**
 * Where a writer takes connections.
 *
 * @param host, port TLS, with the Gateway's client certificate
 * @param socket     path of its Unix socket, for a Gateway on the same machine; whether that is so shows when it looks
 */
public record WriterLocation(
        String host,
        int port,
        @JsonProperty("securedSocket") Optional<String> socket) {

    /** For who is on another machine. */
    public WriterLocation fromAfar() {
        return new WriterLocation(host, port, Optional.empty());
    }
}
