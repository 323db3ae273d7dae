package io.spg99.control.database;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.lifecycle.model.Moment;
import io.spg99.postgres.wal.Lsn;
import io.spg99.testrules.Seed;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class MomentsTest {

    private static final Instant NOW = Instant.parse("2026-12-26T15:00:00Z");

    private final Random random = Seed.random();

    @ParameterizedTest
    @CsvSource({
        "2026-12-26 UTC, 2026-12-26T00:00:00Z",
        "2026-12-26 14:05 UTC, 2026-12-26T14:05:00Z",
        "2026-12-26 14:05:00.123456+01, 2026-12-26T13:05:00.123456Z",
        "2026-12-26T14:05:00.123456789Z, 2026-12-26T14:05:00.123456789Z",
        "2026-07-01 14:05 europe/berlin, 2026-07-01T12:05:00Z",
        "2026-12-26 America/Argentina/Buenos_Aires, 2026-12-26T03:00:00Z",
        "10 minutes ago, 2026-12-26T14:50:00Z",
        "2h ago, 2026-12-26T13:00:00Z",
        "An hour AGO, 2026-12-26T14:00:00Z",
        "1h30m, 2026-12-26T13:30:00Z"
    })
    void aTimeIsReadAsPeopleTypeIt(String text, String time) {
        assertEquals(Optional.of(Moment.at(Instant.parse(time))), Moments.parse(text, NOW));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "ago",
                "10 ago",
                "in 2h",
                "14:05",
                "2026-12-26",
                "2026-12-26 14:05",
                "2026-12-26 14:05 CST",
                "2026-12-26 14:05 Mars/Olympus",
                "2026-03-29 02:30 Europe/Berlin",
                "2026-10-25 02:30 Europe/Berlin",
                "0/123456789",
                "0/"
            })
    void whatIsAmbiguousOrImpossibleIsRefused(String text) {
        assertEquals(Optional.empty(), Moments.parse(text, NOW));
    }

    @Test
    void aNameIsAnythingThatNoClientReadsAsATime() {
        for (String name : List.of("before_migration", "Release-1.2", "p1", "nowhere", "x".repeat(63))) {
            assertEquals(Optional.of(Moment.named(name)), Moments.parse(" " + name, NOW));
        }
        for (String text : List.of("NOW", "yesterday", "today-03", "PT5M", "p1d", "2h", "a/b", "a b", "x".repeat(64))) {
            assertEquals(Optional.empty(), Moments.pointName(text), text);
        }
    }

    @Test
    void nowIsNotATimeOfThisServersClock() {
        assertEquals(Optional.of(Moment.NOW), Moments.parse(" Now ", NOW));
    }

    @Test
    void anyTimeAndAnyLsnThatWasPrintedIsReadBack() {
        List<DateTimeFormatter> forms = List.of(
                DateTimeFormatter.ISO_OFFSET_DATE_TIME,
                DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss.SSSSSSx"),
                DateTimeFormatter.ofPattern("uuuu/M/d H:mm:ss.SSSSSS xxx"));
        for (int i = 0; i < 1000; i++) {
            Instant time = Instant.EPOCH.plus(random.nextLong(4_000_000_000_000_000L), ChronoUnit.MICROS);
            ZoneOffset offset = ZoneOffset.ofTotalSeconds(900 * random.nextInt(-48, 57));
            String text = forms.get(i % forms.size()).format(time.atOffset(offset));
            assertEquals(Optional.of(Moment.at(time)), Moments.parse(text, NOW), text);
            Lsn lsn = new Lsn(random.nextLong() >>> random.nextInt(64));
            assertEquals(
                    Optional.of(Moment.at(lsn)), Moments.parse(lsn.toString().toLowerCase(Locale.ROOT), NOW));
        }
    }

    @Test
    void damagedTextIsRefusedOrReadAsOneMoment() {
        List<String> samples = List.of(
                "2026-12-26 14:05:00.123456+01", "2026-12-26 14:05 Etc/GMT+1", "10 minutes ago", "0/16B3748", "PT5M");
        String alphabet = "0123456789 -+:./TZPago\u0000é";
        for (int i = 0; i < 5000; i++) {
            StringBuilder text = new StringBuilder(samples.get(i % samples.size()));
            for (int edits = random.nextInt(1, 4); edits > 0; edits--) {
                int at = random.nextInt(text.length());
                String letter = String.valueOf(alphabet.charAt(random.nextInt(alphabet.length())));
                text.replace(at, at + random.nextInt(2), letter.repeat(random.nextInt(1, 4)));
            }
            Moments.parse(text.toString(), NOW)
                    .ifPresent(moment -> assertEquals(
                            1,
                            Stream.of(moment.time(), moment.lsn(), moment.point())
                                    .filter(Optional::isPresent)
                                    .count(),
                            text::toString));
        }
    }
}
