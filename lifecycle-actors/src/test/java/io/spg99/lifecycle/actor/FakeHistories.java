package io.spg99.lifecycle.actor;

import io.spg99.base.time.DeletionTime;
import io.spg99.lifecycle.database.DatabaseFixtures;
import io.spg99.lifecycle.database.DeletionPolicy;
import io.spg99.lifecycle.database.HistoryServices;
import io.spg99.lifecycle.database.Samples;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.history.Commits;
import io.spg99.storage.history.HistoryAnswer;
import io.spg99.storage.history.Retained;
import io.spg99.storage.history.SealRequest;
import io.spg99.storage.history.Sealed;
import io.spg99.storage.history.TimelineHistories;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalSource;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import org.awaitility.Awaitility;

/** History services whose requests a test takes and answers. */
public final class FakeHistories implements TimelineHistories {

    public record Call<R, A>(R request, CompletableFuture<A> answer) {}

    private final BlockingQueue<Call<Lsn, HistoryAnswer.Archived>> archives = new LinkedBlockingQueue<>();
    private final BlockingQueue<Call<SealRequest, HistoryAnswer.OfSeal>> seals = new LinkedBlockingQueue<>();

    HistoryServices services(int recovery) {
        return new HistoryServices(
                this,
                recovery,
                DatabaseFixtures.unboundLags(),
                group -> true,
                DeletionPolicy.FINAL,
                Optional.empty(),
                DeletionTime::of);
    }

    /** What a listing says about the lowest LSN in the window. */
    volatile Optional<Lsn> earliest = Optional.empty();

    /** The answer for a time before all commits. */
    volatile Optional<Lsn> firstReadable = Optional.empty();

    /** What a listing says about the Pageserver's builds. */
    volatile Optional<Map<String, Set<String>>> builds = Optional.empty();

    /** The positions that any time can mean in each timeline. */
    volatile Map<TimelineId, List<Lsn>> cuts = Map.of();

    /** The time of the last commit in each timeline. */
    volatile Map<TimelineId, Instant> lastCommits = Map.of();

    volatile Optional<Instant> setBackTo = Optional.empty();

    volatile boolean bucketAway;

    /** Otherwise the test answers the seals of trials too. */
    volatile boolean passesTrials = true;

    static HistoryAnswer.OfSeal passed(SealRequest trial) {
        String build = trial.build().orElseThrow();
        String image = (build.startsWith("18-") ? "pg18.6-of-" : "pg17.11-on-") + build;
        return new HistoryAnswer.SealMade(new Sealed(
                image, Samples.RESTORED.timeline(), trial.cut().archived(), Optional.empty(), List.of(), 10));
    }

    /** The commit time from which the last collection has kept the history. */
    volatile Instant keptFrom = Instant.MIN;

    /** The commit time at which the last listing has begun. */
    volatile Instant listedFrom = Instant.MIN;

    /** Its request is the end of the WAL. */
    public Call<Lsn, HistoryAnswer.Archived> nextArchive() {
        return next(archives);
    }

    Call<SealRequest, HistoryAnswer.OfSeal> nextSeal() {
        return next(seals);
    }

    private static <T> T next(BlockingQueue<T> calls) {
        Awaitility.await("a request").until(() -> !calls.isEmpty());
        return calls.remove();
    }

    private static <R, A> CompletionStage<A> add(BlockingQueue<Call<R, A>> calls, R request) {
        Call<R, A> call = new Call<>(request, new CompletableFuture<>());
        calls.add(call);
        return call.answer();
    }

    @Override
    public boolean isReachable() {
        return true;
    }

    @Override
    public CompletionStage<HistoryAnswer.Archived> archive(
            TimelineBase base, WalHistory history, Lsn end, List<WalSource> sources, Optional<Lsn> examineFrom) {
        return add(archives, end);
    }

    @Override
    public CompletionStage<HistoryAnswer.OfSeal> seal(SealRequest request) {
        if (passesTrials && request.trial().isPresent()) {
            return CompletableFuture.completedStage(passed(request));
        }
        return add(seals, request);
    }

    @Override
    public CompletionStage<List<Lsn>> cuts(TimelineBase base, Instant time) {
        return CompletableFuture.completedStage(cuts.getOrDefault(base.timeline(), List.of()));
    }

    @Override
    public CompletionStage<Retained> collect(TimelineBase base, Instant keepFrom) {
        keptFrom = keepFrom;
        return CompletableFuture.completedStage(new Retained(base.end(), 0, 0, Optional.empty()));
    }

    @Override
    public CompletionStage<HistoryAnswer.Listed> commits(
            TimelineBase base, Instant since, Optional<Lsn> before, int limit) {
        listedFrom = since;
        if (bucketAway) {
            return CompletableFuture.failedStage(new IOException("the bucket is away"));
        }
        return CompletableFuture.completedStage(new HistoryAnswer.Listed(
                new Commits(base.end(), Optional.ofNullable(lastCommits.get(base.timeline())), List.of(), setBackTo),
                false,
                since.equals(Instant.EPOCH) ? firstReadable : earliest,
                builds,
                Optional.empty()));
    }
}
