package io.spg99.lifecycle.database.history;

import io.spg99.base.time.ClusterClock;
import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.HistoryReply;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.event.Measures;
import io.spg99.lifecycle.database.message.Outcome;
import io.spg99.lifecycle.database.timeline.HistoryWindow;
import io.spg99.lifecycle.database.timeline.StorageProgress;
import io.spg99.lifecycle.database.timeline.TimelineFacts;
import io.spg99.lifecycle.model.LocatedMoment;
import io.spg99.lifecycle.model.Moment;
import io.spg99.lifecycle.model.RestorePoint;
import io.spg99.lifecycle.preflight.HistoryAction;
import io.spg99.lifecycle.preflight.Preflight;
import io.spg99.storage.history.AmbiguousTime;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Answers where a moment is in a database's history, and what that history holds. Neither wakes the database. */
public record HistoryQuestions(DatabaseContext actor, StorageProgress storage, Archiving archiving) {

    /** This is shorter than the API's limit for a request, so that the caller learns the cause. */
    private static final Duration LOCATE_LIMIT = Duration.ofSeconds(8);

    /** A listing that lacks the last seconds is better than none. */
    private static final Duration SHOW_LIMIT = Duration.ofSeconds(2);

    /** Commit times come from the writer's clock, which may be behind the actor's. */
    private static final Duration CLOCK_SKEW = Duration.ofMinutes(1);

    public void onLocate(Existing database, Database.Locate locate) {
        Optional<HistoryReply> refusal = refusal(database);
        if (refusal.isPresent()) {
            actor.answer(locate.replyTo(), refusal.get());
        } else if (isArchived(database, locate.moment())) {
            answer(database, locate, actor.now());
        } else {
            Instant asked = actor.now();
            archiving.catchUp(database, LOCATE_LIMIT, true, (state, caughtUp) -> {
                if (caughtUp && refusal(state).isEmpty()) {
                    answer(state, locate, asked);
                } else {
                    actor.answer(locate.replyTo(), refusal(state).orElseGet(this::notArchived));
                }
            });
        }
    }

    /** An archived moment can be restored even while the Safekeepers are unavailable. */
    private boolean isArchived(Existing database, Moment moment) {
        if (moment.point().isPresent()) {
            // A restore that followed the answer would be refused while the recovery runs.
            return !TimelineFacts.needsRecovery(database, actor.services());
        }
        Measures known = storage.known(database);
        Instant archivedAt = HistoryWindow.archivedAt(database, known);
        if (ClusterClock.isAhead(archivedAt, actor.now())) {
            return false;
        }
        // An LSN is too old if a commit follows it that has left the window, so the archive must have all of those.
        Instant windowStart = database.historyStart(actor.now());
        return moment.lsn()
                        .filter(lsn -> !lsn.isAfter(HistoryWindow.archivedEnd(database, known))
                                && archivedAt.isAfter(windowStart))
                        .isPresent()
                || moment.time()
                        .filter(time -> time.isBefore(archivedAt.minus(CLOCK_SKEW)))
                        .isPresent();
    }

    private void answer(Existing database, Database.Locate locate, Instant asked) {
        Moment moment = locate.moment();
        if (moment.point().isPresent()) {
            actor.answer(locate.replyTo(), locatePoint(database, moment.point().get()));
            return;
        }
        HistoryWindow window = HistoryWindow.of(database, storage.known(database), asked, asked);
        boolean mayBeInside = window.find(database.spec(), moment).isPresent();
        if (mayBeInside && moment.time().isPresent()) {
            var _ = locateTime(database, window, moment).thenAccept(reply -> actor.answer(locate.replyTo(), reply));
            return;
        }
        if (mayBeInside && moment.lsn().map(window::isEnd).orElse(true)) {
            actor.answer(locate.replyTo(), locate(database, window, moment));
            return;
        }
        // A refusal names the lowest possible LSN, so it needs the narrowed window too.
        var _ = window.narrowed(actor.histories(), moment.lsn())
                .thenApply(narrowed -> locate(database, narrowed, moment))
                .exceptionally(failure -> mayBeInside ? unreadable(failure) : window.outside())
                .thenCombine(ambiguityBeforeCreation(database, window, moment), (reply, doubt) -> doubt.orElse(reply))
                .thenAccept(reply -> actor.answer(locate.replyTo(), reply));
    }

