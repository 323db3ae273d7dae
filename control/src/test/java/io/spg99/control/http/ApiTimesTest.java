package io.spg99.control.http;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ApiTimesTest {

    private static final Instant NOW = Instant.parse("2026-03-10T12:00:00Z");

    @ParameterizedTest
    @CsvSource({
        "2026-03-01, 2026-03-01T00:00:00Z",
        "2026-03, 2026-03-01T00:00:00Z",
        "2026-03Z, 2026-03-01T00:00:00Z",
        "2026/3/1 9:30Z, 2026-03-01T09:30:00Z",
        "2026-03-01t09:30:15.25z, 2026-03-01T09:30:15.25Z",
        "2026-03-01 09:30:15+02, 2026-03-01T07:30:15Z",
        "2026-03-01T09:30:00 02:00, 2026-03-01T07:30:00Z",
        "2026-03-01 09:30:00 -0130, 2026-03-01T11:00:00Z",
        "2026-03-01 09:30 UTC, 2026-03-01T09:30:00Z",
        "2026-03-01 09:30:15.123456789+02, 2026-03-01T07:30:15.123456789Z",
        "2h, 2026-03-10T10:00:00Z",
        "1 week, 2026-03-03T12:00:00Z",
        "now, 2026-03-10T12:00:00Z"
    })
    void aTimeIsReadAsPeopleAndProgramsWriteIt(String text, String time) {
        assertEquals(Optional.of(Instant.parse(time)), ApiTimes.parsePeriodEnd(text, NOW));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "01/02/2026",
                "2026-02-30",
                "2026-03-01 25:00Z",
                "2026-03-01 09:30",
                "2026-03-01T09:30:15.25",
                "20260301",
                "+999999-01-01T00:00Z",
                "P9999999D"
            })
    void whatIsAmbiguousOrImpossibleIsRefused(String text) {
        assertEquals(Optional.empty(), ApiTimes.parsePeriodEnd(text, NOW));
    }
}
