package io.spg99.control.database;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.catalog.access.TextVisibility;
import io.spg99.catalog.database.AllowedAddressRows;
import io.spg99.catalog.database.DatabaseRow;
import io.spg99.control.http.ApiRequest;
import io.spg99.lifecycle.database.DatabaseReply.Described;
import io.spg99.lifecycle.database.Databases;
import io.spg99.lifecycle.database.Lifecycle;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Asks the awake databases of a list for their current figures, because those of the catalog can be minutes old. A
 * sleeping database is not asked, and one that does not answer in time keeps the catalog's figures.
 */
public record LiveViews(Databases databases, AllowedAddressRows allowedAddresses, CatalogFields catalogFields) {

    private static final long ASK_LIMIT_MILLIS = 1000;

    /** Asks no more at once than a page has, because the queue to another node drops what does not fit. */
    CompletionStage<List<Described>> of(List<DatabaseRow> rows) {
        int count = Math.min(rows.size(), ApiRequest.MAX_LIMIT);
        List<CompletableFuture<Described>> asked =
                rows.stream().limit(count).map(this::of).toList();
        CompletionStage<List<Described>> first = CompletableFuture.allOf(asked.toArray(CompletableFuture[]::new))
                .thenApply(
                        done -> asked.stream().map(CompletableFuture::resultNow).toList());
        return count == rows.size()
                ? first
                : first.thenCompose(head -> of(rows.subList(count, rows.size()))
                        .thenApply(tail ->
                                Stream.concat(head.stream(), tail.stream()).toList()));
    }

    private CompletableFuture<Described> of(DatabaseRow row) {
        Described known = new Described(row.shown());
        if (!row.state().equals(Lifecycle.READY.word())) {
            return CompletableFuture.completedFuture(known);
        }
        return databases
                .describe(known.view().id())
                .thenApply(reply -> reply instanceof Described described ? described : known)
                .toCompletableFuture()
                .completeOnTimeout(known, ASK_LIMIT_MILLIS, TimeUnit.MILLISECONDS)
                .exceptionally(failure -> known);
    }

    /** Returns the items of a page, with the fields that only the catalog has. */
    CompletionStage<List<ObjectNode>> items(List<Described> page, TextVisibility sight) {
        return allowedAddresses
                .of(page.stream().map(database -> database.view().id()).toList())
                .thenApply(allowed -> page.stream()
                        .map(database -> item(
                                database, allowed.getOrDefault(database.view().id(), List.of())))
                        .toList())
                .thenCompose(items -> catalogFields.addTo(items, sight));
    }

    private static ObjectNode item(Described database, List<String> addresses) {
        ObjectNode json = DatabaseAnswers.json(database.view(), addresses);
        LoadField.all(database.load()).forEach(json::putPOJO);
        return json;
    }
}
