package io.spg99.control.http;

import io.spg99.catalog.database.DatabaseRow;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.control.rule.DatabaseTarget;
import io.spg99.control.rule.DatabaseTargets;
import io.spg99.control.rule.DatabaseUse;
import io.spg99.control.rule.FoundDatabase;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Finds the tenant or the database that a request's path names, as the request's key sees it. */
public record PathTargets(DatabaseTargets targets) {

    /** Fails with 404 also if the key does not see the tenant. */
    public CompletionStage<Tenant> tenant(ApiRequest request) {
        return targets.tenant(request.asCaller(), request.path("tenant"));
    }

    /** Fails unless the key may read the database's contents. */
    public CompletionStage<FoundDatabase> database(ApiRequest request) {
        return database(request, request.target());
    }

    public CompletionStage<FoundDatabase> database(ApiRequest request, DatabaseTarget target) {
        return targets.contents(request.asCaller(), target);
    }

    public CompletionStage<DatabaseRow> row(ApiRequest request) {
        return database(request).thenApply(FoundDatabase::row);
    }

    /** A branch key also finds a branch that lacks the required script, so the request must reveal no contents. */
    public CompletionStage<FoundDatabase> evenIfOutdated(ApiRequest request) {
        return targets.find(request.asCaller(), request.target(), DatabaseUse.READ);
    }

    /** Returns the database unless the request's key may not compare another one with it. */
    public CompletionStage<Optional<DatabaseRow>> comparable(ApiRequest request, Optional<DatabaseRow> row) {
        return targets.branchKeys().comparable(request.key(), row);
    }
}
