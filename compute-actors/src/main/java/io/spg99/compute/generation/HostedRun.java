package io.spg99.compute.generation;

/**
 * A generation that a {@link GenerationHost} runs.
 *
 * @param standby true for a candidate that does not serve clients yet
 */
public record HostedRun(String databaseId, int generation, boolean standby) {}
