package io.spg99.lifecycle.view;

import java.util.Optional;

/**
 * The resources that the writer of an awake database uses. Only its actor knows this, and nothing stores it.
 *
 * @param cpus the CPUs that it has kept busy in the last seconds
 * @param memoryBytes the memory of its processes, without shared memory
 * @param heldBack why it gets less than it wants, in the platform's words
 */
public record CurrentLoad(
        double cpus, long walBytesPerSecond, long memoryBytes, long localDiskBytes, Optional<String> heldBack) {}
