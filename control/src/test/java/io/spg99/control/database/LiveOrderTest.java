package io.spg99.control.database;

import static io.spg99.catalog.CatalogFixtures.databaseSpec;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.catalog.database.DatabaseSearch;
import io.spg99.catalog.database.DatabaseSearch.Order;
import io.spg99.gateway.login.PoolMode;
import io.spg99.lifecycle.database.DatabaseReply.Described;
import io.spg99.lifecycle.model.ApiJson;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.IdleTimeout;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.settings.Labels;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class LiveOrderTest {

    private static final List<DatabaseView> PAGE =
            List.of(view("never", null), view("early", "2026-01-01T00:00:00Z"), view("late", "2026-01-02T00:00:00Z"));

    private static DatabaseView view(String name, @Nullable String lastUsedAt) {
        Tunables tunables = new Tunables(IdleTimeout.DEFAULT, false, Profile.L1, Profile.L1, PoolMode.TRANSACTION);
        DatabaseSpec spec = databaseSpec(name, name, "t", "acme", "owner", Profile.L1, "0".repeat(32), tunables);
        ObjectNode json = ApiJson.MAPPER.valueToTree(DatabaseView.of(spec, "ready", Instant.EPOCH));
        return ApiJson.MAPPER.convertValue(json.put("last_used_at", lastUsedAt), DatabaseView.class);
    }

    private static List<String> names(Order order, boolean descending) {
        DatabaseSearch.Question question = new DatabaseSearch.Question(
                Optional.empty(), "", Labels.NONE, Optional.empty(), order, descending, 10, 0, Optional.empty());
        return LiveOrder.sort(PAGE.stream().map(Described::new).toList(), question).stream()
                .map(one -> one.view().name())
                .toList();
    }

    @Test
    void aPageIsSortedByTheFiguresThatItShows() {
        assertEquals(List.of("late", "early", "never"), names(Order.LAST_USED_AT, true));
        assertEquals(List.of("early", "late", "never"), names(Order.LAST_USED_AT, false));
    }

    @Test
    void equalFiguresKeepTheOrderOfTheCatalog() {
        assertEquals(List.of("never", "early", "late"), names(Order.ACTIVE_CONNECTIONS, true));
    }
}
