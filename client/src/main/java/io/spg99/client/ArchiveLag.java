package io.spg99.client;

import java.time.Duration;
import java.time.Instant;

/** How far object storage is behind a database's commits. Tables show it; programs read {@code archived_at}. */
final class ArchiveLag {

    static final String FIELD = "archive_lag";

    private ArchiveLag() {}

    /** Returns a duration such as {@code 3s}, or null if nothing is known. */
    static Json of(Json database, Api api) {
        if (database.get("archived_at").isNull()) {
            return Json.NULL;
        }
        // The time gets older while nothing is written, although nothing is missing.
        if (position(database.get("archived_lsn")) >= Math.max(1, position(database.get("wal_lsn")))) {
            return Json.of(Durations.format(Duration.ZERO));
        }
        Duration lag =
                Duration.between(Instant.parse(database.get("archived_at").text()), api.now());
        return Json.of(Durations.format(lag.isNegative() ? Duration.ZERO : lag));
    }

    private static long position(Json lsn) {
        String[] halves = lsn.text().split("/", -1);
        return halves.length == 2 ? (Long.parseLong(halves[0], 16) << 32) | Long.parseLong(halves[1], 16) : 0;
    }
}
