package io.spg99.control.login;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.access.Permission;
import io.spg99.catalog.access.TemporaryLoginRows;
import io.spg99.catalog.database.BranchPasswords;
import io.spg99.control.audit.AuditedRequest;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.PathTargets;
import io.spg99.control.http.Responses;
import io.spg99.control.http.Route;
import io.spg99.control.rule.Refused;
import io.spg99.control.rule.SqlNeed;
import io.spg99.lifecycle.model.DatabaseSpec;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/** Shows the credentials of one database, and rotates a branch's password. */
public record CredentialRoutes(
        PathTargets targets,
        BranchPasswords branchPasswords,
        TemporaryLoginRows logins,
        DatabaseCredentials credentials) {

    public List<Route> routes() {
        String path = "/v2/tenants/{tenant}/dbs/{database}/credentials";
        return List.of(
                Route.get(path, this::get).forBranchKeys().needsSql(SqlNeed.ANY),
                Route.post(path + "/rotate", this::rotate)
                        .forBranchKeys()
                        .needs(Permission.CAN_CREATE_DB)
                        .forLimitedKeys(SqlNeed.OWNER));
    }

    private CompletionStage<HttpResponse> get(ApiRequest request) {
        return targets.row(request)
                .thenCompose(row ->
                        request.key().seesPasswords() ? credentials.stored(row.spec()) : audited(request, row.spec()))
                .thenApply(this::answer);
    }

    /** The audit log must not say that the key has read a password, because an operator would then rotate it. */
    private CompletionStage<Map<String, Object>> audited(ApiRequest request, DatabaseSpec database) {
        ApiKey key = request.key();
        return logins.shared(key, database, key.sql()).thenApply(issued -> {
            AuditedRequest.gotLogin(request.http(), issued.login());
            return credentials.json(database, issued);
        });
    }

    private CompletionStage<HttpResponse> rotate(ApiRequest request) {
        return targets.row(request).thenCompose(row -> rotate(request.key(), row.spec()));
    }

    private CompletionStage<HttpResponse> rotate(ApiKey key, DatabaseSpec database) {
        return credentials.hasTenantsPassword(database).thenCompose(shared -> {
            if (shared) {
                String reason = database.from().isEmpty() ? "is not a branch" : "was created by SQL";
                String route = "POST /v2/tenants/" + database.tenant() + "/credentials/rotate";
                throw ApiError.conflict("\"" + database.name() + "\" " + reason
                                + ", so it has the tenant's password: rotate that with " + route)
                        .mentioning(route);
            }
            return branchPasswords
                    .rotate(database)
                    .thenApply(found -> found.orElseThrow(Refused::noDatabase))
                    .thenCompose(rotated -> key.seesPasswords()
                            ? completedStage(credentials.json(database, rotated))
                            : credentials.temporary(key, database))
                    .thenApply(this::answer);
        });
    }

    private HttpResponse answer(Map<String, Object> fields) {
        return Responses.ok(credentials.withGateways(fields));
    }
}
