package io.spg99.benchmarks.cluster;

import io.spg99.benchmarks.cluster.RemoteWork.Result;
import io.spg99.benchmarks.cluster.RemoteWork.Row;
import io.spg99.harness.BucketRequest;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Collects the results of {@link RemoteBench} and prints their medians. */
final class RemoteReport {

    private final Map<Row, Map<RemoteState, List<Result>>> results = new EnumMap<>(Row.class);

    void add(Row row, RemoteState state, Result result) {
        results.computeIfAbsent(row, any -> new EnumMap<>(RemoteState.class))
                .computeIfAbsent(state, any -> new ArrayList<>())
                .add(result);
        System.out.printf(
                "%-34s %-16s %8.0f  %s%n", row.label, state.label, result.value(), traffic(result.requests()));
    }

    /** Returns a text such as "GET 12, LIST 1, 3.5 MB". */
    static String traffic(List<BucketRequest> requests) {
        StringBuilder text = new StringBuilder();
        requests.stream()
                .collect(Collectors.groupingBy(BucketRequest::operation, TreeMap::new, Collectors.counting()))
                .forEach((operation, count) -> text.append(operation + " " + count + ", "));
        long bytes = requests.stream().mapToLong(BucketRequest::bytes).sum();
        return requests.isEmpty() ? "" : text + "%.1f MB".formatted(bytes / 1e6);
    }

    void print(List<RemoteState> states) {
        System.out.printf("%n%-34s %9s", "", RemoteState.DIRECTORY.label);
        states.forEach(state -> System.out.printf(" | %15s %6s %8s", state.label, "slower", "requests"));
        System.out.println();
        for (Row row : results.keySet()) {
            double baseline =
                    row == Row.TRIPS ? 0 : median(row, RemoteState.DIRECTORY).value();
            System.out.printf("%-34s %9s", row.label, row == Row.TRIPS ? "" : "%.0f".formatted(baseline));
            for (RemoteState state : states) {
                Result result = median(row, state);
                double slower = row == Row.SELECT ? baseline / result.value() : result.value() / baseline;
                System.out.printf(
                        " | %15.0f %6s %8d",
                        result.value(),
                        row == Row.TRIPS ? "" : "%.2f".formatted(slower),
                        result.requests().size());
            }
            System.out.println();
        }
        if (results.containsKey(Row.SELECT)) {
            printRates(states);
        }
    }

    /** Prints how many times slower each result is than the same one of another report. */
    void printRatios(String title, RemoteReport baseline) {
        System.out.printf("%n%s%n", title);
        results.forEach((row, states) -> states.keySet().forEach(state -> {
            double ratio =
                    median(row, state).value() / baseline.median(row, state).value();
            System.out.printf("%-34s %-16s %6.2f%n", row.label, state.label, row == Row.SELECT ? 1 / ratio : ratio);
        }));
    }

    private void printRates(List<RemoteState> states) {
        Result baseline = median(Row.SELECT, RemoteState.DIRECTORY);
        System.out.printf(
                "%nselect-only, transactions in each second after the connect%n%-16s %s%n",
                RemoteState.DIRECTORY.label, baseline.perSecond());
        for (RemoteState state : states) {
            List<Long> rates = median(Row.SELECT, state).perSecond();
            String half = IntStream.range(0, rates.size())
                    .filter(second -> rates.get(second) >= baseline.value() / 2)
                    .mapToObj(second -> "reached in second " + (second + 1))
                    .findFirst()
                    .orElse("NOT reached");
            System.out.printf("%-16s %s: half of the directory's rate was %s%n", state.label, rates, half);
        }
    }

    /** The round with the median value, so that its requests belong to it. */
    private Result median(Row row, RemoteState state) {
        List<Result> rounds =
                Objects.requireNonNull(Objects.requireNonNull(results.get(row)).get(state));
        return rounds.stream()
                .sorted(Comparator.comparingDouble(Result::value))
                .toList()
                .get(rounds.size() / 2);
    }
}
