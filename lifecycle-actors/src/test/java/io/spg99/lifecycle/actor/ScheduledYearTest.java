package io.spg99.lifecycle.actor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.lifecycle.view.RestorePointView;
import io.spg99.settings.PointSchedule;
import io.spg99.storage.history.SealRequest;
import io.spg99.testrules.Seed;
import io.spg99.testrules.Slow;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/**
 * A database with a schedule lives through 400 days. Each evening without an outage, its points are compared with the
 * rows that it had at the end of each kept period.
 */
@Slow.Control
class ScheduledYearTest {

    @AutoClose("shutdownTestKit")
    private static final ActorTestKit KIT = ActorTestKit.create(ScheduledDatabase.CONFIG);

    private static final int DAYS = 400;
    private static final int DAY_SECONDS = 86_400;

    private enum Phase {
        BUSY,
        READING,
        IDLE,
        PLATFORM_DOWN,
        BUCKET_AWAY,
        SEALS_FAIL
    }

    /** @param end the midnight after the period's last day */
    private record Period(String kind, String name, Instant end) {}

    private final Random random = Seed.random();
    private final ScheduledDatabase database = new ScheduledDatabase(KIT, "daily=7,weekly=4,monthly=12");

    /** Each commit and each restore leaves a text of its own. */
    private final NavigableMap<Instant, String> rows = new TreeMap<>(Map.of(database.now(), "empty"));

    private int restores;

    /** A timeline's first writer always commits, because it applies the managed configuration. */
    private boolean configured;

    @Test
    void everyKeptPeriodHasItsRows_andNothingElseIsKept() {
        // The schedule has done the day's work by this hour.
        Instant evening = Instant.parse("2026-11-22T21:00:00Z");
        database.passTo(evening);
        Instant end = evening.plus(Duration.ofDays(DAYS));
        List<Phase> others = new ArrayList<>();
        while (database.now().isBefore(end)) {
            live(Phase.BUSY, 2 + random.nextInt(20));
            if (others.isEmpty()) {
                others.addAll(List.of(Phase.values()));
                others.remove(Phase.BUSY);
            }
            Phase phase = others.remove(random.nextInt(others.size()));
            live(
                    phase,
                    switch (phase) {
                        case IDLE -> 35 + random.nextInt(40);
                        case PLATFORM_DOWN, READING -> 1 + random.nextInt(12);
                        default -> 1 + random.nextInt(6);
                    });
        }
        live(Phase.BUSY, 1);

        int made = database.bucket.seals().size();
        assertTrue(restores > 0 && made > 40, restores + " restores, " + made + " points");
        assertEquals(List.of(), database.world.started, "no writer has started for a point");
    }

    private void live(Phase phase, int days) {
        database.bucket.away = phase == Phase.BUCKET_AWAY;
        database.bucket.sealsFail = phase == Phase.SEALS_FAIL;
        int requests = 0;
        for (int day = 1; day <= days; day++) {
            Instant evening = database.now().plus(Duration.ofDays(1));
            if (phase == Phase.PLATFORM_DOWN) {
                database.jumpTo(evening);
                continue;
            }
            if (phase != Phase.IDLE && phase != Phase.BUCKET_AWAY) {
                useUntil(evening, phase);
            }
            database.passTo(evening);
            if (phase != Phase.BUCKET_AWAY && phase != Phase.SEALS_FAIL) {
                check();
            }
            if (phase == Phase.IDLE && day > 3) {
                assertEquals(requests, database.bucket.requests(), "an idle database has asked the Pageserver");
            }
            requests = database.bucket.requests();
        }
    }

