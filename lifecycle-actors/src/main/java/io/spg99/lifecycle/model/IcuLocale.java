package io.spg99.lifecycle.model;

import io.spg99.settings.DatabaseSetting;
import io.spg99.settings.SortOrder;
import java.util.Optional;

/** The setting {@code locale} as a PostgreSQL server needs it. */
public final class IcuLocale {

    private IcuLocale() {}

    /** Returns empty if the database sorts by code point, as its base image does. */
    public static Optional<String> of(DatabaseSpec database) {
        return Optional.of(DatabaseSetting.LOCALE.valueIn(database.tunables().more()))
                .filter(locale -> !locale.equals(SortOrder.CODE_POINTS));
    }
}
