package io.spg99.benchmarks.workload;

import io.spg99.benchmarks.measure.Measurements;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Clients that run pgbench's TPC-B transaction, or another one, until they are closed. Unlike pgbench's own, they
 * reconnect after an error, as an application does.
 */
public final class TpcbClients implements AutoCloseable {

    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final Duration LOOK_AGAIN = Duration.ofMillis(10);
    private static final Duration AFTER_FAULT = Duration.ofSeconds(10);

    /** @param thinkTime how long a client waits after each commit */
    public record Load(int count, Duration thinkTime) {}

    /** The statements of a transaction, without its commit. */
    @FunctionalInterface
    interface Transaction {
        void run(Connection connection, SplittableRandom random) throws SQLException;
    }

    @FunctionalInterface
    public interface Login {
        Connection connect() throws SQLException;
    }

    private final Login database;
    private final Transaction transaction;
    private final Duration thinkTime;
    private final List<Thread> threads;

    /** For each client, the {@link System#nanoTime} at which its last committed transaction began. */
    private final AtomicLongArray begun;

    private final AtomicIntegerArray errors;
    private volatile @Nullable SQLException lastError;
    private volatile boolean closed;

    private long lastCommit = System.nanoTime();
    private long longestPause;
    private long commits;

    private TpcbClients(Login database, int clients, Duration thinkTime, Transaction transaction) {
        this.transaction = transaction;
        this.thinkTime = thinkTime;
        this.database = database;
        this.errors = new AtomicIntegerArray(clients);
        this.begun = new AtomicLongArray(IntStream.range(0, clients)
                .mapToLong(client -> System.nanoTime())
                .toArray());
        this.threads = IntStream.range(0, clients)
                .mapToObj(client -> Thread.ofPlatform().daemon().unstarted(() -> run(client)))
                .toList();
    }

    /** Returns when each client has committed. */
    public static TpcbClients start(MeasuredDatabase database, Load clients) {
        return start(database, clients, (connection, random) -> transact(connection, random, database.accounts()));
    }

    public static TpcbClients start(Login database, Load clients, Transaction transaction) {
        TpcbClients load = new TpcbClients(database, clients.count(), clients.thinkTime(), transaction);
        load.threads.forEach(Thread::start);
        load.awaitCommits();
        return load;
    }

    /**
     * Measures what the clients notice of a request that comes after they have run for {@code lead}, and describes
     * that.
     *
     * @param next returns the request of a round
     */
    public static String disturb(
            MeasuredDatabase database, Load clients, int rounds, Duration lead, String name, Supplier<Runnable> next)
            throws InterruptedException {
        Measurements pauses = new Measurements();
        Measurements before = new Measurements();
        Measurements requests = new Measurements();
        int errors = 0;
        for (int round = 0; round < rounds; round++) {
            Runnable request = next.get();
            try (TpcbClients load = start(database, clients)) {
                load.takeLongestPause();
                Thread.sleep(lead);
                before.add(load.takeLongestPause());
                long begin = System.nanoTime();
                request.run();
                requests.add(Duration.ofNanos(System.nanoTime() - begin));
                load.awaitCommits();
                pauses.add(load.takeLongestPause());
                errors = Math.max(errors, load.mostErrors());
            }
        }
        return "pause: median %.0f ms, most %.0f ms (%.0f ms without a %s); whole %s: median %.0f ms; most errors of a client: %d"
                .formatted(
                        pauses.medianMillis(),
                        pauses.percentileMillis(100),
                        before.medianMillis(),
                        name,
                        name,
                        requests.medianMillis(),
                        errors);
    }

    /** Waits until each client has committed a transaction that began after this call. */
    public void awaitCommits() {
        long since = System.nanoTime();
        while (IntStream.range(0, begun.length()).anyMatch(client -> begun.get(client) - since < 0)) {
            if (System.nanoTime() - since > LIMIT.toNanos()) {
                closed = true;
                throw new IllegalStateException("a client has not committed for " + LIMIT, lastError);
            }
            LockSupport.parkNanos(LOOK_AGAIN.toNanos());
        }
    }

    /** Returns the commits a second during this time, and until each client has committed once more. */
    public double rate(Duration time) throws InterruptedException {
        long begin = System.nanoTime();
        long before = commits();
        Thread.sleep(time);
        awaitCommits();
        return (commits() - before) * 1e9 / (System.nanoTime() - begin);
    }

    /** Returns the rate of the next ten seconds, or of {@code lead} if that is shorter. */
    public double rateAfterFault(Duration lead) throws InterruptedException {
        return rate(lead.compareTo(AFTER_FAULT) < 0 ? lead : AFTER_FAULT);
    }

    /** Returns the longest time in which no client committed, since the previous call. */
    public synchronized Duration takeLongestPause() {
        Duration pause = Duration.ofNanos(longestPause);
        longestPause = 0;
        return pause;
    }

    /** Returns the highest number of errors that one client has had. */
    public int mostErrors() {
        return IntStream.range(0, errors.length()).map(errors::get).max().orElse(0);
    }

    /** Returns the number of commits that the server has acknowledged. */
    public synchronized long commits() {
        return commits;
    }

    private synchronized void committed() {
        commits++;
        long now = System.nanoTime();
        longestPause = Math.max(longestPause, now - lastCommit);
        lastCommit = now;
    }

    private void run(int client) {
        SplittableRandom random = new SplittableRandom();
        while (!closed) {
            try (Connection connection = database.connect()) {
                connection.setAutoCommit(false);
                while (!closed) {
                    long begin = System.nanoTime();
                    transaction.run(connection, random);
                    connection.commit();
                    committed();
                    begun.set(client, begin);
                    LockSupport.parkNanos(thinkTime.toNanos());
                }
            } catch (SQLException e) {
                lastError = e;
                errors.incrementAndGet(client);
                LockSupport.parkNanos(LOOK_AGAIN.toNanos());
            }
        }
    }

    private static void transact(Connection connection, SplittableRandom random, int accounts) throws SQLException {
        int scale = PgBenchTables.scale(accounts);
        int account = 1 + random.nextInt(accounts);
        int teller = 1 + random.nextInt(10 * scale);
        int branch = 1 + random.nextInt(scale);
        int delta = random.nextInt(-5000, 5001);
        execute(connection, "UPDATE pgbench_accounts SET abalance = abalance + ? WHERE aid = ?", delta, account);
        execute(connection, "SELECT abalance FROM pgbench_accounts WHERE aid = ?", account);
        execute(connection, "UPDATE pgbench_tellers SET tbalance = tbalance + ? WHERE tid = ?", delta, teller);
        execute(connection, "UPDATE pgbench_branches SET bbalance = bbalance + ? WHERE bid = ?", delta, branch);
        execute(connection, "INSERT INTO pgbench_history VALUES (?, ?, ?, ?, now())", teller, branch, account, delta);
    }

    private static void execute(Connection connection, String sql, int... values) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            for (int i = 0; i < values.length; i++) {
                statement.setInt(i + 1, values[i]);
            }
            statement.execute();
        }
    }

    @Override
    public void close() {
        closed = true;
        try {
            for (Thread thread : threads) {
                thread.join(LIMIT);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
