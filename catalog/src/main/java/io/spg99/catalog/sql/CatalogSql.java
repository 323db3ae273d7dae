package io.spg99.catalog.sql;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.spg99.base.fair.FairPool;
import io.spg99.base.fair.Requester;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import org.apache.pekko.Done;
import org.jspecify.annotations.Nullable;

/**
 * Runs transactions on its own threads, one for each connection, with a bounded queue. Tenants take turns, so a caller
 * names its tenant with {@link #of} or a similar method. All other requests count as one tenant.
 */
public final class CatalogSql implements AutoCloseable {

    /** A new index reads all databases, which can take longer than a request may. */
    private static final Duration MIGRATION_LIMIT = Duration.ofMinutes(5);

    /** One statement of it may read an audit log that is kept forever. */
    private static final Duration BACKGROUND_LIMIT = Duration.ofHours(2);

    private static final int MOST_OWNERS = 10_000;

    /** These functions of PostgreSQL write WAL and create its files. */
    private static final Set<String> WAL_WRITERS = Set.of("XLogWrite", "XLogFileInitInternal");

    @FunctionalInterface
    public interface Work<T> {
        T run(Connection connection) throws SQLException;
    }

    /** A transaction without a result. */
    @FunctionalInterface
    public interface Change {
        void run(Connection connection) throws SQLException;
    }

    private final HikariDataSource connections;
    private final FairPool threads;
    private final Requester requester;

    /** The tenant of each database whose view this node has written lately. */
    private final Map<String, String> owners;

    private final boolean inSystemDatabase;

    public CatalogSql(CatalogSettings settings) {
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
        threads = new FairPool(
                settings.poolSize(),
                settings.poolSize(),
                settings.queueSize(),
                Thread.ofPlatform().daemon().name("catalog-", 1).factory());
        requester = Requester.of("");
        owners = BoundedCaches.bounded(MOST_OWNERS);
    }

    private CatalogSql(CatalogSql shared, Requester requester) {
        this.connections = shared.connections;
        this.threads = shared.threads;
        this.owners = shared.owners;
        this.inSystemDatabase = shared.inSystemDatabase;
        this.requester = requester;
    }

    /** Returns the same connections, for requests that wait in this requester's queue. */
    public CatalogSql of(Requester other) {
        return new CatalogSql(this, other);
    }

    public CatalogSql ofTenant(String tenant) {
        return of(Requester.of(tenant));
    }

    /** The databases whose tenant this node does not know count as one tenant. */
    public CatalogSql ofDatabase(String databaseId) {
        return of(new Requester(owners.getOrDefault(databaseId, "unknown tenants"), databaseId));
    }

    /** The databases of one request usually have one tenant. */
    public CatalogSql ofDatabases(Collection<String> databaseIds) {
        return databaseIds.stream().findFirst().map(this::ofDatabase).orElse(this);
    }

    public void noteOwner(String databaseId, String tenant) {
        owners.put(databaseId, tenant);
    }

    public void forgetOwner(String databaseId) {
        owners.remove(databaseId);
    }

    /** Runs the migration at the start. It runs on the caller's thread, and each statement is its own transaction. */
    public void migrate(Change migration) throws SQLException {
        try (Connection connection = connections.getConnection()) {
            connection.setNetworkTimeout(Runnable::run, Math.toIntExact(MIGRATION_LIMIT.toMillis()));
            migration.run(connection);
        }
    }

    /** Runs long work on a new connection and thread, so that no request waits. Each statement is its own transaction. */
    public CompletionStage<Done> inBackground(Change work) {
        CompletableFuture<Done> result = new CompletableFuture<>();
        Thread.ofVirtual().name("catalog-background").start(() -> {
            try (Connection connection = connections
                    .unwrap(PatientDataSource.class)
                    .getConnection(connections.getUsername(), connections.getPassword())) {
                connection.setNetworkTimeout(Runnable::run, Math.toIntExact(BACKGROUND_LIMIT.toMillis()));
                work.run(connection);
                result.complete(Done.getInstance());
            } catch (SQLException | RuntimeException e) {
                result.completeExceptionally(e);
            }
        });
        return result;
    }

    /**
     * Runs one transaction. The stage fails with what {@code work} threw if that is a {@link RuntimeException}, and
     * otherwise with {@link CatalogUnavailable}. {@code work} may run more than once: if the server is lost before the
     * commit, it runs again on the next connection.
     */
    public <T> CompletionStage<T> transaction(Work<T> work) {
        CompletableFuture<T> result = new CompletableFuture<>();
        var _ = threads.submit(requester, Executors.callable(() -> complete(result, work)))
                .exceptionally(failure -> result.completeExceptionally(
                        failure instanceof RejectedExecutionException refusal ? refused(refusal) : failure));
        return result;
    }

    /**
     * Runs one query that changes nothing, and saves the round trip of its commit. Work that writes needs a {@link
     * #transaction}, because here it could be repeated after it has taken effect.
     */
    public <T> CompletionStage<T> read(Work<T> query) {
        return transaction(connection -> {
            connection.setAutoCommit(true);
            T value = query.run(connection);
            // The driver sends no commit if no transaction has begun.
            connection.setAutoCommit(false);
            return value;
        });
    }

    private CatalogUnavailable refused(RejectedExecutionException cause) {
        return new CatalogUnavailable(
                threads.isShutDown()
                        ? "this node has closed its connections to the catalog"
                        : "too many requests are waiting for the catalog",
                cause);
    }

    public CompletionStage<Done> change(Change change) {
        return transaction(connection -> {
            change.run(connection);
            return Done.getInstance();
        });
    }

    /**
     * Runs {@link Queries#update} as a transaction of its own. The next methods do the same for the methods of {@link
     * Queries} with their names.
     */
    public CompletionStage<Done> update(String text, @Nullable Object... values) {
        return change(connection -> Queries.update(connection, text, values));
    }

    public <T> CompletionStage<List<T>> query(String text, Queries.Reader<T> reader, @Nullable Object... values) {
        return transaction(connection -> Queries.query(connection, text, reader, values));
    }

    public <T> CompletionStage<Optional<T>> first(String text, Queries.Reader<T> reader, @Nullable Object... values) {
        return transaction(connection -> Queries.first(connection, text, reader, values));
    }

    public <T> CompletionStage<T> one(String text, Queries.Reader<T> reader, @Nullable Object... values) {
        return transaction(connection -> Queries.one(connection, text, reader, values));
    }

    /** Returns the rows of a query from {@code offset} on, and counts all. The query must end with its order. */
    public <T> CompletionStage<RowPage<T>> page(
            String text, String count, Queries.Reader<T> reader, int limit, long offset, @Nullable Object... values) {
        return transaction(connection -> new RowPage<>(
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

    public boolean isClosed() {
        return threads.isShutDown();
    }

    @Override
    public void close() {
        threads.shutDown();
        connections.close();
    }
}
