package io.spg99.lifecycle.autoscale;

/**
 * The resources of a profile.
 *
 * @param cpus the number of CPUs
 * @param memoryMb the memory for the processes in MB, without {@code shared_buffers}
 */
public record ProfileCapacity(double cpus, double memoryMb) {}
