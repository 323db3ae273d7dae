package io.spg99.lifecycle.model;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * The last deletion that has kept the database's data.
 *
 * @param purgeAt when the data is removed
 * @param historyStart the earliest moment of the history at the time of the deletion
 * @param undoneAt empty while the database is deleted
 */
public record Deletion(Instant at, Instant purgeAt, Instant historyStart, Optional<Instant> undoneAt) {

    public Deletion undone(Instant when) {
        return new Deletion(at, purgeAt, historyStart, Optional.of(when));
    }

    /** Returns until when no history expires. An undeleted database keeps all of it for one more retention period. */
    public Instant holdsHistoryUntil(Duration retention) {
        return undoneAt.map(undone -> undone.plus(retention)).orElse(Instant.MAX);
    }
}
