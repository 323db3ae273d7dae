package io.spg99.compute.placement;

import com.fasterxml.jackson.annotation.JsonInclude;

/**
 * A generation that a {@link GenerationHost} runs.
 *
 * @param standby true for a candidate that does not serve clients yet
 * @param lasting true if that candidate is its database's standby, so that no switch is to be expected
 */
public record HostedRun(
        String databaseId,
        int generation,
        boolean standby,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean lasting) {}
