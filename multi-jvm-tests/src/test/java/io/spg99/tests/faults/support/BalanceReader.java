package io.spg99.tests.faults.support;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.base.thread.Blocking;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;

/** Keeps comparing the sums of pgbench's tables at the read address, each time in one transaction. */
public final class BalanceReader implements AutoCloseable {

    /** The errors of a lost server, and of a wait for a lock of the writer. */
    private static final Set<String> RETRIED = Set.of("57P01", "57P02", "57P03", "08006", "08007", "55P03");

    private static final Duration PAUSE = Duration.ofMillis(50);

    /** The transactions that have finished on a replica, by the generation for which it was started. */
    private final Map<Long, Integer> finished = new ConcurrentHashMap<>();

    private final CompletableFuture<Boolean> work;
    private volatile boolean stopped;

    public BalanceReader(FaultDatabase database) {
        work = Blocking.run(task -> Thread.ofPlatform().daemon().start(task), () -> {
            while (!stopped) {
                read(database);
            }
            return true;
        });
    }

    private void read(FaultDatabase database) throws SQLException {
        try (ReadSession session = new ReadSession(database)) {
            while (!stopped) {
                compare(session);
                // Each comparison scans the accounts, so without a pause this reader would fill a processor.
                LockSupport.parkNanos(PAUSE.toNanos());
            }
        } catch (SQLException e) {
            if (!RETRIED.contains(e.getSQLState())) {
                throw e;
            }
        }
    }

    private void compare(ReadSession session) throws SQLException {
        session.execute("BEGIN ISOLATION LEVEL REPEATABLE READ");
        long history = session.number("SELECT coalesce(sum(delta), 0) FROM pgbench_history");
        assertEquals(history, session.number("SELECT sum(abalance) FROM pgbench_accounts"));
        assertEquals(history, session.number("SELECT sum(tbalance) FROM pgbench_tellers"));
        assertEquals(history, session.number("SELECT sum(bbalance) FROM pgbench_branches"));
        long generation =
                session.number("SELECT (spg99.agent_status() ->> 'generation')::int * pg_is_in_recovery()::int");
        session.execute("COMMIT");
        finished.merge(generation, 1, Integer::sum);
    }

    /** Waits for further transactions on a replica of this generation. */
    public void awaitProgress(long generation, int transactions) throws IOException {
        int wanted = finished.getOrDefault(generation, 0) + transactions;
        ReadSession.eventually("transactions on a replica of generation " + generation)
                .until(() -> work.isDone() || finished.getOrDefault(generation, 0) >= wanted);
        if (work.isDone()) {
            close();
        }
    }

    /** Fails if any transaction has seen different sums. */
    @Override
    public void close() throws IOException {
        stopped = true;
        Blocking.await(work);
    }
}
