package io.spg99.lifecycle.actor;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.history.HistoryAnswer;
import io.spg99.storage.history.Retained;
import io.spg99.storage.history.SealRequest;
import io.spg99.storage.history.TimelineHistories;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalSource;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Fails every request. */
public final class NoHistories implements TimelineHistories {

    private static final String REASON = "this platform keeps no history";

    @Override
    public boolean isReachable() {
        return false;
    }

    @Override
    public CompletionStage<HistoryAnswer.Archived> archive(
            TimelineBase base, WalHistory history, Lsn end, List<WalSource> sources, Optional<Lsn> examineFrom) {
        return refused();
    }

    @Override
    public CompletionStage<HistoryAnswer.OfSeal> seal(SealRequest request) {
        return refused();
    }

    @Override
    public CompletionStage<Retained> collect(TimelineBase base, Instant keepFrom) {
        return refused();
    }

    @Override
    public CompletionStage<HistoryAnswer.Listed> commits(
            TimelineBase base, Instant since, Optional<Lsn> before, int limit) {
        return refused();
    }

    private static <T> CompletionStage<T> refused() {
        return CompletableFuture.failedStage(new UnsupportedOperationException(REASON));
    }
}
