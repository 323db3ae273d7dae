package io.spg99.server.cli;

import io.spg99.server.dev.FirstDatabase;
import io.spg99.server.dev.StockOptions;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options with which {@code spg99 dev} replaces the Docker image {@code postgres}. */
final class ImageOptions {

    @Option(
            names = "--postgres-env",
            description = "Create the first database from POSTGRES_USER, POSTGRES_PASSWORD and POSTGRES_DB,"
                    + " if any is set.")
    private boolean postgresEnv;

    @Option(
            names = "--init",
            paramLabel = "PROGRAM",
            description = "At the first start, run PROGRAM before clients can connect."
                    + " It gets the first database in PGHOST, PGUSER and the like.")
    private @Nullable Path init;

    @Option(
            names = "--parameter",
            paramLabel = "NAME=VALUE",
            hidden = true,
            description = "The container's 'postgres -c': a default for all databases, if their owner may set it.")
    private List<String> parameters = new ArrayList<>();

    @Option(
            names = "--socket-directory",
            paramLabel = "DIR",
            hidden = true,
            description = "The directory of the container's Unix socket, which asks for no password.")
    private @Nullable Path sockets;

    FirstDatabase firstDatabase() {
        return FirstDatabase.of(environment(), Optional.ofNullable(init));
    }

    StockOptions stock() {
        return new StockOptions(environment(), parameters, Optional.ofNullable(sockets));
    }

    private Map<String, String> environment() {
        return postgresEnv ? System.getenv() : Map.of();
    }
}
