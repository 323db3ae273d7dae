package io.spg99.lifecycle.database.history;

import io.spg99.base.time.ClusterClock;
import io.spg99.lifecycle.database.timeline.HistoryWindow;
import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.history.HistoryAnswer;
import io.spg99.storage.history.TimelineHistories;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/**
 * Chooses the timeline for a time in a database that has several. The dates of the restores decide, unless the commits of
 * a nearby timeline show that a wrong clock gave such a date. It runs outside the actor.
 */
record SpanChoice(TimelineHistories histories, HistoryWindow window, Instant time) {

    /** Each earlier timeline costs a listing of its commits. */
    private static final int MOST_EARLIER_SPANS = 4;

    /** @param doubts the positions that the time can mean; empty if it is not ambiguous */
    record Choice(HistoryWindow.Span span, List<Lsn> doubts) {

        Choice with(List<Lsn> more) {
            return new Choice(
                    span, Stream.concat(doubts.stream(), more.stream()).toList());
        }
    }

    /** The result never fails, because damage in another timeline must not prevent a restore. */
    CompletionStage<Choice> choose() {
        List<HistoryWindow.Span> spans = window.spans();
        HistoryWindow.Span dated = window.spanAt(time);
        int index = spans.indexOf(dated);
        Choice usual = new Choice(dated, List.of());
        int next = index + 1;
        // Of several restores that are dated in the future, only the last has commits with right times.
        while (next + 1 < spans.size()
                && isFuture(spans.get(next).since())
                && isFuture(spans.get(next + 1).since())) {
            next++;
        }
        return ask(
                        next,
                        (span, listed) -> hasCommitsUpToTime(span, listed)
                                .thenApply(had -> ifBegunEarlier(dated, span, listed, had)))
                .thenCombine(
                        doubtsOfEarlierSpans(dated, index),
                        (later, earlier) -> later.map(
                                        choice -> choice.doubts().isEmpty() ? choice : choice.with(earlier))
                                .orElse(usual.with(earlier)))
                .thenCompose(choice -> withCuts(choice, dated));
    }

    /** A clock that was behind may have dated several restores, and then the timelines between them show no error. */
    private CompletionStage<List<Lsn>> doubtsOfEarlierSpans(HistoryWindow.Span dated, int index) {
        CompletionStage<Choice> all = CompletableFuture.completedStage(new Choice(dated, List.of()));
        for (int back = 1; back <= MOST_EARLIER_SPANS; back++) {
            all = all.thenCombine(
                    ask(
                            index - back,
                            (span, listed) -> CompletableFuture.completedStage(ifEndedLater(dated, span, listed))),
                    (sum, found) -> sum.with(found.map(Choice::doubts).orElse(List.of())));
        }
        return all.thenApply(Choice::doubts);
    }

    /**
     * Returns the positions that a time before the date of the first timeline can mean. There are none unless its commits
     * show that the date may be wrong. The result never fails.
     */
    CompletionStage<List<Lsn>> doubtsBeforeCreation() {
        HistoryWindow.Span first = window.spans().getFirst();
        HistoryWindow.Span dated = window.spanAt(time);
        Choice doubt = new Choice(first, List.of(first.first()));
        CompletionStage<Optional<Choice>> found = dated.equals(first)
                ? ask(
                        0,
                        (span, listed) -> mayHaveBegunEarlier(span, listed)
                                .thenApply(may -> Optional.of(doubt).filter(any -> may)))
                : withCuts(doubt, first)
                        .thenCompose(choice -> withCuts(choice, dated))
                        .thenApply(Optional::of);
        return found.thenApply(choice -> choice.map(Choice::doubts).orElse(List.of()));
    }

    private CompletionStage<Boolean> mayHaveBegunEarlier(HistoryWindow.Span span, HistoryAnswer.Listed listed) {
        boolean wasSetBack =
                listed.commits().setBackTo().filter(span.since()::isAfter).isPresent();
        return wasSetBack || !ClusterClock.isAhead(span.since(), time)
                ? CompletableFuture.completedStage(wasSetBack)
                : hasCommitsUpToTime(span, listed);
    }

    /** Adds to a refusal what the time can mean in one timeline. A listing has only the cut before the first setback. */
    private CompletionStage<Choice> withCuts(Choice choice, HistoryWindow.Span span) {
        if (choice.doubts().isEmpty()) {
            return CompletableFuture.completedStage(choice);
        }
        return histories
                .cuts(span.base().timeline(), time)
                .exceptionally(failure -> List.of(span.end()))
                .thenApply(choice::with);
    }

    private CompletionStage<Optional<Choice>> ask(
            int index, BiFunction<HistoryWindow.Span, HistoryAnswer.Listed, CompletionStage<Optional<Choice>>> judge) {
        if (index < 0 || index >= window.spans().size()) {
            return CompletableFuture.completedStage(Optional.empty());
        }
        HistoryWindow.Span span = window.spans().get(index);
        return histories
                .commits(span.base().timeline(), time, Optional.empty(), 0)
                .thenCompose(listed -> judge.apply(span, listed))
                .thenCompose(found -> found.isEmpty()
                        ? CompletableFuture.completedStage(found)
                        : withCuts(found.get(), span).thenApply(Optional::of))
                .exceptionally(failure -> Optional.of(new Choice(span, List.of(span.first(), span.end())))
                        .filter(doubt -> isFuture(span.since())));
    }

    private CompletionStage<Boolean> hasCommitsUpToTime(HistoryWindow.Span span, HistoryAnswer.Listed listed) {
        Lsn cut = listed.earliest().orElse(span.first());
        boolean wasSetBack = listed.commits().setBackTo().filter(time::isAfter).isPresent();
        if (wasSetBack || !cut.isAfter(span.first())) {
            return CompletableFuture.completedStage(wasSetBack);
        }
        // The search also skips damaged WAL, but then it does so for a time before all commits too.
        return histories
                .commits(span.base().timeline(), Instant.EPOCH, Optional.empty(), 0)
                .thenApply(readable -> cut.isAfter(readable.earliest().orElse(span.first())));
    }

    private Optional<Choice> ifBegunEarlier(
            HistoryWindow.Span dated, HistoryWindow.Span later, HistoryAnswer.Listed listed, boolean hadCommits) {
        Lsn cut = listed.earliest().orElse(later.first());
        if (hadCommits && isFuture(later.since())) {
            return Optional.of(new Choice(later, List.of()));
        }
        boolean isAmbiguous = isFuture(later.since()) || (hadCommits && ClusterClock.isAhead(later.since(), time));
        return Optional.of(new Choice(dated, List.of(dated.end(), cut))).filter(doubt -> isAmbiguous);
    }

    /** A commit that is dated after a later restore shows a wrong clock, however near the time is. */
    private Optional<Choice> ifEndedLater(
            HistoryWindow.Span dated, HistoryWindow.Span earlier, HistoryAnswer.Listed listed) {
        return listed.commits()
                .lastCommitAt()
                .filter(last -> last.isAfter(time) && ClusterClock.isAhead(last, dated.since()) && !isFuture(last))
                .map(last -> new Choice(dated, List.of(listed.earliest().orElse(earlier.end()), dated.first())));
    }

    private boolean isFuture(Instant stamp) {
        return ClusterClock.isAhead(stamp, window.latest());
    }
}
