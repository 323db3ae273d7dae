package io.spg99.compute.capacity;

import java.util.Optional;

/**
 * A writer that its node could give to another one.
 *
 * @param build its PostgreSQL build; empty for the standard one, which every node has
 * @param cpus the CPUs that its sessions have wanted lately
 * @param bytes the memory that it needs on another node
 */
public record MovableWriter(String databaseId, Optional<String> build, double cpus, long bytes) {}
