package io.spg99.catalog.database;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.spg99.catalog.access.ApiKeyRows;
import io.spg99.catalog.access.TemporaryLoginRows;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Databases;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.view.DatabaseView;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.pekko.Done;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * After a start, wakes the actors of all databases that had an operation in progress, in small batches. Their recovery
 * then completes a creation or deletion, notices a writer that died with its node, or deletes what has expired.
 * It also completes renames, undeletes and erasures, and starts the databases that have an enabled subscription.
 * Each run also deletes the logins and keys that have expired, and counts the overdue restore points.
 */
public final class Reconciler {

    private static final Logger LOG = LoggerFactory.getLogger(Reconciler.class);

    /** This many rows are read at once, which only bounds the memory. */
    private static final int PORTION = 100;

    private final DatabaseRows rows;
    private final SubscriberRows subscribers;
    private final TemporaryLoginRows logins;
    private final ApiKeyRows keys;
    private final Databases databases;

    private volatile long overduePoints;

    public Reconciler(
            DatabaseRows rows,
            SubscriberRows subscribers,
            TemporaryLoginRows logins,
            ApiKeyRows keys,
            Databases databases) {
        this.rows = rows;
        this.subscribers = subscribers;
        this.logins = logins;
        this.keys = keys;
        this.databases = databases;
    }

    public void bindTo(MeterRegistry meters) {
        Gauge.builder("spg99.point.overdue.databases", () -> overduePoints)
                .description("databases whose scheduled restore point is overdue")
                .register(meters);
    }

    /**
     * Runs now and after each pause, until cancelled. The repetition finds the databases of a lost node while other
     * nodes keep running.
     */
    public Cancellable keepRunning(ActorSystem<?> system, Duration pause) {
        AtomicBoolean underWay = new AtomicBoolean();
        return system.scheduler()
                .scheduleWithFixedDelay(
                        Duration.ZERO,
                        pause,
                        () -> {
                            if (underWay.compareAndSet(false, true)) {
                                run().whenComplete((seen, failure) -> {
                                    underWay.set(false);
                                    if (failure != null) {
                                        LOG.warn(
                                                "cannot list the databases to reconcile, will retry: reason={}",
                                                failure.getMessage());
                                    }
                                });
                            }
                        },
                        system.executionContext());
    }

    /**
     * Completes with the number of databases that it has reconciled. A database that does not answer is logged and left
     * as it is.
     */
    public CompletionStage<Integer> run() {
        return startSubscribers("")
                .thenCompose(started -> continueErasures())
                .thenCompose(told -> from("", 0))
                .thenCombine(sweep(), (seen, swept) -> seen)
                .thenCombine(rows.countOverduePoints().thenAccept(count -> overduePoints = count), (seen, set) -> seen);
    }

    private CompletionStage<Void> continueErasures() {
        return rows.erasures()
                .unfinished()
                .thenCompose(ids ->
                        CompletableFuture.allOf(ids.stream().map(this::purge).toArray(CompletableFuture<?>[]::new)));
    }

    private CompletableFuture<?> purge(String id) {
        return databases
                .purge(id, true)
                .exceptionally(failure -> {
                    LOG.warn(
                            "cannot purge an erased database, will retry: database={} reason={}",
                            id,
                            failure.getMessage());
                    return null;
                })
                .toCompletableFuture();
    }

    private CompletionStage<Done> sweep() {
        return logins.sweep()
                .thenCompose(swept -> keys.sweep())
                .thenCompose(swept -> rows.erasures().sweep())
                .exceptionally(failure -> {
                    LOG.warn(
                            "cannot delete expired logins, keys and records of purges, will retry: reason={}",
                            failure.getMessage());
                    return Done.getInstance();
                });
    }

    private CompletionStage<Void> startSubscribers(String afterId) {
        return subscribers.ids(afterId, PORTION).thenCompose(ids -> {
            CompletableFuture<Void> started = CompletableFuture.allOf(
                    ids.stream().map(this::startSubscriber).toArray(CompletableFuture<?>[]::new));
            return ids.size() < PORTION ? started : started.thenCompose(done -> startSubscribers(ids.getLast()));
        });
    }

    private CompletableFuture<Void> startSubscriber(String id) {
        return databases
                .startSubscriber(id)
                .<Void>thenApply(reply -> null)
                .exceptionally(failure -> {
                    LOG.warn(
                            "cannot start a database that has a subscription, will retry: database={} reason={}",
                            id,
                            failure.getMessage());
                    return null;
                })
                .toCompletableFuture();
    }

    private CompletionStage<Integer> from(String afterId, int done) {
        return rows.unsettled(afterId, PORTION).thenCompose(portion -> {
            if (portion.isEmpty()) {
                return CompletableFuture.completedStage(done);
            }
            return all(portion)
                    .thenCompose(seen -> from(portion.getLast().spec().databaseId(), done + portion.size()));
        });
    }

    private CompletionStage<Void> all(List<DatabaseRow> portion) {
        CompletionStage<Void> last = CompletableFuture.completedStage(null);
        for (DatabaseRow row : portion) {
            last = last.thenCompose(before -> settle(row)).exceptionally(failure -> {
                LOG.warn(
                        "cannot reconcile a database, will retry: database={} state={} reason={}",
                        row.id(),
                        row.state(),
                        failure.getMessage());
                return null;
            });
        }
        return last;
    }

    private CompletionStage<Void> settle(DatabaseRow row) {
        String id = row.id();
        if (row.hidden()) {
            return databases.describe(id).thenCompose(reply -> removeIfGone(row, reply));
        }
        if (row.deletedAt().isPresent()) {
            return databases.undelete(row.spec(), row.deletedAt().get()).thenCompose(reply -> removeIfGone(row, reply));
        }
        if (row.deleting()) {
            return databases.delete(id, true).thenCompose(reply -> removeIfGone(row, reply));
        }
        String name = row.spec().name();
        String actorsName = row.view().map(DatabaseView::name).orElse(name);
        if (!actorsName.equals(name)) {
            return databases.rename(id, actorsName, name).thenCompose(reply -> removeIfGone(row, reply));
        }
        if (row.state().equals(Lifecycle.CREATING.word())) {
            return databases.create(row.spec()).thenAccept(reply -> {});
        }
        return databases.describe(id).thenCompose(reply -> removeIfGone(row, reply));
    }

    /** If the row's database no longer exists, a deletion was cut short before its last step. */
    private CompletionStage<Void> removeIfGone(DatabaseRow row, DatabaseReply reply) {
        return reply instanceof DatabaseReply.NotFound
                ? rows.remove(row.id()).thenAccept(done -> {})
                : CompletableFuture.completedStage(null);
    }
}
