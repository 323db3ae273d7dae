package io.spg99.catalog.sql;

import java.util.List;
import java.util.function.Function;

/**
 * A page of a list.
 *
 * @param total the number of items in the whole list
 */
public record RowPage<T>(List<T> items, long total) {
    public RowPage {
        items = List.copyOf(items);
    }

    public <R> RowPage<R> map(Function<T, R> convert) {
        return new RowPage<>(items.stream().map(convert).toList(), total);
    }
}
