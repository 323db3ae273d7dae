package io.spg99.tests.cluster.balance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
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
    private final AtomicLong lastFailedRequestNanos = new AtomicLong(System.nanoTime());
    private final List<Thread> threads = new ArrayList<>();

    /** Their sessions are between two transactions whenever a node is killed. The first goes on before a writer does. */
    private final PreparedStatement early;

    private final PreparedStatement late;

    private volatile boolean running = true;

    BusyDatabase(String name, String url, String user, String password) throws SQLException {
        this.name = name;
        // The driver then prepares a statement on the server at its first use.
        this.url = url + "&prepareThreshold=1";
        this.user = user;
        this.password = password;
        this.ledger = new Ledger(url, user, password).thinking(Duration.ofMillis(100));
        ledger.createTable();
        this.early = connect().prepareStatement(COUNT);
        this.late = connect().prepareStatement(COUNT);
        count(early, 1);
        count(late, 1);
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
            long began = System.nanoTime();
            try (Connection connection = connect();
                    PreparedStatement statement = connection.prepareStatement(COUNT)) {
                while (running) {
                    began = System.nanoTime();
                    count(statement, ROWS);
                    counted.incrementAndGet();
                }
            } catch (SQLException e) {
                lastFailedRequestNanos.accumulateAndGet(began, Math::max);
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

    /** Fails unless all sessions go on. Returns how often the clients have got each SQLSTATE. */
    private Map<String, Integer> checkAndGetFailures() throws InterruptedException, SQLException {
        count(early, 2);
        ledger.awaitProgress(5);
        count(late, 2);
        Map<String, Integer> all = new HashMap<>(failures);
        ledger.failures().forEach((state, times) -> all.merge(state, times, Integer::sum));
        return all;
    }

    void assertNoFailures() throws InterruptedException, SQLException {
        assertEquals(Map.of(), checkAndGetFailures(), name);
    }

    /** @param lostNanos when the writer's processes had ended; a later statement or login can only have waited */
    void assertOnlyRunningStatementsFailed(long lostNanos) throws InterruptedException, SQLException {
        Map<String, Integer> all = checkAndGetFailures();
        System.out.println("[figures] errors after the loss of a writer that served: " + all);
        assertFalse(lastFailedRequestNanos.get() > lostNanos || ledger.hasFailedRequestAfter(lostNanos), all::toString);
        assertTrue(all.values().stream().mapToInt(Integer::intValue).sum() <= BUSY_SESSIONS, all::toString);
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
        early.getConnection().close();
        late.getConnection().close();
    }
}
