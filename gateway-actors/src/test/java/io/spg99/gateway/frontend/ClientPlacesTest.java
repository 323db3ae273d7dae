package io.spg99.gateway.frontend;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.share.Shares.Holder;
import io.spg99.base.share.Shares.Holding;
import io.spg99.base.share.Shares.Place;
import io.spg99.gateway.settings.GatewaySettings;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The limits are 20 connections before the login, and 100 after it. */
class ClientPlacesTest {
    private static final Holder LEAK = new Holder("loud", "shop");
    private static final SocketAddress HERE = InetSocketAddress.createUnresolved("here", 1);
    private static final SocketAddress THERE = InetSocketAddress.createUnresolved("there", 1);

    private long nanos;
    private final ClientPlaces places =
            new ClientPlaces(new GatewaySettings.Limits(10_000, 4_096, 20, 100), () -> nanos);

    private int open;

    private void logInAll(Holder holder) {
        while (places.logIn(holder).isPresent()) {
            open++;
        }
    }

    private void acceptAll(SocketAddress client) {
        while (places.accept(client, open).isPresent()) {
            open++;
        }
    }

    @Test
    void withBothReservesInUse_allConnectionsStayWithinTheSumOfTheLimits() {
        for (int tenant = 0; tenant < 50; tenant++) {
            logInAll(new Holder("t" + tenant, "app"));
        }
        assertEquals(110, open);

        acceptAll(HERE);
        acceptAll(THERE);

        assertEquals(120, open);
    }

    @Test
    void silentConnectionsOfOneAddressLeaveRoomForAnother() {
        acceptAll(HERE);
        assertEquals(20, open);
        while (places.canRefuse(open)) {
            open++;
        }

        assertTrue(places.accept(THERE, open).isPresent());
    }

    @Test
    void theLargestDatabaseIsNamedWhileTheGatewayIsFull_andBrieflyAfterARefusal() {
        Place first = places.logIn(LEAK).orElseThrow();
        assertFalse(places.largestIfFull().isPresent());
        logInAll(LEAK);

        first.close();
        assertEquals(Optional.of(new Holding(LEAK, 100)), places.largestIfFull());
        nanos += Duration.ofMinutes(1).toNanos();
        assertFalse(places.largestIfFull().isPresent());
        assertTrue(places.logIn(LEAK).isPresent());
        assertEquals(Optional.of(new Holding(LEAK, 100)), places.largestIfFull());
    }
}
