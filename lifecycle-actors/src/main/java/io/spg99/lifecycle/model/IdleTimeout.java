package io.spg99.lifecycle.model;

import io.spg99.base.time.Durations;
import io.spg99.settings.DatabaseSetting;
import io.spg99.settings.ValueType;
import java.time.Duration;
import java.util.Optional;

/** The text forms of an idle timeout. As a {@link Duration}, zero means never. */
public final class IdleTimeout {

    public static final Duration NEVER = Duration.ZERO;
    public static final Duration DEFAULT =
            parse(DatabaseSetting.IDLE_TIMEOUT.defaultValue()).orElseThrow();

    /** What a text must look like, for error messages. */
    public static final String RULE =
            "an idle timeout is " + DatabaseSetting.IDLE_TIMEOUT.type().rule();

    private IdleTimeout() {}

    /** Returns empty if the text breaks {@link #RULE}. */
    public static Optional<Duration> parse(String text) {
        Optional<String> value = DatabaseSetting.IDLE_TIMEOUT.type().parse(text.strip());
        return value.map(word -> Durations.parse(word).orElse(NEVER));
    }

    /** Returns the canonical text: {@code never}, or hours, minutes and seconds without those that are zero. */
    public static String format(Duration timeout) {
        return timeout.isZero() ? ValueType.NEVER : Durations.format(timeout);
    }
}
