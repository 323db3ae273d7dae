package io.spg99.settings;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.settings.PointSchedule.Periods;
import io.spg99.testrules.Seed;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PointScheduleTest {

    private static final ValueType TYPE = DatabaseSetting.POINT_SCHEDULE.type();
    private static final PointSchedule YEAR = new PointSchedule(7, 4, 12);

    private static Instant midnight(String day) {
        return Instant.parse(day + "T00:00:00Z");
    }

    @Test
    void aScheduleIsReadAsPeopleTypeIt() {
        for (String text : List.of("daily=7,monthly=12", "Monthly = 12, daily=07", "daily=7 weekly=0 monthly=12")) {
            assertEquals(Optional.of("daily=7,monthly=12"), TYPE.parse(text), text);
        }
        for (String text : List.of("none", "OFF", "daily=0")) {
            assertEquals(Optional.of("none"), TYPE.parse(text), text);
        }
        assertEquals(Optional.of("daily=7,weekly=4"), TYPE.join(List.of("daily=7", "weekly=4")));
    }

    /** An unset variable in a script must not delete all points, and 12m would be minutes. */
    @Test
    void durationsGapsAndTooManyPeriodsAreRefused() {
        for (String text : List.of(
                "",
                ",",
                "daily=",
                "daily=7,",
                "7",
                "12m",
                "7d,4w",
                "monthly=12m",
                "daily=-1",
                "hourly=24",
                "daily=1,daily=2",
                "daily=90,weekly=11",
                "daily=99999999999")) {
            assertEquals(Optional.empty(), TYPE.parse(text), text);
        }
        assertEquals(Optional.of("daily=90,weekly=10"), TYPE.parse("daily=90,weekly=10"));
    }

    @Test
    void anyTextIsRefusedOrHasAFormThatReadsAsItself() {
        Random random = Seed.random();
        List<String> parts = List.of("daily=", "weekly=", "monthly=", "none", "=", ",", " ", "0", "7", "12", "m", "İ");
        for (int round = 0; round < 20_000; round++) {
            String text = Stream.generate(() -> parts.get(random.nextInt(parts.size())))
                    .limit(random.nextInt(7))
                    .collect(Collectors.joining());
            TYPE.parse(text).ifPresent(value -> assertEquals(Optional.of(value), TYPE.parse(value), text));
        }
    }

    @Test
    void oneSmallerCountNeedsTheRightToDelete() {
        DatabaseSetting setting = DatabaseSetting.POINT_SCHEDULE;

        assertEquals(
                "can_delete",
                setting.guard("daily=7", "daily=6,monthly=12").orElseThrow().permission());
        assertTrue(setting.guard("daily=7", "none").isPresent());
        assertFalse(setting.guard("daily=7", "daily=7,weekly=1").isPresent());
        assertFalse(setting.guard("none", "daily=1").isPresent());
    }

    @Test
    void periodsEndAtMidnightInUtc_andAWeekEndsAfterSunday() {
        Instant friday = Instant.parse("2027-01-01T10:00:00Z");

        assertEquals(midnight("2027-01-02"), YEAR.firstEndAfter(friday));
        assertEquals(midnight("2027-01-03"), YEAR.firstEndAfter(midnight("2027-01-02")));
        assertEquals(midnight("2027-01-04"), new PointSchedule(0, 1, 1).firstEndAfter(friday));
        assertEquals(
                List.of(midnight("2026-12-01"), midnight("2026-12-28"), midnight("2026-12-31"), midnight("2027-01-01")),
                new PointSchedule(2, 1, 2).keptEnds(friday));
        assertEquals(
                List.of(
                        new Periods("day", "2026-12-31", "2027-01-03"),
                        new Periods("week", "2026-W53", "2026-W53"),
                        new Periods("month", "2026-12", "2026-12")),
                YEAR.keptPeriods(midnight("2027-01-01"), midnight("2027-01-04"), midnight("2027-01-05")));
    }

    @Test
    void aPointIsKeptForAsLongAsItsLongestLivedPeriod() {
        Instant tuesday = midnight("2028-02-29");
        Instant monday = midnight("2028-02-28");

        assertEquals(Optional.of(midnight("2028-03-07")), YEAR.keptUntil(tuesday, tuesday));
        assertEquals(Optional.of(midnight("2028-03-27")), YEAR.keptUntil(monday, tuesday));
        assertEquals(Optional.of(midnight("2029-03-01")), YEAR.keptUntil(monday, midnight("2028-03-01")));
        assertEquals(Optional.empty(), new PointSchedule(0, 4, 12).keptUntil(tuesday, tuesday));
    }

    @Test
    void theThreeViewsOfTheRulesAgree() {
        Random random = Seed.random();
        for (int round = 0; round < 5000; round++) {
            PointSchedule schedule = new PointSchedule(random.nextInt(9), random.nextInt(6), random.nextInt(14));
            Instant first = midnight("2026-01-01").plus(Duration.ofDays(random.nextInt(1200)));
            Instant last = first.plus(Duration.ofHours(random.nextInt(1000)));
            Instant now = last.plus(Duration.ofHours(random.nextInt(1 << random.nextInt(15))));
            String input = schedule + " " + first + " " + last + " " + now;

            boolean kept = schedule.keptEnds(now).stream().anyMatch(end -> !end.isBefore(first) && !end.isAfter(last));

            assertEquals(
                    kept, schedule.keptUntil(first, last).filter(now::isBefore).isPresent(), input);
            assertEquals(kept, !schedule.keptPeriods(first, last, now).isEmpty(), input);
        }
    }
}
