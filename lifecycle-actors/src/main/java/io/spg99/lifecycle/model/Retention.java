package io.spg99.lifecycle.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.spg99.settings.ValueType;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * How long a database and its history are kept.
 *
 * @param history how far back the database can be branched or restored
 * @param expiresAt when the database is deleted
 */
@JsonInclude(JsonInclude.Include.NON_ABSENT)
public record Retention(Duration history, Optional<Instant> expiresAt) {

    public static final Retention DEFAULT = new Retention(Duration.ofDays(1), Optional.empty());

    /** Returns {@link #history} as the API shows it. */
    public String formatHistory() {
        return ValueType.Period.format(history);
    }
}
