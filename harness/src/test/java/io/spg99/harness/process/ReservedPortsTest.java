package io.spg99.harness.process;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.socket.PortRange;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class ReservedPortsTest {

    @Test
    void whenAPortIsChosen_thenNeitherAPlatformNorAnotherJvmCanChooseIt() throws IOException {
        int port = ReservedPorts.next();
        ReservedPorts.Block other = ReservedPorts.reserveBlock();
        other.lock().close();

        assertTrue(port > PortRange.DEFAULT.last(), "port " + port);
        assertTrue(port < other.ports().first() || port > other.ports().last(), port + " is in " + other.ports());
    }
}
