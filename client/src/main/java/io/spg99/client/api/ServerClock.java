package io.spg99.client.api;

import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/** The server's time, as far as the {@code Date} header of its last response tells it. */
public final class ServerClock {

    private Optional<String> header = Optional.empty();
    private Instant received = Instant.EPOCH;

    /** Leaves the header unparsed, because most commands never need the time. */
    void set(Optional<String> date) {
        header = date;
        received = Instant.now();
    }

    boolean isSet() {
        return !received.equals(Instant.EPOCH);
    }

    Instant now() {
        return Instant.now().plus(header.map(date -> skew(date, received)).orElse(Duration.ZERO));
    }

    /** The header has whole seconds. This machine's clock is more exact, so it counts if it is within that second. */
    public static Duration skew(String date, Instant local) {
        try {
            Instant second = DateTimeFormatter.RFC_1123_DATE_TIME.parse(date, Instant::from);
            Instant server = Collections.max(List.of(second, Collections.min(List.of(local, second.plusSeconds(1)))));
            return Duration.between(local, server);
        } catch (DateTimeParseException e) {
            return Duration.ZERO;
        }
    }
}
