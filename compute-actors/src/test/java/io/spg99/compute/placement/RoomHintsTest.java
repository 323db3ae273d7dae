package io.spg99.compute.placement;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.compute.capacity.Room;
import io.spg99.compute.capacity.Urgency;
import io.spg99.compute.spec.ServerProfile;
import java.util.Optional;
import org.apache.pekko.actor.Address;
import org.junit.jupiter.api.Test;

class RoomHintsTest {

    private static final long MIB = 1 << 20;
    private static final Optional<Address> PEER = Optional.of(new Address("pekko", "spg99", "10.0.0.2", 17355));

    private static RoomHints hints(Optional<Room> reported) {
        return new RoomHints(new PeerNodes() {
            @Override
            public Optional<Room> room(Address node) {
                return reported;
            }
        });
    }

    private static RoomHints.Fit fit(long used, long idle, int waiting, Urgency urgency) {
        return hints(Optional.of(new Room(1000, used, idle, waiting))).fit(PEER, 100, urgency);
    }

    @Test
    void aWakeNeedsRoomBelowTheLimitAndNobodyAheadOfIt() {
        assertEquals(RoomHints.Fit.NOW, fit(800, 0, 0, Urgency.WAKE));
        assertEquals(RoomHints.Fit.SOON, fit(850, 50, 0, Urgency.WAKE));
        assertEquals(RoomHints.Fit.NO, fit(850, 40, 0, Urgency.WAKE));
        assertEquals(RoomHints.Fit.NO, fit(800, 0, 1, Urgency.WAKE));
        assertEquals(RoomHints.Fit.NOW, fit(900, 0, 1, Urgency.LOST_WRITER));
    }

    @Test
    void onlyANodeThatReportsItsSizeCanBeTooSmall() {
        assertFalse(hints(Optional.empty()).isTooSmall(PEER, ServerProfile.L1));
        assertFalse(hints(Optional.of(new Room(150 * MIB, 150 * MIB, 0, 0))).isTooSmall(PEER, ServerProfile.L1));
        assertTrue(hints(Optional.of(new Room(140 * MIB, 0, 0, 0))).isTooSmall(PEER, ServerProfile.L1));
        assertEquals(RoomHints.Fit.UNKNOWN, hints(Optional.empty()).fit(PEER, 100, Urgency.WAKE));
        assertEquals(512 * MIB, hints(Optional.empty()).sizeFor(PEER, ServerProfile.L1));
        assertEquals(512 * MIB, hints(Optional.of(new Room(900 * MIB, 0, 0, 0))).sizeFor(PEER, ServerProfile.L1));
        assertEquals(300 * MIB, hints(Optional.of(new Room(300 * MIB, 0, 0, 0))).sizeFor(PEER, ServerProfile.L1));
    }
}
