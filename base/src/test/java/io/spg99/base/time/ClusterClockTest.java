package io.spg99.base.time;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.time.Instant;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ClusterClockTest {
    private Instant truth = Instant.parse("2027-01-01T00:00:00Z");
    private Duration error = Duration.ZERO;
    private final ClusterClock clock = new ClusterClock(() -> truth.plus(error), () -> truth.minusSeconds(12345));

    private void othersAreWrongByDays(Integer... days) {
        clock.compareWith(Stream.of(days)
                .map(each -> clock.leadOf(truth.plus(Duration.ofDays(each))))
                .toList());
    }

    @ParameterizedTest
    @ValueSource(ints = {30, -30})
    void givenTwoOtherNodes_whenTheMachinesClockJumps_thenTheTimeStaysRightWithoutANewComparison(int days) {
        othersAreWrongByDays(0, 0);

        error = Duration.ofDays(days);
        truth = truth.plusSeconds(3);

        assertEquals(truth, clock.instant());
        assertEquals(error, clock.error());
    }

    @ParameterizedTest
    @ValueSource(ints = {30, -30})
    void givenOneWrongNodeOfThree_whenARightOneLeaves_thenTheTimeStaysRight(int days) {
        othersAreWrongByDays(0, days);
        assertEquals(truth, clock.instant());

        othersAreWrongByDays(days);
        assertEquals(truth, clock.instant());
    }

    @Test
    void givenTwoNodesThatNeverAgreed_whenTheyCompare_thenTheEarlierClockCountsUntilItIsCorrected() {
        othersAreWrongByDays(1);
        assertEquals(truth, clock.instant());
        othersAreWrongByDays(-1);
        assertEquals(truth.minus(Duration.ofDays(1)), clock.instant());
        othersAreWrongByDays(0);
        assertEquals(truth, clock.instant());
    }

    @Test
    void givenASmallDifference_whenRead_thenTheMachinesClockCounts() {
        othersAreWrongByDays(0, 0);
        error = ClusterClock.TOLERANCE;

        assertEquals(truth.plus(error), clock.instant());
    }

    @Test
    void givenAMachineThatWasSuspended_whenItResumes_thenOnlyANewComparisonCanConfirmAnError() {
        othersAreWrongByDays(0, 0);
        // The steady clock stands still during a suspension.
        error = Duration.ofDays(1);
        assertEquals(Duration.ZERO, clock.confirmedError());

        othersAreWrongByDays(1, 1);
        assertEquals(Duration.ZERO, clock.confirmedError());

        othersAreWrongByDays(0, 0);
        assertEquals(error, clock.confirmedError());
    }
}
