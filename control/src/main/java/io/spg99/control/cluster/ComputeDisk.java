package io.spg99.control.cluster;

import com.fasterxml.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import com.fasterxml.jackson.databind.annotation.JsonNaming;

/**
 * The disk on which a compute node keeps the block caches of its databases.
 *
 * @param name          of the node
 * @param borrowedBytes the part of {@code cacheBytes} that is beyond the caches' shares
 */
@JsonNaming(SnakeCaseStrategy.class)
public record ComputeDisk(String name, long freeBytes, long cacheBytes, long borrowedBytes) {}
