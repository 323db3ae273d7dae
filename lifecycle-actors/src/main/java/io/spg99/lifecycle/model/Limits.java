package io.spg99.lifecycle.model;

import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import java.util.Optional;

/**
 * The settings that keep a database from filling its neighbours' disks. Empty means no limit. The journal and a
 * {@code DatabaseView} have them under the same names.
 *
 * @param maxStorageBytes the most that the database's tables and indexes may take
 * @param maxWalRate the most bytes of WAL per second
 */
@JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
public record Limits(Optional<Long> maxStorageBytes, Optional<Long> maxWalRate) {

    public static final Limits NONE = new Limits(Optional.empty(), Optional.empty());
}
