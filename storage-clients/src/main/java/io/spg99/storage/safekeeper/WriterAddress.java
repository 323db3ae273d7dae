package io.spg99.storage.safekeeper;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.spg99.storage.StorageMessage;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Where a generation's PostgreSQL takes connections.
 *
 * <p>The journal has the socket's directory under two names, and its oldest events have none.
 *
 * @param host, port TLS with client certificates
 * @param socketDirectory of its Unix socket, for clients on the same machine with the same user
 * @param system whether it is the system database's writer, whose WAL a Safekeeper refuses last
 */
public record WriterAddress(
        String host,
        int port,

        @JsonInclude(JsonInclude.Include.NON_NULL)
        @JsonProperty("securedSocketDirectory")
        @JsonAlias("socketDirectory")
        @Nullable
        String socketDirectory,

        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean system)
        implements StorageMessage {

    /** The Unix socket, whether or not it can be reached from here. */
    public Optional<Path> socket() {
        return Optional.ofNullable(socketDirectory).map(directory -> Path.of(directory, ".s.PGSQL." + port));
    }
}
