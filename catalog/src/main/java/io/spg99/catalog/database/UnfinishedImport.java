package io.spg99.catalog.database;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import java.time.Instant;
import java.util.Optional;

/**
 * The mark of a database that an import has not completely filled, as the API shows it.
 *
 * @param status {@code interrupted} is never stored: it is a running import whose reports have stopped
 * @param updatedAt the time of the import's last report
 * @param error why it has failed; with the status {@code following}, why no change arrives
 */
@JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
public record UnfinishedImport(
        String status, String source, Instant startedAt, Instant updatedAt, Optional<String> error) {

    public static final String RUNNING = "running";
    public static final String FOLLOWING = "following";
    public static final String FAILED = "failed";
    public static final String INTERRUPTED = "interrupted";

    /**
     * This suffix of the source is the only sign, for clients and in stored marks, that an import follows its source.
     */
    static final String FOLLOW_SUFFIX = " (--follow)";

    /** Returns whether the import was begun with {@code --follow}, and so may have changed its source. */
    @JsonProperty(value = "follow", access = JsonProperty.Access.READ_ONLY)
    public boolean follows() {
        return source.endsWith(FOLLOW_SUFFIX);
    }
}
