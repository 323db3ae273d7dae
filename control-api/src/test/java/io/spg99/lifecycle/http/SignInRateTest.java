package io.spg99.lifecycle.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.gateway.login.AddressRanges;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SignInRateTest {

    private Instant now = Instant.EPOCH;
    private final SignInRate rate = new SignInRate(6, AddressRanges.parse(List.of()), () -> now);

    private long admitted(String address) {
        return IntStream.range(0, 100).filter(attempt -> rate.admits(address)).count();
    }

    @Test
    void aClientGetsItsRequestsBackEvenlyAndSavesNoMoreThanAMinutes() {
        assertEquals(6, admitted("192.0.2.1"));
        assertEquals(6, admitted("192.0.2.2"));
        now = now.plusSeconds(25);
        assertEquals(2, admitted("192.0.2.1"));
        now = now.plusSeconds(3600);
        assertEquals(6, admitted("192.0.2.1"));
    }

    @Test
    void theAddressesOfOneIpv6NetworkAreOneClient() {
        assertEquals(6, admitted("2001:db8:0:1::1"));
        assertFalse(rate.admits("2001:db8:0:1::2"));
        assertTrue(rate.admits("2001:db8:0:2::1"));
    }

    @Test
    void onlyTheLatestClientsAreRemembered() {
        assertEquals(6, admitted("192.0.2.1"));
        IntStream.range(0, SignInRate.MOST_CLIENTS)
                .forEach(client -> assertTrue(rate.admits("10.0." + client / 256 + "." + client % 256)));
        assertEquals(6, admitted("192.0.2.1"));
    }
}
