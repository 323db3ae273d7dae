package io.spg99.lifecycle.http;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Histories;
import io.spg99.lifecycle.database.HistoryReply;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.Moment;
import io.spg99.storage.wal.Lsn;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Refuses branches and restores, for an API whose {@link ApiServices} were given no {@link Histories}. */
enum NoHistories implements Histories {
    INSTANCE;

    private static final String REFUSAL = "this server was started without access to the histories of databases";

    @Override
    public CompletionStage<HistoryReply> locate(String databaseId, Moment moment) {
        return completedStage(new HistoryReply.Conflict(REFUSAL));
    }

    @Override
    public CompletionStage<HistoryReply> show(String databaseId, Optional<Lsn> before, int limit) {
        return completedStage(new HistoryReply.Conflict(REFUSAL));
    }

    @Override
    public CompletionStage<DatabaseReply> restore(String databaseId, Copy from) {
        return completedStage(new DatabaseReply.Conflict(REFUSAL));
    }
}
