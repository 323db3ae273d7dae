package io.spg99.compute.cpu;

/**
 * Turns a counter of CPU nanoseconds into the average CPUs used in about the last half second. It is not thread-safe.
 */
final class CpuAverage {

    private static final double PERIOD_NANOS = 0.5e9;

    private double cpus;

    /** @param used the counter's growth in {@code elapsed} */
    void add(long used, long elapsed) {
        if (elapsed > 0) {
            cpus += (Math.max(0.0, (double) used / elapsed) - cpus) * -Math.expm1(-elapsed / PERIOD_NANOS);
        }
    }

    double cpus() {
        return cpus;
    }
}
