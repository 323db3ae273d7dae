package io.spg99.pageserver;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class RedoProgressTest {

    private long now = -5;
    private Duration thread = Duration.ofSeconds(7);
    private Duration server = Duration.ZERO;
    private long fetched;
    private RedoProgress progress = RedoProgress.begin(now, thread);

    @Test
    void givenATenthOfACpuForTheThreadOrTheServer_thenTheSnapshotAdvances() {
        pass(10, 100, 0);
        assertTrue(progress.isAdvancing(now));
        pass(10, 0, 100);
        assertTrue(progress.isAdvancing(now));
        assertEquals(Duration.ofSeconds(20), progress.workedUntil(now));
    }

    @Test
    void givenAFrozenServer_thenTheSnapshotDoesNotAdvanceAndThatTimeIsNotItsCost() {
        pass(10, 0, 100);

        pass(600, 1, 0);
        assertFalse(progress.isAdvancing(now));

        pass(5, 0, 100);
        assertTrue(progress.isAdvancing(now));
        assertEquals(Duration.ofSeconds(17), progress.workedUntil(now));
    }

    @Test
    void givenAServerThatWaitsWhileItsBlocksArrive_thenTheSnapshotAdvancesUntilTheyStop() {
        for (int second = 0; second < 10; second++) {
            fetched += 8;
            pass(1, 0, 0);
        }
        assertTrue(progress.isAdvancing(now));
        assertEquals(Duration.ofSeconds(10), progress.workedUntil(now));

        pass(4, 0, 0);
        assertFalse(progress.isAdvancing(now));
    }

    /** The CPU times are milliseconds in each second. */
    private void pass(int seconds, long threadCpu, long serverCpu) {
        for (int second = 0; second < seconds; second++) {
            now += Duration.ofSeconds(1).toNanos();
            thread = thread.plusMillis(threadCpu);
            server = server.plusMillis(serverCpu);
            progress = progress.after(now, thread, new RedoProgress.Server(server, fetched));
        }
    }
}
