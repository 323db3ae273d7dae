package io.spg99.lifecycle.view;

import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import io.spg99.lifecycle.model.RestorePoint;
import io.spg99.settings.PointSchedule;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A restore point as the API shows it.
 *
 * @param state {@code creating} or {@code ready}
 * @param storedBytes the size of the point's objects that the database's newest snapshot does not use, if it is known
 * @param scheduled the database's schedule deletes the point, at {@code expiresAt} or later
 * @param standsFor the kept periods at whose end the database had this state
 * @param late the point's moment is after the end of one of these periods, because the history lacked that end
 */
@JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
public record RestorePointView(
        String name,
        String state,
        Optional<Instant> at,
        Optional<String> lsn,
        Instant createdAt,
        Optional<Instant> expiresAt,
        Optional<Long> storedBytes,
        Optional<String> operationId,
        boolean scheduled,
        List<PointSchedule.Periods> standsFor,
        boolean late) {

    public static final String READY = "ready";

    public RestorePointView {
        standsFor = List.copyOf(standsFor);
    }

    /** Adds what the schedule says about a point that it has made. */
    public RestorePointView withSchedule(
            boolean follows, Optional<Instant> deletion, List<PointSchedule.Periods> periods, boolean afterAnEnd) {
        return new RestorePointView(
                name, state, at, lsn, createdAt, deletion, storedBytes, operationId, follows, periods, afterAnEnd);
    }

    public static RestorePointView of(RestorePoint point, Optional<Long> storedBytes) {
        return new RestorePointView(
                point.name(),
                point.kept().isPresent() ? READY : "creating",
                point.kept().flatMap(RestorePoint.Kept::at).or(point.from()::at),
                point.kept().map(kept -> kept.lsn().toString()),
                point.createdAt(),
                point.expiresAt(),
                storedBytes,
                Optional.of(point.timelineId()),
                false,
                List.of(),
                false);
    }
}
