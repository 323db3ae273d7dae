package io.spg99.benchmarks.measure;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.function.ToDoubleFunction;

/** Durations of one measured thing. */
public final class Measurements {

    private final List<Duration> values = new ArrayList<>();

    public void add(Duration value) {
        values.add(value);
    }

    public double medianMillis() {
        return percentileMillis(50);
    }

    /** The smallest value that at least {@code percent} of all do not exceed (nearest rank), in milliseconds. */
    public double percentileMillis(int percent) {
        if (values.isEmpty()) {
            throw new IllegalStateException("no samples");
        }
        List<Duration> sorted = new ArrayList<>(values);
        Collections.sort(sorted);
        int rank = (int) Math.ceil(percent / 100.0 * sorted.size());
        return sorted.get(Math.max(rank, 1) - 1).toNanos() / 1e6;
    }

    /** Unlike {@link #medianMillis}, it takes the mean of the two in the middle. */
    public static double median(double... values) {
        double[] sorted = Arrays.stream(values).sorted().toArray();
        int half = sorted.length / 2;
        return sorted.length % 2 == 1 ? sorted[half] : (sorted[half - 1] + sorted[half]) / 2;
    }

    public static <T> double median(List<T> runs, ToDoubleFunction<T> figure) {
        return median(runs.stream().mapToDouble(figure).toArray());
    }

    public static double median(List<Double> values) {
        return median(values, Double::doubleValue);
    }
}