    /** A time that only the date of the creation excludes may be inside the history, if a wrong clock gave that date. */
    private CompletionStage<Optional<HistoryReply>> ambiguityBeforeCreation(
            Existing database, HistoryWindow window, Moment moment) {
        Instant time = moment.time().orElse(window.latest());
        if (!time.isBefore(window.earliest())
                || time.isBefore(database.historyStart(window.latest()))
                || window.spans().getFirst().since().isBefore(window.earliest())) {
            return CompletableFuture.completedStage(Optional.empty());
        }
        return new SpanChoice(actor.histories(), window, time)
                .doubtsBeforeCreation()
                .thenApply(doubts -> doubts.isEmpty()
                        ? Optional.empty()
                        : Optional.of(new HistoryReply.Conflict(AmbiguousTime.message(time, doubts))));
    }

    private CompletionStage<HistoryReply> locateTime(Existing database, HistoryWindow window, Moment moment) {
        Instant time = moment.time().orElseThrow();
        if (!ClusterClock.OF_PROCESS.confirmedError().isZero()) {
            // The writer dates its commits by this machine's clock, and the WAL shows that only after the correction.
            return CompletableFuture.completedStage(new HistoryReply.Conflict(
                    "the clock of the database's node is wrong; use an LSN from %s to %s, such as one that 'spg99 db history' lists"
                            .formatted(window.earliestLsn(), window.latestLsn())));
        }
        return new SpanChoice(actor.histories(), window, time)
                .choose()
                .thenApply(choice -> choice.doubts().isEmpty()
                        ? located(database, window.find(database.spec(), moment, choice.span()))
                        : new HistoryReply.Conflict(AmbiguousTime.message(time, choice.doubts())));
    }

    private HistoryReply locatePoint(Existing database, String name) {
        Optional<RestorePoint> point = database.timelines().point(name, actor.deletionTime());
        if (point.isEmpty()) {
            return new HistoryReply.NoSuchPoint();
        }
        return point.get()
                .source()
                .map(source -> located(database, source))
                .orElseGet(() -> new HistoryReply.Unavailable(
                        "the restore point \"" + name + "\" is still being created: try again in a moment"));
    }

    private static HistoryReply unreadable(Throwable failure) {
        return new HistoryReply.Unavailable(
                "cannot read the database's history: " + Outcome.why(Outcome.of(null, failure)));
    }

    private static HistoryReply locate(Existing database, HistoryWindow window, Moment moment) {
        return window.find(database.spec(), moment)
                .map(source -> located(database, source))
                .orElseGet(window::outside);
    }

    private static HistoryReply located(Existing database, LocatedMoment source) {
        return new HistoryReply.Located(source, database.timelines().isBeforeMask(source));
    }

    private HistoryReply notArchived() {
        return new HistoryReply.Unavailable("the database's latest commits are not in object storage yet: "
                + archiving.whyBehind().orElse("the Safekeepers or the Pageserver are slow or cannot be reached")
                + ". Try again, or choose an earlier moment");
    }

    public void onShow(Existing database, Database.ShowHistory show) {
        Optional<HistoryReply> refusal = refusal(database);
        if (refusal.isPresent()) {
            actor.answer(show.replyTo(), refusal.get());
            return;
        }
        Instant asked = actor.now();
        // After a recovery, the answer must wait for the seal: only that tells where the archive ends.
        Duration limit = TimelineFacts.needsRecovery(database, actor.services()) ? LOCATE_LIMIT : SHOW_LIMIT;
        archiving.catchUp(database, limit, false, (state, caughtUp) -> {
            var _ = list(state, show, caughtUp, asked).thenAccept(reply -> actor.answer(show.replyTo(), reply));
        });
    }

    /** Lists the history that is archived already. The result never fails, and does not need the actor. */
    public CompletionStage<HistoryReply> listArchived(Existing database, Database.ShowHistory show) {
        return list(database, show, false, actor.now());
    }

    private CompletionStage<HistoryReply> list(
            Existing database, Database.ShowHistory show, boolean caughtUp, Instant asked) {
        Optional<HistoryReply> refusal = refusal(database);
        if (refusal.isPresent()) {
            return CompletableFuture.completedStage(refusal.get());
        }
        Measures known = storage.known(database);
        Instant latest = caughtUp ? asked : HistoryWindow.archivedAt(database, known);
        HistoryWindow window = HistoryWindow.of(database, known, asked, latest);
        return new HistoryListing(actor.histories(), database, window, show.before(), show.limit())
                .read()
                .<HistoryReply>thenApply(HistoryReply.Shown::new)
                .exceptionally(HistoryQuestions::unreadable);
    }

    private static Optional<HistoryReply> refusal(Existing database) {
        return Preflight.check(HistoryAction.BRANCH, StateFacts.forReading(database))
                .obstacle()
                .map(obstacle -> new HistoryReply.Conflict(obstacle.message()));
    }
}
