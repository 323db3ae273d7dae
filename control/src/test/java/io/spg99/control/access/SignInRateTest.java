package io.spg99.control.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.JsonBody;
import io.spg99.gateway.login.AddressRanges;
import java.net.InetAddress;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.apache.pekko.http.javadsl.model.AttributeKeys;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.RemoteAddress;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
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
    void givenAProxyThatPassesOnTheClientsHeader_thenInventedAddressesDoNotLiftTheLimit() {
        SignInRate proxied = new SignInRate(1, AddressRanges.parse(List.of("127.0.0.1/32", "::1/128")), () -> now);
        IntConsumer send = client -> proxied.count(new ApiRequest(
                HttpRequest.POST("/v2/sign-ins")
                        .addAttribute(
                                AttributeKeys.remoteAddress, RemoteAddress.create(InetAddress.getLoopbackAddress()))
                        .addHeader(RawHeader.create("X-Forwarded-For", "198.51.100." + client)),
                Optional.empty(),
                Map.of(),
                Map.of(),
                JsonBody.EMPTY));

        IntStream.range(0, 10).forEach(send);

        assertThrows(ApiError.class, () -> send.accept(10));
    }

    @Test
    void onlyTheLatestClientsAreRemembered() {
        assertEquals(6, admitted("192.0.2.1"));
        IntStream.range(0, SignInRate.MOST_CLIENTS)
                .forEach(client -> assertTrue(rate.admits("10.0." + client / 256 + "." + client % 256)));
        assertEquals(6, admitted("192.0.2.1"));
    }
}
