package io.spg99.compute.generation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class StartQueueTest {

    private final List<String> called = new ArrayList<>();

    private StartQueue.Ticket join(StartQueue queue, String name) {
        return queue.join(Instant.EPOCH, () -> called.add(name));
    }

    @Test
    void givenRoom_whenSomebodyComes_thenItStartsWithoutACall() {
        StartQueue queue = new StartQueue(2);

        assertTrue(join(queue, "a").isAdmitted());
        assertTrue(join(queue, "b").isAdmitted());
        assertFalse(join(queue, "c").isAdmitted());
        assertEquals(List.of(), called);
    }

    @Test
    void givenALine_whenStartsAreOver_thenTheNextOnesAreCalledInTheOrderInWhichTheyCame() {
        StartQueue queue = new StartQueue(2);
        StartQueue.Ticket a = join(queue, "a");
        StartQueue.Ticket b = join(queue, "b");
        StartQueue.Ticket c = join(queue, "c");
        StartQueue.Ticket d = join(queue, "d");
        join(queue, "e");

        b.release();
        assertTrue(c.isAdmitted());
        assertFalse(d.isAdmitted());
        a.release();
        c.release();

        assertEquals(List.of("c", "d", "e"), called);
    }

    @Test
    void givenOneThatWasWantedEarlier_whenItJoinsLater_thenItIsCalledFirst() {
        StartQueue queue = new StartQueue(1);
        StartQueue.Ticket starting = join(queue, "starting");
        queue.join(Instant.ofEpochMilli(2), () -> called.add("second"));
        StartQueue.Ticket first = queue.join(Instant.ofEpochMilli(1), () -> called.add("first"));

        starting.release();
        first.release();

        assertEquals(List.of("first", "second"), called);
    }

    @Test
    void givenOneThatWaits_whenItLeaves_thenItIsNeverCalledAndKeepsNobodysPlace() {
        StartQueue queue = new StartQueue(1);
        StartQueue.Ticket a = join(queue, "a");
        StartQueue.Ticket b = join(queue, "b");
        StartQueue.Ticket c = join(queue, "c");

        b.release();
        a.release();

        assertEquals(List.of("c"), called);
        assertTrue(c.isAdmitted());
    }

    @Test
    void givenAStartThatIsOver_whenThatIsSaidAgain_thenOnlyOneHasItsPlace() {
        StartQueue queue = new StartQueue(1);
        StartQueue.Ticket a = join(queue, "a");
        join(queue, "b");
        join(queue, "c");

        a.release();
        a.release();

        assertEquals(List.of("b"), called);
        assertFalse(a.isAdmitted());
    }

    @Test
    void givenALine_whenAllHaveLeft_thenThereIsRoomForAsManyAsBefore() {
        StartQueue queue = new StartQueue(2);
        List.of(join(queue, "a"), join(queue, "b"), join(queue, "c")).forEach(StartQueue.Ticket::release);

        assertTrue(join(queue, "d").isAdmitted());
        assertTrue(join(queue, "e").isAdmitted());
        assertFalse(join(queue, "f").isAdmitted());
    }

    @Test
    void givenNoPlaceAtAll_thenThatIsRefused() {
        assertThrows(IllegalArgumentException.class, () -> new StartQueue(0));
    }
}
