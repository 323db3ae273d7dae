package io.spg99.control.setting;

import io.spg99.control.http.ApiError;
import io.spg99.control.http.JsonBody;
import io.spg99.settings.DatabaseSetting;
import io.spg99.settings.Labels;
import io.spg99.settings.LibraryNames;
import io.spg99.settings.ValueType;
import java.time.Instant;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** Reads the settings that a request names. */
public final class SettingFields {

    private SettingFields() {}

    /** @param reset gives the value of a setting that the body resets */
    public static Map<DatabaseSetting, String> read(JsonBody body, Function<DatabaseSetting, String> reset) {
        Map<DatabaseSetting, String> named = new EnumMap<>(DatabaseSetting.class);
        for (DatabaseSetting setting : DatabaseSetting.ALL) {
            if (body.isNull(setting.field())) {
                setting.type().nullValue().ifPresent(value -> named.put(setting, value));
            } else if (body.shown(setting.field())
                    .filter(DatabaseSetting::isReset)
                    .isPresent()) {
                named.put(setting, reset.apply(setting));
            } else {
                read(body, setting.field(), setting.type()).ifPresent(value -> named.put(setting, value));
            }
        }
        return named;
    }

    private static Optional<String> read(JsonBody body, String field, ValueType type) {
        return switch (type) {
            case ValueType.Flag flag -> body.bool(field).map(String::valueOf);
            case ValueType.Choice choice -> body.word(field, type::parse, choice.words());
            case ValueType.Addresses addresses -> AddressesField.read(body).map(ValueType.Addresses::format);
            case Labels.Type labels -> LabelsField.read(body);
            case LibraryNames names ->
                (body.tree().path(field).isArray() ? body.list(field).flatMap(names::join) : body.text(field))
                        .map(text ->
                                names.parse(text).orElseThrow(() -> ApiError.field(field, "must be " + names.rule())));
            case ValueType.Expiry expiry ->
                body.shown(field)
                        .filter(ValueType.NEVER::equals)
                        .or(() -> body.expiry(field).map(Instant::toString));
            default -> {
                String rule =
                        body.shown(field).map(text -> type.rule(text.strip())).orElseGet(type::rule);
                yield body.scalar(field, text -> type.parse(text.strip()), "must be " + rule);
            }
        };
    }
}
