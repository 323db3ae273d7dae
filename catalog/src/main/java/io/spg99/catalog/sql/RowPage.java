package io.spg99.catalog.sql;

import java.util.List;
import java.util.function.Function;

/**
 * A part of a list.
 *
 * @param total how many there are in all
 */
public record RowPage<T>(List<T> items, long total) {
    public RowPage {
        items = List.copyOf(items);
    }

    public <R> RowPage<R> map(Function<T, R> convert) {
        return new RowPage<>(items.stream().map(convert).toList(), total);
    }
}
