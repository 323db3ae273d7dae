package io.spg99.lifecycle.view;

import java.util.Optional;

/**
 * What the writer of an awake database takes of its machine. Only its actor knows this, and nothing stores it.
 *
 * @param cpus the CPUs that it has kept busy in the last seconds
 * @param memoryBytes of its processes, without what they share
 * @param heldBack why it gets less than it wants, in the platform's words
 */
public record CurrentLoad(
        double cpus, long walBytesPerSecond, long memoryBytes, long localDiskBytes, Optional<String> heldBack) {}
