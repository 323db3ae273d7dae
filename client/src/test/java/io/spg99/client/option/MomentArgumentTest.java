package io.spg99.client.option;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.client.api.ServerClock;
import io.spg99.client.io.Failure;
import io.spg99.testrules.Seed;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class MomentArgumentTest {

    /** In Berlin it is already the next day. */
    private static final Instant NOW = Instant.parse("2026-12-26T23:30:00Z");

    private static final TimeOptions TIMES = new TimeOptions(NOW, ZoneId.of("Europe/Berlin"));

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            2026-12-26 14:05:07.123456+01     | 2026-12-26T13:05:07.123456Z
            2026-12-26 14:05:07 UTC           | 2026-12-26T14:05:07Z
            2026-12-26T14:05:07.5z            | 2026-12-26T14:05:07.500Z
            2026-12-26 14:05 -0530            | 2026-12-26T19:35:00Z
            2026-12-26 14:05 UTC+2            | 2026-12-26T12:05:00Z
            2026-12-26 19:35:00 UTC+05:30     | 2026-12-26T14:05:00Z
            2026-12-26 06:05:00.250 UTC-8     | 2026-12-26T14:05:00.250Z
            2026-12-27 00:05:00 UTC+10        | 2026-12-26T14:05:00Z
            2026-07-01 14:05 local            | 2026-07-01T12:05:00Z
            2026-12-26 14:05 america/new_york | 2026-12-26T19:05:00Z
            2026-12-26 UTC                    | 2026-12-26T00:00:00Z
            20261226 local                    | 2026-12-25T23:00:00Z
            2026-12 +02                       | 2026-11-30T22:00:00Z
            yesterday local                   | 2026-12-25T23:00:00Z
            14:05 UTC                         | 2026-12-26T14:05:00Z
            0:05 local                        | 2026-12-26T23:05:00Z
            12:05 am UTC                      | 2026-12-26T00:05:00Z
            2:05pm America/Denver             | 2026-12-26T21:05:00Z
            Before_Migration-1.2              | Before_Migration-1.2
            yesterday 14:05Z                  | 2026-12-25T14:05:00Z
            Yesterday  at 14:05 local         | 2026-12-26T13:05:00Z
            2h ago                            | 2026-12-26T21:30:00Z
            10 minutes ago                    | 2026-12-26T23:20:00Z
            an hour ago                       | 2026-12-26T22:30:00Z
            0/1a2b3c8                         | 0/1A2B3C8
            NOW                               | now
            """)
    void aMomentIsReadAsPeopleTypeIt(String typed, String sent) {
        assertEquals(sent, MomentArgument.parse(typed, TIMES).value());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            2026-03-29 02:30 local | Europe/Berlin skips this time
            2026-10-25 02:30 local | 2026-10-25T02:30+02:00 for the first or 2026-10-25T02:30+01:00 for the second
            14:05 CST              | write the zone as an offset
            1405                   | an LSN like
            25:00                  | an LSN like
            2026-12-26-14:05       | an LSN like
            2026-12-26-14          | an LSN like
            yesterday+14:05        | an LSN like
            14:05 pm               | an LSN like
            12/26/2026             | an LSN like
            ''                     | an LSN like
            """)
    void aMomentWithoutOneMeaningIsRefused(String typed, String advice) {
        Failure failure = assertThrows(Failure.class, () -> MomentArgument.parse(typed, TIMES));
        assertTrue(String.valueOf(failure.getMessage()).contains(advice), failure.getMessage());
        assertEquals(Failure.WRONG_CALL, failure.exitCode());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"2026-12-26 14:05", "14:05", "2:05pm", "yesterday 14:05", "2026-12-26", "20261226", "today"})
    void aTimeWithoutAZoneIsRefusedUnlessTheLocalClockShowsUtc(String typed) {
        for (Executable read :
                List.<Executable>of(() -> MomentArgument.parse(typed, TIMES), () -> TIMES.after("--expires", typed))) {
            Failure failure = assertThrows(Failure.class, read);
            assertTrue(String.valueOf(failure.getMessage()).contains("'" + typed + " local'"), failure.getMessage());
            assertEquals(Failure.WRONG_CALL, failure.exitCode());
        }
        assertEquals(
                MomentArgument.parse(typed + " UTC", TIMES),
                MomentArgument.parse(typed, new TimeOptions(NOW, ZoneId.of("Europe/London"))));
    }

    @Test
    void theOffsetAtTheTypedTimeCounts_andNotThePresentOne() {
        assertThrows(
                Failure.class,
                () -> MomentArgument.parse("2026-07-01 14:05", new TimeOptions(NOW, ZoneId.of("Europe/London"))));
    }

    @Test
    void whatPsqlOrAMessagePrintsIsReadBack() {
        Random random = Seed.random();
        DateTimeFormatter psql = DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss.SSSSSSx", Locale.ROOT);
        for (int round = 0; round < 500; round++) {
            Instant time =
                    NOW.minusNanos(1000 * random.nextLong(Duration.ofDays(400).toNanos() / 1000));
            ZoneOffset offset = ZoneOffset.ofTotalSeconds(900 * random.nextInt(-48, 57));
            MomentArgument moment = MomentArgument.parse(psql.format(time.atOffset(offset)), TIMES);
            assertEquals(time.toString(), moment.value());
            assertEquals(moment, MomentArgument.parse(moment.toString(), TIMES));
        }
    }

    @Test
    void anyTextIsReadOrRefusedAsAWrongCall() {
        Random random = Seed.random();
        List<String> pieces =
                List.of("2026-10-25|14|:05|:99|9999999|/|-|+| |T|Z|UTC|local|ago|h|pm|yesterday|.|P".split("\\|"));
        for (int round = 0; round < 3000; round++) {
            StringBuilder text = new StringBuilder();
            random.ints(random.nextInt(7), 0, pieces.size()).forEach(piece -> text.append(pieces.get(piece)));
            try {
                assertFalse(MomentArgument.parse(text.toString(), TIMES).value().isEmpty());
            } catch (Failure e) {
                assertEquals(Failure.WRONG_CALL, e.exitCode(), text.toString());
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"PT0.4S, PT0S", "PT-5M, PT5M", "PT2H, PT-1H-59M-59S"})
    void aWrongClockIsCorrectedToTheServersSecond(Duration ahead, Duration correction) {
        assertEquals(correction, ServerClock.skew("Sat, 26 Dec 2026 23:30:00 GMT", NOW.plus(ahead)));
    }
}
