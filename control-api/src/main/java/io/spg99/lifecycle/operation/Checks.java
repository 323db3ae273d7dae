package io.spg99.lifecycle.operation;

import io.spg99.lifecycle.catalog.ApiKey;
import io.spg99.lifecycle.catalog.Permission;
import io.spg99.lifecycle.catalog.Scope;
import io.spg99.lifecycle.preflight.Action;
import io.spg99.lifecycle.preflight.Fact;
import io.spg99.lifecycle.preflight.Obstacle;
import io.spg99.lifecycle.preflight.Preflight;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Asks {@link Preflight}, and turns an obstacle into a refusal. */
public final class Checks {

    private Checks() {}

    public static void require(Action action, List<? extends Fact> facts) {
        Preflight.check(action, facts).obstacle().ifPresent(obstacle -> {
            throw error(obstacle);
        });
    }

    /** Returns the facts about the rights that only some requests of a route need. */
    public static List<Fact> ofKey(ApiKey key) {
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

    private static Refused error(Obstacle obstacle) {
        String message = obstacle.message();
        return switch (obstacle.kind()) {
            case SCOPE -> Refused.forbidden(message, Map.of("scope", Scope.BRANCHES.word()));
            case NEEDS_CREATE ->
                Refused.forbidden(message, Map.of("missing", List.of(Permission.CAN_CREATE_DB.word())));
            case NEEDS_DELETE -> Refused.forbidden(message, Map.of("missing", List.of(Permission.CAN_DELETE.word())));
            case FORBIDDEN -> Refused.forbidden(message, Map.of());
            case CONFLICT -> Refused.conflict(message);
            case LIMIT -> Refused.limitExceeded(message);
            case UNAVAILABLE -> Refused.unavailable(message);
        };
    }
}
