package io.spg99.base.time;

import java.time.Clock;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;

/** A clock that nobody can set, for pauses and timeouts. Its times must not be stored, shown or sent to other nodes. */
public final class SteadyClock implements InstantSource {
    public static final Clock CLOCK = new SteadyClock().withZone(ZoneOffset.UTC);

    private final Instant start = Instant.now();
    private final long startNanos = System.nanoTime();

    private SteadyClock() {}

    @Override
    public Instant instant() {
        return start.plusNanos(System.nanoTime() - startNanos);
    }
}
