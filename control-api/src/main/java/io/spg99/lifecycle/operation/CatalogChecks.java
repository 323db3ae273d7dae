package io.spg99.lifecycle.operation;

import io.spg99.lifecycle.catalog.DatabaseRow;
import io.spg99.lifecycle.catalog.DatabaseRows;
import io.spg99.lifecycle.catalog.ImportRows;
import io.spg99.lifecycle.preflight.Action;
import io.spg99.lifecycle.preflight.Fact;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/** Applies the rules of {@link Checks} to the facts that only the catalog has. */
record CatalogChecks(DatabaseRows rows, ImportRows imports) {

    /** Fails if what the catalog knows of the database forbids the action. */
    CompletionStage<Void> require(Action action, DatabaseRow database) {
        // The insertion of an ordinary branch checks the plan, before anything has happened.
        CompletionStage<Optional<String>> noRoom = action == Action.TABLE_RESTORE || action == Action.DIFF
                ? rows.whyNoRoom()
                : CompletableFuture.completedStage(Optional.empty());
        return imports.of(database.spec().databaseId())
                .thenAcceptBoth(
                        noRoom,
                        (mark, reason) -> Checks.require(
                                action,
                                Stream.<Fact>concat(
                                                mark.stream()
                                                        .map(found -> new Fact.UnfinishedImport(
                                                                database.spec().name())),
                                                reason.stream().map(Fact.FullPlan::new))
                                        .toList()));
    }
}
