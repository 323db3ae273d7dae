package io.spg99.control.rule;

import io.spg99.catalog.database.DatabaseRow;
import io.spg99.catalog.database.DatabaseRows;
import io.spg99.catalog.database.ImportRows;
import io.spg99.lifecycle.preflight.HistoryAction;
import io.spg99.lifecycle.preflight.PreflightFact;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/** Applies the rules of {@link PreflightChecks} to the facts that only the catalog has. */
public record CatalogChecks(DatabaseRows rows, ImportRows imports) {

    /** Fails if what the catalog knows of the database forbids the action. */
    public CompletionStage<Void> require(HistoryAction action, DatabaseRow database) {
        // The insertion of an ordinary branch checks the plan, before anything has happened.
        CompletionStage<Optional<String>> noRoom = action == HistoryAction.TABLE_RESTORE || action == HistoryAction.DIFF
                ? rows.whyNoRoom()
                : CompletableFuture.completedStage(Optional.empty());
        return imports.of(database.spec().databaseId())
                .thenAcceptBoth(
                        noRoom,
                        (mark, reason) -> PreflightChecks.require(
                                action,
                                Stream.<PreflightFact>concat(
                                                mark.stream()
                                                        .map(found -> new PreflightFact.UnfinishedImport(
                                                                database.spec().name())),
                                                reason.stream().map(PreflightFact.FullPlan::new))
                                        .toList()));
    }
}
