package io.spg99.lifecycle.metrics;

import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;

/**
 * Figures of one database in one step of time. A sample is usually partial, and is merged with those of other sources.
 */
public final class Sample {

    public static final Sample EMPTY = new Sample(new EnumMap<>(Figure.class));

    private final Map<Figure, Double> values;

    private Sample(Map<Figure, Double> values) {
        this.values = values;
    }

    public Sample with(Figure figure, double value) {
        return plus(new Sample(Map.of(figure, value)));
    }

    /** The value is stored exactly up to 2^53, which is more than any figure reaches. */
    public Sample with(Figure figure, long value) {
        return with(figure, (double) value);
    }

    public Sample plus(Sample other) {
        EnumMap<Figure, Double> joined = new EnumMap<>(Figure.class);
        joined.putAll(values);
        other.values.forEach((figure, value) -> joined.merge(figure, value, figure::join));
        return new Sample(joined);
    }

    /** Returns empty if the figure is not known. */
    public Optional<Double> get(Figure figure) {
        return Optional.ofNullable(values.get(figure));
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Sample sample && sample.values.equals(values);
    }

    @Override
    public int hashCode() {
        return values.hashCode();
    }

    @Override
    public String toString() {
        return values.toString();
    }
}
