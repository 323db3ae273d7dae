package io.spg99.control.http;

import io.netty.util.NetUtil;
import io.spg99.gateway.login.AddressRanges;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.apache.pekko.http.javadsl.model.AttributeKeys;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.RemoteAddress;

/**
 * Where a request comes from.
 *
 * @param client       what the caller says that it is: {@code api},
 *                     {@code console}, {@code cli} or {@code mcp}
 * @param address      the TCP peer
 * @param forwardedFor the client that a trusted proxy names. It never replaces the peer, because a proxy that does not
 *                     end TLS passes on whatever the client wrote.
 */
public record RequestOrigin(String client, Optional<String> address, Optional<String> forwardedFor) {

    public static RequestOrigin of(HttpRequest request, AddressRanges proxies) {
        Optional<InetAddress> peer =
                request.getAttribute(AttributeKeys.remoteAddress).flatMap(RemoteAddress::getAddress);
        return new RequestOrigin(
                client(request),
                peer.map(NetUtil::toAddressString),
                peer.filter(address -> isProxy(address, proxies))
                        .flatMap(proxy -> forwardedFor(request, proxies))
                        .map(NetUtil::toAddressString));
    }

    private static String client(HttpRequest request) {

        boolean hasSession = request.getHeader("Authorization").isEmpty()
                && SessionCookie.read(request).isPresent();
        if (hasSession || request.getUri().getPathString().equals(ApiPaths.CONSOLE_SESSION)) {
            return "console";
        }
        return switch (request.getHeader("User-Agent").map(HttpHeader::value).orElse("")) {
            case "spg99-cli" -> "cli";
            case "spg99-mcp" -> "mcp";
            default -> "api";
        };
    }

    /** Each proxy appends its peer, so the last address that is not a trusted proxy is the client's. */
    private static Optional<InetAddress> forwardedFor(HttpRequest request, AddressRanges proxies) {
        List<String> hops = StreamSupport.stream(request.getHeaders().spliterator(), false)
                .filter(header -> header.is("x-forwarded-for"))
                .flatMap(header -> Stream.of(header.value().split(",", -1)))
                .toList();
        InetAddress address = null;
        for (String hop : hops.reversed()) {
            // Some proxies add the port.
            address = NetUtil.createInetAddressFromIpAddressString(
                    hop.strip().replaceFirst("^(\\[.*]|[\\d.]+):\\d+$", "$1"));
            if (address == null || !isProxy(address, proxies)) {
                break;
            }
        }
        return Optional.ofNullable(address);
    }

    private static boolean isProxy(InetAddress address, AddressRanges proxies) {
        return proxies.contains(new InetSocketAddress(address, 0));
    }
}
