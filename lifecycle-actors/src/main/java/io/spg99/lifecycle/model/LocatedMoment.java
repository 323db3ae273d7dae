package io.spg99.lifecycle.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.history.Sealed;
import java.time.Instant;
import java.util.Optional;

/**
 * A moment of a database that was found in its history, and whose WAL is in object storage. A branch or a restore is
 * made from it.
 *
 * @param base of the timeline that the database had at that moment
 * @param limit the result has no record that ends after this position
 * @param time if present, the result ends before the first commit that is later
 * @param at the moment to show to people; empty if it was given as an LSN
 * @param pointLsn present if {@code base} is that of a restore point: the point's LSN in the database's history
 */
@JsonInclude(JsonInclude.Include.NON_ABSENT)
public record LocatedMoment(
        String databaseId,
        String databaseName,
        StoredBase base,
        Lsn limit,
        Optional<Instant> time,
        Optional<Instant> at,
        Optional<Lsn> pointLsn) {

    public LocatedMoment(
            String databaseId,
            String databaseName,
            StoredBase base,
            Lsn limit,
            Optional<Instant> time,
            Optional<Instant> at) {
        this(databaseId, databaseName, base, limit, time, at, Optional.empty());
    }

    /** Returns the LSN in the database's history at which a seal of this moment has cut. */
    public Lsn lsnOf(Sealed sealed) {
        return pointLsn.orElse(sealed.cut());
    }
}