    /** The first use can come before the control node's first round after an outage. */
    private void useUntil(Instant evening, Phase phase) {
        for (int uses = random.nextInt(3); uses > 0; uses--) {
            int left = (int) Duration.between(database.now(), evening).toSeconds();
            if (left < 10) {
                return;
            }
            int pause = random.nextInt(5) == 0 ? 0 : random.nextInt(left - 5);
            if (pause > 0) {
                database.passTo(database.now().plusSeconds(pause));
            }
            if (phase == Phase.BUSY && random.nextInt(15) == 0) {
                restore();
            } else {
                use(2 + random.nextInt(Math.min(left - pause - 2, DAY_SECONDS / 2)), phase != Phase.READING);
            }
        }
    }

    private void use(int seconds, boolean mayWrite) {
        Map<Instant, String> commits = new HashMap<>();
        for (int count = (mayWrite ? random.nextInt(4) : 0) + (configured ? 0 : 1); count > 0; count--) {
            Instant at = database.now().plusSeconds(1 + random.nextInt(seconds - 1));
            commits.put(at, "written at " + at);
        }
        configured = true;
        rows.putAll(commits);
        database.use(database.now().plusSeconds(seconds), commits);
    }

    private void restore() {
        database.jumpTo(database.now().plusSeconds(1));
        String restored = "restore " + ++restores;
        rows.put(database.now(), restored);
        configured = false;
        database.restore(restored);
    }

    private void check() {
        List<RestorePointView> points = database.points();
        String state = database.now() + ": " + points;
        Set<String> needed = new HashSet<>();
        for (Period period : keptPeriods()) {
            List<RestorePointView> standing = points.stream()
                    .filter(point -> point.standsFor().stream().anyMatch(range -> includes(range, period)))
                    .toList();
            assertEquals(1, standing.size(), () -> period + " at " + state);
            assertFalse(standing.getFirst().late(), () -> period + " at " + state);
            String expected =
                    Objects.requireNonNull(rows.floorEntry(period.end())).getValue();
            assertEquals(expected, database.rowsOf(standing.getFirst()), () -> period + " at " + state);
            needed.add(expected);
        }
        assertEquals(needed.size(), points.size(), () -> "one point for each state at " + state);
        assertEquals(
                points.stream().map(point -> point.operationId().orElseThrow()).collect(Collectors.toSet()),
                database.bucket.seals().stream()
                        .map(SealRequest::timeline)
                        .filter(database.bucket.isDeleted.negate())
                        .map(timeline -> timeline.value())
                        .collect(Collectors.toSet()),
                () -> "the bucket's points at " + state);
        assertEquals(Optional.empty(), database.view().nextPointAt().filter(database.now()::isAfter));
    }

    private static boolean includes(PointSchedule.Periods range, Period period) {
        return range.period().equals(period.kind())
                && range.first().compareTo(period.name()) <= 0
                && range.last().compareTo(period.name()) >= 0;
    }

    /** Walks back through the calendar, so that it shares no code with the product. */
    private List<Period> keptPeriods() {
        List<Period> periods = new ArrayList<>();
        periods.addAll(last(7, "day", day -> true, LocalDate::toString));
        periods.addAll(last(
                4,
                "week",
                day -> day.getDayOfWeek() == DayOfWeek.SUNDAY,
                day -> DateTimeFormatter.ISO_WEEK_DATE.format(day).substring(0, 8)));
        periods.addAll(last(
                12,
                "month",
                day -> day.getDayOfMonth() == day.lengthOfMonth(),
                day -> day.toString().substring(0, 7)));
        return periods;
    }

    private List<Period> last(
            int count, String kind, Predicate<LocalDate> isLastDay, Function<LocalDate, String> name) {
        return LocalDate.ofInstant(rows.firstKey(), ZoneOffset.UTC)
                .datesUntil(LocalDate.ofInstant(database.now(), ZoneOffset.UTC))
                .filter(isLastDay)
                .sorted(Comparator.reverseOrder())
                .limit(count)
                .map(day -> new Period(
                        kind, name.apply(day), day.plusDays(1).atStartOfDay().toInstant(ZoneOffset.UTC)))
                .toList();
    }
}
