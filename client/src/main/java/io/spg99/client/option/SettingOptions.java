package io.spg99.client.option;

import io.spg99.client.api.Size;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.command.SettingNames;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.settings.ByteLimit;
import io.spg99.settings.DatabaseSetting;
import io.spg99.settings.ValueType;
import java.util.List;

/** The command line's option for each setting of a database. */
public final class SettingOptions {

    private SettingOptions() {}

    public static Command addTo(Command command) {
        Command result = command;
        List<String> own = command.options().stream().map(Command.Option::name).toList();
        for (DatabaseSetting setting : DatabaseSetting.ALL) {
            String name = SettingNames.option(setting);
            // In 'db import', --jobs has always been the number of tables that are copied at a time.
            if (own.contains(name)) {
                continue;
            }
            String value = placeholder(setting.type());
            // Help and completion offer the words of such an option.
            String reset = value.contains("|") ? "|" + DatabaseSetting.RESET : "";
            // The API's word for a size is also that of the option --profile, which names a login.
            String usual = name.endsWith("-profile") ? name.replace("-profile", "-size, ") : "";
            result = result.option(usual + name + " " + value + reset, setting.description());
        }
        return result;
    }

    /**
     * The API calls a size a profile, and a number of bytes a size. This compares texts, because the first comparison
     * of two records would take a tenth of a short command's time.
     */
    private static String placeholder(ValueType type) {
        if (type.placeholder().equals(ValueType.Choice.PROFILE.placeholder())) {
            return Size.PLACEHOLDER;
        }
        return type.placeholder().equals(ByteLimit.SIZE.placeholder()) ? "BYTES" : type.placeholder();
    }

    /** Returns the settings that the call names, as the API takes them. */
    public static Json read(Call call) {
        Json body = Json.object();
        for (DatabaseSetting setting : DatabaseSetting.ALL) {
            if (setting == DatabaseSetting.LABELS) {
                LabelOptions.read(call).ifPresent(labels -> body.with(setting.field(), labels));
                continue;
            }
            call.value(SettingNames.option(setting))
                    .filter(text -> setting != DatabaseSetting.JOBS
                            || !call.command().name().equals("db import"))
                    .ifPresent(text -> body.with(setting.field(), value(call, setting, text)));
        }
        return body;
    }

    private static Json value(Call call, DatabaseSetting setting, String text) {
        if (setting.type() instanceof ValueType.Expiry && !DatabaseSetting.isReset(text)) {
            return expiry(call, text);
        }
        return SettingValues.parse(setting, text)
                .orElseThrow(() -> Failure.wrongCall("%s %s: must be %s"
                        .formatted(SettingNames.option(setting), text, SettingValues.rule(setting, text))));
    }

    public static Json expiry(Call call, String text) {
        if (text.strip().equalsIgnoreCase("never")) {
            return Json.NULL;
        }
        // Other options read 7 as seconds. Here that would delete a database that was meant to stay for a week.
        if (text.strip().matches("\\d{1,7}")) {
            throw Failure.wrongCall("--expires %s: add a unit, as in 12h or 7d, or write never".formatted(text));
        }
        return Json.of(
                TimeOptions.from(call.api().now()).after("--expires", text).toString());
    }
}
