package io.spg99.benchmarks.workload;

import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;

/** A database with pgbench's tables that {@code BranchBench} copies. */
public interface MeasuredDatabase extends TpcbClients.Login {

    /** Only a hang reaches this limit, even with many gigabytes. */
    Duration LIMIT = Duration.ofMinutes(20);

    @FunctionalInterface
    interface Check {
        void run(Connection copy) throws SQLException;
    }

    int accounts();

    void fill() throws IOException, SQLException;

    /** Returns when the database has finished the background work for its earlier writes. */
    void rest() throws SQLException;

    /** Makes a writable copy and reads a row from it. Returns how long that took, without the copy's removal. */
    default Duration copyToFirstRow() throws IOException, SQLException {
        return copyToFirstRow(copy -> {});
    }

    /** The same, with a check of the copy whose time does not count. */
    Duration copyToFirstRow(Check check) throws IOException, SQLException;

    default void readRow(Connection copy) throws SQLException {
        PgBenchTables.readAccount(copy, accounts());
    }
}
