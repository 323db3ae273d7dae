package io.spg99.base.thread;

/**
 * Decides at which ticks an actor repeats a message that only makes up for a lost one. Messages are lost mostly while
 * members come and go, so it is repeated at every tick after a change, and rarely afterwards. Not thread-safe.
 */
public final class Repetition {

    static final int TICKS_AFTER_CHANGE = 10;
    static final int TICKS_BETWEEN = 5;

    /** The ticks since the last change. */
    private long ticks;

    public void onChange() {
        ticks = 0;
    }

    /** Counts a tick, and returns whether the message is repeated at it. */
    public boolean onTick() {
        ticks++;
        return ticks <= TICKS_AFTER_CHANGE || ticks % TICKS_BETWEEN == 0;
    }
}
