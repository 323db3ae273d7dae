package io.spg99.lifecycle.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.spg99.storage.history.Sealed;
import io.spg99.storage.wal.Lsn;
import io.spg99.storage.wal.TimelineId;
import java.time.Instant;
import java.util.Optional;

/**
 * A named moment of a database, as the journal stores it. It is a sealed timeline on which no writer ever runs, so its
 * pin keeps the layers of that moment, and it needs none of the database's WAL.
 *
 * @param timelineId identifies the point, whose name can be used again after its deletion
 * @param from the moment that is sealed
 * @param kept empty until the seal has ended
 */
@JsonInclude(JsonInclude.Include.NON_ABSENT)
public record RestorePoint(
        String name,
        String timelineId,
        Source from,
        Instant createdAt,
        Optional<Instant> expiresAt,
        Optional<Kept> kept) {

    /** The most points of a database. Each is in the actor's state, and in the request for a verification. */
    public static final int MOST = 100;

    /** These words are in the reason for which a point is removed when its seal has failed. */
    public static final String CANNOT_BE_CREATED = "cannot be created: ";

    /**
     * @param lsn the moment's position in the database's history
     * @param at the moment's time, if it is known
     * @param ownBytes what the seal has added to object storage
     */
    public record Kept(StoredBase base, Lsn lsn, Optional<Instant> at, long ownBytes) {}

    public TimelineId timeline() {
        return new TimelineId(timelineId);
    }

    public boolean hasExpired(Instant now) {
        return expiresAt.filter(time -> !time.isAfter(now)).isPresent();
    }

    public RestorePoint expiring(Optional<Instant> time) {
        return new RestorePoint(name, timelineId, from, createdAt, time, kept);
    }

    public RestorePoint sealed(Sealed sealed) {
        Kept result = new Kept(
                StoredBase.of(new Base(sealed.image(), sealed.base())),
                from.lsnOf(sealed),
                from.at().or(sealed::lastCommitAt),
                sealed.storedBytes());
        return new RestorePoint(name, timelineId, from, createdAt, expiresAt, Optional.of(result));
    }

    /** Returns what a branch or a restore at this point is made from, once the point is sealed. */
    public Optional<Source> source() {
        return kept.map(result -> new Source(
                from.databaseId(),
                from.databaseName(),
                result.base(),
                result.base().toBase().timeline().end(),
                Optional.empty(),
                result.at(),
                Optional.of(result.lsn())));
    }
}
