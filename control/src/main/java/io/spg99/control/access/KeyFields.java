package io.spg99.control.access;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.catalog.access.KeyScope;
import io.spg99.catalog.access.Permission;
import io.spg99.catalog.access.SqlAccess;
import io.spg99.catalog.access.TemporaryLoginRows;
import io.spg99.catalog.database.DatabaseRow;
import io.spg99.catalog.database.DatabaseRows;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.catalog.tenant.TenantRows;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.JsonBody;
import io.spg99.lifecycle.model.DatabaseSpec;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Reads the fields that a key and a grant have in common. */
public record KeyFields(TenantRows tenants, DatabaseRows databases) {

    static final String SQL = "sql";

    static final List<String> SCOPES =
            Arrays.stream(KeyScope.values()).map(KeyScope::word).toList();

    static final List<String> PERMISSIONS =
            Arrays.stream(Permission.values()).map(Permission::word).toList();

    static Optional<SqlAccess> sqlAccess(JsonBody body) {
        Optional<SqlAccess> sql = body.value(SQL, SqlAccess::parse, "must be none, read, owner, or role:NAME");
        sql.filter(SqlAccess.Role.class::isInstance)
                .flatMap(TemporaryLoginRows::whyImpossible)
                .ifPresent(reason -> {
                    throw ApiError.badField(SQL, reason);
                });
        return sql;
    }

    static KeyScope defaultScope(JsonBody body) {
        if (body.has("database")) {
            return KeyScope.BRANCHES;
        }
        return body.has("tenant") ? KeyScope.TENANT : KeyScope.ACCOUNT;
    }

    CompletionStage<Optional<Tenant>> tenant(KeyScope scope, JsonBody body) {
        if (scope != KeyScope.TENANT && scope != KeyScope.BRANCHES) {
            if (body.has("tenant")) {
                throw ApiError.field(
                        "tenant", "is allowed only with scope tenant or branches: remove it, or change the scope");
            }
            return completedStage(Optional.empty());
        }
        String wanted = body.label("tenant")
                .orElseThrow(() -> ApiError.badField(
                        "tenant", "scope " + scope.word() + " needs field \"tenant\" with the tenant's name or id"));
        return tenants.find(wanted).thenApply(found -> {
            if (found.isEmpty()) {
                throw ApiError.field("tenant", "does not name an existing tenant: GET /v2/tenants lists them")
                        .mentioning("GET /v2/tenants");
            }
            return found;
        });
    }

    CompletionStage<DatabaseSpec> parent(Tenant tenant, String database) {
        return databases
                .find(tenant.id(), database)
                .thenApply(row -> row.map(DatabaseRow::spec)
                        .orElseThrow(() -> ApiError.badField(
                                        "database",
                                        "the tenant has no database \"" + database
                                                + "\": GET …/dbs lists its databases")
                                .mentioning("GET …/dbs")));
    }
}
