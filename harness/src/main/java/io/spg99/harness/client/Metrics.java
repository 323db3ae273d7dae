package io.spg99.harness.client;

import java.util.stream.Stream;

/** One answer of a node's {@code /metrics}, in Prometheus' text format. */
public record Metrics(String text) {

    /**
     * The sum of all series of a name that have the labels; 0 if there is none.
     *
     * @param labels each as {@code name=value}
     */
    public double sum(String name, String... labels) {
        return text.lines()
                .filter(line -> line.startsWith(name + "{") || line.startsWith(name + " "))
                .filter(line -> Stream.of(labels).allMatch(label -> line.contains(label.replace("=", "=\"") + '"')))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
                .sum();
    }
}
