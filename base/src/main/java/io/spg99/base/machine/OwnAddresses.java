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
 * Which hosts are this machine. A path names a Unix socket on every machine, and often the same one of another process: whoever was told a
 * path beside a host uses it only where that host is this machine.
 */
public final class OwnAddresses {

    /** Addresses come and go; to look costs some system calls. */
    private static final Duration KNOWN_FOR = Duration.ofSeconds(10);

    /** A platform has fewer machines. */
    private static final int MOST_KNOWN = 10_000;

    private static final Map<String, Answer> KNOWN = new ConcurrentHashMap<>();

    private record Answer(boolean own, long until) {}

    private OwnAddresses() {}

    /** The socket, if the part at {@code host} that has it is on this machine and lets us in. May ask for a name's address. */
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
            // A name without an address is nobody's.
            return false;
        }
    }
}
