package io.spg99.lifecycle.database.history;

import java.util.List;

/** The stages of a {@link Restoration}, and {@link #TABLE the table} of their transitions. They are not persisted. */
enum RestoreStage {
    /** No seal is running. If one is needed, it begins when the pause after a failure is over. */
    IDLE,
    /** A move finds out whether its build and the bucket are there, before it disturbs any client. */
    CHECKING,
    /** A move to another build is sealed on a timeline of its own, while the writer serves. */
    TRYING,
    /** A move ends the writer before its seal. */
    QUIESCING,
    /** Like {@link #QUIESCING}, after the pools were told to hold new transactions back. */
    QUIESCING_FROZEN,
    SEALING,
    /** The new timeline is made. The writer ends, and the end of the old timeline is archived. */
    SWITCHING,
    /** Like {@link #SWITCHING}, after the pools were told to hold new transactions back. */
    SWITCHING_FROZEN;

    enum Trigger {
        CHECK,
        TRY,
        QUIESCE,
        FREEZE,
        SEAL,
        SEALED,
        RETRY,
        REPLACED,
        GIVE_UP
    }

    private record Row(RestoreStage from, Trigger trigger, RestoreStage to) {}

    private static final List<Row> TABLE = List.of(
            new Row(IDLE, Trigger.SEAL, SEALING),
            new Row(IDLE, Trigger.CHECK, CHECKING),
            // A move out of a lost group is not checked.
            new Row(IDLE, Trigger.QUIESCE, QUIESCING),
            new Row(CHECKING, Trigger.QUIESCE, QUIESCING),
            new Row(CHECKING, Trigger.RETRY, IDLE),
            new Row(CHECKING, Trigger.TRY, TRYING),
            new Row(TRYING, Trigger.QUIESCE, QUIESCING),
            new Row(TRYING, Trigger.RETRY, IDLE),
            new Row(QUIESCING, Trigger.FREEZE, QUIESCING_FROZEN),
            new Row(QUIESCING, Trigger.SEAL, SEALING),
            new Row(QUIESCING_FROZEN, Trigger.SEAL, SEALING),
            new Row(SEALING, Trigger.SEALED, SWITCHING),
            new Row(SEALING, Trigger.RETRY, IDLE),
            new Row(SWITCHING, Trigger.FREEZE, SWITCHING_FROZEN),
            new Row(SWITCHING, Trigger.REPLACED, IDLE),
            new Row(SWITCHING_FROZEN, Trigger.REPLACED, IDLE));

    /** A restore can also give up at every stage. Any other pair that the table lacks throws. */
    RestoreStage after(Trigger trigger) {
        if (trigger == Trigger.GIVE_UP) {
            return IDLE;
        }
        return TABLE.stream()
                .filter(row -> row.from == this && row.trigger == trigger)
                .findFirst()
                .orElseThrow(() -> new IllegalStateException(
                        "a restore cannot take this step: stage=" + this + " trigger=" + trigger))
                .to;
    }

    boolean isQuiescing() {
        return this == QUIESCING || this == QUIESCING_FROZEN;
    }

    boolean isSwitching() {
        return this == SWITCHING || this == SWITCHING_FROZEN;
    }

    boolean isFrozen() {
        return this == QUIESCING_FROZEN || this == SWITCHING_FROZEN;
    }
}
