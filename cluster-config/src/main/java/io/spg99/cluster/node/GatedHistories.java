package io.spg99.cluster.node;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Histories;
import io.spg99.lifecycle.database.HistoryReply;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.GroupMove;
import io.spg99.lifecycle.model.Moment;
import io.spg99.lifecycle.model.PointRequest;
import io.spg99.storage.wal.Lsn;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/** Refuses requests about histories during an upgrade. A Database actor on an older node would never answer them. */
record GatedHistories(Histories histories, ManifestFormats formats) implements Histories {

    @Override
    public CompletionStage<HistoryReply> locate(String databaseId, Moment moment) {
        return unlessRefused(HistoryReply.Conflict::new, () -> histories.locate(databaseId, moment));
    }

    @Override
    public CompletionStage<HistoryReply> show(String databaseId, Optional<Lsn> before, int limit) {
        return unlessRefused(HistoryReply.Conflict::new, () -> histories.show(databaseId, before, limit));
    }

    @Override
    public CompletionStage<HistoryReply> points(String databaseId, PointRequest request) {
        return unlessRefused(HistoryReply.Conflict::new, () -> histories.points(databaseId, request));
    }

    @Override
    public CompletionStage<DatabaseReply> restore(String databaseId, Copy from) {
        return restore(databaseId, from, List.of());
    }

    @Override
    public CompletionStage<DatabaseReply> restore(String databaseId, Copy from, List<String> extensions) {
        return unlessRefused(DatabaseReply.Conflict::new, () -> histories.restore(databaseId, from, extensions));
    }

    @Override
    public CompletionStage<DatabaseReply> move(String databaseId, GroupMove move) {
        return unlessRefused(DatabaseReply.Conflict::new, () -> histories.move(databaseId, move));
    }

    @Override
    public CompletionStage<HistoryReply> trial(String databaseId, String trialId, Optional<String> build) {
        return histories.trial(databaseId, trialId, build);
    }

    @Override
    public CompletionStage<DatabaseReply> cancel(String databaseId, String operationId) {
        return histories.cancel(databaseId, operationId);
    }

    private <T> CompletionStage<T> unlessRefused(Function<String, T> refusal, Supplier<CompletionStage<T>> request) {
        return formats.whyNoSeals()
                .map(reason -> completedStage(refusal.apply(reason)))
                .orElseGet(request);
    }
}
