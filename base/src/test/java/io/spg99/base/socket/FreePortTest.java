package io.spg99.base.socket;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;

class FreePortTest {

    @Test
    void givenARangeThatIsInUse_whenAPortIsChosen_thenTheErrorNamesTheRange() throws IOException {
        InetAddress host = InetAddress.getLoopbackAddress();
        try (ServerSocket taken = new ServerSocket(0, 1, host)) {
            PortRange range = new PortRange(taken.getLocalPort(), taken.getLocalPort());
            BindException full = assertThrows(BindException.class, () -> FreePort.on(host, range));
            assertTrue(String.valueOf(full.getMessage()).contains(range.toString()), full.getMessage());
        }
    }

    @Test
    void givenARange_whenPortsAreChosen_thenTheyAreInItAndDiffer() throws IOException {
        PortRange range = PortRange.parse("9100-9199").orElseThrow();
        int one = FreePort.on(InetAddress.getLoopbackAddress(), range);
        int other = FreePort.on(InetAddress.getLoopbackAddress(), range);
        assertTrue(one != other && one / 100 == 91 && other / 100 == 91, one + " " + other);
    }

    @Test
    void whenManyPortsAreChosenBeforeAnyIsBound_thenNoneIsChosenTwice() throws IOException {
        Set<Integer> chosen = new HashSet<>();
        for (int i = 0; i < 1000; i++) {
            int port = FreePort.on(InetAddress.getLoopbackAddress(), PortRange.DEFAULT);
            assertTrue(chosen.add(port), "port " + port + " was chosen twice");
        }
    }

    @Test
    void whenAPortIsChosen_thenItCanBeBound_andNoOutgoingConnectionHasIt() throws IOException {
        int port = FreePort.on(InetAddress.getLoopbackAddress(), PortRange.DEFAULT);
        assertTrue(port < 32_768, "port " + port);
        new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close();
    }
}
