package io.spg99.control.cluster;

/**
 * A compute node's CPUs and the recent demand for them, as the API shows it.
 *
 * @param load the demand as a share of the CPUs; it includes withheld time, and so can exceed 1
 * @param shortage whether the node is short of CPU time
 */
public record NodeCpu(double cpus, double load, boolean shortage) {}
