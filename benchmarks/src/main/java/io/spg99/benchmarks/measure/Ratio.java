package io.spg99.benchmarks.measure;

/** The ratio of two CPU times. The kernel counts those in ticks, so a short measurement can be zero. */
public final class Ratio {

    private Ratio() {}

    /** Returns a dash if the baseline is zero. */
    public static String text(double value, double baseline) {
        return baseline == 0 ? "-" : "%.2f".formatted(value / baseline);
    }
}
