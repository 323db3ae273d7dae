package io.spg99.compute.statement;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class LockWaitsTest {

    @Test
    void givenChains_thenEachWaiterCountsOnce_andNamesTheRootThatHoldsUpTheMost() {
        LockWaits waits = new LockWaits(Map.of(
                9,
                List.of(),
                8,
                List.of(),
                7,
                List.of(8, 9),
                6,
                List.of(7),
                5,
                List.of(6, 7),
                4,
                List.of(9),
                3,
                List.of(0)));

        assertEquals(
                List.of(4, 3, 2, 1, 0),
                Stream.of(9, 8, 7, 6, 5).map(waits::countBehind).toList());
        assertEquals(List.of(9, 8), Stream.of(9, 8, 7, 5).filter(waits::isRoot).toList());
        assertEquals(
                List.of(Optional.of(9), Optional.of(0), Optional.empty()),
                Stream.of(5, 3, 9).map(waits::rootOf).toList());
    }

    @Test
    void givenADeadlock_thenItHasNoRoot_andNoSessionWaitsBehindItself() {
        LockWaits waits = new LockWaits(Map.of(1, List.of(2), 2, List.of(1), 3, List.of(1)));

        assertEquals(
                List.of(2, 2, 0), Stream.of(1, 2, 3).map(waits::countBehind).toList());
        assertEquals(Optional.empty(), waits.rootOf(3));
    }
}
