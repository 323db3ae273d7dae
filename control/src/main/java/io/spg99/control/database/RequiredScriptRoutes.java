package io.spg99.control.database;

import io.spg99.catalog.access.Permission;
import io.spg99.catalog.database.KeyBranches;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.PathTargets;
import io.spg99.control.http.Responses;
import io.spg99.control.http.Route;
import io.spg99.control.rule.BranchKeyRules;
import io.spg99.control.rule.FoundDatabase;
import io.spg99.control.rule.SqlNeed;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/** Keeps the SQL that a database requires for all branches of its branch keys. {@link BranchKeyRules} applies it. */
public record RequiredScriptRoutes(PathTargets targets, KeyBranches keyBranches) {

    private static final String SQL = "sql";

    /** The script may contain secrets and decides who gets the rows, so it needs the permission to read the rows. */
    public List<Route> routes() {
        String path = "/v2/tenants/{tenant}/dbs/{database}/required-script";
        return List.of(
                Route.get(path, request -> databaseId(request).thenCompose(this::show))
                        .needsSql(SqlNeed.READING_ALL),
                Route.put(path, this::set)
                        .needs(Permission.CAN_CREATE_DB, Permission.CAN_SCALE)
                        .forLimitedKeys(SqlNeed.OWNER)
                        .body(List.of(SQL)),
                Route.delete(path, this::remove)
                        .needs(Permission.CAN_CREATE_DB, Permission.CAN_SCALE)
                        .forLimitedKeys(SqlNeed.OWNER));
    }

    private CompletionStage<HttpResponse> set(ApiRequest request) {
        return databaseId(request).thenCompose(id -> {
            Optional<String> script = PrepareField.script(request.body(), SQL);
            if (script.isEmpty()) {
                throw ApiError.badField(
                        SQL, "field \"sql\" is missing: send the script, or use DELETE to require none");
            }
            return store(id, script);
        });
    }

    private CompletionStage<HttpResponse> remove(ApiRequest request) {
        return databaseId(request).thenCompose(id -> store(id, Optional.empty()));
    }

    private CompletionStage<HttpResponse> store(String databaseId, Optional<String> script) {
        return keyBranches.require(databaseId, script).thenCompose(done -> show(databaseId));
    }

    private CompletionStage<HttpResponse> show(String databaseId) {
        return keyBranches
                .requiredScript(databaseId)
                .thenCombine(
                        keyBranches.outdated(databaseId),
                        (script, outdated) -> Responses.ok(Map.of(SQL, script, "outdated_branches", outdated)));
    }

    private CompletionStage<String> databaseId(ApiRequest request) {
        return targets.database(request).thenApply(FoundDatabase::id);
    }
}
