package io.spg99.benchmarks.workload;

import io.spg99.base.file.FileTree;
import io.spg99.benchmarks.measure.CommonSteps;
import io.spg99.harness.LocalPostgres;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;

/** A stock server, which is copied with {@code pg_basebackup}. */
public final class StockDatabase implements MeasuredDatabase, AutoCloseable {

    private final LocalPostgres server;
    private final Path copy;
    private final int accounts;

    /** @param directory a new directory for the server */
    public StockDatabase(Path directory, int accounts) throws IOException {
        this(LocalPostgres.create(directory), directory.resolve("copy"), accounts);
        server.start();
    }

    /** @param copy a new directory */
    public StockDatabase(LocalPostgres server, Path copy, int accounts) {
        this.server = server;
        this.copy = copy;
        this.accounts = accounts;
    }

    /** Fails if {@code pg_basebackup} is missing or too old, which is better known before gigabytes are loaded. */
    public void checkProgram() throws IOException {
        server.baseBackup(copy, LIMIT);
        FileTree.delete(copy);
    }

    @Override
    public int accounts() {
        return accounts;
    }

    @Override
    public Connection connect() throws SQLException {
        return server.connect();
    }

    @Override
    public void fill() throws IOException, SQLException {
        try (Connection connection = connect()) {
            PgBenchTables.fill(new PgBench("stock", server.login()), connection, accounts);
        }
    }

    /** It keeps running, because {@code pg_basebackup} needs that. */
    @Override
    public void rest() throws SQLException {
        CommonSteps.executeAndClose(connect(), "CHECKPOINT");
    }

    @Override
    public Duration copyToFirstRow(Check check) throws IOException, SQLException {
        long begin = System.nanoTime();
        try (LocalPostgres backup = server.baseBackup(copy, LIMIT)) {
            backup.start();
            try (Connection connection = backup.connect()) {
                readRow(connection);
                Duration taken = Duration.ofNanos(System.nanoTime() - begin);
                check.run(connection);
                return taken;
            }
        } finally {
            FileTree.delete(copy);
        }
    }

    @Override
    public void close() throws IOException {
        server.close();
    }
}
