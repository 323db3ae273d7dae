package io.spg99.lifecycle.setting;

import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.settings.DatabaseSetting;
import io.spg99.settings.SortOrder;
import io.spg99.storage.agent.ServerLocale;
import java.util.Map;
import java.util.Optional;

/** The settings {@code locale} and {@code lc_ctype} as a PostgreSQL server needs them. */
public final class IcuLocale {

    private IcuLocale() {}

    /** Returns the text of a {@link ServerLocale}. */
    public static Optional<String> of(DatabaseSpec database) {
        return of(database.tunables().more());
    }

    public static Optional<String> of(Map<String, String> settings) {
        return new ServerLocale(
                        Optional.of(DatabaseSetting.LOCALE.valueIn(settings))
                                .filter(locale -> !locale.equals(SortOrder.CODE_POINTS)),
                        !DatabaseSetting.LC_CTYPE.valueIn(settings).equals(SortOrder.CODE_POINTS))
                .text();
    }
}
