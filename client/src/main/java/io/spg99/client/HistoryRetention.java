package io.spg99.client;

import io.spg99.settings.DatabaseSetting;

/** The setting {@code history_retention}, which also shows whether a server keeps histories. */
final class HistoryRetention {

    static final String FIELD = DatabaseSetting.HISTORY_RETENTION.field();

    private HistoryRetention() {}

    /** @throws Failure if the database is from a server that has no histories, which could misread the request */
    static void requireKnown(Call call, Json database) {
        if (!database.has(FIELD)) {
            throw Failure.failed(call.api().tooOld());
        }
    }
}
