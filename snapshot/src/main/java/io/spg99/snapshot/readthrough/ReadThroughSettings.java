package io.spg99.snapshot.readthrough;

import java.time.Duration;

/**
 * The read-through settings of one data directory.
 *
 * @param readLimit how long a read of PostgreSQL waits for its blocks before it fails with an I/O error (58030)
 * @param attemptLimit how long one request to the {@link BlockSource} may take
 * @param retryPause the pause before a failed request is repeated
 * @param cacheLimit bytes of relation files that may be local before clean blocks are evicted; what is newer than the
 *     snapshot stays in any case
 */
public record ReadThroughSettings(Duration readLimit, Duration attemptLimit, Duration retryPause, long cacheLimit) {

    /** The time limits suit a compute, and the cache has no limit. */
    public static final ReadThroughSettings DEFAULT = new ReadThroughSettings(
            Duration.ofSeconds(30), Duration.ofSeconds(10), Duration.ofMillis(100), Long.MAX_VALUE);

    public ReadThroughSettings {
        if (readLimit.toMillis() < 1 || attemptLimit.toMillis() < 1 || retryPause.toMillis() < 1 || cacheLimit < 0) {
            throw new IllegalArgumentException("limits must be positive: readLimit=" + readLimit + " attemptLimit="
                    + attemptLimit + " retryPause=" + retryPause + " cacheLimit=" + cacheLimit);
        }
    }

    public ReadThroughSettings withCacheLimit(long bytes) {
        return new ReadThroughSettings(readLimit, attemptLimit, retryPause, bytes);
    }
}
