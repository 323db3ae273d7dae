package io.spg99.base.input;

import io.spg99.base.socket.FreePort;
import io.spg99.base.socket.PortRange;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.HashMap;
import java.util.Map;

/** Checks the ports that a user has chosen. */
public final class Ports {

    private Ports() {}

    /**
     * Checks that no port is used twice.
     *
     * @param ports the ports by their command line option; 0 means any free port
     * @throws UserError if two are the same
     */
    public static void requireDifferent(Map<String, Integer> ports) {
        Map<Integer, String> seen = new HashMap<>();
        ports.forEach((option, port) -> {
            String other = port == 0 ? null : seen.put(port, option);
            if (other != null) {
                throw new UserError(
                        "%s and %s are both %d: give each a port of its own".formatted(other, option, port));
            }
        });
    }

    /**
     * Checks a port early, for a better message than a later bind would give.
     *
     * @param port 0 for any free one
     * @param option the command line option it came from
     * @return the port, chosen if it was 0
     */
    public static int requireFree(String host, int port, String option) {
        try (ServerSocket socket = new ServerSocket()) {
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(
                    host, port == 0 ? FreePort.on(InetAddress.getByName(host), PortRange.DEFAULT) : port));
            return socket.getLocalPort();
        } catch (IOException | IllegalArgumentException e) {
            throw new UserError(
                    "port %d is in use or not allowed: stop the program that uses it, or choose another with %s N"
                            .formatted(port, option));
        }
    }
}
