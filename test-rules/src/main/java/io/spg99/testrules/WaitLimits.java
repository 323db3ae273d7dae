package io.spg99.testrules;

import java.time.Duration;

/** Limits of waits in the tests of every module. */
public final class WaitLimits {

    /**
     * For an event that must happen: only a hang reaches it, also on a slow and busy machine. It stays below the five
     * minutes after which the product itself stops an idle database or cancels a statement, so that those timeouts
     * cannot satisfy a wait.
     */
    public static final Duration HANG = Duration.ofMinutes(2);

    public static final int HANG_SECONDS = Math.toIntExact(HANG.toSeconds());

    public static final int HANG_MILLIS = Math.toIntExact(HANG.toMillis());

    private WaitLimits() {}
}
