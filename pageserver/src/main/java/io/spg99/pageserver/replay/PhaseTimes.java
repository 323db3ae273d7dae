package io.spg99.pageserver.replay;

import java.util.StringJoiner;
import java.util.concurrent.TimeUnit;

/** How long the phases of a seal or a snapshot took, for its line in the log. For one thread. */
public final class PhaseTimes {

    private final long began = System.nanoTime();
    private final StringJoiner phases = new StringJoiner(" ");
    private long last = began;

    /** Notes the time since the previous phase ended. */
    public void ended(String phase) {
        long now = System.nanoTime();
        phases.add(phase + "=" + TimeUnit.NANOSECONDS.toMillis(now - last));
        last = now;
    }

    @Override
    public String toString() {
        return TimeUnit.NANOSECONDS.toMillis(last - began) + " ms (" + phases + ")";
    }
}
