package io.spg99.gateway.login;

import io.netty.util.NetUtil;
import java.math.BigInteger;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** IPv4 and IPv6 ranges in CIDR notation, and single addresses. No name is ever resolved. */
public final class AddressRanges {

    public static final AddressRanges NONE = new AddressRanges(List.of());

    private static final Pattern RANGE = Pattern.compile("([0-9A-Fa-f:.]{2,45})(?:/([0-9]{1,3}))?");
    private static final int IPV6_BITS = 128;

    /** IPv4 is compared in its IPv6 form, {@code ::ffff:a.b.c.d}, so both ways of writing it mean the same. */
    private static final BigInteger IPV4_PREFIX = BigInteger.valueOf(0xffff).shiftLeft(Integer.SIZE);

    private record Range(BigInteger network, int hostBits) {

        /** A wide IPv6 range such as {@code ::/0} includes the IPv6 form of IPv4, but must not let IPv4 clients in. */
        boolean contains(BigInteger address, boolean isIpv4) {
            return (!isIpv4 || hostBits <= Integer.SIZE)
                    && address.shiftRight(hostBits).equals(network);
        }

        boolean contains(Range other) {
            BigInteger first = other.network.shiftLeft(other.hostBits);
            boolean isIpv4 = other.hostBits <= Integer.SIZE
                    && first.shiftRight(Integer.SIZE).equals(IPV4_PREFIX.shiftRight(Integer.SIZE));
            return other.hostBits <= hostBits && contains(first, isIpv4);
        }
    }

    private final List<Range> ranges;

    private AddressRanges(List<Range> ranges) {
        this.ranges = ranges;
    }

    /** @throws IllegalArgumentException with a message for the user */
    public static AddressRanges parse(List<String> texts) {
        return new AddressRanges(texts.stream().map(AddressRanges::range).toList());
    }

    private static Range range(String text) {
        Matcher parts = RANGE.matcher(text);
        byte[] address = parts.matches() ? NetUtil.createByteArrayFromIpAddressString(parts.group(1)) : null;
        if (address != null) {
            int hostBits = parts.group(2) == null ? 0 : address.length * Byte.SIZE - Integer.parseInt(parts.group(2));
            if (hostBits >= 0) {
                return new Range(number(address).shiftRight(hostBits), hostBits);
            }
        }
        throw new IllegalArgumentException(
                "must list IP addresses or CIDR ranges, such as 203.0.113.7, 10.0.0.0/8 or 2001:db8::/32");
    }

    private static BigInteger number(byte[] address) {
        BigInteger number = new BigInteger(1, address);
        return address.length * Byte.SIZE == IPV6_BITS ? number : number.or(IPV4_PREFIX);
    }

    public boolean contains(SocketAddress client) {
        if (ranges.isEmpty() || !(client instanceof InetSocketAddress socket) || socket.isUnresolved()) {
            return false;
        }
        BigInteger address = number(socket.getAddress().getAddress());
        boolean isIpv4 = socket.getAddress() instanceof Inet4Address;
        return ranges.stream().anyMatch(range -> range.contains(address, isIpv4));
    }

    /** An empty list allows every client. */
    public boolean allows(SocketAddress client) {
        return ranges.isEmpty() || contains(client);
    }

    /** Whether each range of {@code other} lies within one of these. An empty list allows every client. */
    public boolean allowsAllOf(AddressRanges other) {
        return ranges.isEmpty()
                || (!other.ranges.isEmpty()
                        && other.ranges.stream()
                                .allMatch(wanted -> ranges.stream().anyMatch(range -> range.contains(wanted))));
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof AddressRanges that && ranges.equals(that.ranges);
    }

    @Override
    public int hashCode() {
        return ranges.hashCode();
    }
}
