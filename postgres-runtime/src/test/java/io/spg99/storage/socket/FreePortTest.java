package io.spg99.storage.socket;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import org.junit.jupiter.api.Test;

class FreePortTest {

    @Test
    void whenAPortIsChosen_thenItCanBeBound_andNoOutgoingConnectionHasIt() throws IOException {
        int port = FreePort.on(InetAddress.getLoopbackAddress());
        assertTrue(port < 32_768, "port " + port);
        new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close();
    }
}
