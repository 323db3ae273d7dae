package io.spg99.storage.socket;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;

/** For programs that must be told where to listen. */
public final class FreePort {

    private static final int ATTEMPTS = 100;

    private static final AtomicInteger NEXT = new AtomicInteger();

    private FreePort() {}

    /**
     * Returns a free port of a range. The ports of a configured range are used in turn, because in a small range two
     * servers that start together would often draw the same one. The default range is large, and several processes of a
     * machine may share it, so its ports are drawn at random.
     *
     * @throws BindException if all are in use
     */
    public static int on(InetAddress host, PortRange range) throws IOException {
        if (range.equals(PortRange.DEFAULT)) {
            return on(host);
        }
        int start = Math.floorMod(NEXT.getAndIncrement(), range.size());
        for (int skipped = 0; ; skipped++) {
            int port = range.first() + (start + skipped) % range.size();
            try (ServerSocket socket = new ServerSocket(port, 1, host)) {
                NEXT.addAndGet(skipped);
                return socket.getLocalPort();
            } catch (BindException e) {
                if (skipped == range.size() - 1) {
                    throw new BindException("no port from %s is free (%s)".formatted(range, e.getMessage()));
                }
            }
        }
    }

    /** Any on which nobody listens, and which nobody is likely to take before the program does. */
    public static int on(InetAddress host) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try (ServerSocket socket = new ServerSocket(
                    ThreadLocalRandom.current().nextInt(PortRange.DEFAULT.first(), PortRange.DEFAULT.last() + 1),
                    1,
                    host)) {
                return socket.getLocalPort();
            } catch (BindException e) {
                if (attempt == ATTEMPTS) {
                    throw e;
                }
            }
        }
    }
}
