package io.spg99.client.apply;

import static io.spg99.client.option.PostgresOptions.VERSION;

import io.spg99.client.api.Api;
import io.spg99.client.io.Cells;
import io.spg99.client.io.Json;
import io.spg99.client.option.SettingValues;
import io.spg99.client.option.SettingsChange;
import io.spg99.settings.ByteLimit;
import io.spg99.settings.DatabaseSetting;
import io.spg99.settings.Rule.Trait;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Turns what the API shows into the parts of a file for {@code spg99 apply}. The file has only the values that a new
 * object would not get anyway, and notes say what it cannot state.
 */
final class Inventory {

    /** A plain CREATE DATABASE copies this one, and nobody takes the result for a branch. */
    private static final String PLAIN_TEMPLATE = "template1";

    /** The server's {@code SettingRules} give a branch these values, whatever the defaults are. */
    private static final Map<DatabaseSetting, String> OF_BRANCH = Map.of(
            DatabaseSetting.JOBS, "false",
            DatabaseSetting.OUTGOING_CONNECTIONS, "false",
            DatabaseSetting.POINT_SCHEDULE, DatabaseSetting.POINT_SCHEDULE.defaultValue());

    private final Map<String, Json> defaults;
    private final String defaultVersion;

    /** The names of the objects that each note is about. */
    private final Map<String, List<String>> notes = new LinkedHashMap<>();

    Inventory(Api api) {
        defaults = SettingValues.defaults(api);
        defaultVersion = api.get("/v2/database-settings").text(VERSION);
    }

    List<String> notes() {
        return notes.entrySet().stream()
                .map(note -> note.getKey() + ": " + Cells.some(note.getValue()) + ".")
                .toList();
    }

    private void note(String text, String name) {
        notes.computeIfAbsent(text, _ -> new ArrayList<>()).add(name);
    }

    private void noteMissing(String field, Json database) {
        note("The file cannot state the present " + field + " of these databases", fullName(database));
    }

    private static String fullName(Json database) {
        return database.at("tenant/name").text();
    }

    /** @param databases by tenant, and then by name */
    Json tenants(SortedMap<String, Json> tenants, Map<String, Map<String, Json>> databases) {
        Json all = Json.object();
        tenants.forEach((name, tenant) -> {
            Json entry = tenant.isNull("locale") ? Json.object() : Json.object().with("locale", tenant.get("locale"));
            Json listed = databases(tenant, new TreeMap<>(databases.getOrDefault(name, Map.of())));
            all.with(name, listed.fields().isEmpty() ? entry : entry.with("databases", listed));
        });
        return all;
    }

    private Json databases(Json tenant, SortedMap<String, Json> databases) {
        Map<String, Json> byId = new LinkedHashMap<>();
        for (Json database : PresentState.living(databases)) {
            if (PresentState.isTemporary(database)) {
                continue;
            }
            if (PresentState.isPrepared(database)) {
                note("The file leaves out these masked or schema-only branches", fullName(database));
            } else {
                byId.put(database.text("id"), database);
            }
        }
        Json all = Json.object();
        byId.values()
                .forEach(database -> all.with(database.text("name"), entry(tenant, database, parent(database, byId))));
        return all;
    }

    /** The ID decides, because another database can have the name of a deleted parent. */
    private Optional<Json> parent(Json database, Map<String, Json> listed) {
        if (database.isNull("parent") || database.text("parent").equals(PLAIN_TEMPLATE)) {
            return Optional.empty();
        }
        Optional<Json> parent = Optional.ofNullable(listed.get(database.text("parent_id")));
        if (parent.isEmpty()) {
            note("These branches have no 'from', because their parent is deleted or left out", fullName(database));
        }
        return parent;
    }

    private Json entry(Json tenant, Json database, Optional<Json> parent) {
        Json entry = Json.object();
        parent.ifPresent(found -> entry.with("from", found.get("name")));
        if (!database.text(VERSION)
                        .equals(parent.map(found -> found.text(VERSION)).orElse(defaultVersion))
                && database.has(VERSION)) {
            if (parent.isPresent()) {
                noteMissing(VERSION, database);
            } else {
                entry.with(VERSION, database.get(VERSION));
            }
        }
        for (DatabaseSetting setting : DatabaseSetting.ALL) {
            if (database.has(setting.field()) && isUnusual(setting, tenant, database, parent)) {
                written(setting, database, parent.isPresent())
                        .ifPresentOrElse(
                                value -> entry.with(setting.field(), value),
                                () -> noteMissing(setting.field(), database));
            }
        }
        return entry;
    }

