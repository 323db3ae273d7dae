package io.spg99.control.openid;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;

/**
 * A document of a provider, which is fetched again when it is old. Anybody can cause a fetch, so fetches are at least a
 * second apart, and all callers that wait for one share its result. The methods block. Thread-safe.
 */
final class FetchedDocument<T> {

    /** A key that the provider has withdrawn is accepted for at most this long. */
    static final Duration KEPT = Duration.ofMinutes(5);

    private static final Duration PAUSE = Duration.ofSeconds(1);

    @FunctionalInterface
    interface Source<T> {
        T fetch() throws IOException, InterruptedException;
    }

    private record Attempt<T>(Instant begun, Optional<T> value, String failure) {}

    private final Source<T> source;
    private final InstantSource steady;
    private final ReentrantLock fetching = new ReentrantLock(true);

    /** The last attempt that has succeeded. */
    private volatile Optional<Attempt<T>> good = Optional.empty();

    /** Guarded by the lock. */
    private Optional<Attempt<T>> last = Optional.empty();

    FetchedDocument(Source<T> source, InstantSource steady) {
        this.source = source;
        this.steady = steady;
    }

    T get() throws IOException, InterruptedException {
        Instant now = steady.instant();
        Optional<T> kept =
                good.filter(attempt -> attempt.begun().plus(KEPT).isAfter(now)).flatMap(Attempt::value);
        return kept.isPresent() ? kept.get() : since(now);
    }

    /** Returns the result of a fetch that has begun at that time or later. */
    T since(Instant time) throws IOException, InterruptedException {
        fetching.lockInterruptibly();
        try {
            if (last.filter(attempt -> !attempt.begun().isBefore(time)).isEmpty()) {
                if (last.isPresent()) {
                    Thread.sleep(Duration.between(
                            steady.instant(), last.get().begun().plus(PAUSE)));
                }
                last = Optional.of(attempt());
                good = last.filter(attempt -> attempt.value().isPresent()).or(() -> good);
            }
            Attempt<T> attempt = last.orElseThrow();
            return attempt.value().orElseThrow(() -> new IOException(attempt.failure()));
        } finally {
            fetching.unlock();
        }
    }

    private Attempt<T> attempt() throws InterruptedException {
        Instant begun = steady.instant();
        try {
            return new Attempt<>(begun, Optional.of(source.fetch()), "");
        } catch (IOException e) {
            return new Attempt<>(begun, Optional.empty(), String.valueOf(e.getMessage()));
        }
    }
}
