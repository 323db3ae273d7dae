package io.spg99.control.node;

import static io.spg99.control.node.NodeRoutes.forOperators;
import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.catalog.access.Permission;
import io.spg99.control.database.DatabaseAnswers;
import io.spg99.control.database.GroupField;
import io.spg99.control.group.GroupAdministration;
import io.spg99.control.group.GroupMover;
import io.spg99.control.group.GroupPlacement;
import io.spg99.control.group.GroupView;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.JsonBody;
import io.spg99.control.http.PathTargets;
import io.spg99.control.http.Responses;
import io.spg99.control.http.Route;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Databases;
import io.spg99.lifecycle.model.GroupMove;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.lifecycle.view.LongOperation;
import io.spg99.postgres.wal.SafekeeperGroup;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;

/** Lists, drains, recovers and removes Safekeeper groups, and moves a database to another one. */
public record GroupRoutes(
        PathTargets targets,
        Databases databases,
        GroupAdministration groups,
        GroupPlacement placement,
        GroupMover mover,
        DrainRecords drains,
        DatabaseAnswers answers) {

    private static final String GROUPS = "/v2/safekeeper-groups";

    public List<Route> routes() {
        String one = GROUPS + "/{group}";
        return List.of(
                Route.get(GROUPS, this::list).accountWide(),
                forOperators(
                                HttpMethods.POST,
                                one + "/drain",
                                request -> change(request, Optional.of(LongOperation.Kind.GROUP_DRAIN), groups::drain))
                        .forLimitedKeys(),
                forOperators(
                                HttpMethods.POST,
                                one + "/undrain",
                                request -> change(request, Optional.empty(), groups::undrain))
                        .forLimitedKeys(),
                forOperators(
                                HttpMethods.POST,
                                one + "/recover",
                                request -> change(
                                        request,
                                        Optional.of(LongOperation.Kind.GROUP_RECOVERY),
                                        group -> groups.recover(group, request.flag("force"))))
                        .query("force")
                        .forLimitedKeys(),
                forOperators(HttpMethods.DELETE, one, this::remove).forLimitedKeys(),
                Route.post("/v2/tenants/{tenant}/dbs/{database}/move", this::move)
                        .accountWide()
                        .needs(Permission.CAN_SCALE)
                        .body(List.of(GroupField.NAME)));
    }

    private CompletionStage<HttpResponse> list(ApiRequest request) {
        return groups.list().thenApply(all -> Responses.ok(Map.of("items", all)));
    }

    private CompletionStage<HttpResponse> change(
            ApiRequest request,
            Optional<LongOperation.Kind> begins,
            Function<GroupView, CompletionStage<Done>> change) {
        return drains.beforeChange()
                .thenCompose(recorded -> find(request))
                .thenCompose(group -> change.apply(group).thenCompose(done -> groups.withCurrentState(group)))
                .thenCompose(group -> drains.afterChange(group.group().toString(), begins)
                        .thenApply(id -> DrainRecords.answer(StatusCodes.ACCEPTED, group, id)));
    }

    private CompletionStage<HttpResponse> remove(ApiRequest request) {
        return find(request).thenCompose(group -> groups.remove(group).thenApply(done -> Responses.ok(group)));
    }

    private CompletionStage<GroupView> find(ApiRequest request) {
        Supplier<ApiError> missing =
                () -> ApiError.notFound("there is no such Safekeeper group: GET " + GROUPS + " lists them")
                        .mentioning("GET " + GROUPS);
        return groups.find(SafekeeperGroup.parse(request.path("group")).orElseThrow(missing))
                .thenApply(found -> found.orElseThrow(missing));
    }

    private CompletionStage<HttpResponse> move(ApiRequest request) {
        SafekeeperGroup to = GroupField.read(request.body()).orElseThrow(() -> JsonBody.missing(GroupField.NAME));
        return targets.database(request)
                .thenCompose(found -> databases.describe(found.id()))
                .thenCompose(reply -> reply instanceof DatabaseReply.Described described
                        ? move(described.view(), to)
                        : completedStage(reply))
                .thenCompose(reply -> answers.of(request.sight(), StatusCodes.ACCEPTED, reply));
    }

    private CompletionStage<DatabaseReply> move(DatabaseView view, SafekeeperGroup to) {
        if (view.history().restoring()) {
            throw ApiError.conflict("the database is being restored or moved already: wait until that is over");
        }
        return view.safekeeperGroup().equals(to)
                ? completedStage(new DatabaseReply.Described(view))
                : placement
                        .require(to)
                        .thenCompose(usable -> mover.move(view.id(), new GroupMove(view.safekeeperGroup(), to, false)));
    }
}
