package io.spg99.client;

import io.spg99.settings.DatabaseSetting;
import io.spg99.settings.ValueType;
import java.util.List;

/** The command line's option for each setting of a database. */
final class SettingOptions {

    private SettingOptions() {}

    static String name(DatabaseSetting setting) {
        // Keys and restore points have an option of the same name.
        return setting == DatabaseSetting.EXPIRES_AT
                ? "--expires"
                : "--" + setting.field().replace('_', '-');
    }

    static List<String> names() {
        return DatabaseSetting.ALL.stream().map(SettingOptions::name).toList();
    }

    static Command addTo(Command command) {
        Command result = command;
        for (DatabaseSetting setting : DatabaseSetting.ALL) {
            result = result.option(name(setting) + " " + setting.type().placeholder(), setting.description());
        }
        return result;
    }

    /** Returns the settings that the call names, as the API takes them. */
    static Json read(Call call) {
        Json body = Json.object();
        for (DatabaseSetting setting : DatabaseSetting.ALL) {
            call.value(name(setting)).ifPresent(text -> body.with(setting.field(), value(call, setting, text)));
        }
        for (String word :
                call.value("--unset").map(list -> List.of(list.split(","))).orElse(List.of())) {
            DatabaseSetting setting = toUnset(word.strip());
            if (call.has(name(setting))) {
                throw Failure.wrongCall("give either %s or --unset %s".formatted(name(setting), word));
            }
            body.with(setting.field(), Json.NULL);
        }
        return body;
    }

    private static DatabaseSetting toUnset(String word) {
        return DatabaseSetting.ALL.stream()
                .filter(setting -> setting.field().equals(word) || name(setting).equals("--" + word))
                .findFirst()
                .orElseThrow(() -> Failure.wrongCall("--unset %s: must be one of %s"
                        .formatted(word, String.join(", ", DatabaseSetting.fieldsAnd()))));
    }

    private static Json value(Call call, DatabaseSetting setting, String text) {
        if (setting.type() instanceof ValueType.Expiry) {
            return DatabaseCommands.expiry(call, text);
        }
        return SettingValues.parse(setting, text)
                .orElseThrow(() -> Failure.wrongCall(
                        "%s %s: must be %s".formatted(name(setting), text, SettingValues.rule(setting))));
    }
}
