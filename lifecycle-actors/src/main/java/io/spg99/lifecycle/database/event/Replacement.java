package io.spg99.lifecycle.database.event;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.spg99.lifecycle.model.BroughtBack;
import io.spg99.lifecycle.model.Upgraded;
import io.spg99.postgres.wal.Lsn;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Why a database got another timeline, and where that timeline's data comes from.
 *
 * @param databaseName of the database whose history was used
 * @param toTime the moment that was asked for, or else the time of the last commit that was kept
 * @param toLsn where that history was cut
 * @param broughtBack empty if only data came back, and in the events of an earlier release
 */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
public record Replacement(
        Kind kind,
        String databaseId,
        String databaseName,
        Optional<Instant> toTime,
        Lsn toLsn,
        List<String> preparedTransactions,
        Optional<BroughtBack> broughtBack,
        Optional<Upgraded> upgrade) {

    /** The names are wire format: do not rename. */
    public enum Kind {
        /** The database returns to a moment of its own history. */
        RESTORE,
        /** The database gets a moment of another database's history. */
        RESET,
        /** The database continues from the end of its archive, because the Safekeepers were lost. */
        RECOVERY,
        /** The database moves to another Safekeeper group, with every commit. */
        MOVE,
        /** The database moves to a higher major version of PostgreSQL, with every commit. */
        UPGRADE
    }

    public Replacement {
        preparedTransactions = List.copyOf(Objects.requireNonNullElse(preparedTransactions, List.of()));
    }
}
