package io.spg99.control.rule;

import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.access.KeyScope;
import io.spg99.catalog.access.Permission;
import io.spg99.lifecycle.preflight.HistoryAction;
import io.spg99.lifecycle.preflight.Obstacle;
import io.spg99.lifecycle.preflight.Preflight;
import io.spg99.lifecycle.preflight.PreflightFact;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Asks {@link Preflight}, and turns an obstacle into a refusal. */
public final class PreflightChecks {

    private PreflightChecks() {}

    public static void require(HistoryAction action, List<? extends PreflightFact> facts) {
        Preflight.check(action, facts).obstacle().ifPresent(obstacle -> {
            throw error(obstacle);
        });
    }

    /** Returns the facts about the rights that only some requests of a route need. */
    public static List<PreflightFact> ofKey(ApiKey key) {
        List<PreflightFact> facts = new ArrayList<>();
        key.parent().ifPresent(parent -> facts.add(new PreflightFact.BranchKey(parent.name())));
        if (!key.may(Permission.CAN_CREATE_DB)) {
            facts.add(PreflightFact.Plain.KEY_CANNOT_CREATE);
        }
        if (!key.may(Permission.CAN_DELETE)) {
            facts.add(PreflightFact.Plain.KEY_CANNOT_DELETE);
        }
        return facts;
    }

    private static Refused error(Obstacle obstacle) {
        String message = obstacle.message();
        return switch (obstacle.kind()) {
            case SCOPE -> Refused.forbidden(message, Map.of("scope", KeyScope.BRANCHES.word()));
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
