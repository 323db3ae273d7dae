package io.spg99.lifecycle.model;

import java.util.Locale;
import java.util.Optional;

/**
 * The last measurement of what the storage limit counts.
 *
 * @param limit the storage limit for which {@code state} was decided
 */
public record DatabaseSize(long bytes, StorageState state, Optional<Long> limit) {

    private static final double NEARLY_FULL_FROM = 0.8;

    /** This is lower, so that a size which hovers around the other bound makes only one event. */
    private static final double OK_BELOW = 0.75;

    private static final double MB = 1e6;

    /** @param refused whether the limit has refused a write since the previous measurement */
    public static DatabaseSize after(
            Optional<DatabaseSize> previous, long bytes, boolean refused, Optional<Long> limit) {
        StorageState before = previous.map(size -> size.stateUnder(limit)).orElse(StorageState.OK);
        return new DatabaseSize(
                bytes, refused && limit.isPresent() ? StorageState.FULL : next(before, bytes, limit), limit);
    }

    /** Returns the state under the present limit, which can change while the database sleeps. */
    public StorageState stateUnder(Optional<Long> present) {
        if (present.equals(limit)) {
            return state;
        }
        boolean raised = present.orElse(Long.MAX_VALUE) > limit.orElse(Long.MAX_VALUE);
        return next(raised ? StorageState.OK : state, bytes, present);
    }

    private static StorageState next(StorageState before, long bytes, Optional<Long> limit) {
        double share = limit.map(most -> (double) bytes / most).orElse(0.0);
        if (share < OK_BELOW) {
            return StorageState.OK;
        }
        return before == StorageState.OK && share >= NEARLY_FULL_FROM ? StorageState.NEARLY_FULL : before;
    }

    /** Returns the reason of the event that announces {@link #stateUnder}. */
    public String describeUnder(Optional<Long> present) {
        String size = String.format(Locale.ROOT, "the database has %.1f MB, and ", bytes / MB)
                + present.map(most -> String.format(Locale.ROOT, "max_storage_bytes is %.1f MB", most / MB))
                        .orElse("no storage limit");
        return stateUnder(present) == StorageState.FULL ? "a write was refused; " + size : size;
    }
}
