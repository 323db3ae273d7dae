package io.spg99.compute.server;

import static io.spg99.compute.server.StartQueue.Kind.BACKGROUND;
import static io.spg99.compute.server.StartQueue.Kind.CUSTOMER;
import static io.spg99.compute.server.StartQueue.Kind.LOST_WRITER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class StartQueueTest {

    private final List<String> called = new ArrayList<>();
    private Instant now = Instant.EPOCH;
    private final StartQueue ofFour = new StartQueue(4, () -> now);

    private StartQueue.Ticket join(String tenant, StartQueue.Kind kind) {
        return ofFour.join(tenant, kind, now, () -> called.add(tenant));
    }

    private List<StartQueue.Ticket> join(String tenant, StartQueue.Kind kind, int count) {
        return Stream.generate(() -> join(tenant, kind)).limit(count).toList();
    }

    private static long admitted(List<StartQueue.Ticket> tickets) {
        return tickets.stream().filter(StartQueue.Ticket::isAdmitted).count();
    }

    private StartQueue.Ticket join(StartQueue queue, String name) {
        return queue.join("", Instant.EPOCH, () -> called.add(name));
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
        queue.join("", Instant.ofEpochMilli(2), () -> called.add("second"));
        StartQueue.Ticket first = queue.join("", Instant.ofEpochMilli(1), () -> called.add("first"));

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

    @Test
    void givenABurst_thenLostWritersComeFirst_thenOtherTenants_andBackgroundWakesLast() {
        List<StartQueue.Ticket> burst = join("loud", CUSTOMER, 5);
        join("each", BACKGROUND);
        join("quiet", CUSTOMER);
        join("lost", LOST_WRITER);

        burst.subList(0, 4).forEach(StartQueue.Ticket::release);

        assertEquals(List.of("lost", "quiet", "loud", "each"), called);
    }

    @Test
    void givenBurstsAndNobodyElse_thenTheyTakeAllSlots() {
        ofFour.noteUse("gone");
        now = now.plus(StartQueue.RECENT);
        ofFour.noteUse("loud");
        ofFour.noteUse("louder");
        List<StartQueue.Ticket> burst = join("loud", CUSTOMER, 20);
        List<StartQueue.Ticket> other = join("louder", CUSTOMER, 20);

        burst.subList(0, 2).forEach(StartQueue.Ticket::release);

        assertEquals(List.of(2L, 2L), List.of(admitted(burst), admitted(other)));
        assertFalse(other.getFirst().givesWay());
    }

    @Test
    void givenADatabaseInUse_thenABurstTakesHalfOfTheSlots_untilItHasWaitedForLong() {
        ofFour.noteUse("quiet");
        List<StartQueue.Ticket> burst = join("loud", CUSTOMER, 20);
        burst.subList(0, 4).forEach(StartQueue.Ticket::release);
        assertEquals(2, admitted(burst));
        assertTrue(burst.get(4).givesWay());

        StartQueue.Ticket wake = join("quiet", CUSTOMER);
        assertTrue(wake.isAdmitted());
        assertFalse(wake.isBulk());
        wake.release();

        now = now.plus(StartQueue.PATIENCE);
        ofFour.noteUse("quiet");
        burst.get(4).release();
        assertEquals(3, admitted(burst));
        assertFalse(burst.get(5).givesWay());
    }

    @Test
    void givenACustomerOfTheSameTenant_thenBackgroundWakesTakeHalfOfTheSlots_unlessOneIsRaised() {
        ofFour.noteUse("shop");
        List<StartQueue.Ticket> each = join("shop", BACKGROUND, 8);
        assertEquals(2, admitted(each));
        assertFalse(ofFour.hasUrgentWaiters());

        each.getLast().raise();

        assertTrue(each.getLast().isAdmitted());
        assertEquals(List.of("shop"), called);
    }

    @Test
    void givenCustomersThatAlwaysWait_thenABackgroundWakeGetsItsTurnInTheEnd() {
        List<StartQueue.Ticket> burst = join("loud", CUSTOMER, 20);
        StartQueue.Ticket job = join("jobs", BACKGROUND);
        burst.get(0).release();
        assertFalse(job.isAdmitted());

        now = now.plus(StartQueue.PATIENCE);
        burst.get(1).release();

        assertTrue(job.isAdmitted());
    }
}
