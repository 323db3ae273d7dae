package io.spg99.control.history;

import io.spg99.catalog.access.Permission;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.catalog.tenant.TenantRows;
import io.spg99.control.cluster.UnknownTimelines;
import io.spg99.control.cluster.UnknownTimelines.Timeline;
import io.spg99.control.database.DatabaseAnswers;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.ApiSettings;
import io.spg99.control.http.Responses;
import io.spg99.control.http.Route;
import io.spg99.control.operation.DatabaseOperations;
import io.spg99.control.operation.NewDatabase;
import io.spg99.control.rule.CallerRights;
import io.spg99.control.rule.DatabaseTarget;
import io.spg99.control.setting.SettingFields;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.LocatedMoment;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.settings.DatabaseSetting;
import io.spg99.storage.history.TimelineOwner;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/** Lists, adopts and deletes the timelines in the bucket that no database uses. */
public record TimelineRoutes(
        Optional<UnknownTimelines> timelines,
        TenantRows tenants,
        ApiSettings settings,
        DatabaseOperations operations,
        DatabaseAnswers answers) {

    private static final List<String> ADOPT = DatabaseSetting.fieldsAnd("tenant", "name");

    public List<Route> routes() {
        return List.of(
                Route.get("/v2/timelines/unknown", this::list).accountWide(),
                Route.post("/v2/timelines/{timeline}/adopt", this::adopt)
                        .accountWide()
                        .needs(Permission.CAN_CREATE_DB)
                        .forLimitedKeys()
                        .body(ADOPT),
                Route.delete("/v2/timelines/{timeline}", this::delete)
                        .accountWide()
                        .needs(Permission.CAN_DELETE));
    }

    private CompletionStage<HttpResponse> list(ApiRequest request) {
        return timelines(request).list().thenApply(page -> Responses.ok(page.map(TimelineRoutes::json)));
    }

    private CompletionStage<HttpResponse> adopt(ApiRequest request) {
        UnknownTimelines unknown = timelines(request);
        TimelineId id = id(request);
        String name = request.body().name("name");
        String addresses = DatabaseSetting.ALLOWED_ADDRESSES.field();
        if (!request.body().has(addresses)) {
            throw ApiError.field(
                    addresses,
                    "is missing, and the bucket does not have the database's list: name the addresses, or [] for all");
        }
        return tenant(request.body().name("tenant"))
                .thenCompose(tenant -> unknown.locate(id)
                        .thenApply(source -> new NewDatabase(
                                new DatabaseTarget(tenant.id(), name),
                                SettingFields.read(request.body(), settings::initialValue),
                                Optional.empty(),
                                new NewDatabase.Adopted(new Copy(source, true)),
                                false)))
                .thenCompose(wanted -> operations
                        .create(request.asCaller(), wanted)
                        .thenCompose(created -> answers.created(request.key(), wanted, created)));
    }

    private CompletionStage<Tenant> tenant(String name) {
        return tenants.find(name)
                .thenApply(found -> found.orElseThrow(
                        () -> ApiError.notFound("the tenant \"" + name + "\" does not exist: create it first")));
    }

    private CompletionStage<HttpResponse> delete(ApiRequest request) {
        return timelines(request).delete(id(request)).thenApply(gone -> Responses.ok(json(gone)));
    }

    /** Requires a global key, because such a timeline can have any tenant's data. */
    private UnknownTimelines timelines(ApiRequest request) {
        CallerRights.requireGlobal(
                request.asCaller(),
                "only a global API key can use timelines that no database has: use one with scope global");
        return timelines.orElseThrow(() -> ApiError.conflict("this API runs without a node, so it has no bucket"));
    }

    private static TimelineId id(ApiRequest request) {
        try {
            return new TimelineId(request.path("timeline"));
        } catch (IllegalArgumentException e) {
            throw ApiError.badField(
                            "timeline",
                            "a timeline's id has 32 hexadecimal digits: GET /v2/timelines/unknown lists the ids")
                    .mentioning(UnknownTimelines.LISTING);
        }
    }

    private static Map<String, Object> json(Timeline timeline) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("id", timeline.id());
        json.put("tenant", timeline.owner().map(TimelineOwner::tenant));
        json.put("database", timeline.owner().map(TimelineOwner::name));
        json.put("last_commit_at", timeline.source().flatMap(LocatedMoment::at));
        json.put("wal_lsn", timeline.source().map(source -> source.limit().toString()));
        json.put("storage_bytes", timeline.storedBytes());
        json.put("problem", timeline.problem());
        return json;
    }
}
