package io.spg99.client.command.database;

import io.spg99.client.api.Api;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.database.DatabasePattern;
import io.spg99.client.database.DatabasePattern.Skip;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.option.LabelOptions;
import io.spg99.client.option.LabelSelector;
import io.spg99.client.option.SettingValues;
import io.spg99.client.option.SettingsChange;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * What {@code db set} would do to the databases that a pattern and labels select. The plan is complete before the first
 * change, because a change of labels moves the other databases between the pages of the list.
 *
 * @param targets the selected databases that lack the settings
 * @param unchanged the number of those that have them already
 */
record BulkPlan(List<Target> targets, int unchanged) {

    /** It has only these fields, because there can be many. */
    record Target(DatabaseName name, String id, String differences) {

        /** The ID cannot reach another database that has got the name meanwhile. */
        String path() {
            return new DatabaseName(name.tenant(), id).path();
        }
    }

    /** @throws Failure if one of the databases cannot get the settings, or the options do not say what to do with one */
    static BulkPlan of(Call call, LabelSelector where, Json settings) {
        DatabaseName pattern = DatabasePattern.parse(call.argument(0));
        boolean anyTenant = DatabasePattern.hasWildcard(pattern.tenant());
        boolean anyName = DatabasePattern.hasWildcard(pattern.database());
        Predicate<String> tenants = DatabasePattern.glob(anyTenant ? pattern.tenant() : "*");
        Predicate<String> names = DatabasePattern.glob(pattern.database());
        Map<String, Json> wanted = withDefaults(call.api(), settings);
        List<Target> targets = new ArrayList<>();
        SortedMap<Skip, List<String>> skipped = new TreeMap<>();
        // Most databases have the same differences, and share one text.
        Map<String, String> texts = new HashMap<>();
        call.api().forEach(where.addTo(anyTenant ? "/v2/dbs?sort=created_at" : pattern.listPath()), database -> {
            DatabaseName name = new DatabaseName(database.text("tenant"), database.text("name"));
            if (!where.matches(database)
                    || !tenants.test(name.tenant())
                    || !names.test(name.database())
                    || database.text("state").equals("deleting")
                    || (anyName && DatabasePattern.isTemporary(database))) {
                return;
            }
            Optional<Skip> skip = anyName ? DatabasePattern.whySkipped(call, database) : Optional.empty();
            if (skip.isPresent()) {
                skipped.computeIfAbsent(skip.get(), _ -> new ArrayList<>()).add(name.toString());
                return;
            }
            try {
                String differences = texts.computeIfAbsent(differences(database, wanted), text -> text);
                targets.add(new Target(name, database.text("id"), differences));
            } catch (Failure e) {
                throw e.about(name.toString()).with("nothing was changed");
            }
        });
        DatabasePattern.reportSkipped(call, skipped, "nothing was changed");
        int selected = targets.size();
        targets.removeIf(target -> target.differences().isEmpty());
        return new BulkPlan(targets, selected - targets.size());
    }

    private static Map<String, Json> withDefaults(Api api, Json settings) {
        Map<String, Json> wanted = new LinkedHashMap<>(settings.fields());
        if (wanted.containsValue(SettingValues.RESET)) {
            Map<String, Json> defaults = SettingValues.defaults(api);
            wanted.replaceAll(
                    (field, value) -> value.equals(SettingValues.RESET) ? defaults.getOrDefault(field, value) : value);
        }
        return wanted;
    }

    private static String differences(Json database, Map<String, Json> settings) {
        Map<String, Json> wanted = new LinkedHashMap<>(settings);
        wanted.computeIfPresent(LabelOptions.FIELD, (_, change) -> LabelOptions.after(database, change));
        return SettingsChange.of(database, wanted).differences();
    }
}
