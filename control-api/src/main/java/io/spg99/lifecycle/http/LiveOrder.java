package io.spg99.lifecycle.http;

import io.spg99.lifecycle.catalog.DatabaseSearch;
import io.spg99.lifecycle.model.DatabaseView;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The catalog chooses a page by its own figures. Running databases show newer ones, so the page is sorted again. */
final class LiveOrder {

    private LiveOrder() {}

    static List<DatabaseView> sort(List<DatabaseView> page, DatabaseSearch.Question question) {
        boolean descending = question.descending();
        return switch (question.order()) {
            case LAST_USED_AT -> by(page, view -> view.lastUsedAt().orElse(null), descending);
            case ACTIVE_CONNECTIONS -> by(page, DatabaseView::activeConnections, descending);
            case STORAGE_BYTES -> by(page, view -> view.storageBytes().orElse(null), descending);
            case PROFILE -> by(page, DatabaseView::currentProfile, descending);
            case NAME, TENANT, STATE, CREATED_AT -> page;
        };
    }

    /** As in the catalog, a missing figure comes last. Equal ones keep the catalog's order. */
    private static <T extends Comparable<T>> List<DatabaseView> by(
            List<DatabaseView> page, Function<DatabaseView, @Nullable T> figure, boolean descending) {
        Comparator<T> direction = descending ? Comparator.reverseOrder() : Comparator.naturalOrder();
        return page.stream()
                .sorted(Comparator.comparing(figure, Comparator.nullsLast(direction)))
                .toList();
    }
}
