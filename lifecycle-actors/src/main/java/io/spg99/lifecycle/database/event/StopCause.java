package io.spg99.lifecycle.database.event;

/** Why a writer is stopped. */
public enum StopCause {
    /** No client has used the database for its idle timeout. */
    IDLE,
    /** By request. */
    REQUESTED,
    /** The database's actor leaves this node. */
    MOVING,
    /** A restore replaces the timeline. */
    RESTORE
}
