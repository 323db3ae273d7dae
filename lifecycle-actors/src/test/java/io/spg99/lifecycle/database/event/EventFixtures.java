package io.spg99.lifecycle.database.event;

import io.spg99.lifecycle.model.Copy;
import io.spg99.postgres.wal.Lsn;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** Values for tests, with the usual defaults for what a test does not care about. */
public final class EventFixtures {

    private EventFixtures() {}

    public static DatabaseEvent.RestoreStarted restoreStarted(String timelineId, Copy from, Instant at) {
        return new DatabaseEvent.RestoreStarted(timelineId, from, at, Optional.empty());
    }

    public static Replacement replacement(
            Replacement.Kind kind,
            String databaseId,
            String databaseName,
            Optional<Instant> toTime,
            Lsn toLsn,
            List<String> preparedTransactions) {
        return new Replacement(
                kind,
                databaseId,
                databaseName,
                toTime,
                toLsn,
                preparedTransactions,
                Optional.empty(),
                Optional.empty());
    }
}
