package io.spg99.control.database;

import io.spg99.catalog.database.DatabaseSearch;
import io.spg99.lifecycle.database.DatabaseReply.Described;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The catalog chooses a page by its own figures. Running databases show newer ones, so the page is sorted again. */
final class LiveOrder {

    private LiveOrder() {}

    static List<Described> sort(List<Described> page, DatabaseSearch.Question question) {
        boolean descending = question.descending();
        return switch (question.order()) {
            case LAST_USED_AT -> by(page, one -> one.view().lastUsedAt().orElse(null), descending);
            case ACTIVE_CONNECTIONS -> by(page, one -> one.view().activeConnections(), descending);
            case STORAGE_BYTES -> by(page, one -> one.view().storageBytes().orElse(null), descending);
            case PROFILE -> by(page, one -> one.view().currentProfile(), descending);
            case NAME, TENANT, STATE, CREATED_AT -> page;
        };
    }

    static List<Described> sort(List<Described> awake, LoadField field, boolean descending) {
        return by(
                awake,
                one -> one.load().map(load -> field.of(load).doubleValue()).orElse(null),
                descending);
    }

    /** As in the catalog, a missing figure comes last. Equal ones keep the catalog's order. */
    private static <T extends Comparable<T>> List<Described> by(
            List<Described> page, Function<Described, @Nullable T> figure, boolean descending) {
        Comparator<T> direction = descending ? Comparator.reverseOrder() : Comparator.naturalOrder();
        return page.stream()
                .sorted(Comparator.comparing(figure, Comparator.nullsLast(direction)))
                .toList();
    }
}
