package io.spg99.operations.doctor;

import io.spg99.base.input.NodeAddresses;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Optional;

/** Compares this machine's clock with the Date header of a seed's status port. */
record ClockCheck(String seed, int statusPort, Clock clock) implements DoctorCheck {

    private static final String NAME = "clocks";

    private static final Duration LIMIT = Duration.ofSeconds(10);

    /** Times in logs, and the time of a restore, are off by this much. The header has whole seconds. */
    private static final Duration NOTICEABLE = Duration.ofSeconds(2);

    /** S3 rejects a request that is 15 minutes off. */
    private static final Duration HARMFUL = Duration.ofMinutes(5);

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public List<CheckResult> run() {
        String host = NodeAddresses.host(seed).orElseThrow();
        Instant asked = clock.instant();
        return List.of(time(host)
                .map(theirs -> compare(host, theirs, asked, clock.instant()))
                .orElseGet(() -> warning(
                        "the clock of %s is unknown, because its status port %d does not answer"
                                .formatted(host, statusPort),
                        "check again when that node runs, with spg99.status.port open")));
    }

    private Optional<Instant> time(String host) {
        try {
            return new StatusPort(host, statusPort)
                    .health(LIMIT)
                    .flatMap(response -> response.headers().firstValue("Date"))
                    .map(date -> DateTimeFormatter.RFC_1123_DATE_TIME.parse(date, Instant::from));
        } catch (DateTimeParseException e) {
            return Optional.empty();
        }
    }

    /**
     * The other side read its clock between {@code asked} and {@code answered}, so a slow answer does not count as a
     * difference of the clocks.
     */
    static CheckResult compare(String other, Instant theirs, Instant asked, Instant answered) {
        boolean ahead = theirs.isAfter(answered);
        Duration difference = ahead ? Duration.between(answered, theirs) : Duration.between(theirs, asked);
        if (difference.compareTo(NOTICEABLE) <= 0) {
            return new CheckResult(
                    NAME, CheckResult.Status.OK, "the clock of %s agrees with this one".formatted(other), "");
        }
        return new CheckResult(
                NAME,
                difference.compareTo(HARMFUL) < 0 ? CheckResult.Status.WARNING : CheckResult.Status.PROBLEM,
                "the clock of %s is %d s %s this one"
                        .formatted(other, difference.toSeconds(), ahead ? "ahead of" : "behind"),
                "synchronize the clocks with NTP");
    }
}
