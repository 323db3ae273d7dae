package io.spg99.benchmarks.workload;

import io.spg99.benchmarks.measure.CommonSteps;
import io.spg99.harness.DevProcess;
import java.time.Duration;

/** Measures how long a database needs to commit again after a crash. */
public final class Healing {

    public static final Duration LIMIT = Duration.ofMinutes(5);

    private Healing() {}

    /** Repeats a statement until it commits, and returns how long that took. */
    public static Duration heal(DevProcess dev, String sql) throws InterruptedException {
        return CommonSteps.untilCommitted(
                System.nanoTime(), LIMIT, () -> CommonSteps.executeAndClose(dev.connect(), sql));
    }

    /** A query for the current generation, which fails unless that is later than {@code crashed}. */
    public static String laterGeneration(int crashed) {
        return "SELECT generation / (generation > " + crashed + ")::int FROM spg99.status";
    }
}
