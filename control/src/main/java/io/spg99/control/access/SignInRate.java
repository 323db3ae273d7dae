package io.spg99.control.access;

import com.typesafe.config.Config;
import io.netty.util.NetUtil;
import io.spg99.base.time.SteadyClock;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.RequestOrigin;
import io.spg99.gateway.login.AddressRanges;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Limits how often one client may try to sign in, because that needs no key. A client may use a minute's requests at
 * once, and gets them back evenly. Thread-safe.
 */
final class SignInRate {

    static final int MOST_CLIENTS = 10_000;

    private static final Duration MINUTE = Duration.ofMinutes(1);

    /** One machine usually has a whole /64 of IPv6. */
    private static final int PREFIX_BYTES = 8;

    /**
     * A proxy that does not end TLS passes on any address that a client invents, so its clients together have a limit.
     */
    private static final int CLIENTS_PER_PROXY = 10;

    private final int perMinute;
    private final AddressRanges proxies;
    private final InstantSource steady;

    /**
     * The time at which each client has all its requests back. It is no Caffeine cache, because a full one would soon
     * forget a new client.
     */
    private final Map<String, Instant> refilledAt = new LinkedHashMap<>(16, 0.75f, true) {
        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Instant> eldest) {
            return size() > MOST_CLIENTS;
        }
    };

    SignInRate(Config root) {
        this(
                root.getInt("spg99.sign-in.requests-per-minute"),
                AddressRanges.parse(root.getStringList("spg99.gateway.trusted-proxies")),
                SteadyClock.CLOCK);
    }

    SignInRate(int perMinute, AddressRanges proxies, InstantSource steady) {
        this.perMinute = perMinute;
        this.proxies = proxies;
        this.steady = steady;
    }

    /** @throws ApiError if the client has used up its requests */
    void count(ApiRequest request) {
        RequestOrigin origin = RequestOrigin.of(request.http(), proxies);
        if (!admits(origin.forwardedFor().or(origin::address).orElse(""))) {
            throw ApiError.tooMany(
                    "this address has sent more than " + perMinute + " sign-in requests in a minute: try again later");
        }
        if (origin.forwardedFor().isPresent()
                && !take("proxy " + origin.address().orElse(""), (long) perMinute * CLIENTS_PER_PROXY)) {
            throw ApiError.tooMany("the clients of this proxy have sent too many sign-in requests: try again later");
        }
    }

    boolean admits(String address) {
        return take(client(address), perMinute);
    }

    private synchronized boolean take(String client, long inAMinute) {
        if (inAMinute <= 0) {
            return false;
        }
        Instant now = steady.instant();
        Instant known = refilledAt.getOrDefault(client, now);
        Instant next = (known.isAfter(now) ? known : now).plus(MINUTE.dividedBy(inAMinute));
        if (next.isAfter(now.plus(MINUTE))) {
            return false;
        }
        refilledAt.put(client, next);
        return true;
    }

    private static String client(String address) {
        byte[] bytes = NetUtil.createByteArrayFromIpAddressString(address);
        return bytes == null ? address : HexFormat.of().formatHex(bytes, 0, Math.min(bytes.length, PREFIX_BYTES));
    }
}
