package io.spg99.base.time;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class DeletionTimeTest {

    private static final Instant START = Instant.parse("2030-01-01T00:00:00Z");
    private static final Duration HOUR = Duration.ofHours(1);
    private static final Duration DAY = Duration.ofDays(1);
    private static final Duration WEEK = Duration.ofDays(7);

    private DeletionTime time = DeletionTime.of(START);

    private void skip(Duration gap) {
        time = time.at(time.now().plus(gap)).trustingOldGaps(WEEK);
    }

    private void run(Duration period) {
        for (long step = period.dividedBy(DeletionTime.NOTE_INTERVAL); step > 0; step--) {
            skip(DeletionTime.NOTE_INTERVAL);
        }
    }

    @Test
    void aRunningPlatformAndARestartLeaveNoGap() {
        run(DAY);
        skip(Duration.ofMinutes(10));

        assertEquals(DeletionTime.of(START.plus(DAY).plusSeconds(600)), time);
    }

    @Test
    void aGapCountsTowardsNoPeriodThatBeganBeforeIt() {
        skip(Duration.ofDays(30));
        run(HOUR);

        assertFalse(time.hasPassed(START, START.plus(WEEK)));
        assertFalse(time.hasPassed(START, START.plus(HOUR).plusSeconds(1)));
        assertTrue(time.hasPassed(START, START.plus(HOUR)));
        assertEquals(START.plus(HOUR).minus(DAY), time.ago(DAY));
        assertEquals(START.plus(HOUR), time.earliest());
    }

    @Test
    void afterANight_whatWasDueBeforeItOrBeginsAfterItIsOnTime_andTheRestWaitsForADay() {
        skip(Duration.ofHours(14));
        Instant morning = time.now();
        run(HOUR);

        assertEquals(START, time.postponed(START.minus(DAY), START));
        assertTrue(time.hasPassed(morning, morning.plus(HOUR)));
        assertEquals(morning, time.ago(HOUR));

        run(Duration.ofHours(22));
        assertEquals(1, time.gaps().size());
        run(HOUR);
        assertEquals(List.of(), time.gaps());
    }

    @Test
    void aLargeGapIsInDoubtForAWeekOfRunning_whichFurtherStopsDoNotShorten() {
        skip(Duration.ofDays(400));
        run(Duration.ofDays(6));
        skip(Duration.ofDays(3));
        assertFalse(time.hasPassed(START, START.plus(WEEK)));

        run(DAY);
        assertEquals(
                List.of(Duration.ofDays(3)),
                time.gaps().stream().map(DeletionTime.Gap::length).toList());
        run(Duration.ofDays(2));
        assertEquals(List.of(), time.gaps());
    }

    @Test
    void aCorrectionShortensTheGap_andARepeatedErrorIsAGapAgain() {
        skip(Duration.ofDays(30));
        time = time.at(START.plus(HOUR));
        assertEquals(List.of(new DeletionTime.Gap(START, START.plus(HOUR))), time.gaps());

        skip(Duration.ofDays(30));
        assertEquals(START, time.earliest());
    }

    @Test
    void theCorrectionOfAClockThatWasBehindIsAGap() {
        skip(Duration.ofDays(-30));
        Instant deleted = time.now();
        skip(Duration.ofDays(30));

        assertFalse(time.hasPassed(deleted, deleted.plus(WEEK)));
    }

    @Test
    void aPlatformThatRunsOnlyBrieflyKeepsAllOfItsRunningTime() {
        for (int start = 0; start < 288; start++) {
            run(DeletionTime.NOTE_INTERVAL);
            skip(DAY);
        }

        assertEquals(START.plus(DAY), time.earliest());
        assertTrue(time.hasPassed(START, START.plus(DAY)));
        assertFalse(time.hasPassed(START, START.plus(DAY).plusSeconds(1)));
    }

    @Test
    void manyGapsAreMergedWithoutTrustingOne() {
        for (int start = 0; start < 1000; start++) {
            skip(DAY);
        }

        assertEquals(200, time.gaps().size());
        assertEquals(START, time.earliest());
        assertEquals(List.of(), time.trustingOldGaps(Duration.ZERO).gaps());
    }
}
