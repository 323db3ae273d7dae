package io.spg99.gateway.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.spg99.gateway.login.AddressRanges;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Address ranges, and the PROXY header that names a client. */
@ExtendWith(SharedPostgres.class)
class ClientAddressesTest {

    @ParameterizedTest
    @CsvSource({
        "10.0.0.0/8, 10.255.0.1, true",
        "10.0.0.0/8, 11.0.0.0, false",
        "1.2.3.4, 1.2.3.5, false",
        "0.0.0.0/0, ::1, false",
        "0.0.0.0/0, 203.0.113.7, true",
        "::/0, 2001:db8::1, true",
        "::/0, 203.0.113.7, false",
        "::1/64, 203.0.113.7, false",
        "::ffff:0:0/96, 203.0.113.7, true",
        "2001:db8::/33, 2001:db8:7fff::1, true",
        "2001:db8::/33, 2001:db8:8000::1, false",
        "::ffff:1.2.3.0/120, 1.2.3.4, true"
    })
    void aRangeContainsExactlyItsAddresses(String range, String client, boolean inside) {
        assertEquals(inside, AddressRanges.parse(List.of(range)).contains(new InetSocketAddress(client, 1)));
    }

    private static byte[] text(String line) {
        return (line + "\r\n").getBytes(StandardCharsets.US_ASCII);
    }

    /** @param padding the length of an extension that says nothing */
    private static byte[] binary(String client, int padding) {
        byte[] address = InetAddress.ofLiteral(client).getAddress();
        return ByteBufUtil.getBytes(Unpooled.buffer()
                .writeBytes(HexFormat.of().parseHex("0d0a0d0a000d0a515549540a21"))
                .writeByte(address.length == 4 ? 0x11 : 0x21)
                .writeShort(2 * address.length + 7 + padding)
                .writeBytes(address)
                .writeBytes(address)
                .writeShort(4000)
                .writeShort(5432)
                .writeByte(0x04)
                .writeShort(padding)
                .writeZero(padding));
    }

    @Test
    void givenAProxiedClient_thenItsOwnAddressDecidesTheLogin(GatewayPostgres postgres) throws Exception {
        GatewayFixture gateway = new GatewayFixture(postgres, "trusted-proxies = [\"127.0.0.0/8\", \"::1\"]");
        gateway.allowed = AddressRanges.parse(List.of("192.0.2.0/24", "2001:db8::/32"));
        gateway.databases.awake();
        try {
            for (byte[] header : List.of(
                    binary("192.0.2.7", 0),
                    binary("2001:db8::7", 4057),
                    text("PROXY TCP4 192.0.2.7 10.0.0.1 4000 5432"),
                    text("PROXY TCP6 2001:db8::7 ::1 4000 5432"),
                    text("PROXY TCP4 192.0.2.7 10.0.0.1 0 5432"),
                    text("PROXY TCP6 2001:db8::7 10.0.0.1 4000 5432"),
                    text("PROXY TCP6 ::ffff:192.0.2.7 ::1 4000 5432"))) {
                assertTrue(logIn(gateway, header).startsWith("R"));
            }
            String refusal = logIn(gateway, binary("198.51.100.7", 0));
            assertTrue(refusal.contains("28000") && refusal.contains("198.51.100.7"), refusal);

            for (byte[] withoutClient : List.of(
                    new byte[0], text("PROXY UNKNOWN"), HexFormat.of().parseHex("0d0a0d0a000d0a515549540a20000000"))) {
                refusal = logIn(gateway, withoutClient);
                assertTrue(refusal.contains(InetAddress.getLoopbackAddress().getHostAddress()), refusal);
            }
            for (byte[] invalid : List.of(
                    binary("2001:db8::7", 4058),
                    text("PROXY TCP4 localhost 10.0.0.1 4000 5432"),
                    text("PROXY TCP4 192.0.2.7 10.0.0.1 70000 5432"),
                    text("PROXY UNKNOWN " + "x".repeat(200)),
                    text("POST / HTTP/1.1"))) {
                try (RawClient raw = new RawClient(gateway.server.port())) {
                    IOException end = assertThrows(
                            IOException.class,
                            () -> raw.send(invalid).sslRequest().answer());
                    assertFalse(end instanceof SocketTimeoutException);
                }
            }
        } finally {
            gateway.stop();
        }
    }

    /** Returns the message that follows the password check. */
    private static String logIn(GatewayFixture gateway, byte[] header) throws Exception {
        try (RawClient raw = new RawClient(gateway.server.port())) {
            int half = header.length / 2;
            raw.send(Arrays.copyOf(header, half)).send(Arrays.copyOfRange(header, half, header.length));
            raw.sendPassword(GatewayPostgres.USER, GatewayPostgres.DATABASE, GatewayFixture.PASSWORD);
            raw.message();
            return raw.message();
        }
    }
}
