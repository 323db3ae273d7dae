package io.spg99.lifecycle.view;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import io.spg99.lifecycle.model.Loss;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * The event of an API request that was completed or begun. The feed has it beside {@link StateChange}.
 *
 * @param kind always {@link #KIND}
 * @param operation as the API's description calls it, like {@code createDatabase}
 * @param tenant name or id, as the request had it
 * @param name the name of the database or other object that it concerns
 * @param by the name of the API key
 * @param via {@code console}, {@code api} or {@code sql}
 * @param changes the settings of a database that it changed, or its name
 * @param source what a branch was made from, or a database was restored to
 * @param operationId the long operation that it has begun
 * @param losses what that operation takes from the database
 * @param databaseId the database that it has renamed
 */
@JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
public record Operation(
        Instant at,
        String kind,
        String operation,
        Optional<String> tenant,
        Optional<String> name,
        String by,
        String via,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) List<Change> changes,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<From> source,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> operationId,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) List<Loss> losses,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> databaseId) {

    public static final String KIND = "operation";

    /** @param setting its field in the API, like {@code idle_timeout} */
    public record Change(String setting, String from, String to) {}

    /** A moment of the database with this name. It has a time, an LSN, or both for a restore point. */
    @JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
    public record From(String database, Optional<Instant> at, Optional<String> atLsn) {}

    public Operation {
        changes = List.copyOf(changes);
        losses = List.copyOf(Objects.requireNonNullElse(losses, List.of()));
    }
}
