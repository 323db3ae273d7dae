package io.spg99.benchmarks.workload;

import io.spg99.catalog.sql.Queries;
import java.sql.Connection;
import java.sql.SQLException;

/** Each transaction adds a row to {@code pgbench_history}, with the sum of what it has added to the accounts. */
public final class PgBenchLedger {

    private static final String SCATTERED = """
            WITH updated AS (
                UPDATE pgbench_accounts SET abalance = abalance + 1
                WHERE aid = ANY (ARRAY(SELECT random(1, ?) FROM generate_series(1, 100))) RETURNING 1)
            INSERT INTO pgbench_history (delta) SELECT count(*) FROM updated""";

    private record Totals(long accounts, long balance, long booked) {}

    private PgBenchLedger() {}

    /** Returns a transaction that updates 100 random accounts. */
    public static TpcbClients.Transaction scattered(int accounts) {
        return (connection, random) -> Queries.update(connection, SCATTERED, accounts);
    }

    public static long commits(Connection connection) throws SQLException {
        return Queries.one(connection, "SELECT count(*) FROM pgbench_history", Queries.NUMBER);
    }

    public static void requireCommits(Connection connection, long acknowledged) throws SQLException {
        long found = commits(connection);
        if (found < acknowledged) {
            throw new IllegalStateException("commits are lost: acknowledged=" + acknowledged + " found=" + found);
        }
    }

    /** Reads all accounts. */
    public static void requireBalance(Connection connection, int accounts) throws SQLException {
        Totals totals = Queries.one(
                connection,
                "SELECT count(*), sum(abalance), (SELECT coalesce(sum(delta), 0) FROM pgbench_history)"
                        + " FROM pgbench_accounts",
                row -> new Totals(row.getLong(1), row.getLong(2), row.getLong(3)));
        if (totals.accounts() != accounts || totals.balance() != totals.booked()) {
            throw new IllegalStateException("the accounts differ from the ledger: expected=" + accounts + " " + totals);
        }
    }
}
