package io.spg99.lifecycle.operation;

import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import io.spg99.lifecycle.model.Loss;
import java.util.List;
import java.util.Optional;

/**
 * What the check of an upgrade has found, as the API shows it.
 *
 * @param postgresBuild the build that the database would run on; empty if the nodes have none
 * @param obstacles a step of the check that has failed is one too
 */
@JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
public record UpgradeReport(
        int fromVersion,
        int postgresVersion,
        Optional<String> postgresBuild,
        List<String> obstacles,
        List<Loss> losses) {}
