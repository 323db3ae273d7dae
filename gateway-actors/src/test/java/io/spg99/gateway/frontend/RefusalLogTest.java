package io.spg99.gateway.frontend;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

final class RefusalLogTest {

    private static final InetSocketAddress BALANCER = address(1, 40_000);
    private static final InetSocketAddress BALANCER_AGAIN = address(1, 40_001);
    private static final InetSocketAddress OTHER = address(2, 40_000);

    private static InetSocketAddress address(int host, int port) {
        try {
            return new InetSocketAddress(InetAddress.getByAddress(new byte[] {127, 0, 0, (byte) host}), port);
        } catch (UnknownHostException e) {
            throw new IllegalStateException(e);
        }
    }

    private long now;
    private final RefusalLog log = new RefusalLog(() -> now);

    @Test
    void givenTheSameFromOneAddress_thenOnceAMinuteWithTheirNumber() {
        assertEquals(OptionalInt.of(0), log.tell(BALANCER, "no TLS"));
        for (int i = 0; i < 49; i++) {
            assertEquals(OptionalInt.empty(), log.tell(BALANCER_AGAIN, "no TLS"));
        }
        assertEquals(OptionalInt.of(0), log.tell(OTHER, "no TLS"));
        assertEquals(OptionalInt.of(0), log.tell(BALANCER, "no user"));
        now = Duration.ofMinutes(1).toNanos();
        assertEquals(OptionalInt.of(49), log.tell(BALANCER, "no TLS"));
        assertEquals(OptionalInt.empty(), log.tell(BALANCER, "no TLS"));
    }

    @Test
    void givenEndlesslyManyKinds_thenThoseBeyondAThousandCountAsOne() {
        for (int i = 0; i < 1000; i++) {
            assertEquals(OptionalInt.of(0), log.tell(BALANCER, "reason " + i));
        }
        assertEquals(OptionalInt.of(0), log.tell(BALANCER, "another"));
        assertEquals(OptionalInt.empty(), log.tell(BALANCER, "one more"));
        now = Duration.ofMinutes(2).toNanos();
        assertEquals(OptionalInt.of(0), log.tell(BALANCER, "one more"));
    }
}
