package io.spg99.bench;

import io.spg99.tests.process.DevProcess;
import java.time.Duration;

/** Measures how long a database needs to commit again after a crash. */
final class Healing {

    static final Duration LIMIT = Duration.ofMinutes(5);

    private Healing() {}

    /** Repeats a statement until it commits, and returns how long that took. */
    static Duration heal(DevProcess dev, String sql) throws InterruptedException {
        return CommonSteps.untilCommitted(
                System.nanoTime(), LIMIT, () -> CommonSteps.executeAndClose(dev.connect(), sql));
    }

    /** A query for the current generation, which fails unless that is later than {@code crashed}. */
    static String laterGeneration(int crashed) {
        return "SELECT generation / (generation > " + crashed + ")::int FROM spg99.status";
    }
}
