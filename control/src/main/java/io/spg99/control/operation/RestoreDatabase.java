package io.spg99.control.operation;

import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.database.DatabaseRow;
import io.spg99.catalog.database.ErasureRows;
import io.spg99.catalog.database.KeyBranches;
import io.spg99.control.operation.DatabaseOperations.Restore;
import io.spg99.control.rule.BranchKeyRules;
import io.spg99.control.rule.BranchSource;
import io.spg99.control.rule.BranchSources;
import io.spg99.control.rule.Caller;
import io.spg99.control.rule.CallerRights;
import io.spg99.control.rule.CatalogChecks;
import io.spg99.control.rule.DatabaseTargets;
import io.spg99.control.rule.DatabaseUse;
import io.spg99.control.rule.FoundDatabase;
import io.spg99.control.rule.PreflightChecks;
import io.spg99.control.rule.Refused;
import io.spg99.lifecycle.database.Histories;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.LocatedMoment;
import io.spg99.lifecycle.model.Moment;
import io.spg99.lifecycle.preflight.HistoryAction;
import io.spg99.lifecycle.preflight.PreflightFact;
import io.spg99.lifecycle.setting.Protection;
import io.spg99.lifecycle.view.DatabaseView;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.Done;

/** Restores a database to a moment of its own history, or resets it from another database. */
record RestoreDatabase(
        Histories histories,
        DatabaseReplies replies,
        DatabaseTargets targets,
        BranchSources sources,
        CatalogChecks checks,
        BranchKeyRules branchKeys,
        KeyBranches keyBranches,
        ErasureRows erasures) {

    private static final String AT = "at";

    CompletionStage<AppliedChange> restore(Caller caller, Restore request) {
        CallerRights.require(caller, DatabaseUse.RESTORE);
        ApiKey key = caller.apiKey().orElseThrow();
        if (request.at().isPresent() == request.from().isPresent()) {
            throw Refused.badField(
                    AT,
                    "send either \"at\" to restore the database to a moment of its own history,"
                            + " or \"from\" (which can contain \"at\") to reset it from another database");
        }
        request.from().ifPresent(from -> from.requireMayPrepare(key));
        request.at().ifPresent(at -> BranchKeyRules.requireField(key, AT));
        return targets.find(caller, request.target(), DatabaseUse.RESTORE)
                .thenCompose(found -> request.from().isPresent()
                        ? keyBranches.reopening(
                                found.id(),
                                () -> reset(key, found, request.from().get()))
                        : replace(
                                found, found.row(), request.at().orElseThrow(), AT, source -> new Copy(source, true)));
    }

    private CompletionStage<AppliedChange> reset(ApiKey key, FoundDatabase found, BranchSource from) {
        CompletionStage<DatabaseRow> source = from.database().isPresent()
                ? sources.named(found.tenant(), from)
                : sources.parentOf(found.tenant(), found.row().shown());
        return source.thenCompose(row -> branchKeys
                .forReset(key, found.row(), row, from)
                .thenCompose(checked -> replace(found, row, checked.moment(), BranchSource.AT, checked::copyOf)));
    }

    private CompletionStage<AppliedChange> replace(
            FoundDatabase target, DatabaseRow from, Moment moment, String field, Function<LocatedMoment, Copy> copyOf) {
        HistoryAction action =
                from.spec().databaseId().equals(target.id()) ? HistoryAction.RESTORE : HistoryAction.RESET;
        DatabaseView view = target.row().shown();
        PreflightChecks.require(
                action,
                Protection.isOn(view.more())
                        ? List.of(new PreflightFact.Protected(view.tenant(), view.name()))
                        : List.of());
        return sources.locate(action, from, moment, field).thenCompose(source -> {
            Copy copy = copyOf.apply(source);
            return checks.require(action, target.row())
                    .thenCompose(complete -> action == HistoryAction.RESET
                            ? erasures.beforeReset(target.row(), from.id())
                            : CompletableFuture.completedStage(Done.getInstance()))
                    .thenCompose(noted -> histories.restore(target.id(), copy, List.of()))
                    .thenCompose(replies::applied)
                    .thenApply(applied -> applied.from(BranchSources.shown(source, moment)));
        });
    }
}
