package io.spg99.compute.source;

import io.spg99.base.socket.PortRange;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The addresses that a tenant's server may connect to for one purpose. A refusal never repeats a host or a port as it
 * was written, because in a malformed URI either can be a part of the password.
 *
 * @param allowed  whether the operator allows an address
 * @param platform whether a part of the platform may listen there; such an address is refused even if it is allowed
 */
public record SourcePolicy(
        Purpose purpose, Predicate<InetSocketAddress> allowed, Predicate<InetSocketAddress> platform) {

    public static final String SETTING = "spg99.compute.subscription-sources";

    private static final int DEFAULT_PORT = 5432;
    private static final int MAX_HOSTS = 8;
    private static final int MAX_ADDRESSES_PER_HOST = 3;

    /** The first twelve bytes of the IPv6 addresses that stand for IPv4 ones: mapped, compatible and NAT64. */
    private static final Set<String> IPV4_PREFIXES =
            Set.of("00000000000000000000ffff", "000000000000000000000000", "0064ff9b0000000000000000");

    private static final int IPV4_PREFIX_BYTES = 12;

    /** Who connects. {@code spg99_owner/owner.h} has the same names. */
    public enum Purpose {
        SUBSCRIPTION(SETTING),
        /** {@code dblink} and {@code postgres_fdw}. */
        FOREIGN_SERVER("spg99.compute.foreign-servers");

        private final String setting;

        Purpose(String setting) {
            this.setting = setting;
        }

        /** The setting with the addresses that the operator allows. */
        public String setting() {
            return setting;
        }
    }

    /** Finds the addresses of a host name, or reads an address. */
    interface Resolver {
        InetAddress[] addressesOf(String host) throws UnknownHostException;
    }

    /** The message says why, and is meant for the tenant. */
    public static final class Refused extends Exception {
        Refused(String reason) {
            super(reason);
        }
    }

    /** @param host the name that TLS verifies; it may be empty */
    public record Source(String host, InetSocketAddress address) {}

    static SourcePolicy none(Purpose purpose) {
        return new SourcePolicy(purpose, address -> false, address -> false);
    }

    /** Also refuses the addresses for which {@code more} is true. */
    public SourcePolicy andPlatform(Predicate<InetSocketAddress> more) {
        return new SourcePolicy(purpose, allowed, platform.or(more));
    }

    /**
     * Resolves libpq's options of these names, each of which is empty or a list with commas. It connects to nothing.
     * Blocks.
     *
     * @throws Refused unless every host has an address that may be used. As in libpq, a foreign server needs only one
     *                 of its names to exist.
     */
    public List<Source> resolve(String host, String hostaddr, String port) throws Refused {
        return resolve(host, hostaddr, port, InetAddress::getAllByName);
    }

    List<Source> resolve(String host, String hostaddr, String port, Resolver resolver) throws Refused {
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
            int number = port(item(ports, ports.size() == 1 ? 0 : i));
            List<InetAddress> found = lookUp(target, resolver);
            if (!found.isEmpty()) {
                usable(found, number).forEach(address -> sources.add(new Source(name, address)));
            } else if (purpose == Purpose.SUBSCRIPTION) {
                throw unknownHost();
            }
        }
        if (sources.isEmpty()) {
            throw unknownHost();
        }
        return sources;
    }

    private static Refused unknownHost() {
        return new Refused("the platform cannot resolve the host name; correct it, or use an IP address");
    }

    /** Leaves out the addresses of one host that may not be used. libpq never learns of them. */
    private List<InetSocketAddress> usable(List<InetAddress> found, int port) throws Refused {
        List<InetSocketAddress> all = found.stream()
                .filter(address -> purpose == Purpose.SUBSCRIPTION || !isLinkLocal(address))
                .map(address -> new InetSocketAddress(address, port))
                .toList();
        if (all.isEmpty()) {
            throw new Refused("link-local addresses are not allowed, because the machine's own services answer there;"
                    + " use another address of the server");
        }
        // A connection to the wildcard address reaches this machine.
        if (all.stream().anyMatch(address -> address.getAddress().isAnyLocalAddress())) {
            throw new Refused("the wildcard address is not allowed; use the server's own address");
        }
        List<InetSocketAddress> permitted = all.stream().filter(allowed).toList();
        if (permitted.isEmpty()) {
            throw new Refused("the address " + all.getFirst().getAddress().getHostAddress()
                    + " is not allowed; the operator can add it to the setting " + purpose.setting);
        }
        if (permitted.stream().anyMatch(platform)) {
            throw new Refused("the port belongs to the platform itself; reach a database of this platform through"
                    + " the Gateway, and run another server on another port");
        }
        return permitted.stream().limit(MAX_ADDRESSES_PER_HOST).toList();
    }

    private static boolean isLinkLocal(InetAddress address) {
        byte[] bytes = address.getAddress();
        boolean embedsIpv4 = bytes.length > IPV4_PREFIX_BYTES
                && IPV4_PREFIXES.contains(HexFormat.of().formatHex(bytes, 0, IPV4_PREFIX_BYTES));
        return (embedsIpv4 ? address(Arrays.copyOfRange(bytes, IPV4_PREFIX_BYTES, bytes.length)) : address)
                .isLinkLocalAddress();
    }

    /** Returns nothing for an unknown name. */
    private static List<InetAddress> lookUp(String host, Resolver resolver) throws Refused {
        if (host.isEmpty() || host.startsWith("/") || host.startsWith("@")) {
            throw new Refused("Unix sockets are not allowed; set the option host to a host name or an IP address");
        }
        try {
            // A link-local address keeps its zone, which a subscription needs to reach it.
            return Stream.of(resolver.addressesOf(host))
                    .map(found -> found.isLinkLocalAddress() ? found : address(found.getAddress()))
                    .toList();
        } catch (UnknownHostException e) {
            return List.of();
        }
    }

    /** Turns an IPv4-mapped address, which a name server may return, into the IPv4 address that the rules know. */
    private static InetAddress address(byte[] bytes) {
        try {
            return InetAddress.getByAddress(bytes);
        } catch (UnknownHostException e) {
            throw new IllegalArgumentException("not an IP address: length=" + bytes.length, e);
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
