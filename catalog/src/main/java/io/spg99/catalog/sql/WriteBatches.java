package io.spg99.catalog.sql;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/**
 * Writes items of one kind in order, in batches. While one transaction runs, the next batch collects, so hundreds of
 * items take little longer than one. If the catalog refuses a batch, its items are written one by one, so that only the
 * bad item fails.
 */
public final class WriteBatches<T> {

    @FunctionalInterface
    public interface Writer<T> {
        void write(Connection connection, List<T> batch) throws SQLException;
    }

    private record Item<T>(T value, CompletableFuture<Done> written) {}

    /** The queue limit, which bounds memory to a few MB while the catalog is unavailable. */
    private static final int WAITING = 10_000;

    /** The limit for one transaction, so that it does not lock rows for long. */
    private static final int MOST = 200;

    private final CatalogSql sql;
    private final Writer<T> writer;

    private final Deque<Item<T>> waiting = new ArrayDeque<>();

    /** This many items at the head of the queue are written one by one. */
    private int alone;

    private boolean writing;

    public WriteBatches(CatalogSql sql, Writer<T> writer) {
        this.sql = sql;
        this.writer = writer;
    }

    /** Completes when the item is written, and fails as {@link CatalogSql#transaction} does. */
    public CompletionStage<Done> add(T value) {
        Item<T> item = new Item<>(value, new CompletableFuture<>());
        synchronized (this) {
            if (waiting.size() >= WAITING) {
                return CompletableFuture.failedStage(new CatalogUnavailable(
                        "too many changes are waiting for the catalog", new IllegalStateException("limit=" + WAITING)));
            }
            waiting.add(item);
            if (writing) {
                return item.written();
            }
            writing = true;
        }
        write();
        return item.written();
    }

    private void write() {
        List<Item<T>> batch = next();
        if (batch.isEmpty()) {
            return;
        }
        List<T> values = batch.stream().map(Item::value).toList();
        sql.ofTenant("batches")
                .change(connection -> writer.write(connection, values))
                .whenComplete((done, failure) -> {
                    if (failure == null) {
                        batch.forEach(item -> item.written().complete(done));
                    } else if (batch.size() > 1 && isSpoilt(failure)) {
                        oneByOne(batch);
                    } else {
                        batch.forEach(item -> item.written().completeExceptionally(failure));
                    }
                    write();
                });
    }

    private synchronized List<Item<T>> next() {
        int size = alone > 0 ? 1 : Math.min(waiting.size(), MOST);
        alone = Math.max(0, alone - 1);
        List<Item<T>> batch = new ArrayList<>(size);
        for (int i = 0; i < size; i++) {
            batch.add(waiting.remove());
        }
        writing = !batch.isEmpty();
        return batch;
    }

    private synchronized void oneByOne(List<Item<T>> batch) {
        batch.reversed().forEach(waiting::addFirst);
        alone = batch.size();
    }

    /** Returns true if an item caused the failure, and false if the catalog is unavailable. */
    private static boolean isSpoilt(Throwable failure) {
        return !(failure instanceof CatalogUnavailable)
                || (failure.getCause() instanceof SQLException refused
                        && refused.getSQLState() != null
                        && !PatientDataSource.isAway(refused));
    }
}
