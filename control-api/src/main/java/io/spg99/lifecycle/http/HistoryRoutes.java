package io.spg99.lifecycle.http;

import io.spg99.lifecycle.catalog.ApiKey;
import io.spg99.lifecycle.catalog.Catalog;
import io.spg99.lifecycle.catalog.DatabaseRow;
import io.spg99.lifecycle.catalog.Permission;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Histories;
import io.spg99.lifecycle.database.HistoryReply;
import io.spg99.lifecycle.http.DatabaseRoutes.Found;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.DatabaseView;
import io.spg99.lifecycle.model.Moment;
import io.spg99.lifecycle.model.Operation;
import io.spg99.lifecycle.model.ReadersView;
import io.spg99.lifecycle.model.SlotView;
import io.spg99.lifecycle.model.Source;
import io.spg99.lifecycle.preflight.Action;
import io.spg99.lifecycle.preflight.Fact;
import io.spg99.lifecycle.preflight.Preflight;
import io.spg99.storage.wal.Lsn;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;

/** Shows a database's history, restores it to a moment of that history, or resets it from another database. */
final class HistoryRoutes {

    private static final String AT = "at";
    private static final String OPERATION = "operation";
    private static final Map<String, Action> OPERATIONS = Map.of(
            "restore",
            Action.RESTORE,
            "reset",
            Action.RESET,
            "build_change",
            Action.BUILD_CHANGE,
            "logical_replication_off",
            Action.LOGICAL_REPLICATION_OFF);

    private final ApiServices services;
    private final Catalog catalog;
    private final Histories histories;
    private final Sources sources;
    private final DatabaseAnswers answers;

    HistoryRoutes(ApiServices services) {
        this.services = services;
        this.catalog = services.catalog();
        this.histories = services.histories();
        this.sources = new Sources(services);
        this.answers = new DatabaseAnswers(services);
    }

    List<Route> routes() {
        String one = "/v2/tenants/{tenant}/dbs/{database}";
        return List.of(
                Route.of(HttpMethods.GET, one + "/history", this::show).query("limit", "before"),
                Route.of(HttpMethods.GET, one + "/losses", this::losses)
                        .forBranchKeys()
                        .query(OPERATION),
                Route.of(HttpMethods.POST, one + "/restore", this::restore)
                        .forBranchKeys()
                        .needs(Permission.CAN_DELETE)
                        .body(List.of(AT, FromField.NAME)));
    }

    private CompletionStage<HttpResponse> show(ApiRequest request) {
        int limit = request.limit();
        Optional<Lsn> before = request.query("before")
                .map(text -> Moments.lsn(text)
                        .orElseThrow(() -> ApiError.badField(
                                "before",
                                "query parameter \"before\" must be an LSN like 0/16B3748:"
                                        + " use the before_lsn of the last commit that you have")));
        return DatabaseRoutes.findRow(catalog, request)
                .thenCompose(row -> histories
                        .show(row.spec().databaseId(), before, limit)
                        .thenApply(reply -> {
                            if (reply instanceof HistoryReply.Shown shown) {
                                return Responses.json(StatusCodes.OK, shown.history());
                            }
                            throw Sources.refusal(row, reply);
                        }));
    }

    /** Which logins are lost is known only once the new timeline exists. */
    private CompletionStage<HttpResponse> losses(ApiRequest request) {
        return DatabaseRoutes.findEvenIfOutdated(catalog, request)
                .thenCompose(found -> services.databases().describe(found.id()).thenApply(reply -> {
                    Action action = Optional.ofNullable(
                                    OPERATIONS.get(request.query(OPERATION).orElse("restore")))
                            .orElseThrow(
                                    () -> ApiError.badField(
                                            OPERATION,
                                            "query parameter \"" + OPERATION
                                                    + "\" must be one of restore, reset, build_change, logical_replication_off"));
                    ReadersView readers = (reply instanceof DatabaseReply.Described described
                                    ? described.view()
                                    : found.row().shown())
                            .readers();
                    List<Fact> facts = Fact.ofReplication(
                                    readers.slots().stream().map(SlotView::name).toList(), readers.subscriptions())
                            .toList();
                    return Responses.json(
                            StatusCodes.OK,
                            Map.of("losses", Preflight.check(action, facts).losses()));
                }));
    }

    private CompletionStage<HttpResponse> restore(ApiRequest request) {
        Optional<Moment> at = FromField.moment(request.body(), AT);
        Optional<FromField> from = FromField.read(request.body());
        if (at.isPresent() == from.isPresent()) {
            throw ApiError.badField(
                    AT,
                    "send either \"at\" to restore the database to a moment of its own history,"
                            + " or \"from\" (which can contain \"at\") to reset it from another database");
        }
        return DatabaseRoutes.findEvenIfOutdated(catalog, request)
                .thenCompose(found -> from.isPresent()
                        ? catalog.keyBranches().reopening(found.id(), () -> reset(request.key(), found, from.get()))
                        : replace(found, found.row(), at.orElseThrow(), AT, source -> new Copy(source, true)));
    }

    private CompletionStage<HttpResponse> reset(ApiKey key, Found found, FromField from) {
        DatabaseView target = DatabaseRoutes.view(found.row());
        CompletionStage<DatabaseRow> source = from.database().isPresent()
                ? sources.named(found.tenant(), from)
                : sources.parentOf(found.tenant(), target);
        return source.thenCompose(row -> BranchKeyRules.forReset(catalog, key, found.row(), row, from)
                .thenCompose(checked -> replace(found, row, checked.moment(), FromField.AT, checked::copyOf)));
    }

    private CompletionStage<HttpResponse> replace(
            Found target, DatabaseRow from, Moment moment, String field, Function<Source, Copy> copyOf) {
        Action action = from.spec().databaseId().equals(target.id()) ? Action.RESTORE : Action.RESET;
        return sources.locate(action, from, moment, field).thenCompose(source -> {
            Operation.From shown = Sources.shown(source, moment);
            Copy copy = copyOf.apply(source);
            return Checks.requireInCatalog(action, catalog, target.row())
                    .thenCompose(complete -> PrepareField.requireSupport(services, copy))
                    .thenCompose(supported -> catalog.refuseOlderPrograms())
                    .thenCompose(done -> histories.restore(target.id(), copy))
                    .thenCompose(reply ->
                            answers.of(StatusCodes.ACCEPTED, reply, Map.of(AT, shown.at(), "at_lsn", shown.atLsn())))
                    .thenApply(response -> response.addAttribute(OperationLog.FROM, shown));
        });
    }
}
