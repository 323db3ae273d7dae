package io.spg99.lifecycle.database;

/** What a node wants to move away: see {@link Database.Move}. */
public enum MoveKind {
    /** The actor, but only if its database sleeps and has no work left. */
    ACTOR_IF_ASLEEP,
    /** The actor and its writer. A candidate is prepared on another node, and the next actor promotes it. */
    ACTOR,
    /** A generation that runs on the sender's node, for an actor on another node. That takes an ordinary handoff. */
    GENERATION
}
