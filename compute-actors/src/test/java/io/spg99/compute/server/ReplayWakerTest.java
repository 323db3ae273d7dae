package io.spg99.compute.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReplayWakerTest {

    private static final String PAUSE = "[7] startup 00000 LOG:  waiting for WAL to become available at 0/1402000";

    private final ReplayWaker waker = new ReplayWaker();
    private final List<Long> woken = new ArrayList<>();

    @Test
    void givenAPause_whenWalArrives_thenTheProcessIsWokenOnce() {
        waker.onLaunched(woken::add);
        assertTrue(waker.onLine(PAUSE));
        assertEquals(List.of(), woken);

        waker.onWal();
        waker.onWal();

        assertEquals(List.of(7L), woken);
    }

    @Test
    void givenWalThatArrivedJustBeforeAPause_thenOnlyThatPauseEnds() {
        waker.onLaunched(woken::add);
        waker.onWal();

        waker.onLine(PAUSE);
        waker.onLine(PAUSE);

        assertEquals(List.of(7L), woken);
    }

    @Test
    void givenAPauseBeforeTheLaunchHasReturned_thenItEndsAfterwards() {
        waker.onLine(PAUSE);
        waker.onWal();

        waker.onLaunched(woken::add);

        assertEquals(List.of(7L), woken);
    }

    @Test
    void aTenantsErrorWithTheSameWordsIsNoPause() {
        assertFalse(waker.onLine("[9] client backend P0001 ERROR:  " + PAUSE));
    }
}
