package io.spg99.lifecycle.http;

import io.spg99.lifecycle.model.LimitKind;
import io.spg99.settings.DatabaseSetting;
import java.util.Map;

/** @deprecated use {@link DatabaseSetting#defaultPath}, which covers all settings */
@Deprecated
public final class LimitFields {

    /** The settings that have the limits of a new database. */
    public static final Map<String, LimitKind> DEFAULTS = Map.of(
            DatabaseSetting.MAX_STORAGE_BYTES.defaultPath(), LimitKind.STORAGE,
            DatabaseSetting.MAX_WAL_RATE.defaultPath(), LimitKind.WAL_RATE);

    private LimitFields() {}
}
