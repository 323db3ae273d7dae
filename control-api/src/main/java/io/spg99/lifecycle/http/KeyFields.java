package io.spg99.lifecycle.http;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.lifecycle.catalog.DatabaseRow;
import io.spg99.lifecycle.catalog.DatabaseRows;
import io.spg99.lifecycle.catalog.Permission;
import io.spg99.lifecycle.catalog.Scope;
import io.spg99.lifecycle.catalog.SqlAccess;
import io.spg99.lifecycle.catalog.SqlLogins;
import io.spg99.lifecycle.catalog.Tenant;
import io.spg99.lifecycle.catalog.Tenants;
import io.spg99.lifecycle.model.DatabaseSpec;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Reads the fields that a key and a grant have in common. */
record KeyFields(Tenants tenants, DatabaseRows databases) {

    static final String SQL = "sql";

    static final List<String> SCOPES =
            Arrays.stream(Scope.values()).map(Scope::word).toList();

    static final List<String> PERMISSIONS =
            Arrays.stream(Permission.values()).map(Permission::word).toList();

    static Optional<SqlAccess> sqlAccess(JsonBody body) {
        Optional<SqlAccess> sql = body.value(SQL, SqlAccess::parse, "must be none, read, owner, or role:NAME");
        sql.filter(SqlAccess.Role.class::isInstance)
                .flatMap(SqlLogins::whyImpossible)
                .ifPresent(reason -> {
                    throw ApiError.badField(SQL, reason);
                });
        return sql;
    }

    static Scope defaultScope(JsonBody body) {
        if (body.has("database")) {
            return Scope.BRANCHES;
        }
        return body.has("tenant") ? Scope.TENANT : Scope.ACCOUNT;
    }

    CompletionStage<Optional<Tenant>> tenant(Scope scope, JsonBody body) {
        if (scope != Scope.TENANT && scope != Scope.BRANCHES) {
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
