package io.spg99.lifecycle.database;

import com.typesafe.config.Config;
import io.spg99.base.time.Durations;
import io.spg99.lifecycle.setting.TemporaryCopy;
import java.time.Duration;

/**
 * Says whether the data of a deleted database is kept.
 *
 * @param period for how long; zero makes every deletion final
 */
public record DeletionPolicy(Duration period) {

    public static final String SETTING = "spg99.lifecycle.keep-deleted";

    public static final DeletionPolicy FINAL = new DeletionPolicy(Duration.ZERO);

    /** The period is short because tests and previews create and delete hundreds of databases. */
    private static final Duration SHORT_PERIOD = Duration.ofHours(1);

    /**
     * Reads {@link #SETTING}. It also takes months and weeks, which HOCON lacks.
     *
     * @throws IllegalArgumentException if the value could be misread as a much shorter time
     */
    public static Duration configuredPeriod(Config config) {
        String text = config.getString(SETTING).strip();
        Durations.ambiguity(text).ifPresent(advice -> {
            throw new IllegalArgumentException(SETTING + " is ambiguous: " + advice);
        });
        if (text.matches("0*[1-9]\\d*")) {
            throw new IllegalArgumentException(SETTING + " needs a unit, as in '7 days': actual=" + text);
        }
        return Durations.parseWithUnit(text).orElseGet(() -> config.getDuration(SETTING));
    }

    /** Returns the period of a database that the API deletes. It is zero for a temporary copy, and if the creation has not ended. */
    public Duration periodOf(DatabaseState.Existing database) {
        boolean neverUsable = database.lifecycle() == Lifecycle.CREATING
                && database.timelines().replacedAt().isEmpty();
        return neverUsable || TemporaryCopy.is(database.spec()) ? Duration.ZERO : period;
    }

    /** Returns the period of a database that SQL drops, or that reaches its expiry. */
    public Duration shortPeriod() {
        return period.compareTo(SHORT_PERIOD) > 0 ? SHORT_PERIOD : period;
    }
}
