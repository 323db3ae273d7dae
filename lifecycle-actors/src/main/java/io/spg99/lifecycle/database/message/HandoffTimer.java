package io.spg99.lifecycle.database.message;

/** The timers of a handoff. Each arrives as a {@code HandoffElapsed} message. */
public enum HandoffTimer {
    PREPARE,
    ANSWER,
    RETRY,
    DRAIN,
    STOP,
    SWITCH,
    COOLDOWN
}
