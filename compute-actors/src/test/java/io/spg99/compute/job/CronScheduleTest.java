package io.spg99.compute.job;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.testrules.Rounds;
import io.spg99.testrules.Seed;
import java.io.IOException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The meaning of schedules. The function takes the time, so no test waits. */
class CronScheduleTest {

    private static CronServer server;

    private static String database = "";

    @BeforeAll
    static void start() throws IOException {
        server = new CronServer();
        database = server.newDatabase();
    }

    @AfterAll
    static void stop() throws IOException {
        server.close();
    }

    private static String query(String sql) throws IOException {
        return server.query(database, CronServer.TENANT, sql);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        30 3 * * 6          | GMT              | 2027-01-01 00:00 | 2027-01-02 03:30, 2027-01-09 03:30
        */25 9-10 * * *     | GMT              | 2027-01-01 09:25 | 2027-01-01 09:50, 2027-01-01 10:00
        10/20 0 * * *       | GMT              | 2027-01-01 00:10 | 2027-01-01 00:30, 2027-01-01 00:50, 2027-01-02 00:10
        0 0 * JAN,july Fri-Sun | GMT           | 2027-01-30 00:00 | 2027-01-31 00:00, 2027-07-02 00:00
        0 0 * * 7           | GMT              | 2027-01-01 00:00 | 2027-01-03 00:00
        '  @Weekly '        | GMT              | 2027-01-01 00:00 | 2027-01-03 00:00
        0 0 13 * 5          | GMT              | 2027-01-08 00:00 | 2027-01-13 00:00, 2027-01-15 00:00
        0 0 */2 * 5         | GMT              | 2027-01-01 00:00 | 2027-01-15 00:00, 2027-01-29 00:00
        0 0 31 * *          | GMT              | 2027-01-31 00:00 | 2027-03-31 00:00, 2027-05-31 00:00
        0 12 $ * *          | GMT              | 2027-12-31 12:00 | 2028-01-31 12:00, 2028-02-29 12:00, 2028-03-31 12:00
        0 0 1,$ 2 *         | GMT              | 2027-01-01 00:00 | 2027-02-01 00:00, 2027-02-28 00:00
        0 0 29 2 *          | GMT              | 2096-01-01 00:00 | 2096-02-29 00:00, 2104-02-29 00:00
        0 0 29 2 */7        | GMT              | 2088-03-01 00:00 | 2128-02-29 00:00
        0 0 31 2 1          | GMT              | 2027-01-01 00:00 | 2027-02-01 00:00
        0 3 * * *           | Asia/Kathmandu   | 2027-01-01 00:00 | 2027-01-01 21:15
        30 2 * * *          | Europe/Berlin    | 2027-03-27 00:00 | 2027-03-27 01:30, 2027-03-28 01:30, 2027-03-29 00:30
        30 2,3 * * *        | Europe/Berlin    | 2027-03-28 00:00 | 2027-03-28 01:30, 2027-03-29 00:30
        30 2 * * *          | CET              | 2027-10-30 12:00 | 2027-10-31 00:30, 2027-11-01 01:30
        30 * * * *          | Europe/Berlin    | 2027-10-31 00:00 | 2027-10-31 00:30, 2027-10-31 01:30, 2027-10-31 02:30
        30 * * * *          | America/New_York | 2027-03-14 06:00 | 2027-03-14 06:30, 2027-03-14 07:30, 2027-03-14 08:30
        0 0 * * *           | America/Havana   | 2025-03-08 12:00 | 2025-03-09 05:00, 2025-03-10 04:00
        """)
    void givenASchedule_whenTimePasses_thenTheseTimesAreDue(String schedule, String zone, String after, String due)
            throws IOException {
        List<String> found = new ArrayList<>(List.of(after));
        for (long left = due.chars().filter(c -> c == ',').count() + 1; left > 0; left--) {
            found.add(query("SELECT to_char(cron.next_time('%s', '%s', '%s'), 'YYYY-MM-DD HH24:MI')"
                    .formatted(schedule, found.getLast(), zone)));
        }
        assertEquals(after + ", " + due, String.join(", ", found));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        60 * * * *    | the minute "60" is not between 0 and 59
        0 24 * * *    | the hour "24" is not between 0 and 23
        0 0 0 * *     | the day of month "0" is not between 1 and 31
        0 0 * ju *    | the month "ju" is not between 1 and 12
        0 0 * * 8     | the day of week "8" is not between 0 and 7
        0 0 ? * *     | the day of month "?" is no number, range or step
        1,,2 * * * *  | the minute "" is no number, range or step
        $ * * * *     | the minute "$" is no number, range or step
        */0 * * * *   | the minute "*/0" has a step of 0
        0 22-2 * * *  | the hour "22-2" ends before it begins
        0 0 30 2 *    | it is never due, because the day of month "30" is not in the month "2"
        0 0 31 4,6 *  | it is never due, because the day of month "31" is not in the month "4,6"
        0 0 3 * * *   | it needs 5 fields, and has 6
        ''            | it needs 5 fields, and has 0
        5 minutes     | it needs 5 fields, and has 2
        60 seconds    | the seconds are not between 1 and 59
        0 seconds     | the seconds are not between 1 and 59
        """)
    void givenAWrongSchedule_whenAJobIsMade_thenTheErrorNamesTheField(String schedule, String reason)
            throws IOException {
        assertEquals(
                "22023 ERROR:  invalid schedule: " + schedule + ": " + reason,
                query("SELECT cron.schedule('" + schedule + "', 'SELECT')"));
    }

