package io.spg99.benchmarks.workload;

import java.time.Duration;

/**
 * What a replay of WAL took.
 *
 * @param blocks as {@link ChangedBlocks} counts them
 */
public record ReplayFigures(long walBytes, long blocks, Duration time, Duration cpu) {

    public double cpuMicrosPerBlock() {
        return cpu.toNanos() / 1e3 / Math.max(blocks, 1);
    }

    public String describe() {
        double seconds = Math.max(time.toMillis(), 1) / 1e3;
        return "%.1f MB/s, %.0f blocks/s, %.1f us of CPU for each block (%.1f MB of WAL, %d blocks, %.1f s, %.1f s of CPU)"
                .formatted(
                        walBytes / 1e6 / seconds,
                        blocks / seconds,
                        cpuMicrosPerBlock(),
                        walBytes / 1e6,
                        blocks,
                        seconds,
                        cpu.toMillis() / 1e3);
    }
}
