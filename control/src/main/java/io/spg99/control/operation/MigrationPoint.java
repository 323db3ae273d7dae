package io.spg99.control.operation;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.catalog.database.DatabaseRow;
import io.spg99.control.rule.BranchSource;
import io.spg99.control.rule.BranchSources;
import io.spg99.control.rule.Refused;
import io.spg99.lifecycle.database.HistoryReply;
import io.spg99.lifecycle.model.LocatedMoment;
import io.spg99.lifecycle.model.Moment;
import io.spg99.lifecycle.preflight.HistoryAction;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * The restore point that {@code spg99 each} keeps while it changes a template. Meanwhile the present can have half of
 * the change, and a lock that the tool would never release in a copy. The point itself lacks acknowledged commits, and
 * nothing tells those of the run from those of other clients. So a copy that names no moment waits for the run's end.
 */
public record MigrationPoint(BranchSources sources, DatabaseRow database) {

    public static final String NAME = "spg99_each";

    /** Returns the source of a new branch or copy whose request names no moment. It is always the present. */
    static CompletionStage<LocatedMoment> awaitEnd(BranchSources sources, Duration requestTimeout, DatabaseRow parent) {
        MigrationPoint point = new MigrationPoint(sources, parent);
        Duration limit = requestTimeout.dividedBy(2);
        return point.wholePresent()
                .thenCompose(present -> present.isPresent()
                        ? completedStage(present)
                        : OperationWaits.POLLS
                                .poll(point::find, Optional::isEmpty, limit)
                                .thenCompose(last -> point.wholePresent()))
                .thenApply(present -> present.orElseThrow(point::refusal));
    }

    /** Returns whether the database has this point, although a later timeline has replaced its state. */
    public CompletionStage<Boolean> isOutdated(LocatedMoment present) {
        return find().thenApply(point ->
                point.filter(found -> isOutdated(found, present)).isPresent());
    }

    /** A restore, a reset or an upgrade replaces the point's state. It begins a timeline beyond all earlier LSNs. */
    private static boolean isOutdated(LocatedMoment point, LocatedMoment present) {
        return point.pointLsn()
                .filter(lsn -> lsn.isBefore(present.base().start()))
                .isPresent();
    }

    /** Returns empty if the present may have a part of a run. One can begin or end while the present is located. */
    private CompletionStage<Optional<LocatedMoment>> wholePresent() {
        return find().thenCompose(before -> sources.locate(HistoryAction.BRANCH, database, Moment.NOW, BranchSource.AT)
                .thenCompose(present -> find().thenCompose(after -> after.or(() -> before)
                        .filter(point -> !isOutdated(point, present))
                        .map(point -> ifUnchanged(present, point.at().orElse(Instant.MIN)))
                        .orElseGet(() -> completedStage(Optional.of(present))))));
    }

    /** The result has the point's time, by which the command knows that the copy lacks its change. */
    private CompletionStage<Optional<LocatedMoment>> ifUnchanged(LocatedMoment present, Instant since) {
        return sources.histories()
                .show(database.id(), Optional.empty(), 1)
                .thenApply(reply -> reply instanceof HistoryReply.Shown shown
                                && since.isAfter(shown.history().lastCommitAt().orElse(Instant.MIN))
                        ? Optional.of(new LocatedMoment(
                                present.databaseId(),
                                present.databaseName(),
                                present.base(),
                                present.limit(),
                                present.time(),
                                Optional.of(since),
                                present.pointLsn()))
                        : Optional.empty());
    }

    private CompletionStage<Optional<LocatedMoment>> find() {
        return sources.histories()
                .locate(database.id(), Moment.named(NAME))
                .thenApply(reply -> reply instanceof HistoryReply.Located located
                        ? Optional.of(located.source())
                        : Optional.empty());
    }

    private Refused refusal() {
        return Refused.unavailable(
                        ("a run of 'spg99 each' on \"%2$s\" has not ended, or has an unknown outcome, so a copy"
                                        + " could have half of its change: try again when it has succeeded, or end this state with"
                                        + " 'spg99 point delete %1$s/%2$s %3$s'. For a branch, field \"%4$s\" can also choose now, or"
                                        + " %3$s for the state before the run")
                                .formatted(
                                        database.spec().tenant(),
                                        database.spec().name(),
                                        NAME,
                                        BranchSource.AT))
                .mentioning(BranchSource.AT);
    }
}
