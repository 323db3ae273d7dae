package io.spg99.tests.ledger;

import io.spg99.testrules.Rounds;
import io.spg99.testrules.Seed;
import io.spg99.testrules.WaitLimits;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Clients of a small bank. Each transfers amounts between accounts, one numbered transaction after the other, and remembers
 * which were acknowledged; with each it reads which of its own was the last one, and an auditor reads everything all the
 * while. Whatever happens to the servers: every acknowledged transaction is there, none twice, none that was refused; what a
 * client reads is never older than what it was told; what was seen once never vanishes; and the sum of all accounts stays.
 */
public final class Ledger implements AutoCloseable {

    private static final int ACCOUNTS = 64;
    private static final long OPENING = 1000;

    private static final Duration PAUSE = Duration.ofMillis(5);

    /**
     * Tests cause their faults right after they have awaited progress, so the clients keep their pace for this many more
     * transactions. Then they slow down until progress is awaited again, because at full pace they take the processors
     * from the JVM whose start the test is waiting for. With {@code -Plong} they never slow down.
     */
    private static final int FULL_PACE_TRANSACTIONS = Rounds.of(400, Integer.MAX_VALUE);

    private static final Duration SLOW_PAUSE = Duration.ofMillis(100);

    /** Accounts are locked in the order of their ids, whatever order they are found in: transfers never deadlock. */
    private static final String TRANSFER = """
            WITH locked AS (SELECT id FROM account WHERE id IN (?, ?) ORDER BY id FOR UPDATE),
            moved AS (UPDATE account SET balance = balance + CASE account.id WHEN ? THEN ? ELSE ? END
                FROM locked WHERE account.id = locked.id)
            INSERT INTO ledger (client, sequence, source, target, amount) VALUES (?, ?, ?, ?, ?)
            RETURNING (SELECT coalesce(max(sequence), 0) FROM ledger WHERE client = ?)""";

    private volatile String url;

    /** A client thinks before it goes on: the machine has other things to do than to transfer as fast as it can. */
    private volatile long pauseNanos = PAUSE.toNanos();

    private volatile boolean steady;

    private final Properties login;
    private final LedgerHistory history = new LedgerHistory();
    private final Map<String, Integer> failures = new ConcurrentHashMap<>();

    /** What was wrong already while it ran. */
    private final Queue<String> anomalies = new ConcurrentLinkedQueue<>();

    private final List<Thread> threads = new ArrayList<>();
    private final AtomicLong longestNanos = new AtomicLong();
    private final AtomicLong longestGapNanos = new AtomicLong();
    private final AtomicLong lastFailedRequestNanos = new AtomicLong(System.nanoTime());
    private volatile boolean running = true;
    private volatile Progress progress = new Progress(0);

    private static final class Progress {
        final long goal;
        final CountDownLatch reached = new CountDownLatch(1);

        Progress(long goal) {
            this.goal = goal;
        }
    }

    public Ledger(String url, String user, String password) {
        this.url = url;
        this.login = new Properties();
        login.setProperty("user", user);
        login.setProperty("password", password);
        login.setProperty("connectTimeout", "40");
        login.setProperty("socketTimeout", "60");
    }

    /** This ledger on a platform that has come back at another address. */
    public Ledger at(String newUrl) {
        url = newUrl;
        return this;
    }

    /** Where a dozen programs share the processors, and it matters what is lost, not how much is done. */
    public Ledger thinking(Duration pause) {
        pauseNanos = pause.toNanos();
        return this;
    }

    /** Keeps the clients at full pace, for a test that needs their load for a long time. */
    public Ledger steady() {
        steady = true;
        return this;
    }

    public void createTable() throws SQLException {
        execute("CREATE TABLE ledger (client int, sequence int, source int, target int, amount bigint)");
        execute("CREATE INDEX ON ledger (client, sequence)");
        execute("CREATE TABLE account (id int PRIMARY KEY, balance bigint)");
        execute("INSERT INTO account SELECT id, %d FROM generate_series(0, %d) id".formatted(OPENING, ACCOUNTS - 1));
    }

    public void dropTable() throws SQLException {
        execute("DROP TABLE ledger, account");
    }

