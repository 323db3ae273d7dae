package io.spg99.storage.object;

import java.time.Duration;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.exception.SdkServiceException;
import software.amazon.awssdk.retries.api.BackoffStrategy;
import software.amazon.awssdk.retries.api.RetryStrategy;

/**
 * How long and how often a call to a bucket is tried.
 *
 * @param attempt the limit of one attempt, plus the time for its upload. It also limits a wait for the next bytes
 * @param call the limit of a call with all its attempts, plus the time for its upload
 * @param leastWait a request without an answer is sent again no sooner than this; see {@link AnswerTimes}
 */
record BucketLimits(Duration attempt, Duration call, int attempts, Duration leastWait) {

    /** If four of ten requests are throttled, one call in 1,500 fails. */
    static final BucketLimits DEFAULT =
            new BucketLimits(Duration.ofSeconds(30), Duration.ofMinutes(2), 8, Duration.ofMillis(200));

    /**
     * The first pause after a failure. Each further one is twice as long, and each is shortened by up to a half at
     * random.
     */
    private static final Duration AFTER_FAILURE = Duration.ofMillis(10);

    /**
     * The first pause after throttling. Seven pauses take 3 to 6 s, which is less than a branch waits for an upload.
     */
    private static final Duration AFTER_THROTTLING = Duration.ofMillis(50);

    /** Returns limits with few attempts, so that the server's error is reported before the time is up. */
    static BucketLimits ofProbe(Duration limit) {
        return new BucketLimits(limit, limit, 4, DEFAULT.leastWait());
    }

    /**
     * The SDK's defaults change between its versions, so this names every choice. Its circuit breaker is a quota of retries
     * that all databases of a node would share: when one has used it up, the others fail at their first error.
     */
    RetryStrategy retryStrategy() {
        return AwsRetryStrategy.standardRetryStrategy().toBuilder()
                .circuitBreakerEnabled(false)
                .maxAttempts(attempts)
                .backoffStrategy(BackoffStrategy.exponentialDelayHalfJitter(AFTER_FAILURE, call))
                .throttlingBackoffStrategy(BackoffStrategy.exponentialDelayHalfJitter(AFTER_THROTTLING, call))
                .treatAsThrottling(BucketLimits::isThrottling)
                .build();
    }

    /** The SDK knows throttling only by an error code, which the answers of proxies lack. */
    private static boolean isThrottling(Throwable failure) {
        return failure instanceof SdkServiceException refusal
                && (refusal.isThrottlingException() || refusal.statusCode() == S3ObjectStore.UNAVAILABLE);
    }
}
