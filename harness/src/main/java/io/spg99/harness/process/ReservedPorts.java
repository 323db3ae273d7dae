package io.spg99.harness.process;

import io.spg99.base.socket.FreePort;
import io.spg99.base.socket.PortRange;
import java.io.IOException;
import java.net.BindException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Optional;

/**
 * Chooses ports for child processes. Such a port is unbound for seconds while its process starts or restarts, so
 * nothing else may choose it. The ports lie above those of the platform's PostgreSQL servers and of outgoing
 * connections, and each JVM has a block of its own.
 */
public final class ReservedPorts {

    private static final PortRange ALL = new PortRange(61_000, 65_499);
    private static final int BLOCK_SIZE = 750;

    private static Optional<Block> block = Optional.empty();

    /**
     * @param lock a UDP socket on the first port, which tells other JVMs that the block is taken until this one ends
     */
    record Block(PortRange ports, DatagramSocket lock) {}

    private ReservedPorts() {}

    /** Returns a port that is free on all of this machine's addresses. */
    public static synchronized int next() throws IOException {
        if (block.isEmpty()) {
            block = Optional.of(reserveBlock());
        }
        return FreePort.on(
                new InetSocketAddress(0).getAddress(), block.orElseThrow().ports());
    }

    static Block reserveBlock() throws IOException {
        for (int first = ALL.first(); ; first += BLOCK_SIZE) {
            PortRange ports = new PortRange(first, first + BLOCK_SIZE - 1);
            try {
                return new Block(ports, new DatagramSocket(first, InetAddress.getLoopbackAddress()));
            } catch (BindException e) {
                if (ports.last() == ALL.last()) {
                    throw new BindException("other tests or benchmarks have reserved all ports from " + ALL);
                }
            }
        }
    }
}
