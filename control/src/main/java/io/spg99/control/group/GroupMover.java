package io.spg99.control.group;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.catalog.database.DatabaseRows;
import io.spg99.catalog.database.ImportRows;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Histories;
import io.spg99.lifecycle.database.HistoryReply;
import io.spg99.lifecycle.model.GroupMove;
import io.spg99.lifecycle.model.Moment;
import io.spg99.lifecycle.preflight.HistoryAction;
import io.spg99.lifecycle.preflight.Preflight;
import io.spg99.lifecycle.preflight.PreflightFact;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** Asks a database to move to another Safekeeper group, unless the move would only disturb its clients. */
public final class GroupMover {

    private final DatabaseRows rows;
    private final ImportRows imports;
    private final Histories histories;
    private final GroupWatch watch;

    public GroupMover(DatabaseRows rows, ImportRows imports, Histories histories, GroupWatch watch) {
        this.rows = rows;
        this.imports = imports;
        this.histories = histories;
        this.watch = watch;
    }

    public CompletionStage<DatabaseReply> move(String databaseId, GroupMove move) {
        if (move.lost()) {
            return histories.move(databaseId, move);
        }
        if (!watch.see(move.from()).hasQuorum()) {
            return unlessRefused(databaseId, move, List.of(new PreflightFact.GroupDown(move.from())));
        }
        return imports.of(databaseId)
                .thenCompose(mark -> mark.isPresent()
                        ? rows.names(List.of(databaseId))
                                .thenApply(names -> List.<PreflightFact>of(
                                        new PreflightFact.UnfinishedImport(names.getOrDefault(databaseId, databaseId))))
                        : archive(databaseId))
                .thenCompose(facts -> unlessRefused(databaseId, move, facts));
    }

    /** Locating the present archives the WAL, and so shows that the bucket takes it before the writer is stopped. */
    private CompletionStage<List<PreflightFact>> archive(String databaseId) {
        return histories
                .locate(databaseId, Moment.NOW)
                .thenApply(reply -> reply instanceof HistoryReply.Unavailable later
                        ? List.of(new PreflightFact.BucketAway(later.message()))
                        : List.of());
    }

    private CompletionStage<DatabaseReply> unlessRefused(String databaseId, GroupMove move, List<PreflightFact> facts) {
        return Preflight.check(HistoryAction.MOVE, facts)
                .obstacle()
                .map(obstacle -> completedStage(DatabaseReply.of(obstacle)))
                .orElseGet(() -> histories.move(databaseId, move));
    }
}
