package io.spg99.gateway.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.spg99.gateway.session.PinReason;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

/** The metrics of one Gateway. Users rely on their names. */
public final class GatewayMetrics {

    public final Counter backendTlsOk;
    public final Counter backendTlsErrors;
    public final Counter backendConnects;
    public final Counter checkoutTimeouts;
    /** The time from a client's password check to its first ReadyForQuery, which includes a wake. */
    public final Timer checkoutWait;

    /** Counts the sessions that were restored on a server connection, and the connections that were cleaned. */
    public final Counter resets;

    private final Map<PinReason, Counter> pinned = new EnumMap<>(PinReason.class);

    public final Counter loginFailures;
    /** Counts the password checks that were delayed after wrong passwords from the same address. */
    public final Counter loginDelays;
    /** Server connections that are logged in. */
    public final AtomicInteger backends = new AtomicInteger();

    public GatewayMetrics(MeterRegistry registry) {
        backendTlsOk = registry.counter("gw.backend.tls.ok");
        backendTlsErrors = registry.counter("gw.backend.tls.handshake.errors");
        backendConnects = registry.counter("spg99.pool.backend.connect");
        checkoutTimeouts = registry.counter("spg99.pool.checkout.timeouts");
        checkoutWait = Timer.builder("spg99.pool.checkout.wait").register(registry);
        resets = registry.counter("spg99.pool.resets");
        for (PinReason reason : PinReason.values()) {
            pinned.put(reason, registry.counter("spg99.session.pinned", "reason", reason.label()));
        }
        loginFailures = registry.counter("spg99.gateway.login.failures");
        loginDelays = registry.counter("spg99.gateway.login.delays");
        registry.gauge("spg99.pool.total.conns", backends);
    }

    /** A session keeps its server connection for this reason from now on. */
    public void pinned(PinReason reason) {
        Counter counter = pinned.get(reason);
        if (counter != null) {
            counter.increment();
        }
    }
}
