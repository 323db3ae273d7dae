package io.spg99.compute.log;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.Optional;

/**
 * Makes the log lines that tell a tenant when its writes waited for snapshots. Each line describes the whole period so
 * far, so the newest is enough. Not thread-safe.
 */
public final class SlowedWrites {

    /** The SQLSTATE of these lines: insufficient resources. No other line of the platform has it. */
    public static final String CODE = "53000";

    /** A longer time without a wait ends a period. */
    private static final Duration GAP = Duration.ofMinutes(1);

    private static final Duration BETWEEN_LINES = Duration.ofSeconds(10);

    /** The time that sessions have waited since the server's start: now, before this period, and in the last line. */
    private Duration waited = Duration.ZERO;

    private Duration beforePeriod = Duration.ZERO;
    private Duration reported = Duration.ZERO;

    private Instant first = Instant.EPOCH;
    private Instant last = Instant.EPOCH;
    private Instant reportedAt = Instant.EPOCH;

    /**
     * Returns a line if one is due.
     *
     * @param total the time that sessions have waited since the server's start
     */
    public Optional<LogLine> onSample(Instant now, Duration total) {
        if (total.compareTo(waited) > 0) {
            if (now.isAfter(last.plus(GAP))) {
                first = now;
                beforePeriod = waited;
            }
            last = now;
            waited = total;
        }
        return now.isBefore(reportedAt.plus(BETWEEN_LINES)) ? Optional.empty() : rest(now);
    }

    /** Returns a line if sessions have waited since the previous one. */
    public Optional<LogLine> rest(Instant now) {
        if (reported.equals(waited)) {
            return Optional.empty();
        }
        reported = waited;
        reportedAt = now;
        String message = String.format(
                Locale.ROOT,
                "transactions waited %.1f s for snapshots between %s and %s",
                waited.minus(beforePeriod).toMillis() / 1e3,
                first.truncatedTo(ChronoUnit.SECONDS),
                last.truncatedTo(ChronoUnit.SECONDS));
        return Optional.of(new LogLine(now, "LOG", CODE, 0, message));
    }
}
