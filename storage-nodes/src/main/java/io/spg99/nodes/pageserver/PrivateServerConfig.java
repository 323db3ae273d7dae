package io.spg99.nodes.pageserver;

import io.spg99.storage.confinement.SocketLogin;
import io.spg99.storage.postgres.PostgresBinaries;
import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The settings that all private servers of a seal share, also those that pg_upgrade starts. */
final class PrivateServerConfig {

    /** The name of the server's socket in its socket directory. */
    static final String SOCKET = ".s.PGSQL.5432";

    private PrivateServerConfig() {}

    /** Returns the value of {@code shared_preload_libraries} for a private server, without the quotes around it. */
    static String preloaded(PostgresBinaries build, List<String> libraries) throws IOException {
        return Stream.concat(
                        libraries.stream(), Stream.of(SocketLogin.library(build).toString()))
                .map(PrivateServerConfig::listItem)
                .collect(Collectors.joining(", "));
    }

    /** Quotes a path for a setting whose value is a list. */
    static String listItem(String path) {
        return '"' + path.replace("\\", "\\\\").replace("'", "''").replace("\"", "\"\"") + '"';
    }
}
