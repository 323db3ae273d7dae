package io.spg99.lifecycle.operation;

import io.spg99.lifecycle.catalog.ApiKey;
import io.spg99.lifecycle.catalog.DatabaseRow;
import io.spg99.lifecycle.catalog.KeyBranches;
import io.spg99.lifecycle.database.Histories;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.DatabaseView;
import io.spg99.lifecycle.model.Moment;
import io.spg99.lifecycle.model.Protection;
import io.spg99.lifecycle.model.Source;
import io.spg99.lifecycle.operation.DatabaseOperations.Restore;
import io.spg99.lifecycle.preflight.Action;
import io.spg99.lifecycle.preflight.Fact;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Restores a database to a moment of its own history, or resets it from another database. */
record RestoreDatabase(
        Histories histories,
        DatabaseReplies replies,
        Targets targets,
        Sources sources,
        CatalogChecks checks,
        BranchKeyRules branchKeys,
        KeyBranches keyBranches) {

    private static final String AT = "at";

    CompletionStage<Applied> restore(Caller caller, Restore request) {
        Rights.require(caller, Use.RESTORE);
        ApiKey key = caller.apiKey().orElseThrow();
        if (request.at().isPresent() == request.from().isPresent()) {
            throw Refused.badField(
                    AT,
                    "send either \"at\" to restore the database to a moment of its own history,"
                            + " or \"from\" (which can contain \"at\") to reset it from another database");
        }
        request.from().ifPresent(from -> from.requireMayPrepare(key));
        request.at().ifPresent(at -> BranchKeyRules.requireField(key, AT));
        return targets.find(caller, request.target(), Use.RESTORE)
                .thenCompose(found -> request.from().isPresent()
                        ? keyBranches.reopening(
                                found.id(),
                                () -> reset(key, found, request.from().get()))
                        : replace(
                                found, found.row(), request.at().orElseThrow(), AT, source -> new Copy(source, true)));
    }

    private CompletionStage<Applied> reset(ApiKey key, Found found, From from) {
        CompletionStage<DatabaseRow> source = from.database().isPresent()
                ? sources.named(found.tenant(), from)
                : sources.parentOf(found.tenant(), found.row().shown());
        return source.thenCompose(row -> branchKeys
                .forReset(key, found.row(), row, from)
                .thenCompose(checked -> replace(found, row, checked.moment(), From.AT, checked::copyOf)));
    }

    private CompletionStage<Applied> replace(
            Found target, DatabaseRow from, Moment moment, String field, Function<Source, Copy> copyOf) {
        Action action = from.spec().databaseId().equals(target.id()) ? Action.RESTORE : Action.RESET;
        DatabaseView view = target.row().shown();
        Checks.require(
                action,
                Protection.isOn(view.more()) ? List.of(new Fact.Protected(view.tenant(), view.name())) : List.of());
        return sources.locate(action, from, moment, field).thenCompose(source -> {
            Copy copy = copyOf.apply(source);
            return checks.require(action, target.row())
                    .thenCompose(complete -> histories.restore(target.id(), copy, List.of()))
                    .thenCompose(replies::applied)
                    .thenApply(applied -> applied.from(Sources.shown(source, moment)));
        });
    }
}
