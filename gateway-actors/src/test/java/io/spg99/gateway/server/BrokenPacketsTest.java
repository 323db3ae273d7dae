package io.spg99.gateway.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.testrules.Seed;
import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Clients send bytes that are no startup packet, and then close their side of the connection. */
@ExtendWith(SharedPostgres.class)
class BrokenPacketsTest {

    private static final byte TLS_ALERT = 21;

    private static GatewayFixture gateway;

    @BeforeAll
    static void start(GatewayPostgres postgres) throws Exception {
        // The timeout is longer than any wait here, so it cannot be what closes a connection.
        gateway = new GatewayFixture(postgres, "login-timeout = 1h");
        gateway.databases.awake();
    }

    @AfterAll
    static void stop() throws Exception {
        gateway.stop();
    }

    private static void assertServes() throws SQLException {
        try (Connection connection = gateway.connect()) {
            assertTrue(connection.isValid(WaitLimits.HANG_SECONDS));
        }
    }

    /** Sends bytes and reads until the Gateway closes; an abrupt close counts as one. */
    private static byte[] exchange(byte[] sent) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), gateway.server.port())) {
            socket.setSoTimeout(WaitLimits.HANG_SECONDS * 1000);
            OutputStream out = socket.getOutputStream();
            try {
                out.write(sent);
                out.flush();
                socket.shutdownOutput();
                InputStream in = socket.getInputStream();
                return in.readAllBytes();
            } catch (SocketException e) {
                return new byte[0];
            }
        }
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }

    /** An ErrorResponse that says so. */
    private static boolean isProtocolViolation(byte[] answer) {
        return answer.length > 0 && answer[0] == 'E' && text(answer).contains("C08P01\0");
    }

    @Test
    void givenRandomBytes_whenSentToTheGateway_thenItClosesAndServesOn() throws Exception {
        Random random = Seed.random();
        int violations = 0;
        for (int i = 0; i < 200; i++) {
            byte[] garbage = new byte[1 + random.nextInt(2000)];
            random.nextBytes(garbage);
            byte[] answer = exchange(garbage);
            if (isProtocolViolation(answer)) {
                violations++;
            } else {
                // Too short for a length, or begins as TLS does.
                assertTrue(answer.length == 0 || answer[0] == TLS_ALERT, text(answer));
            }
        }
        assertTrue(violations > 150, "told so: " + violations);
        assertServes();
    }

    @Test
    void givenBrokenStartupPackets_whenSent_thenTheyAreProtocolViolations() throws Exception {
        byte[] oversized = ByteBuffer.allocate(8).putInt(1 << 30).putInt(196608).array();
        assertTrue(isProtocolViolation(exchange(oversized)));
        byte[] tiny = ByteBuffer.allocate(4).putInt(3).array();
        assertTrue(isProtocolViolation(exchange(tiny)));
        byte[] truncated =
                ByteBuffer.allocate(12).putInt(100).putInt(196608).putInt(0).array();
        // As PostgreSQL does, it tells a client nothing that has gone in the middle, and does not wait for the rest.
        assertEquals("", text(exchange(truncated)));
        byte[] unterminated = ByteBuffer.allocate(12)
                .putInt(12)
                .putInt(196608)
                .put("user".getBytes(StandardCharsets.UTF_8))
                .array();
        assertTrue(isProtocolViolation(exchange(unterminated)));
        assertServes();
    }
}
