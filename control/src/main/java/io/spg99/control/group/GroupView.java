package io.spg99.control.group;

import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import io.spg99.postgres.wal.SafekeeperGroup;
import java.util.Optional;

/**
 * A Safekeeper group as the API shows it.
 *
 * @param state {@code active}, {@code draining}, {@code recovering} or {@code drained}
 * @param reachable how many of its three Safekeepers serve
 * @param freeBytes on the fullest of their disks
 * @param lastError why the last attempt to empty the group has left a database in it
 */
@JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
public record GroupView(
        SafekeeperGroup group,
        String state,
        int reachable,
        long databases,
        Optional<Long> freeBytes,
        Optional<String> lastError) {}
