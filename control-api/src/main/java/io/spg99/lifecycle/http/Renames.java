package io.spg99.lifecycle.http;

import io.spg99.lifecycle.catalog.CatalogConflict;
import io.spg99.lifecycle.catalog.DatabaseRow;
import io.spg99.lifecycle.catalog.DatabaseRows;
import io.spg99.lifecycle.catalog.Feature;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.model.DatabaseView;
import io.spg99.lifecycle.model.ObjectName;
import io.spg99.lifecycle.model.Protection;
import io.spg99.lifecycle.preflight.Action;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.pekko.Done;

/**
 * Renames a database. The catalog keeps names unique, so its commit decides the rename. The database's actor follows,
 * and the Reconciler tells it again if this node cannot.
 */
final class Renames {

    /** An actor postpones a rename only while it starts or replaces its writer, which takes a few seconds. */
    private static final Duration LONGEST_WAIT = Duration.ofSeconds(10);

    private static final Executor ASK_AGAIN = CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS);

    private final ApiServices services;
    private final DatabaseRows rows;
    private final DatabaseRow database;
    private final String id;
    private final String to;

    private Renames(ApiServices services, DatabaseRow database, String to) {
        this.services = services;
        this.rows = services.catalog().databases();
        this.database = database;
        this.id = database.spec().databaseId();
        this.to = to;
    }

    /**
     * Completes when the new name works at every Gateway and the old one is free. It stops the writer and the replicas,
     * also if they have clients. It fails with a {@link CatalogConflict} if the name is taken or a node is too old, and
     * with an {@link ApiError} if the name is invalid or the database's state forbids a rename.
     */
    static CompletionStage<Done> rename(ApiServices services, DatabaseRow database, String newName) {
        Renames rename = new Renames(services, database, newName);
        return CompletableFuture.runAsync(rename::requireValidName, Runnable::run)
                .thenCompose(valid -> Checks.requireInCatalog(Action.RENAME, services.catalog(), database))
                .thenCompose(complete -> services.databases().describe(rename.id))
                .thenApply(rename::currentName)
                .thenCompose(rename::renameFrom);
    }

    private void requireValidName() {
        if (!ObjectName.isValid(to)) {
            throw ApiError.badField("name", "the new name is invalid: " + ObjectName.RULE);
        }
        DatabaseRoutes.requireNotReserved(to);
    }

    private String currentName(DatabaseReply reply) {
        DatabaseView view = switch (reply) {
            case DatabaseReply.Described described -> described.view();
            case DatabaseReply.Unavailable later -> throw ApiError.unavailable(later.message());
            default -> throw DatabaseAnswers.notFound();
        };
        if (database.deleting() || view.state().equals(Lifecycle.DELETING.word())) {
            throw ApiError.conflict("the database is being deleted");
        }
        // The Reconciler finds an unfinished rename by the name in the catalog's view.
        if (database.view().isEmpty() || view.state().equals(Lifecycle.CREATING.word())) {
            throw ApiError.conflict("the database is being created or restored: wait until that is over");
        }
        if (Protection.isOn(view.more())) {
            throw ApiError.conflict(Protection.refusal(view.tenant(), view.name(), "renamed"));
        }
        if (view.name().equals(to)) {
            throw DatabaseRows.nameTaken(to);
        }
        return view.name();
    }

    private CompletionStage<Done> renameFrom(String from) {
        return services.require(Feature.RENAME)
                .thenCompose(open -> rows.rename(id, from, to))
                .thenCompose(decided -> tellActor(from, Instant.now().plus(LONGEST_WAIT))
                        .thenCombine(rows.knownToAllGateways(), (told, known) -> known));
    }

    private CompletionStage<Done> tellActor(String from, Instant end) {
        return services.databases()
                .rename(id, from, to)
                .exceptionally(failure -> new DatabaseReply.Unavailable("the database does not answer"))
                .thenCompose(reply -> switch (reply) {
                    case DatabaseReply.Accepted accepted -> rows.project(accepted.view(), accepted.sequence());
                    case DatabaseReply.Unavailable later -> tellAgain(from, end, later);
                    case DatabaseReply.Conflict conflict -> throw ApiError.conflict(conflict.message());
                    default -> throw DatabaseAnswers.notFound();
                });
    }

    private CompletionStage<Done> tellAgain(String from, Instant end, DatabaseReply.Unavailable reason) {
        if (Instant.now().isAfter(end)) {
            throw ApiError.unavailable("the database has the name \"" + to
                    + "\", but refuses logins until the platform has completed the rename: " + reason.message());
        }
        return CompletableFuture.supplyAsync(() -> tellActor(from, end), ASK_AGAIN)
                .thenCompose(Function.identity());
    }
}
