package io.spg99.lifecycle.catalog;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.Done;
import org.jspecify.annotations.Nullable;

/** Runs transactions on threads of its own, as many as there are connections; what waits for them is bounded. */
final class Sql implements AutoCloseable {

    /** A new index reads all databases, which can take longer than a request may. */
    private static final Duration MIGRATION_LIMIT = Duration.ofMinutes(5);

    /** These functions of PostgreSQL write WAL and create its files. */
    private static final Set<String> WAL_WRITERS = Set.of("XLogWrite", "XLogFileInitInternal");

    @FunctionalInterface
    interface Work<T> {
        T run(Connection connection) throws SQLException;
    }

    /** A transaction without a result. */
    @FunctionalInterface
    interface Change {
        void run(Connection connection) throws SQLException;
    }

    private final HikariDataSource connections;
    private final ThreadPoolExecutor threads;
    private final boolean inSystemDatabase;

    Sql(CatalogSettings settings) {
        inSystemDatabase = settings.inSystemDatabase();
        HikariConfig config = new HikariConfig();
        config.setPoolName("catalog");
        config.setDataSourceClassName(PatientDataSource.class.getName());
        config.addDataSourceProperty("url", settings.jdbcUrl());
        config.setUsername(settings.user());
        config.setPassword(settings.password());
        config.setMaximumPoolSize(settings.poolSize());
        config.setConnectionTimeout(settings.connectionTimeout().toMillis());
        config.setAutoCommit(true);
        // Otherwise the pool reads this from its first connection. If that one is cut, all others get a wrong value.
        config.setTransactionIsolation("TRANSACTION_READ_COMMITTED");
        config.addDataSourceProperty("applicationName", "spg99-catalog");
        connections = new HikariDataSource(config);
        AtomicInteger number = new AtomicInteger();
        threads = new ThreadPoolExecutor(
                settings.poolSize(),
                settings.poolSize(),
                0,
                TimeUnit.SECONDS,
                new ArrayBlockingQueue<>(settings.queueSize()),
                work -> {
                    Thread thread = new Thread(work, "catalog-" + number.incrementAndGet());
                    thread.setDaemon(true);
                    return thread;
                });
    }

    /** On the caller's thread, each statement its own transaction: for the migration at start. */
    void migrate() throws SQLException {
        try (Connection connection = connections.getConnection()) {
            connection.setNetworkTimeout(Runnable::run, Math.toIntExact(MIGRATION_LIMIT.toMillis()));
            Migrations.run(connection);
        }
    }

    /**
     * Runs one transaction. The stage fails with what {@code work} threw if that is a {@link RuntimeException}, else with
     * {@link CatalogUnavailable}. {@code work} may run more than once: if the server goes before the commit, the next connection is
     * waited for.
     */
    <T> CompletionStage<T> transaction(Work<T> work) {
        CompletableFuture<T> result = new CompletableFuture<>();
        try {
            threads.execute(() -> complete(result, work));
        } catch (RejectedExecutionException e) {
            String cause = threads.isShutdown()
                    ? "this node has closed its connections to the catalog"
                    : "too many requests are waiting for the catalog";
            result.completeExceptionally(new CatalogUnavailable(cause, e));
        }
        return result;
    }

    CompletionStage<Done> change(Change change) {
        return transaction(connection -> {
            change.run(connection);
            return Done.getInstance();
        });
    }

    /** Runs {@link Queries#update} as a transaction of its own. The next methods do so for their namesakes. */
    CompletionStage<Done> update(String text, @Nullable Object... values) {
        return change(connection -> Queries.update(connection, text, values));
    }

    <T> CompletionStage<List<T>> query(String text, Queries.Reader<T> reader, @Nullable Object... values) {
        return transaction(connection -> Queries.query(connection, text, reader, values));
    }

    <T> CompletionStage<Optional<T>> first(String text, Queries.Reader<T> reader, @Nullable Object... values) {
        return transaction(connection -> Queries.first(connection, text, reader, values));
    }

    <T> CompletionStage<T> one(String text, Queries.Reader<T> reader, @Nullable Object... values) {
        return transaction(connection -> Queries.one(connection, text, reader, values));
    }

    /** Returns the rows of a query from {@code offset} on, and counts all. The query must end with its order. */
    <T> CompletionStage<Page<T>> page(
            String text, String count, Queries.Reader<T> reader, int limit, long offset, @Nullable Object... values) {
        return transaction(connection -> new Page<>(
                Queries.query(connection, text + " LIMIT " + limit + " OFFSET " + offset, reader, values),
                Queries.one(connection, count, Queries.NUMBER, values)));
    }

    private <T> void complete(CompletableFuture<T> result, Work<T> work) {
        try {
            // After the server was lost, each pooled connection may be handed out once more and found dead.
            for (int left = connections.getMaximumPoolSize(); !result.isDone(); left--) {
                tryOnce(result, work, left > 0);
            }
        } catch (SQLException e) {
            result.completeExceptionally(new CatalogUnavailable("the catalog is unavailable: " + e.getMessage(), e));
        } catch (RuntimeException e) {
            result.completeExceptionally(e);
        }
    }

    /** Leaves {@code result} incomplete if {@code again} is set and the server was lost before it could commit. */
    private <T> void tryOnce(CompletableFuture<T> result, Work<T> work, boolean again) throws SQLException {
        // At close, the pool rolls back uncommitted work and restores autocommit.
        try (Connection connection = connections.getConnection()) {
            T value;
            try {
                connection.setAutoCommit(false);
                value = work.run(connection);
            } catch (SQLException e) {
                if (again && PatientDataSource.isAway(e)) {
                    leaveCrashedServer(e);
                    return;
                }
                throw e;
            }
            try {
                connection.commit();
            } catch (SQLException e) {
                if (again && inSystemDatabase && couldNotWriteWal(e)) {
                    leaveCrashedServer(e);
                    return;
                }
                throw e;
            }
            result.complete(value);
        }
    }

    /** The other sessions of a crashed server still answer for a moment, and would then be lost during their commit. */
    private void leaveCrashedServer(SQLException e) {
        if (PatientDataSource.panicIn(e).isPresent()) {
            connections.getHikariPoolMXBean().softEvictConnections();
        }
    }

    /**
     * The outcome of a failed commit is usually unknown. If its own process could not write the WAL, as on a full disk,
     * no Safekeeper has the commit, so the next writer does not have it either. An external server could
     * still recover it from the part of the WAL that was written.
     */
    private static boolean couldNotWriteWal(SQLException e) {
        return PatientDataSource.panicIn(e).filter(WAL_WRITERS::contains).isPresent();
    }

    @Override
    public void close() {
        threads.shutdownNow();
        connections.close();
    }
}
