package io.spg99.control.database;

import io.spg99.base.time.ClusterClock;
import io.spg99.control.http.ApiTimes;
import io.spg99.control.rule.BranchSources;
import io.spg99.lifecycle.model.Moment;
import io.spg99.postgres.wal.Lsn;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.regex.Pattern;

/** Reads the moment of a branch or a restore. */
public final class Moments {

    public static final String RULE = BranchSources.MOMENT_RULE;

    public static final String NAME_RULE =
            "must begin with a letter, have at most 63 letters, digits, \"_\", \"-\" and \".\","
                    + " and not read like a time, as \"now\" and \"yesterday\" do";

    private static final Pattern NAME = Pattern.compile("[A-Za-z][\\w.-]{0,62}");

    /** The command line or the Console reads these as a time, or as a part of one. */
    private static final Pattern TIME_WORD =
            Pattern.compile("(?i)now|ago|(?:today|yesterday|tomorrow).*|pt?\\d[\\d.dthms]*[dhms]");

    private Moments() {}

    /**
     * A text like {@code 2026/12} is an LSN, and not a month. A time keeps all its digits, so that the earliest time
     * that a history shows is inside that history.
     */
    public static Optional<Moment> parse(String text, Instant now) {
        if (text.strip().equalsIgnoreCase("now")) {
            return Optional.of(Moment.NOW);
        }
        return lsn(text)
                .map(Moment::at)
                .or(() -> ApiTimes.parsePast(text, now.truncatedTo(ChronoUnit.MICROS))
                        .map(Moment::at))
                .or(() -> pointName(text).map(Moment::named));
    }

    public static Optional<String> pointName(String text) {
        return Optional.of(text.strip())
                .filter(NAME.asMatchPredicate())
                .filter(name -> !TIME_WORD.matcher(name).matches()
                        && ApiTimes.parsePast(name, ClusterClock.now()).isEmpty());
    }

    public static Optional<Lsn> lsn(String text) {
        try {
            return Optional.of(Lsn.parse(text.strip()));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }
}
