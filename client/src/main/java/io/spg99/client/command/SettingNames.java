package io.spg99.client.command;

import io.spg99.settings.DatabaseSetting;
import java.util.List;

/** Names the option of each setting of a database. */
public final class SettingNames {

    private SettingNames() {}

    public static String option(DatabaseSetting setting) {
        // Keys and restore points have an option of the same name.
        if (setting == DatabaseSetting.EXPIRES_AT) {
            return "--expires";
        }
        return setting == DatabaseSetting.LABELS
                ? "--label"
                : "--" + setting.field().replace('_', '-');
    }

    public static List<String> options() {
        return DatabaseSetting.ALL.stream().map(SettingNames::option).toList();
    }
}
