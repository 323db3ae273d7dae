package io.spg99.client;

import java.time.Duration;
import java.util.Optional;

/** The setting {@code history_retention}, as people type it and as the API shows it. */
final class HistoryRetention {

    static final String FIELD = "history_retention";

    static final String RULE = "0, or a duration with a unit such as 12h or 7d, up to 35d";

    private static final Duration LONGEST = Duration.ofDays(35);

    private HistoryRetention() {}

    /** Returns the API's form. A number needs a unit, because 7 read as seconds would delete a week of history. */
    static Optional<String> parse(String text) {
        return Durations.parse(text)
                .filter(time -> time.isZero() || !text.strip().matches("\\d+"))
                .filter(time -> time.compareTo(LONGEST) <= 0)
                .map(HistoryRetention::format);
    }

    private static String format(Duration time) {
        if (time.isZero()) {
            return "0";
        }
        return time.equals(Duration.ofDays(time.toDays())) ? time.toDays() + "d" : Durations.format(time);
    }

    /** Whether the change deletes history. */
    static boolean isShortened(String before, String after) {
        return Durations.parse(before)
                .flatMap(old -> Durations.parse(after).filter(time -> time.compareTo(old) < 0))
                .isPresent();
    }

    /** @throws Failure if the database is from a server that has no histories, which could misread the request */
    static void requireKnown(Call call, Json database) {
        if (!database.has(FIELD)) {
            throw Failure.failed(call.api().tooOld());
        }
    }
}
