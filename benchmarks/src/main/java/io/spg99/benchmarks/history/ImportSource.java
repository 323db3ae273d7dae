package io.spg99.benchmarks.history;

import io.spg99.benchmarks.measure.CommonSteps;
import io.spg99.benchmarks.workload.PgBench;
import io.spg99.benchmarks.workload.PgBenchTables;
import io.spg99.harness.LocalPostgres;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.UUID;

/** A stock server with pgbench's tables, which is ready to be imported and followed. */
final class ImportSource implements AutoCloseable {

    /** PostgreSQL lets the owner subscribe only to a server that asks for a password. */
    private static final String RULES = """
            host all mover 127.0.0.1/32 scram-sha-256
            host all local 127.0.0.1/32 trust
            """;

    private final LocalPostgres server;
    private final String password = UUID.randomUUID().toString();

    /** @param directory a new directory for the server */
    ImportSource(Path directory) throws IOException {
        server = LocalPostgres.create(directory);
        server.set("wal_level", "logical");
        Files.writeString(server.data().resolve("pg_hba.conf"), RULES);
        server.start();
    }

    void fill(int megabytes) throws IOException, SQLException {
        try (Connection connection = server.connect()) {
            PgBenchTables.fill(new PgBench("source", login()), connection, PgBenchTables.accounts(megabytes));
        }
        CommonSteps.executeAndClose(
                server.connect(),
                "CREATE ROLE mover SUPERUSER LOGIN PASSWORD '" + password + "'",
                "ALTER TABLE pgbench_history REPLICA IDENTITY FULL",
                "CHECKPOINT");
    }

    /** Returns libpq's variables for a login without a password. */
    Map<String, String> login() {
        return server.login();
    }

    String dsn() {
        return "postgres://mover:%s@127.0.0.1:%d/postgres".formatted(password, server.port());
    }

    Connection connect() throws SQLException {
        return server.connect();
    }

    @Override
    public void close() throws IOException {
        server.close();
    }
}
