package io.spg99.compute.log;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class SlowedWritesTest {

    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

    private final SlowedWrites slowed = new SlowedWrites();

    @Test
    void givenWaits_thenEachLineDescribesItsWholePeriod() {
        assertEquals(Optional.empty(), sample(0, 0));
        assertEquals(line("0.5", "00:01", "00:01"), sample(1, 500));
        assertEquals(Optional.empty(), sample(5, 3000));
        assertEquals(line("3.0", "00:01", "00:05"), sample(11, 3000));
        assertEquals(Optional.empty(), sample(30, 3000));

        assertEquals(line("1.0", "02:00", "02:00"), sample(120, 4000));
        assertEquals(Optional.empty(), sample(121, 5000));
        assertEquals(
                line("2.0", "02:00", "02:01"),
                slowed.rest(START.plusSeconds(122)).map(LogLine::message));
    }

    private Optional<String> sample(int second, long waitedMillis) {
        return slowed.onSample(START.plusSeconds(second), Duration.ofMillis(waitedMillis))
                .map(LogLine::message);
    }

    private static Optional<String> line(String seconds, String from, String to) {
        return Optional.of("transactions waited %s s for snapshots between 2026-01-01T00:%sZ and 2026-01-01T00:%sZ"
                .formatted(seconds, from, to));
    }
}
