package io.spg99.compute.generation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.storage.wal.Lsn;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Times are in seconds, and positions and rates in MiB. */
class WritePaceTest {

    private static final long MIB = 1 << 20;
    private static final long BOUND = 512;

    private WritePace pace = WritePace.of(BOUND * MIB);

    @Test
    void givenAStoppedPageserver_thenNothingIsSlowedUpToTheWalLimit() {
        for (int second = 0; second <= 1024; second++) {
            assertEquals(0, sample(second, 16L * second, 0));
        }
        assertTrue(pace.checkpoints().size() < 1000);
    }

    @Test
    void givenAPageserverThatHadCaughtUpAndThenStopped_thenNothingIsSlowed() {
        sample(0, 100, 0);
        sample(1, 100, 101);

        assertEquals(0, sample(2, 4 * BOUND, 101));
    }

    @Test
    void givenProgress_thenTheRateFallsSmoothlyFromTheBoundToAQuarterOfThePageserversSpeed() {
        makeSnapshotOf400In10Seconds();

        assertEquals(0, sample(11, 400 + BOUND, 400));
        assertEquals(280, sample(12, 400 + BOUND * 9 / 8, 400));
        assertEquals(120, sample(13, 400 + BOUND * 5 / 4, 400));
        assertEquals(40, sample(14, 400 + BOUND * 3 / 2, 400));
        assertEquals(10, sample(15, 400 + BOUND * 20, 400));
    }

    @Test
    void givenASlowedWriter_whenTheNextSnapshotIsOverdue_thenNothingIsSlowedUntilItComes() {
        makeSnapshotOf400In10Seconds();

        // The 200 MiB that were left take 5 s.
        assertEquals(10, sample(29, 2000, 400));
        assertEquals(0, sample(30, 2000, 400));
        assertEquals(0, sample(1000, 5000, 400));
        assertEquals(40, sample(1010, 5000, 2001));
    }

    @Test
    void givenASlowedWriter_whenASnapshotHasItsLastCheckpoint_thenTheLoadIsSlowedAgainAtTheBound() {
        makeSnapshotOf400In10Seconds();
        assertEquals(10, sample(11, 1599, 400));

        assertEquals(0, sample(21, 1599, 1600));
        assertEquals(120, sample(25, 1600 + BOUND * 3 / 2, 1600));
    }

    @Test
    void givenAVerySlowPageserver_thenTheRateHasAFloorAndEndsInTime() {
        sample(0, 2000, 0);

        assertEquals(4, sample(100, 2000, 1));
        assertEquals(0, sample(100 + WritePace.LONGEST_WAIT.toSeconds(), 2000, 1));
    }

    @Test
    void givenALongFirstSnapshot_thenTheWriterIsSlowedOnlyWhileThePageserverReportsProgress() {
        assertEquals(0, sample(0, 2000, 0));

        pace = pace.withProgressAt(Instant.ofEpochSecond(1_800_000_300));
        assertEquals(8, sample(309, 2000, 0));
        assertEquals(0, sample(310, 2000, 0));
    }

    @Test
    void givenABoundOfZero_thenNothingIsSlowed() {
        pace = WritePace.of(0);
        makeSnapshotOf400In10Seconds();

        assertEquals(0, sample(11, 10_000, 400));
    }

    /** The Pageserver needs 2 s to begin, and then takes all WAL up to the newest checkpoint. */
    @ParameterizedTest
    @ValueSource(longs = {20, 50, 100})
    void givenAnEndlessLoad_thenTheLagSettlesAndThePageserverStaysBusy(long speed) {
        long written = 0;
        long snapshot = 0;
        long target = 0;
        long readyAt = 0;
        long largestLag = 0;
        for (int second = 0; second < 3600; second++) {
            long checkpoint = written - written % 16;
            if (second >= readyAt) {
                snapshot = target;
                target = checkpoint + 1;
                readyAt = second + 2 + (target - snapshot) / speed;
            }
            long rate = sample(second, checkpoint, snapshot);
            written += rate == 0 ? 200 : Math.min(200, rate);
            largestLag = second < 600 ? 0 : Math.max(largestLag, written - snapshot);
        }

        assertTrue(largestLag <= 2 * BOUND, "largestLag=" + largestLag);
        assertTrue(written >= 3600 * speed * 0.6, "written=" + written);
    }

    private void makeSnapshotOf400In10Seconds() {
        sample(0, 500, 0);
        sample(10, 600, 400);
    }

    private long sample(long second, long checkpoint, long snapshot) {
        Instant now = Instant.ofEpochSecond(1_800_000_000 + second);
        Lsn start = new Lsn(MIB);
        pace = pace.after(now, start.plus(checkpoint * MIB), start.plus(snapshot * MIB));
        return pace.rate(now) / MIB;
    }
}