    @Test
    void givenRandomText_whenItIsParsed_thenItIsAcceptedOrRefusedAsASchedule() throws IOException {
        Random random = Seed.random();
        List<String> pieces =
                List.of("*", "*", " ", " ", " ", "1", "7", "99999999999", "/", "-", ",", "$", "mon", "é", "\t");
        for (int round = Rounds.of(100, 3000); round > 0; round--) {
            String text = random.ints(random.nextInt(14), 0, pieces.size())
                    .mapToObj(pieces::get)
                    .collect(Collectors.joining("", "* * * ", ""));
            String answer = query("SELECT cron.next_time('" + text + "', now()) IS NOT NULL");
            assertTrue(answer.equals("t") || answer.startsWith("22023 ERROR:  invalid schedule"), text + ": " + answer);
        }
    }

    /** One field as text, with the values that it allows. */
    private record Field(String text, SortedSet<Integer> values) {

        static Field random(Random random, int low, int high) {
            int from = low + random.nextInt(high - low + 1);
            int to = from + random.nextInt(high - from + 1);
            int step = 1 + random.nextInt(6);
            return switch (random.nextInt(6)) {
                case 0, 1 -> of("*", low, high, 1);
                case 2 -> of("*/" + step, low, high, step);
                case 3 -> of(from + "-" + to + "/" + step, from, to, step);
                case 4 -> new Field(from + "," + to, new TreeSet<>(List.of(from, to)));
                default -> of(String.valueOf(from), from, from, 1);
            };
        }

        private static Field of(String text, int from, int to, int step) {
            return new Field(
                    text,
                    IntStream.iterate(from, n -> n <= to, n -> n + step)
                            .boxed()
                            .collect(Collectors.toCollection(TreeSet::new)));
        }
    }

    @Test
    void givenRandomSchedulesNearChangesOfTheClock_whenTheNextTimeIsComputed_thenJavasCalendarAgrees()
            throws IOException {
        Random random = Seed.random();
        List<String> zones = List.of("UTC", "Europe/Berlin", "America/New_York", "Australia/Lord_Howe", "Asia/Kolkata");
        List<String> questions = new ArrayList<>();
        List<String> answers = new ArrayList<>();
        for (int round = Rounds.of(300, 5000); round > 0; round--) {
            boolean daily = random.nextBoolean();
            List<Field> fields = List.of(
                    Field.random(random, 0, 59),
                    daily && random.nextBoolean() ? Field.of("1-3", 1, 3, 1) : Field.random(random, 0, 23),
                    daily ? Field.of("*", 1, 31, 1) : dayOfMonth(random),
                    daily ? Field.of("*", 1, 12, 1) : Field.random(random, 1, 12),
                    daily ? Field.of("*", 0, 6, 1) : Field.random(random, 0, 6));
            String schedule = fields.stream().map(Field::text).collect(Collectors.joining(" "));
            ZoneId zone = ZoneId.of(zones.get(random.nextInt(zones.size())));
            Instant day = Instant.parse("2020-01-01T00:00:00Z").plusSeconds(86_400L * random.nextInt(1500));
            Instant after = (zone.getRules().isFixedOffset() || zone.getRules().nextTransition(day) == null
                            ? day
                            : zone.getRules().nextTransition(day).getInstant())
                    .plusSeconds(random.nextInt(-3 * 3600, 2 * 3600));
            String question = "'%s', '%s', '%s'".formatted(schedule, after, zone);
            questions.add(
                    "SELECT $$%s$$, extract(epoch FROM cron.next_time(%s))::bigint".formatted(question, question));
            answers.add(question + "|" + next(fields, after, zone).getEpochSecond());
        }
        List<String> found = query(String.join(";", questions)).lines().toList();
        assertEquals(
                List.of(),
                answers.stream().filter(answer -> !found.contains(answer)).toList());
    }

    /** Every month has the first day of the result. */
    private static Field dayOfMonth(Random random) {
        Field field = Field.random(random, 1, 31);
        return field.values().first() <= 28 ? field : dayOfMonth(random);
    }

    /** Java moves a skipped time forward by the length of the gap, and takes a repeated one the first time. */
    private static Instant next(List<Field> fields, Instant after, ZoneId zone) {
        boolean allHours = fields.get(1).values().size() == 24;
        boolean eitherDay =
                !fields.get(2).text().startsWith("*") && !fields.get(4).text().startsWith("*");
        for (LocalDate day = LocalDate.ofInstant(after, zone).minusDays(1); ; day = day.plusDays(1)) {
            boolean onDay = fields.get(2).values().contains(day.getDayOfMonth());
            boolean onWeekday =
                    fields.get(4).values().contains(day.getDayOfWeek().getValue() % 7);
            if (!fields.get(3).values().contains(day.getMonthValue())
                    || !(eitherDay ? onDay || onWeekday : onDay && onWeekday)) {
                continue;
            }
            TreeSet<Instant> due = new TreeSet<>();
            for (int hour : fields.get(1).values()) {
                for (int minute : fields.get(0).values()) {
                    if (allHours) {
                        for (var offset : zone.getRules().getValidOffsets(day.atTime(hour, minute))) {
                            due.add(day.atTime(hour, minute).toInstant(offset));
                        }
                    } else {
                        due.add(ZonedDateTime.of(day.atTime(hour, minute), zone).toInstant());
                    }
                }
            }
            Instant first = due.higher(after);
            if (first != null) {
                return first;
            }
        }
    }
}
