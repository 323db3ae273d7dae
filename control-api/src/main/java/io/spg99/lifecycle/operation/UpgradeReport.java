package io.spg99.lifecycle.operation;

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
        Optional<String> trial,
        Optional<String> trialId) {

    public static final String TRIAL_ID = "trial_id";

    /** The check has made no trial. */
    public UpgradeReport(
            int fromVersion,
            int postgresVersion,
            Optional<String> postgresBuild,
            List<String> obstacles,
            List<Loss> losses) {
        this(fromVersion, postgresVersion, postgresBuild, obstacles, losses, Optional.empty(), Optional.empty());
    }

    UpgradeReport running(String id) {
        return new UpgradeReport(
                fromVersion,
                postgresVersion,
                postgresBuild,
                obstacles,
                losses,
                Optional.of("running"),
                Optional.of(id));
    }

    UpgradeReport failed(String obstacle) {
        return new UpgradeReport(
                fromVersion,
                postgresVersion,
                postgresBuild,
                List.of(obstacle),
                losses,
                Optional.of("failed"),
                Optional.empty());
    }

    /** Adds the kinds of effects that only the trial has found. */
    UpgradeReport passed(List<BuildEffect> effects) {
        Stream<Loss> more = effects.stream()
                .filter(effect -> losses.stream().noneMatch(loss -> loss.kind().equals(effect.kind())))
                .map(effect -> new Loss(effect.kind(), effect.name(), effect.message()));
        List<Loss> all = Stream.concat(losses.stream(), more).toList();
        return new UpgradeReport(
                fromVersion, postgresVersion, postgresBuild, obstacles, all, Optional.of("passed"), Optional.empty());
    }
}
