package io.spg99.lifecycle.http;

import io.spg99.lifecycle.catalog.ApiKey;
import io.spg99.lifecycle.catalog.Catalog;
import io.spg99.lifecycle.catalog.DatabaseRow;
import io.spg99.lifecycle.catalog.Permission;
import io.spg99.lifecycle.catalog.Scope;
import io.spg99.lifecycle.preflight.Action;
import io.spg99.lifecycle.preflight.Fact;
import io.spg99.lifecycle.preflight.Obstacle;
import io.spg99.lifecycle.preflight.Preflight;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/** Asks {@link Preflight}, and turns an obstacle into the API's error. */
final class Checks {

    private Checks() {}

    static void require(Action action, List<? extends Fact> facts) {
        Preflight.check(action, facts).obstacle().ifPresent(obstacle -> {
            throw error(obstacle);
        });
    }

    /** Returns the facts about the rights that only some requests of a route need. */
    static List<Fact> ofKey(ApiKey key) {
        List<Fact> facts = new ArrayList<>();
        key.parent().ifPresent(parent -> facts.add(new Fact.BranchKey(parent.name())));
        if (!key.may(Permission.CAN_CREATE_DB)) {
            facts.add(Fact.Plain.KEY_CANNOT_CREATE);
        }
        if (!key.may(Permission.CAN_DELETE)) {
            facts.add(Fact.Plain.KEY_CANNOT_DELETE);
        }
        return facts;
    }

    /** Fails if what the catalog knows of the database forbids the action. */
    static CompletionStage<Void> requireInCatalog(Action action, Catalog catalog, DatabaseRow database) {
        // The insertion of an ordinary branch checks the plan, before anything has happened.
        CompletionStage<Optional<String>> noRoom = action == Action.TABLE_RESTORE || action == Action.DIFF
                ? catalog.databases().whyNoRoom()
                : CompletableFuture.completedStage(Optional.empty());
        return catalog.imports()
                .of(database.spec().databaseId())
                .thenAcceptBoth(
                        noRoom,
                        (mark, reason) -> require(
                                action,
                                Stream.<Fact>concat(
                                                mark.stream()
                                                        .map(found -> new Fact.UnfinishedImport(
                                                                database.spec().name())),
                                                reason.stream().map(Fact.FullPlan::new))
                                        .toList()));
    }

    private static ApiError error(Obstacle obstacle) {
        String message = obstacle.message();
        return switch (obstacle.kind()) {
            case SCOPE -> ApiError.forbidden(message, Map.of("scope", Scope.BRANCHES.word()));
            case NEEDS_CREATE ->
                ApiError.forbidden(message, Map.of("missing", List.of(Permission.CAN_CREATE_DB.word())));
            case NEEDS_DELETE -> ApiError.forbidden(message, Map.of("missing", List.of(Permission.CAN_DELETE.word())));
            case FORBIDDEN -> ApiError.forbidden(message, Map.of());
            case CONFLICT -> ApiError.conflict(message);
            case LIMIT -> ApiError.limitExceeded(message);
            case UNAVAILABLE -> ApiError.unavailable(message);
        };
    }
}
