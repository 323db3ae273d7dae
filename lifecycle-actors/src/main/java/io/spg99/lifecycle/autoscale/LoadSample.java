package io.spg99.lifecycle.autoscale;

import java.time.Instant;

/**
 * The resources that a writer used between the previous sample and {@code at}.
 *
 * @param cpus the average number of CPUs, including those that its node has withheld
 * @param memoryMb the memory of its processes in MB, without shared memory
 * @param waiting the clients that waited for a server connection, as last reported
 * @param misses the blocks per second that reads waited for while the cache evicted others, which shows that the cache
 *     is too small
 * @param outOfMemory whether a statement failed for lack of memory
 */
public record LoadSample(Instant at, double cpus, double memoryMb, int waiting, double misses, boolean outOfMemory) {}
