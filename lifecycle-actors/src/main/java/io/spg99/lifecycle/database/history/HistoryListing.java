package io.spg99.lifecycle.database.history;

import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.Timelines;
import io.spg99.lifecycle.database.event.Replacement;
import io.spg99.lifecycle.database.timeline.HistoryWindow;
import io.spg99.lifecycle.view.History;
import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.history.HistoryAnswer;
import io.spg99.storage.history.NotableCommit;
import io.spg99.storage.history.TimelineHistories;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/** Reads one page of a database's notable commits from its timelines, the newest first. It runs outside the actor. */
record HistoryListing(
        TimelineHistories histories, Existing database, HistoryWindow window, Optional<Lsn> before, int limit) {

    /** Restores and timelines beyond this many are not listed. Their moments can still be restored. */
    private static final int MOST_RESTORES = 50;

    private record Page(Optional<Instant> lastCommitAt, List<NotableCommit> commits, boolean more) {}

    CompletionStage<History> read() {
        HistoryWindow.Span current = window.spans().getLast();
        return list(current, limit).thenCompose(listed -> {
            Page page =
                    new Page(listed.commits().lastCommitAt(), listed.commits().notable(), listed.more());
            CompletionStage<HistoryWindow> narrowed = window.spans().size() == 1
                    ? CompletableFuture.completedStage(window.narrowed(current, listed.earliest()))
                    : window.narrowed(histories, Optional.empty());
            return addOlder(page, olderSpans())
                    .thenCombine(narrowed.thenApply(HistoryWindow::earliestLsn), this::history);
        });
    }

    private List<HistoryWindow.Span> olderSpans() {
        return window.spans().reversed().stream()
                .skip(1)
                .limit(MOST_RESTORES)
                .filter(span -> before.filter(lsn -> !lsn.isAfter(span.first())).isEmpty())
                .toList();
    }

    private CompletionStage<HistoryAnswer.Listed> list(HistoryWindow.Span span, int most) {
        return histories.commits(span.base().timeline(), window.earliestCommitTime(), before, most);
    }

    private CompletionStage<Page> addOlder(Page page, List<HistoryWindow.Span> spans) {
        if (page.more() || spans.isEmpty()) {
            return CompletableFuture.completedStage(page);
        }
        return list(spans.getFirst(), limit - page.commits().size()).thenCompose(listed -> {
            List<NotableCommit> all = Stream.concat(page.commits().stream(), listed.commits().notable().stream())
                    .toList();
            List<NotableCommit> fitting = NotableCommit.first(all, limit);
            return addOlder(
                    new Page(page.lastCommitAt(), fitting, listed.more() || fitting.size() < all.size()),
                    spans.subList(1, spans.size()));
        });
    }

    private History history(Page page, Lsn earliestLsn) {
        return new History(
                window.earliest(),
                earliestLsn.toString(),
                window.latest(),
                window.latestLsn().toString(),
                page.lastCommitAt(),
                database.spec().tunables().retention().formatHistory(),
                database.timelines().former().reversed().stream()
                        .filter(former -> former.replacement().kind() != Replacement.Kind.MOVE)
                        .limit(MOST_RESTORES)
                        .map(HistoryListing::restore)
                        .toList(),
                page.commits().stream().map(this::commit).toList(),
                page.more());
    }

    private static History.Restore restore(Timelines.Former former) {
        Replacement done = former.replacement();
        return new History.Restore(
                done.kind().name().toLowerCase(Locale.ROOT),
                former.until(),
                done.databaseName(),
                done.toTime(),
                done.toLsn().toString(),
                Optional.of(former.end().toString()).filter(end -> done.kind() != Replacement.Kind.RECOVERY),
                done.preparedTransactions(),
                done.broughtBack());
    }

    private History.Commit commit(NotableCommit commit) {
        return new History.Commit(
                commit.at(),
                commit.before().toString(),
                commit.role(),
                commit.changes().stream()
                        .map(change ->
                                new History.Change(change.kind(), change.objectType(), change.name(), change.rows()))
                        .toList(),
                commit.omittedChanges(),
                database.timelines().isUndone(commit.before()));
    }
}
