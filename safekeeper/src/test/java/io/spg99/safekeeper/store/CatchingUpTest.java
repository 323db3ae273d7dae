package io.spg99.safekeeper.store;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class CatchingUpTest {

    private static final long SECOND = Duration.ofSeconds(1).toNanos();

    private final CatchingUp catchingUp = new CatchingUp(0);

    @Test
    void givenNoWordOfAnotherStore_thenItDoesNotKnow() {
        assertFalse(catchingUp.isDone(0, SECOND));
    }

    @Test
    void givenStoresOfAVersionThatSaysNoNumber_thenItGoesByThoseThatDo() {
        catchingUp.hear("a", Optional.empty(), 0);
        assertFalse(catchingUp.isDone(0, SECOND));

        catchingUp.hear("b", Optional.of(2), SECOND);
        assertTrue(catchingUp.isDone(2, SECOND));
    }

    @Test
    void givenThatNoDatabaseIsAwake_thenItIsDoneAtOnce() {
        catchingUp.hear("a", Optional.of(0), 0);

        assertTrue(catchingUp.isDone(0, 0));
    }

    @Test
    void givenOthersThatFollowWriters_thenItIsDoneWhenItHasAsManyAsEachOfThem() {
        catchingUp.hear("a", Optional.of(3), 0);
        catchingUp.hear("b", Optional.of(0), 0);

        assertFalse(catchingUp.isDone(2, SECOND));
        assertTrue(catchingUp.isDone(3, SECOND));
    }

    @Test
    void whenADatabaseGoesToSleep_thenItIsNotWaitedFor() {
        catchingUp.hear("a", Optional.of(3), 0);
        catchingUp.hear("a", Optional.of(2), SECOND);

        assertTrue(catchingUp.isDone(2, SECOND));
    }

    @Test
    void whenAStoreFallsSilent_thenWhatItSaidCountsNoLonger() {
        catchingUp.hear("a", Optional.of(3), 0);
        catchingUp.hear("b", Optional.of(2), 4 * SECOND);

        assertFalse(catchingUp.isDone(2, 5 * SECOND));
        assertTrue(catchingUp.isDone(2, 6 * SECOND));
    }

    @Test
    void givenAWriterThatItCannotFollow_thenItsTimeEnds() {
        assertFalse(catchingUp.isOverdue(60 * SECOND));
        assertTrue(catchingUp.isOverdue(61 * SECOND));
    }
}
