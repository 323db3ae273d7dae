package io.spg99.pageserver.replay;

import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.confinement.SocketLogin;
import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The settings that all private servers of a seal share, also those that pg_upgrade starts. */
public final class PrivateServerConfig {

    /** The name of the server's socket in its socket directory. */
    public static final String SOCKET = ".s.PGSQL.5432";

    private PrivateServerConfig() {}

    /** Returns the value of {@code shared_preload_libraries} for a private server, without the quotes around it. */
    public static String preloaded(PostgresBinaries build, List<String> libraries) throws IOException {
        return Stream.concat(
                        libraries.stream(), Stream.of(SocketLogin.library(build).toString()))
                .map(PrivateServerConfig::listItem)
                .collect(Collectors.joining(", "));
    }

    /** Quotes a path for a setting whose value is a list. */
    public static String listItem(String path) {
        return '"' + path.replace("\\", "\\\\").replace("'", "''").replace("\"", "\"\"") + '"';
    }
}
