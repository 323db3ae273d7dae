package io.spg99.control.cluster;

import com.fasterxml.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import com.fasterxml.jackson.databind.annotation.JsonNaming;

/**
 * A compute node's memory for PostgreSQL servers, as the API shows it.
 *
 * @param idleBytes      the part of {@code usedBytes} that the node frees for wakes, by stopping idle databases
 * @param leftBytes      what further wakes can get
 * @param refusedWakes   how many wakes have given up waiting for room since the node started
 * @param takesDatabases false while the node is drained, is stopping, or cannot run databases
 */
@JsonNaming(SnakeCaseStrategy.class)
public record NodeRoom(
        long sizeBytes,
        long usedBytes,
        long idleBytes,
        long leftBytes,
        int waitingWakes,
        long refusedWakes,
        boolean takesDatabases) {

    /** Returns the memory of the servers that are not idle. */
    long busyBytes() {
        return usedBytes - idleBytes;
    }
}
