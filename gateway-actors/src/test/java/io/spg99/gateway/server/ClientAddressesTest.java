package io.spg99.gateway.server;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.spg99.gateway.login.AddressRanges;
import io.spg99.gateway.wire.Decoded;
import io.spg99.testing.rules.Seed;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;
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

    @Test
    void aHeaderIsDecodedOnlyWhenComplete_andADamagedOneNeverThrows() throws Exception {
        Random random = Seed.random();
        for (int round = 0; round < 400; round++) {
            byte[] address = new byte[random.nextBoolean() ? 4 : 16];
            random.nextBytes(address);
            InetSocketAddress client = new InetSocketAddress(InetAddress.getByAddress(address), random.nextInt(65_536));
            byte[] header = random.nextBoolean() ? text(client) : binary(client);

            assertInstanceOf(
                    Decoded.NeedMore.class,
                    ProxyHeader.decode(Unpooled.wrappedBuffer(header, 0, random.nextInt(1, header.length))));
            ByteBuf whole = Unpooled.copiedBuffer(header, new byte[3]);
            assertEquals(Decoded.message(Optional.of(client)), ProxyHeader.decode(whole));
            assertEquals(3, whole.readableBytes());
            header[random.nextInt(header.length)] = (byte) random.nextInt();
            assertDoesNotThrow(() -> ProxyHeader.decode(Unpooled.wrappedBuffer(header)));
        }
    }

    private static byte[] text(InetSocketAddress client) {
        String host = client.getAddress().getHostAddress();
        return "PROXY TCP%d %s %s %d 5432\r\n"
                .formatted(host.contains(":") ? 6 : 4, host, host, client.getPort())
                .getBytes(StandardCharsets.US_ASCII);
    }

    private static byte[] binary(InetSocketAddress client) {
        byte[] address = client.getAddress().getAddress();
        return ByteBufUtil.getBytes(Unpooled.buffer()
                .writeBytes(HexFormat.of().parseHex("0d0a0d0a000d0a515549540a21"))
                .writeByte(address.length == 4 ? 0x11 : 0x21)
                .writeShort(2 * address.length + 4)
                .writeBytes(address)
                .writeBytes(address)
                .writeShort(client.getPort())
                .writeShort(5432));
    }

    @Test
    void givenAProxiedClient_thenItsOwnAddressDecidesTheLogin(TestPostgres postgres) throws Exception {
        GatewayFixture gateway = new GatewayFixture(postgres, "trusted-proxies = [\"127.0.0.0/8\", \"::1\"]");
        gateway.allowed = AddressRanges.parse(List.of("192.0.2.0/24"));
        gateway.databases.awake();
        try {
            assertTrue(logIn(gateway, "192.0.2.7").startsWith("R"));
            String refusal = logIn(gateway, "198.51.100.7");
            assertTrue(refusal.contains("28000") && refusal.contains("198.51.100.7"), refusal);
        } finally {
            gateway.stop();
        }
    }

    /** Returns the message that follows the password check. */
    private static String logIn(GatewayFixture gateway, String from) throws Exception {
        try (RawClient raw = new RawClient(gateway.server.port())) {
            raw.send(binary(new InetSocketAddress(from, 4000)));
            raw.sendPassword(TestPostgres.USER, TestPostgres.DATABASE, GatewayFixture.PASSWORD);
            raw.message();
            return raw.message();
        }
    }
}
