package io.spg99.lifecycle.setting;

import io.spg99.lifecycle.model.Loss;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.settings.DatabaseSetting;
import java.util.Map;

/** The setting {@code jobs}. It is off wherever data was copied, because the original's jobs may still run too. */
public final class JobSetting {

    private JobSetting() {}

    /** @param more the settings without a field of their own */
    public static boolean isOn(Map<String, String> more) {
        return Boolean.parseBoolean(DatabaseSetting.JOBS.valueIn(more));
    }

    public static Tunables turnedOn(Tunables tunables) {
        return StoredSettings.with(tunables, DatabaseSetting.JOBS, "true");
    }

    public static Tunables turnedOff(Tunables tunables) {
        return StoredSettings.with(tunables, DatabaseSetting.JOBS, "false");
    }

    /** Returns what an operation says after it has turned the jobs of this database off. */
    public static Loss loss(String tenant, String database) {
        return new Loss(
                "jobs",
                database,
                "The scheduled jobs of %2$s do not run until you turn them on: spg99 db set %1$s/%2$s --jobs on"
                        .formatted(tenant, database));
    }
}
