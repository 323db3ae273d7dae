package io.spg99.lifecycle.view;

import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import java.util.Optional;

/**
 * A logical replication slot, as users see it.
 *
 * @param active        whether a consumer is connected to it
 * @param lagBytes      the WAL after {@code confirmedFlushLsn}
 * @param retainedBytes the WAL after {@code restartLsn}, which the slot keeps
 * @param warning       why the slot will soon be dropped, if it will
 */
@JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
public record SlotView(
        String name,
        String plugin,
        boolean active,
        String restartLsn,
        String confirmedFlushLsn,
        long lagBytes,
        long retainedBytes,
        Optional<String> warning) {}
