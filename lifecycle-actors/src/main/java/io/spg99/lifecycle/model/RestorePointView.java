package io.spg99.lifecycle.model;

import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import java.time.Instant;
import java.util.Optional;

/**
 * A restore point as the API shows it.
 *
 * @param state {@code creating} or {@code ready}
 * @param storedBytes the size of the point's objects that the database's newest snapshot does not use, if it is known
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
        Optional<String> operationId) {

    public static final String READY = "ready";

    /** The point has no record of its creation, as in the answers of earlier releases. */
    public RestorePointView(
            String name,
            String state,
            Optional<Instant> at,
            Optional<String> lsn,
            Instant createdAt,
            Optional<Instant> expiresAt,
            Optional<Long> storedBytes) {
        this(name, state, at, lsn, createdAt, expiresAt, storedBytes, Optional.empty());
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
                Optional.of(point.timelineId()));
    }
}
