package io.spg99.safekeeper.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class FreeSpaceTest {

    private static final long GIB = 1L << 30;

    /** The longest gap of the default settings gives a {@code max_wal_size} of 512 MB. */
    @Test
    void givenADiskThatFillsUp_thenItIsTightWhileThreeOfTheLongestCheckpointDistancesStillFit() {
        long free = 3 * GIB / 2 + GIB / 4;

        assertTrue(FreeSpace.isTight(free, 100 * GIB));
        assertEquals(FreeSpace.Level.ENOUGH, FreeSpace.Level.of(free, 100 * GIB));
        assertFalse(FreeSpace.isTight(3 * GIB, 100 * GIB));
        assertFalse(FreeSpace.isTight(0, 0), "a file system that reports no size");
    }

    @Test
    void givenADiskThatFillsUp_thenSmallerTimelinesStopLater_andTheSystemDatabaseAfterAllOthers() {
        long mib = 1 << 20;
        assertEquals(64 * mib, FreeSpace.mostWalWhenLow(256 * mib, 100 * GIB));
        assertEquals(8 * mib, FreeSpace.mostWalWhenLow(144 * mib, 100 * GIB));

        assertEquals(FreeSpace.Level.NONE, FreeSpace.Level.of(40 * mib, 100 * GIB));
        assertTrue(FreeSpace.hasRoomForSystem(40 * mib, 100 * GIB));
        assertFalse(FreeSpace.hasRoomForSystem(30 * mib, 100 * GIB), "control files keep their room");
    }
}
