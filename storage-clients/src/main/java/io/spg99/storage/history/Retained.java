package io.spg99.storage.history;

import io.spg99.postgres.wal.Lsn;
import java.time.Instant;
import java.util.Optional;

/**
 * What object storage holds of a timeline after a collection.
 *
 * @param earliest the earliest position at which it can still be cut
 * @param storedBytes all of its objects
 * @param liveBytes the part of that which its newest state needs
 * @param again the time when the next collection could delete more if nothing is written; empty if never
 */
public record Retained(Lsn earliest, long storedBytes, long liveBytes, Optional<Instant> again) {

    /** Returns a copy whose next collection is due no later than {@code latest}. */
    public Retained againBy(Instant latest) {
        return new Retained(earliest, storedBytes, liveBytes, again.map(due -> due.isAfter(latest) ? latest : due));
    }
}
