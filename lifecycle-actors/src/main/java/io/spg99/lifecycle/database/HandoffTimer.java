package io.spg99.lifecycle.database;

/** The timers of a handoff. Each arrives as a {@code HandoffElapsed} message. */
enum HandoffTimer {
    PREPARE,
    ANSWER,
    RETRY,
    DRAIN,
    STOP,
    SWITCH,
    COOLDOWN
}
