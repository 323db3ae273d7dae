package io.spg99.control.operation;

import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import io.spg99.lifecycle.model.Loss;
import io.spg99.storage.agent.BuildEffect;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What the check of an upgrade has found, as the API shows it.
 *
 * @param postgresBuild the build that the database would run on; empty if the nodes have none
 * @param obstacles a step of the check that has failed is one too
 * @param affected the objects that the change affects. They are no losses, so they need no confirmation
 * @param trial {@code passed}, {@code failed} or {@code running}; empty if the check has made none
 * @param trialId present while the trial is running
 */
@JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
public record UpgradeReport(
        int fromVersion,
        int postgresVersion,
        Optional<String> postgresBuild,
        List<String> obstacles,
        List<Loss> losses,
        List<Loss> affected,
        Optional<String> trial,
        Optional<String> trialId) {

    public static final String TRIAL_ID = "trial_id";

    /** Adds the kinds of effects that the report lacks. */
    UpgradeReport affecting(List<BuildEffect> effects) {
        Stream<Loss> more = effects.stream()
                .filter(effect ->
                        affected.stream().noneMatch(known -> known.kind().equals(effect.kind())))
                .map(effect -> new Loss(effect.kind(), effect.name(), effect.message()));
        List<Loss> all = Stream.concat(affected.stream(), more).toList();
        return new UpgradeReport(fromVersion, postgresVersion, postgresBuild, obstacles, losses, all, trial, trialId);
    }

    UpgradeReport running(String id) {
        return tried("running", obstacles, Optional.of(id));
    }

    UpgradeReport failed(String obstacle) {
        return tried("failed", List.of(obstacle), Optional.empty());
    }

    UpgradeReport passed(List<BuildEffect> effects) {
        return affecting(effects).tried("passed", obstacles, Optional.empty());
    }

    private UpgradeReport tried(String state, List<String> found, Optional<String> id) {
        return new UpgradeReport(
                fromVersion, postgresVersion, postgresBuild, found, losses, affected, Optional.of(state), id);
    }
}
