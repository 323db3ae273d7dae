package io.spg99.client.database;

import io.spg99.client.api.Api;
import io.spg99.client.command.Call;
import io.spg99.client.io.Json;
import io.spg99.client.option.LabelSelector;
import io.spg99.client.option.TimeOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Finds the databases that a command lists, and chooses the form of their table. */
public final class DatabaseListing {

    public static final String CHANGED_SINCE = "--changed-since";

    private DatabaseListing() {}

    public static List<Json> databases(Call call, Optional<String> state) {
        LabelSelector labels = LabelSelector.of(call);
        if (!labels.isEmpty() || call.has(CHANGED_SINCE)) {
            // One list for all tenants asks the catalog once, however many tenants there are.

            List<Json> found = new ArrayList<>();
            call.api().forEach(labels.addTo(filteredPath(call)), database -> {
                if ((labels.isEmpty() || labels.matches(database))
                        && state.stream().allMatch(database.text("state")::equals)) {
                    found.add(database);
                }
            });
            return found;
        }
        List<String> tenants = call.argumentOrTenant()
                .map(List::of)
                .orElseGet(() -> call.api().all("/v2/tenants").stream()
                        .map(tenant -> tenant.text("name"))
                        .toList());
        List<Json> databases = new ArrayList<>();
        for (String tenant : tenants) {
            String path = Api.path("v2", "tenants", tenant, "dbs");
            call.api().all(path).stream()
                    .filter(database ->
                            state.isEmpty() || database.text("state").equals(state.get()))
                    .forEach(databases::add);
        }
        return databases;
    }

    /** Returns the server's time from which a later list misses no change. Call it before {@link #databases}. */
    public static String nextChangedSince(Call call) {
        return call.api().get(Api.query(filteredPath(call), "limit", "1")).text("next_changed_since");
    }

    private static String filteredPath(Call call) {
        String path = call.argumentOrTenant()
                .map(tenant -> Api.path("v2", "tenants", tenant, "dbs"))
                .orElse("/v2/dbs?sort=created_at");
        return Api.query(
                path,
                "changed_since",
                call.value(CHANGED_SINCE)
                        .map(text -> TimeOptions.past(CHANGED_SINCE, text))
                        .orElse(""));
    }

    public static boolean isShort(Call call) {
        return call.output().isTable() && call.caller().terminal().isPresent() && !call.has("--wide");
    }
}
