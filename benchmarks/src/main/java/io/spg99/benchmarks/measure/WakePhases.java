package io.spg99.benchmarks.measure;

import io.spg99.harness.client.ApiClient;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads from a platform's metrics how long the phases of its wakes took. */
public final class WakePhases {

    private static final Pattern PHASE =
            Pattern.compile("(?m)^spg99_cold_start_seconds_(sum|count)\\{[^}]*phase=\"([^\"]+)\"[^}]*} (\\S+)$");

    private WakePhases() {}

    /** Returns the sum of seconds and the count for each phase. */
    public static Map<String, double[]> read(ApiClient api) {
        Map<String, double[]> phases = new LinkedHashMap<>();
        Matcher line = PHASE.matcher(api.text("/metrics"));
        while (line.find()) {
            double[] sums = phases.computeIfAbsent(line.group(2), phase -> new double[2]);
            sums[line.group(1).equals("sum") ? 0 : 1] = Double.parseDouble(line.group(3));
        }
        return phases;
    }

    public static void print(Map<String, double[]> before, Map<String, double[]> after) {
        System.out.printf(
                "%nwhere our time goes, mean ms (phases overlap; see docs/internals/lifecycle.md#the-phases-of-a-wake)%n");
        after.forEach((phase, now) -> {
            double[] then = before.getOrDefault(phase, new double[2]);
            if (now[1] > then[1]) {
                System.out.printf("  %-14s %8.1f%n", phase, (now[0] - then[0]) / (now[1] - then[1]) * 1e3);
            }
        });
    }
}
