package io.spg99.base.share;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.share.Shares.Holder;
import io.spg99.base.share.Shares.Holding;
import io.spg99.base.share.Shares.Place;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The limit is 400, and the reserve 100. */
class SharesTest {
    private static final Holder LEAK = new Holder("loud", "shop");
    private static final Holder SIBLING = new Holder("loud", "blog");
    private static final Holder NEIGHBOUR = new Holder("quiet", "app");

    private final Shares shares = new Shares(400);

    private List<Place> take(Holder holder, int most) {
        return Stream.generate(() -> shares.takeOne(holder))
                .limit(most)
                .flatMap(Optional::stream)
                .toList();
    }

    private int takeAll(Holder holder) {
        return take(holder, 1000).size();
    }

    @Test
    void oneDatabaseGetsTheWholeLimit_andEachOtherHolderPartOfTheReserve() {
        assertEquals(400, takeAll(LEAK));
        assertEquals(25, takeAll(SIBLING));
        assertEquals(25, takeAll(NEIGHBOUR));
        assertEquals(9, takeAll(new Holder("quiet", "other")));
        assertEquals(14, takeAll(new Holder("third", "app")));
        assertEquals(Optional.of(new Holding(LEAK, 400)), shares.largest());
    }

    @Test
    void theDatabasesOfOneTenantLeaveHalfOfTheReserve() {
        takeAll(LEAK);
        IntStream.range(0, 200).forEach(number -> takeAll(new Holder("loud", "db" + number)));

        assertEquals(450, shares.used());
        assertEquals(17, takeAll(NEIGHBOUR));
    }

    @Test
    void anyNumberOfTenantsStaysWithinTheReserve() {
        IntStream.range(0, 200).parallel().forEach(number -> takeAll(new Holder("t" + number, "app")));

        assertEquals(500, shares.used());
    }

    @Test
    void equalHoldersDoNotGetTheReserve() {
        take(LEAK, 200);

        assertEquals(200, takeAll(NEIGHBOUR));
        assertEquals(0, takeAll(LEAK));
    }

    @Test
    void aNeighbourThatReconnectsKeepsWhatItHad_althoughALeakTakesEachFreePlace() {
        for (Place place : take(NEIGHBOUR, 100)) {
            place.close();
            takeAll(LEAK);
            assertEquals(1, take(NEIGHBOUR, 1).size());
        }

        assertEquals(100, shares.heldBy(NEIGHBOUR));
    }

    @Test
    void aPlaceMovesOnlyToAHolderThatHasRoom() {
        takeAll(LEAK);
        Place unknown = shares.takeOne(new Holder("address", "")).orElseThrow();

        assertFalse(unknown.moveTo(LEAK));
        assertEquals(401, shares.used());
        assertTrue(unknown.moveTo(NEIGHBOUR));
        assertEquals(1, shares.heldBy(NEIGHBOUR));
    }

    @Test
    void aClosedPlaceHoldsNothing_andNoHolderIsRemembered() {
        Place place = shares.place(LEAK);
        assertFalse(place.take(401));
        assertTrue(place.take(400));

        place.close();
        place.close();

        assertFalse(place.take(1));
        assertEquals(0, shares.used());
        assertEquals(Optional.empty(), shares.largest());
    }
}
