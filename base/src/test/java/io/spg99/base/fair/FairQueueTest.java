package io.spg99.base.fair;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class FairQueueTest {

    private final FairQueue<String> queue = new FairQueue<>();

    /** The first letter of an item is its tenant, and the second its database. */
    private void add(String... items) {
        for (String item : items) {
            queue.add(new Requester(item.substring(0, 1), item.substring(1, 2)), item);
        }
    }

    private String runNext() {
        FairQueue<String>.Entry next = queue.next().orElseThrow();
        next.remove();
        return next.item();
    }

    private List<String> runAll() {
        List<String> order = new ArrayList<>();
        while (queue.waiting() > 0) {
            order.add(runNext());
        }
        return order;
    }

    @Test
    void tenantsTakeTurnsAndThenTheirDatabases() {
        add("ax1", "ax2", "ax3", "ay1", "bx1", "bx2");

        assertEquals(List.of("ax1", "bx1", "ay1", "bx2", "ax2", "ax3"), runAll());
        assertEquals(0, queue.sizeOf("a"));
    }

    @Test
    void aTenantWithLessRunningWorkComesFirst() {
        add("ax1", "ax2", "ax3");
        queue.next();
        add("bx1", "bx2");

        assertEquals(List.of("bx1", "bx2", "ax2", "ax3"), runAll());
        assertEquals(1, queue.running());
    }

    @Test
    void newTenantsDoNotStarveOneWithMuchWork() {
        add("ax1", "ax2", "bx1");
        assertEquals("ax1", runNext());
        add("cx1", "dx1");

        assertEquals(List.of("bx1", "ax2", "cx1", "dx1"), runAll());
    }

    @Test
    void workThatWasWantedEarlierComesFirstButTakesOnlyOneTurn() {
        queue.add(Requester.of("b"), Instant.ofEpochSecond(9), "b");
        queue.add(Requester.of("a"), Instant.ofEpochSecond(2), "a2");
        queue.add(Requester.of("a"), Instant.ofEpochSecond(1), "a1");

        assertEquals(List.of("a1", "b", "a2"), runAll());
    }

    @Test
    void aTenantThatMayNotRunKeepsItsPosition() {
        add("ax1", "bx1", "cx1");

        assertEquals(
                "bx1", queue.next(item -> !item.startsWith("a")).orElseThrow().item());
        assertEquals(List.of("ax1", "cx1"), runAll());
    }

    @Test
    void theLongestQueueLosesItsNewestWork() {
        add("ax1", "ax2", "ay1", "bx1");

        assertEquals("ax2", queue.removeFromLongest());
        assertEquals(List.of("ax1", "bx1", "ay1"), runAll());
    }
}
