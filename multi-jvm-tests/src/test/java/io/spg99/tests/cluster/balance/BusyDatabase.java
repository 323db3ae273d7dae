package io.spg99.tests.cluster.balance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.testrules.WaitLimits;
import io.spg99.tests.ledger.Ledger;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/** The clients of a database that wants a whole CPU: a ledger, and sessions that repeat a prepared statement. */
final class BusyDatabase implements AutoCloseable {

    private static final int COUNTING_SESSIONS = 2;
    private static final int LEDGER_CLIENTS = 1;

    /** The ledger's auditor has a session too. */
    static final int BUSY_SESSIONS = COUNTING_SESSIONS + LEDGER_CLIENTS + 1;

    /** This takes a CPU for about 20 ms. */
    private static final int ROWS = 500_000;

    private static final String COUNT = "SELECT count(*) FROM (SELECT generate_series(1, ?)) numbers";

    final String name;
    final Ledger ledger;

    private final String url;
    private final String user;
    private final String password;
    private final AtomicLong counted = new AtomicLong();
    private final Map<String, Integer> failures = new ConcurrentHashMap<>();
    private final List<Thread> threads = new ArrayList<>();

    /** Its session is between two transactions whenever a node is killed. */
    private final PreparedStatement resting;

    private volatile boolean running = true;

    BusyDatabase(String name, String url, String user, String password) throws SQLException {
        this.name = name;
        // The driver then prepares a statement on the server at its first use.
        this.url = url + "&prepareThreshold=1";
        this.user = user;
        this.password = password;
        this.ledger = new Ledger(url, user, password).thinking(Duration.ofMillis(100));
        ledger.createTable();
        this.resting = connect().prepareStatement(COUNT);
        count(resting, 1);
    }

    Connection connect() throws SQLException {
        return DriverManager.getConnection(url, user, password);
    }

    void start() {
        ledger.start(LEDGER_CLIENTS);
        for (int session = 0; session < COUNTING_SESSIONS; session++) {
            threads.add(Thread.ofPlatform().daemon().start(this::keepCounting));
        }
    }

    private void keepCounting() {
        while (running) {
            try (Connection connection = connect();
                    PreparedStatement statement = connection.prepareStatement(COUNT)) {
                while (running) {
                    count(statement, ROWS);
                    counted.incrementAndGet();
                }
            } catch (SQLException e) {
                failures.merge(String.valueOf(e.getSQLState()), 1, Integer::sum);
            }
        }
    }

    private static void count(PreparedStatement statement, int rows) throws SQLException {
        statement.setInt(1, rows);
        try (ResultSet row = statement.executeQuery()) {
            row.next();
            assertEquals(rows, row.getInt(1));
        }
    }

    /** Returns the number of statements that the counting sessions have completed. */
    long work() {
        return counted.get();
    }

    /** Fails unless the ledger and a resting session go on. Returns how often the clients have got each SQLSTATE. */
    Map<String, Integer> checkAndGetFailures() throws InterruptedException, SQLException {
        ledger.awaitProgress(5);
        count(resting, 2);
        Map<String, Integer> all = new HashMap<>(failures);
        ledger.failures().forEach((state, times) -> all.merge(state, times, Integer::sum));
        return all;
    }

    void stopAndVerify() throws InterruptedException, SQLException {
        running = false;
        for (Thread thread : threads) {
            assertTrue(thread.join(WaitLimits.HANG));
        }
        ledger.stop();
        ledger.verify();
    }

    @Override
    public void close() throws SQLException {
        running = false;
        ledger.close();
        resting.getConnection().close();
    }
}
