package io.spg99.lifecycle.http;

import io.spg99.lifecycle.catalog.DatabaseRow;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Databases;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.model.DatabaseView;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * Asks the awake databases of a page for their current figures, because those of the catalog can be minutes old. A
 * sleeping database is not asked, and one that does not answer in time keeps the catalog's figures.
 */
record LiveViews(Databases databases) {

    private static final long ASK_LIMIT_MILLIS = 1000;

    CompletionStage<List<DatabaseView>> of(List<DatabaseRow> page) {
        List<CompletableFuture<DatabaseView>> views =
                page.stream().map(this::of).toList();
        return CompletableFuture.allOf(views.toArray(CompletableFuture[]::new))
                .thenApply(
                        done -> views.stream().map(CompletableFuture::resultNow).toList());
    }

    private CompletableFuture<DatabaseView> of(DatabaseRow row) {
        DatabaseView known = row.shown();
        if (!row.state().equals(Lifecycle.READY.word())) {
            return CompletableFuture.completedFuture(known);
        }
        return databases
                .describe(known.id())
                .thenApply(reply -> reply instanceof DatabaseReply.Described described ? described.view() : known)
                .toCompletableFuture()
                .completeOnTimeout(known, ASK_LIMIT_MILLIS, TimeUnit.MILLISECONDS)
                .exceptionally(failure -> known);
    }
}
