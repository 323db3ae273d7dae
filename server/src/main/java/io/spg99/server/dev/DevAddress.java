package io.spg99.server.dev;

import io.spg99.base.input.UserError;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;

/**
 * Where the Gateway and the API of {@code dev} listen.
 *
 * @param bind the address of their ports
 * @param host the address in URLs. For all addresses it is the loopback address, which also reaches the published port
 *     of a container.
 */
record DevAddress(String bind, String host, boolean isLoopback) {

    static final String LOOPBACK = "127.0.0.1";

    /** @param setting the value of {@code SPG99_BIND} */
    static DevAddress of(String setting) {
        String bind = setting.isBlank() ? LOOPBACK : setting.strip();
        try {
            InetAddress address = InetAddress.getByName(bind);
            if (address.isAnyLocalAddress()) {
                return new DevAddress(bind, LOOPBACK, false);
            }
            if (!address.isLoopbackAddress() && NetworkInterface.getByInetAddress(address) == null) {
                throw notOurs(bind);
            }
            boolean needsBrackets = bind.contains(":") && !bind.startsWith("[");
            return new DevAddress(bind, needsBrackets ? "[" + bind + "]" : bind, address.isLoopbackAddress());
        } catch (IOException e) {
            throw notOurs(bind);
        }
    }

    private static UserError notOurs(String bind) {
        return new UserError(
                "SPG99_BIND=%s is not an address of this machine: name one, or 0.0.0.0 for all".formatted(bind));
    }
}
