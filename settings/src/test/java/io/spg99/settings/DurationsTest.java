package io.spg99.settings;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.time.Durations;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DurationsTest {

    private static final ValueType RETENTION = DatabaseSetting.HISTORY_RETENTION.type();

    @ParameterizedTest
    @CsvSource({
        "1 month,30d",
        "1 MONTH,30d",
        "1mo,30d",
        "1 mon,30d",
        "2 weeks,14d",
        "1m,1m",
        "1 minute,1m",
        "1H30M,1h30m",
        "PT1M,1m"
    })
    void givenAClearRetention_thenItIsRead(String text, String value) {
        assertEquals(Optional.of(value), RETENTION.parse(text));
    }

    @ParameterizedTest
    @ValueSource(strings = {"3M", "3 M", "+3M", "in 3M"})
    void givenACapitalM_thenARetentionIsRefusedWithBothSpellings(String text) {
        assertEquals(Optional.empty(), RETENTION.parse(text));
        assertTrue(RETENTION.rule(text).endsWith("write '3 months' or '3 minutes'"), RETENTION.rule(text));
    }

    @Test
    void givenATimeoutOrAYear_thenTheyAreRead() {
        assertEquals(Optional.of("5m"), DatabaseSetting.IDLE_TIMEOUT.type().parse("5M"));
        assertEquals(Optional.of(Duration.ofDays(365 + 60)), Durations.parse("1 year 2 months"));
    }
}
