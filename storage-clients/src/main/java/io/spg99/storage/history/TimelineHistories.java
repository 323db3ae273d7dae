package io.spg99.storage.history;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalSource;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Port: the history services of the cluster. No method blocks. A stage fails if a later call may succeed; see
 * {@link HistoryServiceCommand} for the arguments.
 */
public interface TimelineHistories {

    /** Returns false while no Pageserver offers the service. */
    boolean isReachable();

    CompletionStage<HistoryAnswer.Archived> archive(
            TimelineBase base, WalHistory history, Lsn end, List<WalSource> sources, Optional<Lsn> examineFrom);

    CompletionStage<HistoryAnswer.OfSeal> seal(SealRequest request);

    CompletionStage<Retained> collect(TimelineBase base, Instant keepFrom);

    CompletionStage<HistoryAnswer.Listed> commits(TimelineBase base, Instant since, Optional<Lsn> before, int limit);

    /** Returns the positions that a time can mean in a timeline. Only a wrong clock makes them several. */
    default CompletionStage<List<Lsn>> cuts(TimelineBase base, Instant time) {
        return commits(base, time, Optional.empty(), 0)
                .thenApply(listed -> listed.earliest().stream().toList());
    }
}
