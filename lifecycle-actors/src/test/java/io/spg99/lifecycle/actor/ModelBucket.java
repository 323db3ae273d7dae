package io.spg99.lifecycle.actor;

import static java.util.concurrent.CompletableFuture.completedStage;
import static java.util.concurrent.CompletableFuture.failedStage;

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
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;

/** History services that answer at once, from a model of each timeline's WAL. A text stands for a database's rows. */
final class ModelBucket implements TimelineHistories {

    /** @param rows present for a commit */
    private record WalRecord(Lsn end, Instant at, Optional<String> rows) {}

    private static final class Timeline {
        final TimelineBase base;
        final String firstRows;
        final List<WalRecord> wal = new ArrayList<>();
        Instant keptFrom = Instant.MIN;

        Timeline(TimelineBase base, String firstRows) {
            this.base = base;
            this.firstRows = firstRows;
        }

        Optional<WalRecord> last(Predicate<WalRecord> wanted) {
            return wal.reversed().stream().filter(wanted).findFirst();
        }

        Lsn endOfLast(Predicate<WalRecord> wanted) {
            return last(wanted).map(WalRecord::end).orElse(base.end());
        }

        Lsn firstReadable() {
            return endOfLast(record -> record.at().isBefore(keptFrom));
        }
    }

    private final Map<TimelineId, Timeline> timelines = new HashMap<>();
    private final List<SealRequest> seals = new ArrayList<>();
    private int requests;

    volatile Clock clock = Clock.systemUTC();
    volatile Predicate<TimelineId> isDeleted = timeline -> false;

    volatile boolean away;
    volatile boolean sealsFail;

    /** Seals of scheduled points get no answer. */
    volatile boolean scheduledSealsWait;

    /** A seal at such a time is refused. */
    volatile Predicate<Instant> isAmbiguous = time -> false;

    synchronized void begin(TimelineBase base, String rows) {
        timelines.put(base.timeline(), new Timeline(base, rows));
    }

    /** Adds a commit that leaves these rows, or else a record such as a checkpoint. */
    synchronized void append(TimelineId timeline, Instant at, Optional<String> rows) {
        find(timeline).wal.add(new WalRecord(end(timeline).plus(800), at, rows));
    }

    synchronized Lsn end(TimelineId timeline) {
        return find(timeline).endOfLast(record -> true);
    }

    synchronized String rowsOfPoint(TimelineId point) {
        return isDeleted.test(point) ? "deleted" : find(point).firstRows;
    }

    /** Returns the requests that have made a timeline. */
    synchronized List<SealRequest> seals() {
        return List.copyOf(seals);
    }

    synchronized int requests() {
        return requests;
    }

    private Timeline find(TimelineId timeline) {
        return Objects.requireNonNull(timelines.get(timeline));
    }

    @Override
    public boolean isReachable() {
        return true;
    }

    @Override
    public CompletionStage<HistoryAnswer.Archived> archive(
            TimelineBase base, WalHistory history, Lsn end, List<WalSource> sources, Optional<Lsn> examineFrom) {
        return completedStage(new HistoryAnswer.Archived(Optional.empty()));
    }

    @Override
    public synchronized CompletionStage<HistoryAnswer.OfSeal> seal(SealRequest request) {
        requests++;
        if (away || sealsFail) {
            return failedStage(new IOException("the seal has failed"));
        }
        if (scheduledSealsWait && request.scheduled()) {
            return new CompletableFuture<>();
        }
        Timeline source = find(request.source().timeline());
        Instant time = request.cut().time().orElse(Instant.MAX);
        if (isDeleted.test(source.base.timeline()) || time.isBefore(source.keptFrom) || isAmbiguous.test(time)) {
            return completedStage(new HistoryAnswer.SealRefused("the moment cannot be found"));
        }
        Lsn cut = Lsn.min(
                request.cut().lsn().orElseThrow(),
                source.endOfLast(record -> !record.at().isAfter(time)));
        Optional<WalRecord> commit =
                source.last(record -> record.rows().isPresent() && !record.end().isAfter(cut));
        TimelineBase base = new TimelineBase(request.timeline(), 1, 16 << 20, Lsn.parse("FF/0"), new byte[] {1});
        begin(base, commit.flatMap(WalRecord::rows).orElse(source.firstRows));
        seals.add(request);
        return completedStage(
                new HistoryAnswer.SealMade(new Sealed("image", base, cut, commit.map(WalRecord::at), List.of(), 10)));
    }

    synchronized Instant keptFrom(TimelineBase base) {
        return find(base.timeline()).keptFrom;
    }

    @Override
    public synchronized CompletionStage<Retained> collect(TimelineBase base, Instant keepFrom) {
        requests++;
        if (away) {
            return failedStage(new IOException("the bucket is away"));
        }
        Timeline timeline = find(base.timeline());
        timeline.keptFrom = keepFrom.isAfter(timeline.keptFrom) ? keepFrom : timeline.keptFrom;
        Optional<Instant> again = timeline.last(record -> !record.at().isBefore(keepFrom))
                .map(record -> clock.instant()
                        .plus(Duration.between(keepFrom, record.at()))
                        .plusSeconds(1));
        return completedStage(new Retained(timeline.firstReadable(), 0, 0, again));
    }

    @Override
    public synchronized CompletionStage<HistoryAnswer.Listed> commits(
            TimelineBase base, Instant since, Optional<Lsn> before, int limit) {
        requests++;
        if (away) {
            return failedStage(new IOException("the bucket is away"));
        }
        Timeline timeline = find(base.timeline());
        Lsn lastCommit = timeline.endOfLast(
                record -> record.rows().isPresent() && !record.at().isAfter(since));
        Commits commits = new Commits(
                end(base.timeline()),
                timeline.last(record -> record.rows().isPresent()).map(WalRecord::at),
                List.of(),
                Optional.empty());
        return completedStage(new HistoryAnswer.Listed(
                commits,
                false,
                Optional.of(Lsn.max(lastCommit, timeline.firstReadable())),
                Optional.empty(),
                Optional.empty()));
    }
}
