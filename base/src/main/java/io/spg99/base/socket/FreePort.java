package io.spg99.base.socket;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;

/** Chooses ports for programs that must be told where to listen. */
public final class FreePort {

    /** For each range, the offset of the port that is tried next. */
    private static final Map<PortRange, Integer> NEXT = new HashMap<>();

    private FreePort() {}

    /**
     * Returns a free port of a range. The ports are used in turn, because the previous one may not be bound yet. Each
     * process begins at a random port, because several processes of a machine may share the range.
     *
     * @throws BindException if all are in use
     */
    public static synchronized int on(InetAddress host, PortRange range) throws IOException {
        int start = NEXT.getOrDefault(range, ThreadLocalRandom.current().nextInt(range.size()));
        for (int skipped = 0; ; skipped++) {
            int offset = (start + skipped) % range.size();
            try (ServerSocket socket = new ServerSocket(range.first() + offset, 1, host)) {
                NEXT.put(range, offset + 1);
                return socket.getLocalPort();
            } catch (BindException e) {
                if (skipped == range.size() - 1) {
                    throw new BindException("no port from %s is free (%s)".formatted(range, e.getMessage()));
                }
            }
        }
    }
}
