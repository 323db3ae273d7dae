package io.spg99.lifecycle.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ResolutionTest {

    @ParameterizedTest
    @CsvSource({
        "15m, 10, 10",
        "1h, 10, 10",
        "61m, 30, 10",
        "3h, 30, 10",
        "6h, 60, 60",
        "24h, 300, 60",
        "7d, 1800, 60",
        "30d, 7200, 60",
    })
    void stepsAreAsShortAsCanBe(String range, long step, long source) {
        Resolution resolution = Resolution.parse(range).orElseThrow();
        assertEquals(Duration.ofSeconds(step), resolution.step());
        assertEquals(Duration.ofSeconds(source), resolution.source());
    }

    @Test
    void noRangeHasMorePointsThanAChartOrReachesBeyondWhatIsKept() {
        Instant now = Instant.parse("2026-12-18T06:59:59Z");
        for (int minutes = 15; minutes <= 30 * 24 * 60; minutes++) {
            Resolution resolution = Resolution.parse(minutes + "m").orElseThrow();
            Instant end = resolution.end(now);
            long points = Duration.between(resolution.begin(end), end).dividedBy(resolution.step());
            assertTrue(points > 0 && points <= Resolution.MAX_POINTS, minutes + "m has " + points);
            assertTrue(end.isAfter(now) && !end.minus(resolution.step()).isAfter(now), minutes + "m");
            assertTrue(
                    resolution.source().equals(Duration.ofMinutes(1))
                            || resolution.range().compareTo(Resolution.FINE_KEPT) <= 0,
                    minutes + "m");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "14m", "31d", "1", "h", "-1h", "5w", "1h30s", "99999d", "999999m", "١h"})
    void whatIsNoRangeIsRefused(String text) {
        assertEquals(Optional.empty(), Resolution.parse(text));
    }
}
