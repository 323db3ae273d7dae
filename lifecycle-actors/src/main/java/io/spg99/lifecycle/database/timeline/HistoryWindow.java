package io.spg99.lifecycle.database.timeline;

import io.spg99.base.time.ClusterClock;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.HistoryReply;
import io.spg99.lifecycle.database.StoredArchive;
import io.spg99.lifecycle.database.Timelines;
import io.spg99.lifecycle.database.event.Measures;
import io.spg99.lifecycle.model.Base;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.LocatedMoment;
import io.spg99.lifecycle.model.Moment;
import io.spg99.lifecycle.model.StoredBase;
import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.history.TimelineHistories;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The moments to which a database can go back, and the timeline that has each of them.
 *
 * <p>A restore begins its timeline beyond the LSNs of the one before, so an LSN belongs to one span, as a time does.
 *
 * @param spans oldest first; the last is the current timeline
 * @param earliestCommitTime the earliest time that the WAL can show for a commit in the window
 */
public record HistoryWindow(List<Span> spans, Instant earliest, Instant latest, Instant earliestCommitTime) {

    /**
     * One timeline.
     *
     * @param since when it became the database's
     * @param first the earliest position at which it can be cut
     * @param end where its archive ends
     */
    public record Span(Base base, Instant since, Lsn first, Lsn end) {

        boolean has(Lsn lsn) {
            return !lsn.isBefore(first) && !lsn.isAfter(end);
        }
    }

    /** The caller's clock may be ahead by this much when it means the present. */
    private static final Duration CLOCK_SKEW = Duration.ofSeconds(5);

    public HistoryWindow {
        spans = List.copyOf(spans);
    }

    /** @param latest the archive has every commit that was acknowledged before this time */
    public static HistoryWindow of(Existing database, Measures known, Instant now, Instant latest) {
        List<Span> spans = new ArrayList<>();
        for (Timelines.Former former : database.timelines().former()) {
            spans.add(span(former.base().toBase(), former.since(), former.end(), known));
        }
        spans.add(span(database.made(), database.timelineSince(), archivedEnd(database, known), known));
        // A limit in the future is from a wrong clock. The LSNs of the spans say what is really gone.
        Instant earliest = Stream.of(
                        spans.getFirst().since(),
                        known.trim().map(Measures.Trim::keptFrom).orElse(Instant.MIN))
                .filter(limit -> !ClusterClock.isAhead(limit, now))
                .reduce(database.historyStart(now), BinaryOperator.maxBy(Comparator.naturalOrder()));
        Instant start = earliest.isAfter(latest) ? latest : earliest;
        return new HistoryWindow(spans, start, latest, known.earliestCommitTime(start, now));
    }

    private static Span span(Base base, Instant since, Lsn end, Measures known) {
        Lsn first = known.trim()
                .filter(trim ->
                        trim.timelineId().equals(base.timeline().timeline().value()))
                .map(Measures.Trim::earliest)
                .orElse(base.timeline().end());
        return new Span(base, since, Lsn.min(first, end), end);
    }

    public static Lsn archivedEnd(Existing database, Measures known) {
        return StoredArchive.of(database, known).end();
    }

    /** Returns the time before which every acknowledged commit is in object storage. */
    public static Instant archivedAt(Existing database, Measures known) {
        return StoredArchive.of(database, known).at();
    }

    public Lsn earliestLsn() {
        return spans.getFirst().first();
    }

    public Lsn latestLsn() {
        return spans.getLast().end();
    }

    /** Returns true for the last state of a timeline. That is the present, or the state that undoes a restore. */
    public boolean isEnd(Lsn lsn) {
        return spans.stream().anyMatch(span -> span.end().equals(lsn));
    }

    /**
     * Applies the retention to the LSNs of the oldest span, and of the span that has {@code lsn}. Object storage keeps
     * WAL for longer than the retention, and only the commit times in that WAL tell which LSNs are too old.
     */
    public CompletionStage<HistoryWindow> narrowed(TimelineHistories histories, Optional<Lsn> lsn) {
        CompletionStage<HistoryWindow> result = CompletableFuture.completedStage(this);
        for (Span span : spans) {
            boolean matters =
                    span.equals(spans.getFirst()) || lsn.filter(span::has).isPresent();
            if (matters && span.since().isBefore(earliest)) {
                result = result.thenCombine(
                        histories.commits(span.base().timeline(), earliestCommitTime, Optional.empty(), 0),
                        (window, listed) -> window.narrowed(span, listed.earliest()));
            }
        }
        return result;
    }

    /** @param lowest the LSN of the span's state at {@link #earliest}, if that is known */
    public HistoryWindow narrowed(Span span, Optional<Lsn> lowest) {
        Lsn first = Lsn.min(Lsn.max(span.first(), lowest.orElse(span.first())), span.end());
        Span narrow = new Span(span.base(), span.since(), first, span.end());
        return new HistoryWindow(
                spans.stream().map(one -> one.equals(span) ? narrow : one).toList(),
                earliest,
                latest,
                earliestCommitTime);
    }

    /** Returns empty if the moment is outside the window. An LSN needs a window that was {@link #narrowed}. */
    public Optional<LocatedMoment> find(DatabaseSpec database, Moment moment) {
        if (moment.lsn().isPresent()) {
            Lsn lsn = moment.lsn().get();
            return newest(span -> span.has(lsn))
                    .map(span -> source(database, span, lsn, Optional.empty(), Optional.empty()));
        }
        Instant time = moment.time().orElse(latest);
        if (time.isBefore(earliest) || time.isAfter(latest.plus(CLOCK_SKEW))) {
            return Optional.empty();
        }
        return Optional.of(
                find(database, moment, moment.time().map(this::spanAt).orElse(spans.getLast())));
    }

    /** @param moment a time, or the present */
    public LocatedMoment find(DatabaseSpec database, Moment moment, Span span) {
        return source(
                database,
                span,
                span.end(),
                moment.time(),
                Optional.of(moment.time().filter(latest::isAfter).orElse(latest)));
    }

    /** Returns the span that has a time, if the clock was right at each restore. */
    public Span spanAt(Instant time) {
        return newest(one -> !one.since().isAfter(time)).orElse(spans.getFirst());
    }

    private Optional<Span> newest(Predicate<Span> has) {
        return spans.reversed().stream().filter(has).findFirst();
    }

    private static LocatedMoment source(
            DatabaseSpec database, Span span, Lsn limit, Optional<Instant> time, Optional<Instant> at) {
        return new LocatedMoment(database.databaseId(), database.name(), StoredBase.of(span.base()), limit, time, at);
    }

    public HistoryReply.Outside outside() {
        return new HistoryReply.Outside(
                earliest, earliestLsn().toString(), latest, latestLsn().toString());
    }
}
