package io.spg99.client.option;

import io.spg99.base.text.Sizes;
import io.spg99.client.api.Api;
import io.spg99.client.api.Size;
import io.spg99.client.io.Json;
import io.spg99.settings.ByteLimit;
import io.spg99.settings.DatabaseSetting;
import io.spg99.settings.Rule;
import io.spg99.settings.ValueType;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Converts the value of a setting between what people type or read, and the API's JSON. */
public final class SettingValues {

    public static final Json RESET = Json.of(DatabaseSetting.RESET);

    private SettingValues() {}

    /** Returns empty if the text breaks the {@link #rule}. A blank text does, because it may be an unset variable. */
    public static Optional<Json> parse(DatabaseSetting setting, String text) {
        if (DatabaseSetting.isReset(text)) {
            return Optional.of(RESET);
        }
        return text.isBlank()
                ? Optional.empty()
                : setting.type().parse(text.strip()).map(value -> json(setting, value));
    }

    public static String rule(DatabaseSetting setting, String text) {
        return setting.type().equals(ValueType.Choice.PROFILE)
                ? Size.choices()
                : setting.type().rule(text.strip());
    }

    /** @param value a canonical text */
    static Json json(DatabaseSetting setting, String value) {
        if (setting == DatabaseSetting.LABELS) {
            // A text replaces all labels, while an object would keep the others.
            return Json.of(value);
        }
        return setting.type()
                .json(value)
                .map(json -> json instanceof List<?> items
                        ? Json.list(items.stream().map(Json::of).toList())
                        : Json.of(json))
                .orElse(Json.NULL);
    }

    /** Returns the text of a database's setting, which can be compared with that of a parsed value. */
    public static String textIn(Json database, String field) {
        return field.equals(LabelOptions.FIELD)
                ? orDefault(DatabaseSetting.LABELS, LabelOptions.text(database.get(field)))
                : database.text(field);
    }

    /** @param text the {@link Json#text} of a value */
    public static String shown(String field, String text) {
        if (field.equals(PostgresOptions.VERSION)) {
            return text;
        }
        DatabaseSetting setting = DatabaseSetting.named(field).orElseThrow();
        return setting.type() instanceof ByteLimit limit && !text.isEmpty()
                ? Sizes.format(Double.parseDouble(text)) + limit.suffix()
                : orDefault(setting, text);
    }

    /** Describes a change, with exact values if the rounded ones look the same. */
    public static String change(String field, String before, String after) {
        boolean alike = shown(field, before).equals(shown(field, after));
        return field + " " + (alike ? before + " -> " + after : shown(field, before) + " -> " + shown(field, after));
    }

    /** Returns the guard that applies to a change from one {@link Json#text} to another. */
    public static Optional<Rule.Guard> guard(String field, String before, String after) {
        return DatabaseSetting.named(field)
                .flatMap(setting -> setting.guard(orDefault(setting, before), orDefault(setting, after)));
    }

    /** The same for a change that surely widens access. Only the server can compare two lists of addresses. */
    public static Optional<Rule.Guard> accessGuard(DatabaseSetting setting, String before, String after) {
        String wanted = orDefault(setting, after);
        return setting.type() instanceof ValueType.Addresses && !wanted.equals(ValueType.Addresses.ANY)
                ? Optional.empty()
                : setting.accessGuard(orDefault(setting, before), wanted);
    }

    /** Returns why a database cannot change from one {@link Json#text} to another, or empty if it can. */
    public static Optional<String> obstacle(String field, String before, String after) {
        return DatabaseSetting.named(field)
                .flatMap(setting -> setting.obstacle(orDefault(setting, before), orDefault(setting, after)));
    }

    /** The text is empty for null, for an empty list, and for a setting that the server lacks. */
    private static String orDefault(DatabaseSetting setting, String text) {
        return text.isEmpty() ? setting.defaultValue() : text;
    }

    /** An operator can change some defaults. A setting that the server does not list has its declared one. */
    public static Map<String, Json> defaults(Api api) {
        Map<String, Json> listed = Json.byName(api.get("/v2/database-settings").items("items"));
        Map<String, Json> defaults = new LinkedHashMap<>();
        for (DatabaseSetting setting : DatabaseSetting.ALL) {
            Json value = listed.getOrDefault(setting.field(), Json.NULL).get("default");
            String text = value.isNull() ? setting.defaultValue() : value.text();
            defaults.put(setting.field(), json(setting, text));
        }
        return defaults;
    }
}
