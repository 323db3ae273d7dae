package io.spg99.control.role;

import io.spg99.catalog.role.RoleReach;
import io.spg99.catalog.role.SharedRoleRows;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.PathTargets;
import io.spg99.control.http.Responses;
import io.spg99.control.http.Route;
import io.spg99.control.rule.SqlNeed;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/** Tells which roles of a database are shared, and with which databases. It reads only the catalog. */
public record RoleSharingRoutes(PathTargets targets, SharedRoleRows roles) {

    private static final String ROLE = "role";

    public List<Route> routes() {
        return List.of(Route.get("/v2/tenants/{tenant}/dbs/{database}/role-sharing", this::show)
                .needsSql(SqlNeed.READING_ALL)
                .query(ROLE));
    }

    private CompletionStage<HttpResponse> show(ApiRequest request) {
        return targets.database(request)
                .thenCompose(found -> roles.reach(found.id(), request.query(ROLE)))
                .thenApply(RoleSharingRoutes::answer);
    }

    private static HttpResponse answer(RoleReach reach) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("shared_roles", reach.sharedRoles());
        json.put("shared", reach.shared());
        json.put("other_databases", reach.databases());
        json.put("other_database_count", reach.databaseCount());
        json.put("drop_is_shared", reach.dropIsShared());
        return Responses.ok(json);
    }
}
