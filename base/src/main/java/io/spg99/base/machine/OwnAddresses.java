package io.spg99.base.machine;

import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Decides whether a host is this machine. The same socket path can exist on every machine, often for another process.
 * So a caller that gets a host and a path may use the path only if the host is this machine.
 */
public final class OwnAddresses {

    /** An answer is cached for this long, because addresses change and a lookup costs several system calls. */
    private static final Duration KNOWN_FOR = Duration.ofSeconds(10);

    /** The most hosts that are cached. A platform has fewer machines than this. */
    private static final int MOST_KNOWN = 10_000;

    private static final Map<String, Answer> KNOWN = new ConcurrentHashMap<>();

    private record Answer(boolean own, long until) {}

    private OwnAddresses() {}

    /** Returns the socket if {@code host} is this machine and the socket is accessible. May resolve a host name. */
    public static Optional<Path> socket(String host, Optional<Path> socket) {
        return socket.filter(path -> isOwn(host)).filter(Files::isWritable);
    }

    static boolean isOwn(String host) {
        long now = System.nanoTime();
        Answer known = KNOWN.get(host);
        if (known == null || known.until() - now < 0) {
            if (KNOWN.size() >= MOST_KNOWN) {
                KNOWN.clear();
            }
            known = new Answer(look(host), now + KNOWN_FOR.toNanos());
            KNOWN.put(host, known);
        }
        return known.own();
    }

    public static boolean isOwn(InetAddress address) {
        try {
            return address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null;
        } catch (SocketException e) {
            return false;
        }
    }

    private static boolean look(String host) {
        try {
            return isOwn(InetAddress.getByName(host));
        } catch (IOException e) {
            // A name that cannot be resolved is not this machine.
            return false;
        }
    }
}
