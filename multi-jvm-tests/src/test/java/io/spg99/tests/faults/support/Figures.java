package io.spg99.tests.faults.support;

import java.util.Arrays;
import java.util.Locale;

/** Prints what a test has measured. No test fails because of these figures. */
public final class Figures {

    private Figures() {}

    /** Prints figures, for docs/benchmarks.md. */
    public static void report(String what, long... millis) {
        System.out.println("[figures] " + what + ": " + summary(millis));
    }

    public static long median(long... values) {
        long[] sorted = values.clone();
        Arrays.sort(sorted);
        return sorted[sorted.length / 2];
    }

    private static String summary(long... millis) {
        long[] sorted = millis.clone();
        Arrays.sort(sorted);
        return String.format(
                Locale.ROOT,
                "median %d ms, least %d, most %d, n=%d",
                median(sorted),
                sorted[0],
                sorted[sorted.length - 1],
                sorted.length);
    }
}