    /** Returns true if a new database would get another value. */
    private boolean isUnusual(DatabaseSetting setting, Json tenant, Json database, Optional<Json> parent) {
        String field = setting.field();
        Json value = database.get(field);
        if (value.isObject()) {
            return !value.fields().isEmpty();
        }
        if (database.has(field + "_chosen")) {
            return database.isTrue(field + "_chosen");
        }
        String usual = defaults.getOrDefault(field, Json.NULL).text();
        if (setting == DatabaseSetting.SIZE) {
            usual = autoscalingLimit(database, "min_profile").orElse(SettingsChange.SMALLEST);
        } else if (parent.isPresent()) {
            usual = setting.is(Trait.INHERITED) ? parent.get().text(field) : OF_BRANCH.getOrDefault(setting, usual);
        } else if (setting == DatabaseSetting.LOCALE && !tenant.isNull(field)) {
            usual = tenant.text(field);
        }
        return !value.text().equals(usual);
    }

    /** Returns empty if {@code apply} would refuse the value, as it does an expiry that has passed. */
    private static Optional<Json> written(DatabaseSetting setting, Json database, boolean isBranch) {
        Json value = database.get(setting.field());
        if (value.isObject()) {
            return Optional.of(sorted(value));
        }
        if ((isBranch && (setting.is(Trait.FIXED) || setting == DatabaseSetting.SHARED_ROLES))
                || (setting == DatabaseSetting.SIZE && !hasItsSize(database))) {
            return Optional.empty();
        }
        if (setting == DatabaseSetting.JOBS && !database.isNull("import")) {
            // They are only off until the import ends, and the file would turn them off again afterwards.
            return Optional.empty();
        }
        if (value.text().isEmpty()) {
            // The word "any" or "none" stands for null and for an empty list.
            return Optional.of(Json.of(setting.defaultValue()));
        }
        return setting.type()
                .parse(value.text())
                .map(text -> setting.type() instanceof ByteLimit ? Json.of(text) : value);
    }

    /** A stored size can be outside the autoscaler's limits, or be the target of a change that has failed. */
    private static boolean hasItsSize(Json database) {
        String size = database.text("size");
        return autoscalingLimit(database, "min_profile").orElse(size).compareTo(size) <= 0
                && autoscalingLimit(database, "max_profile").orElse(size).compareTo(size) >= 0
                && SettingsChange.of(database, Map.of("size", Json.of(size)))
                        .differences()
                        .isEmpty();
    }

    private static Optional<String> autoscalingLimit(Json database, String field) {
        return Optional.of(database.text(field))
                .filter(_ -> database.isTrue("autoscale") && database.isTrue(field + "_chosen"));
    }

    Json grants(List<Json> grants, List<Json> providers) {
        Map<String, Json> providersByName = Json.byName(providers);
        Json all = Json.object();
        new TreeMap<>(Json.byName(grants))
                .forEach((name, grant) ->
                        all.with(name, grant(grant, providersByName.getOrDefault(grant.text("provider"), Json.NULL))));
        return all;
    }

    private Json grant(Json grant, Json provider) {
        if (provider.isNull() || grant.isTrue("too_wide")) {
            note(
                    "These grants admit nobody, and 'spg99 apply' refuses them until you correct them",
                    grant.text("name"));
        }
        Json entry = Json.object().with("provider", grant.get("provider")).with("claims", sorted(grant.get("claims")));
        switch (grant.text("scope")) {
            case "tenant" -> entry.with("tenant", grant.get("tenant"));
            case "branches" -> entry.with("branches_of", grant.at("tenant/database"));
            default -> entry.with("scope", grant.get("scope"));
        }
        List<Json> can = grant.items("permissions").stream()
                .map(permission -> Json.of(permission.text().replaceFirst("^can_", "")))
                .toList();
        if (!can.isEmpty() && !entry.has("branches_of")) {
            entry.with("can", Json.list(can));
        }
        if (!grant.text("sql").equals("none")) {
            entry.with("sql", grant.get("sql"));
        }
        if (grant.isTrue("lasting")) {
            entry.with("lasting", true);
        }
        if (!grant.get("key_lifetime").equals(provider.get("key_lifetime"))) {
            entry.with("key_lifetime", grant.get("key_lifetime"));
        }
        return entry;
    }

    private static Json sorted(Json object) {
        Json sorted = Json.object();
        new TreeMap<>(object.fields()).forEach(sorted::with);
        return sorted;
    }
}
