package io.spg99.compute.source;

import io.spg99.storage.socket.PortRange;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;

/**
 * The addresses that subscriptions may connect to. A refusal never repeats a host or a port as it was written, because
 * in a malformed URI either can be a part of the password.
 *
 * @param allowed  whether the operator allows an address
 * @param platform whether a part of the platform may listen there; such an address is refused even if it is allowed
 */
public record SourcePolicy(Predicate<InetSocketAddress> allowed, Predicate<InetSocketAddress> platform) {

    public static final String SETTING = "spg99.compute.subscription-sources";

    public static final SourcePolicy NONE = new SourcePolicy(address -> false, address -> false);

    private static final int DEFAULT_PORT = 5432;
    private static final int MAX_HOSTS = 8;
    private static final int MAX_ADDRESSES_PER_HOST = 3;

    /** The message says why, and is meant for the tenant. */
    public static final class Refused extends Exception {
        Refused(String reason) {
            super(reason);
        }
    }

    /** @param host the name that TLS verifies; it may be empty */
    public record Source(String host, InetSocketAddress address) {}

    /** Also refuses the addresses for which {@code more} is true. */
    public SourcePolicy andPlatform(Predicate<InetSocketAddress> more) {
        return new SourcePolicy(allowed, platform.or(more));
    }

    /**
     * Resolves libpq's options of these names, each of which is empty or a list with commas. It connects to nothing.
     * Blocks.
     *
     * @throws Refused unless every host has an address that may be used
     */
    public List<Source> resolve(String host, String hostaddr, String port) throws Refused {
        List<String> hosts = split(host);
        List<String> addresses = split(hostaddr);
        List<String> ports = split(port);
        int count = Math.max(1, Math.max(hosts.size(), addresses.size()));
        if (count > MAX_HOSTS) {
            throw new Refused("the connection string has more than " + MAX_HOSTS + " hosts");
        }
        if (!fits(hosts, count) || !fits(addresses, count) || !(fits(ports, count) || ports.size() == 1)) {
            throw new Refused("the lists of host, hostaddr and port differ in length");
        }
        List<Source> sources = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            String name = item(hosts, i);
            String target = item(addresses, i).isEmpty() ? name : item(addresses, i);
            for (InetSocketAddress address : usable(target, port(item(ports, ports.size() == 1 ? 0 : i)))) {
                sources.add(new Source(name, address));
            }
        }
        return sources;
    }

    private List<InetSocketAddress> usable(String host, int port) throws Refused {
        List<InetSocketAddress> all = lookUp(host).stream()
                .map(address -> new InetSocketAddress(address, port))
                .toList();
        // A connection to the wildcard address reaches this machine.
        List<InetSocketAddress> permitted = all.stream()
                .filter(address -> !address.getAddress().isAnyLocalAddress() && allowed.test(address))
                .toList();
        if (permitted.isEmpty()) {
            throw new Refused("the address " + all.getFirst().getAddress().getHostAddress()
                    + " is not allowed; the operator can add it to the setting " + SETTING);
        }
        if (permitted.stream().anyMatch(platform)) {
            throw new Refused("the port belongs to the platform itself");
        }
        return permitted.stream().limit(MAX_ADDRESSES_PER_HOST).toList();
    }

    private static List<InetAddress> lookUp(String host) throws Refused {
        if (host.isEmpty() || host.startsWith("/") || host.startsWith("@")) {
            throw new Refused("the source needs a host name or an IP address; Unix sockets are not allowed");
        }
        try {
            return Arrays.asList(InetAddress.getAllByName(host));
        } catch (UnknownHostException e) {
            throw new Refused("the platform cannot resolve the source's host name");
        }
    }

    private static int port(String text) throws Refused {
        if (text.isEmpty()) {
            return DEFAULT_PORT;
        }
        int port = text.strip().matches("[0-9]{1,5}") ? Integer.parseInt(text.strip()) : 0;
        if (port < 1 || port > PortRange.MAX_PORT) {
            throw new Refused("the port must be a number from 1 to " + PortRange.MAX_PORT);
        }
        return port;
    }

    private static List<String> split(String list) {
        return list.isEmpty() ? List.of() : List.of(list.split(",", -1));
    }

    private static boolean fits(List<String> list, int count) {
        return list.isEmpty() || list.size() == count;
    }

    private static String item(List<String> list, int index) {
        return list.isEmpty() ? "" : list.get(index);
    }
}
