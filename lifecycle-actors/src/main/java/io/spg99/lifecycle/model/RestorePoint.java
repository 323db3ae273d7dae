package io.spg99.lifecycle.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.spg99.base.time.DeletionTime;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.settings.PointSchedule;
import io.spg99.storage.history.Sealed;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * A named moment of a database, as the journal stores it. It is a sealed timeline on which no writer ever runs, so its
 * pin keeps the layers of that moment, and it needs none of the database's WAL.
 *
 * @param timelineId identifies the point, whose name can be used again after its deletion
 * @param from the moment that is sealed
 * @param kept empty until the seal has ended
 * @param scheduled present if the database's schedule has made the point
 */
@JsonInclude(JsonInclude.Include.NON_ABSENT)
public record RestorePoint(
        String name,
        String timelineId,
        LocatedMoment from,
        Instant createdAt,
        Optional<Instant> expiresAt,
        Optional<Kept> kept,
        Optional<Scheduled> scheduled) {

    /** The most points that users can keep in a database. Each is in the actor's state, and in a verification's request. */
    public static final int MOST = 100;

    /** The most points that follow a schedule. A new one exists before an old one is deleted. */
    public static final int MOST_SCHEDULED = PointSchedule.MOST + 10;

    /** These words are in the reason for which a point is removed when its seal has failed. */
    public static final String CANNOT_BE_CREATED = "cannot be created: ";

    /**
     * @param lsn the moment's position in the database's history
     * @param at the moment's time, if it is known
     * @param ownBytes what the seal has added to object storage
     */
    public record Kept(StoredBase base, Lsn lsn, Optional<Instant> at, long ownBytes) {}

    /**
     * The point stands for the periods that end from {@code first} to {@code until}.
     *
     * @param until empty for the newest point, which stands for all periods until the database changes
     * @param lastCommitAt the time of the point's last commit, if every later commit has a later time
     * @param takenOver a user has set the point's expiry, so the schedule does not delete it
     */
    @JsonInclude(JsonInclude.Include.NON_ABSENT)
    public record Scheduled(
            Instant first, Optional<Instant> until, Optional<Instant> lastCommitAt, boolean takenOver) {}

    /** @param from has the time of its moment */
    public static RestorePoint ofSchedule(
            String name, TimelineId timeline, LocatedMoment from, Instant first, Instant now) {
        Scheduled scheduled = new Scheduled(first, from.at(), Optional.empty(), false);
        return new RestorePoint(
                name, timeline.value(), from, now, Optional.empty(), Optional.empty(), Optional.of(scheduled));
    }

    /** Returns true if the schedule deletes the point. All other points count against {@link #MOST}. */
    public boolean followsSchedule() {
        return scheduled.filter(periods -> !periods.takenOver()).isPresent();
    }

    /** Returns up to what time the database is known to have had the state of this scheduled point. */
    public Instant standsUntil(Optional<DuePoint> due, Instant now) {
        Instant known = due.map(DuePoint::changedAt).orElse(now);
        return scheduled
                .orElseThrow()
                .until()
                .orElse(Collections.max(List.of(from.at().orElseThrow(), known)));
    }

    public RestorePoint asNewest(Optional<Instant> lastCommitAt) {
        return with(expiresAt, old -> new Scheduled(old.first(), Optional.empty(), lastCommitAt, old.takenOver()));
    }

    /** Returns the newest scheduled point as one that stands for no further period. */
    public RestorePoint closed(Optional<DuePoint> due, Instant now) {
        Optional<Instant> until = Optional.of(standsUntil(due, now));
        return with(expiresAt, old -> new Scheduled(old.first(), until, Optional.empty(), old.takenOver()));
    }

    private RestorePoint with(Optional<Instant> expiry, UnaryOperator<Scheduled> change) {
        return new RestorePoint(name, timelineId, from, createdAt, expiry, kept, scheduled.map(change));
    }

    public TimelineId timeline() {
        return new TimelineId(timelineId);
    }

    public Optional<Instant> expiryBy(DeletionTime time) {
        return expiresAt.map(due -> time.postponed(createdAt, due));
    }

    public boolean hasExpired(DeletionTime time) {
        return expiryBy(time).filter(due -> !due.isAfter(time.now())).isPresent();
    }

    public RestorePoint expiring(Optional<Instant> time) {
        return with(time, old -> new Scheduled(old.first(), old.until(), old.lastCommitAt(), true));
    }

    public RestorePoint sealed(Sealed sealed) {
        Kept result = new Kept(
                StoredBase.of(new Base(sealed.image(), sealed.base())),
                from.lsnOf(sealed),
                from.at().or(sealed::lastCommitAt),
                sealed.storedBytes());
        return new RestorePoint(name, timelineId, from, createdAt, expiresAt, Optional.of(result), scheduled);
    }

    /** Returns what a branch or a restore at this point is made from, once the point is sealed. */
    public Optional<LocatedMoment> source() {
        return kept.map(result -> new LocatedMoment(
                from.databaseId(),
                from.databaseName(),
                result.base(),
                result.base().toBase().timeline().end(),
                Optional.empty(),
                result.at(),
                Optional.of(result.lsn())));
    }
}
