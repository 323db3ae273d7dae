package io.spg99.lifecycle.http;

import io.spg99.lifecycle.catalog.DatabaseRow;
import io.spg99.lifecycle.catalog.Tenant;
import io.spg99.lifecycle.operation.Found;
import io.spg99.lifecycle.operation.Target;
import io.spg99.lifecycle.operation.Targets;
import io.spg99.lifecycle.operation.Use;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Finds the tenant or the database that a request's path names, as the request's key sees it. */
record PathTargets(Targets targets) {

    /** Fails with 404 also if the key does not see the tenant. */
    CompletionStage<Tenant> tenant(ApiRequest request) {
        return targets.tenant(request.asCaller(), request.path("tenant"));
    }

    /** Fails unless the key may get at the database's contents. */
    CompletionStage<Found> database(ApiRequest request) {
        return database(request, request.target());
    }

    CompletionStage<Found> database(ApiRequest request, Target target) {
        return targets.contents(request.asCaller(), target);
    }

    CompletionStage<DatabaseRow> row(ApiRequest request) {
        return database(request).thenApply(Found::row);
    }

    /** A branch key also finds a branch that lacks the required script, so the request must reveal no contents. */
    CompletionStage<Found> evenIfOutdated(ApiRequest request) {
        return targets.find(request.asCaller(), request.target(), Use.READ);
    }

    /** Returns the database unless the request's key may not compare another one with it. */
    CompletionStage<Optional<DatabaseRow>> comparable(ApiRequest request, Optional<DatabaseRow> row) {
        return targets.branchKeys().comparable(request.key(), row);
    }
}