    private void execute(String sql) throws SQLException {
        try (Connection connection = connect();
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    /** Starts clients and the auditor. */
    public void start(int clientCount) {
        SplittableRandom random = new SplittableRandom(Seed.get());
        for (int client = 1; client <= clientCount; client++) {
            run("ledger-" + client, new Client(client, random.split())::run);
        }
        run("auditor", () -> new Auditor().run());
    }

    private void run(String name, Runnable work) {
        threads.add(Thread.ofPlatform().daemon().name(name).start(work));
    }

    /** Waits until {@code count} more transactions are acknowledged than now. */
    public void awaitProgress(int count) throws InterruptedException {
        Progress wanted = new Progress(history.acknowledged() + (long) count);
        progress = wanted;
        if (history.acknowledged() < wanted.goal && !wanted.reached.await(WaitLimits.HANG_SECONDS, TimeUnit.SECONDS)) {
            throw new AssertionError("no progress: acknowledged=" + history.acknowledged() + " goal=" + wanted.goal
                    + " failures=" + failures);
        }
    }

    /** Ends the clients; each finishes what it has begun. */
    public void stop() throws InterruptedException {
        running = false;
        for (Thread thread : threads) {
            if (!thread.join(WaitLimits.HANG)) {
                throw new AssertionError("a client hangs: " + thread.getName());
            }
        }
    }

    /** Fails unless the database holds exactly what the clients know, and nothing was wrong on the way. */
    public void verify() throws SQLException {
        verify(url, Long.MAX_VALUE, Long.MAX_VALUE);
    }

    /** Returns a mark that orders this call among the clients' transactions. */
    public long mark() {
        return history.tick();
    }

    /** Fails unless another database holds exactly what this one held at some moment between two marks. */
    public void verify(String copyUrl, long fromMark, long toMark) throws SQLException {
        List<LedgerTransfer> rows = new ArrayList<>();
        Map<Integer, Long> balances = new HashMap<>();
        try (Connection connection = DriverManager.getConnection(copyUrl, login);
                Statement statement = connection.createStatement()) {
            // Both tables as of one moment.
            connection.setAutoCommit(false);
            connection.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
            try (ResultSet row = statement.executeQuery("SELECT * FROM ledger")) {
                while (row.next()) {
                    rows.add(new LedgerTransfer(
                            row.getInt(1), row.getInt(2), row.getInt(3), row.getInt(4), row.getLong(5)));
                }
            }
            try (ResultSet row = statement.executeQuery("SELECT * FROM account")) {
                while (row.next()) {
                    balances.put(row.getInt(1), row.getLong(2));
                }
            }
            connection.rollback();
        }
        List<String> found = history.anomalies(rows, balances, OPENING, fromMark, toMark);
        found.addAll(anomalies);
        if (balances.size() != ACCOUNTS) {
            found.add("accounts: expected=" + ACCOUNTS + " found=" + balances.size());
        }
        if (!found.isEmpty()) {
            throw new AssertionError("%d anomalies: %s failures=%s"
                    .formatted(found.size(), found.subList(0, Math.min(20, found.size())), failures));
        }
    }

    public int acknowledged() {
        return history.acknowledged();
    }

    /** How often clients were told which SQLSTATE. */
    public Map<String, Integer> failures() {
        return Map.copyOf(failures);
    }

    /** Returns true if a statement or a login has failed that began after this {@link System#nanoTime}. */
    public boolean hasFailedRequestAfter(long nanos) {
        return lastFailedRequestNanos.get() > nanos;
    }

    /** The longest that a client waited for the answer to one transaction, since this was last asked. */
    public long takeLongestMillis() {
        return TimeUnit.NANOSECONDS.toMillis(longestNanos.getAndSet(0));
    }

    /** The longest time between two commits of one client, errors and logins included, since this was last asked. */
    public Duration takeLongestGap() {
        return Duration.ofNanos(longestGapNanos.getAndSet(0));
    }

    private Connection connect() throws SQLException {
        return DriverManager.getConnection(url, login);
    }

    private void failed(SQLException e, long beganNanos) {
        lastFailedRequestNanos.accumulateAndGet(beganNanos, Math::max);
        failures.merge(String.valueOf(e.getSQLState()), 1, Integer::sum);
        // Nobody may be there for a while: to ask as fast as can be would take the processors from whoever is to come
        // back.
        LockSupport.parkNanos(pauseNanos);
    }

    private void pause() {
        boolean slow = history.acknowledged() > progress.goal + FULL_PACE_TRANSACTIONS;
        LockSupport.parkNanos(slow && !steady ? Math.max(pauseNanos, SLOW_PAUSE.toNanos()) : pauseNanos);
    }

    private final class Client {

        private final int client;
        private final SplittableRandom random;

        /** Number of the last one that was acknowledged, and of the last one asked for. */
        private int acknowledged;

        private int asked;

        private long lastCommitNanos = System.nanoTime();

        Client(int client, SplittableRandom random) {
            this.client = client;
            this.random = random;
        }

        void run() {
            while (running) {
                long began = System.nanoTime();
                try (Connection connection = connect();
                        PreparedStatement statement = connection.prepareStatement(TRANSFER)) {
                    while (running) {
                        began = System.nanoTime();
                        transfer(statement, next());
                        pause();
                    }
                } catch (SQLException e) {
                    failed(e, began);
                }
            }
        }

        private LedgerTransfer next() {
            int from = random.nextInt(ACCOUNTS);
            int to = (from + 1 + random.nextInt(ACCOUNTS - 1)) % ACCOUNTS;
            return new LedgerTransfer(client, asked + 1, from, to, random.nextInt(1, 100));
        }

        private void transfer(PreparedStatement statement, LedgerTransfer transfer) throws SQLException {
            int parameter = 0;
            statement.setInt(++parameter, transfer.from());
            statement.setInt(++parameter, transfer.to());
            statement.setInt(++parameter, transfer.from());
            statement.setLong(++parameter, -transfer.amount());
            statement.setLong(++parameter, transfer.amount());
            statement.setInt(++parameter, transfer.client());
            statement.setInt(++parameter, transfer.sequence());
            statement.setInt(++parameter, transfer.from());
            statement.setInt(++parameter, transfer.to());
            statement.setLong(++parameter, transfer.amount());
            statement.setInt(++parameter, transfer.client());
            history.asked(transfer);
            int before = asked;
            asked = transfer.sequence();
            int seen;
            long began = System.nanoTime();
            try (ResultSet row = statement.executeQuery()) {
                row.next();
                seen = row.getInt(1);
            } catch (SQLException e) {
                // Connection errors leave open what happened; every other one is PostgreSQL's word that it did not.
                if (!String.valueOf(e.getSQLState()).startsWith("08")) {
                    history.refused(transfer);
                }
                throw e;
            }
            history.acknowledged(transfer);
            long now = System.nanoTime();
            longestNanos.accumulateAndGet(now - began, Math::max);
            longestGapNanos.accumulateAndGet(now - lastCommitNanos, Math::max);
            lastCommitNanos = now;
            if (seen < acknowledged || seen > before) {
                anomalies.add("stale or invented read: client=%d acknowledged=%d asked=%d read=%d"
                        .formatted(client, acknowledged, before, seen));
            }
            acknowledged = transfer.sequence();
            Progress wanted = progress;
            if (history.acknowledged() >= wanted.goal) {
                wanted.reached.countDown();
            }
        }
    }

    /** Reads the sum of all accounts and the number of transfers, again and again. */
    private final class Auditor {

        private int most;

        void run() {
            while (running) {
                long began = System.nanoTime();
                try (Connection connection = connect();
                        Statement statement = connection.createStatement()) {
                    while (running) {
                        began = System.nanoTime();
                        audit(statement);
                        pause();
                    }
                } catch (SQLException e) {
                    failed(e, began);
                }
            }
        }

        private void audit(Statement statement) throws SQLException {
            int acknowledgedBefore = history.acknowledged();
            try (ResultSet row = statement.executeQuery(
                    "SELECT (SELECT sum(balance) FROM account), (SELECT count(*) FROM ledger), pg_sleep(0.02)")) {
                row.next();
                long sum = row.getLong(1);
                int count = row.getInt(2);
                if (sum != OPENING * ACCOUNTS) {
                    anomalies.add("sum of all accounts, read meanwhile: expected=%d found=%d"
                            .formatted(OPENING * ACCOUNTS, sum));
                }
                int seen = Math.max(most, acknowledgedBefore);
                if (count < seen) {
                    anomalies.add("transfers vanished: seen or acknowledged=%d found=%d".formatted(seen, count));
                }
                most = Math.max(seen, count);
            }
        }
    }

    @Override
    public void close() {
        running = false;
    }
}
