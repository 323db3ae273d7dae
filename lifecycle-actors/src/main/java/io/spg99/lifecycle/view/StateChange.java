package io.spg99.lifecycle.view;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import java.time.Instant;
import java.util.Optional;

/**
 * One step in the life of a database, as followers of {@code /v2/events} see it.
 *
 * @param kind     {@code state} or {@code scale_state}: the field that has changed; or {@code slot}, {@code loss},
 *                 {@code job}, {@code takeover} or {@code storage}
 * @param tenant   name of the owner
 * @param from     the value of that field before the change
 * @param to       its value after the change
 * @param operationId the long operation of which this is a step
 */
@JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
public record StateChange(
        Instant at,
        String kind,
        String databaseId,
        String tenant,
        String name,
        String from,
        String to,
        String reason,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> operationId) {

    /** The beginning of the reason for which a branch is deleted when its creation has failed. */
    public static final String BRANCH_FAILED = "the branch cannot be created: ";

    /** The reason for which a database is deleted at its expiry. */
    public static final String EXPIRED = "the database has expired";

    /** Whether this change begins the deletion of a database that has expired. */
    @JsonIgnore
    public boolean isExpiry() {
        return to.equals("deleting") && reason.equals(EXPIRED);
    }
}
