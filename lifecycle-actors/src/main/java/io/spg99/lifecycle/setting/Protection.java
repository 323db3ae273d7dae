package io.spg99.lifecycle.setting;

import io.spg99.settings.DatabaseSetting;
import java.util.Map;

/** The setting {@code protected}. */
public final class Protection {

    private Protection() {}

    /** @param more the settings without a field of their own */
    public static boolean isOn(Map<String, String> more) {
        return Boolean.parseBoolean(DatabaseSetting.PROTECTED.valueIn(more));
    }

    /**
     * @param refused the words that follow "it cannot be" in the message
     */
    public static String refusal(String tenant, String database, String refused) {
        return "\"%s\" is protected, so it cannot be %s: first turn that setting off, as 'spg99 db set %s/%s --protected off' does"
                .formatted(database, refused, tenant, database);
    }
}
