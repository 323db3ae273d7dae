package io.spg99.control.history;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.catalog.access.Permission;
import io.spg99.catalog.database.DatabaseRow;
import io.spg99.catalog.sql.RowPage;
import io.spg99.control.audit.OperationLog;
import io.spg99.control.database.FromField;
import io.spg99.control.database.Moments;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.JsonBody;
import io.spg99.control.http.PathTargets;
import io.spg99.control.http.Responses;
import io.spg99.control.http.Route;
import io.spg99.control.operation.MigrationPoint;
import io.spg99.control.rule.BranchSources;
import io.spg99.lifecycle.database.Histories;
import io.spg99.lifecycle.database.HistoryReply;
import io.spg99.lifecycle.model.Moment;
import io.spg99.lifecycle.model.PointRequest;
import io.spg99.lifecycle.preflight.HistoryAction;
import io.spg99.lifecycle.view.RestorePointView;
import io.spg99.settings.DatabaseSetting;
import io.spg99.settings.PointSchedule;
import io.spg99.settings.ValueType;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;

/** Creates, lists, changes and deletes the restore points of a database. */
public record RestorePointRoutes(PathTargets targets, BranchSources sources, Histories histories) {

    private static final String NAME = "name";
    private static final String AT = "at";
    private static final String EXPIRY = "expires_at";
    private static final String NOT_KEPT_BY = "not_kept_by";

    public List<Route> routes() {
        String all = "/v2/tenants/{tenant}/dbs/{database}/restore-points";
        String one = all + "/{point}";
        return List.of(
                Route.get(all, this::list).query(NOT_KEPT_BY),
                Route.post(all, this::create)
                        .needs(Permission.CAN_CREATE_DB)
                        .forLimitedKeys()
                        .body(List.of(NAME, AT, EXPIRY)),
                Route.get(one, this::show),
                Route.of(HttpMethods.PATCH, one, this::change)
                        .needs(Permission.CAN_DELETE)
                        .body(List.of(EXPIRY)),
                Route.delete(one, request -> askOne(request, PointRequest.Delete::new))
                        .needs(Permission.CAN_DELETE),
                // A key that may migrate a template must be able to remove the point of that migration.
                Route.delete(
                                "/v2/tenants/{tenant}/dbs/{database}/migration-point",
                                request -> askOne(request, MigrationPoint.NAME, PointRequest.Delete::new))
                        .needs(Permission.CAN_CREATE_DB)
                        .forLimitedKeys());
    }

    private CompletionStage<HttpResponse> list(ApiRequest request) {
        return request.query(NOT_KEPT_BY)
                .map(text -> askExisting(request, new PointRequest.NotKeptBy(schedule(text))))
                .orElseGet(() -> askExisting(request, new PointRequest.Show(Optional.empty())))
                .thenApply(points -> Responses.ok(new RowPage<>(points, points.size())));
    }

    private static PointSchedule schedule(String text) {
        ValueType type = DatabaseSetting.POINT_SCHEDULE.type();
        return type.parse(text.strip())
                .map(PointSchedule::of)
                .orElseThrow(() ->
                        ApiError.badField(NOT_KEPT_BY, "parameter \"" + NOT_KEPT_BY + "\" must be " + type.rule()));
    }

    private CompletionStage<HttpResponse> create(ApiRequest request) {
        JsonBody body = request.body();
        String name = body.value(NAME, Moments::pointName, Moments.NAME_RULE)
                .orElseThrow(
                        () -> ApiError.badField(NAME, "field \"name\" is missing: send one like \"before_migration\""));
        Moment moment = FromField.moment(body, AT).orElse(Moment.NOW);
        Optional<Instant> expiry = body.expiry(EXPIRY);
        return targets.row(request)
                .thenCompose(row -> sources.locate(HistoryAction.RESTORE_POINT, row, moment, AT)
                        .thenCompose(source -> create(row, new PointRequest.Create(name, source, expiry))));
    }

    private CompletionStage<HttpResponse> create(DatabaseRow row, PointRequest.Create create) {
        return makeRoom(row, create).thenCompose(removed -> ask(row, create)).thenApply(points -> {
            boolean ready = points.getFirst().state().equals(RestorePointView.READY);
            return OperationLog.withBegun(
                    Responses.json(ready ? StatusCodes.CREATED : StatusCodes.ACCEPTED, points.getFirst()),
                    points.getFirst().operationId());
        });
    }

    /**
     * Deletes the outdated point of an earlier migration. It would leave the next migration without a point that new
     * branches wait for.
     */
    private CompletionStage<List<RestorePointView>> makeRoom(DatabaseRow row, PointRequest.Create create) {
        CompletionStage<Boolean> outdated = create.name().equals(MigrationPoint.NAME)
                ? new MigrationPoint(sources, row).isOutdated(create.from())
                : completedStage(false);
        return outdated.thenCompose(
                found -> found ? ask(row, new PointRequest.Delete(create.name())) : completedStage(List.of()));
    }

    private CompletionStage<HttpResponse> show(ApiRequest request) {
        return askOne(request, name -> new PointRequest.Show(Optional.of(name)));
    }

    private CompletionStage<HttpResponse> change(ApiRequest request) {
        Optional<Instant> expiry = request.body().expiry(EXPIRY);
        if (expiry.isEmpty() && !request.body().isNull(EXPIRY)) {
            return show(request);
        }
        return askOne(request, name -> new PointRequest.SetExpiry(name, expiry));
    }

    private CompletionStage<HttpResponse> askOne(ApiRequest request, Function<String, PointRequest> about) {
        String name = Moments.pointName(request.path("point"))
                .orElseThrow(() -> ApiError.badField("point", "the name of a restore point " + Moments.NAME_RULE));
        return askOne(request, name, about);
    }

    private CompletionStage<HttpResponse> askOne(
            ApiRequest request, String name, Function<String, PointRequest> about) {
        return askExisting(request, about.apply(name)).thenApply(points -> {
            if (points.isEmpty()) {
                throw ApiError.notFound("the database has no restore point \"" + name
                                + "\": GET …/restore-points lists its points")
                        .mentioning("GET …/restore-points");
            }
            return Responses.ok(points.getFirst());
        });
    }

    private CompletionStage<List<RestorePointView>> askExisting(ApiRequest request, PointRequest question) {
        return targets.row(request).thenCompose(row -> ask(row, question));
    }

    private CompletionStage<List<RestorePointView>> ask(DatabaseRow row, PointRequest request) {
        return histories.points(row.id(), request).thenApply(reply -> switch (reply) {
            case HistoryReply.Points found -> found.points();
            case HistoryReply.NoSuchPoint none -> List.of();
            default -> throw BranchSources.refusal(row, reply);
        });
    }
}
