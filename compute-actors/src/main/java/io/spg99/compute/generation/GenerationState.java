package io.spg99.compute.generation;

/** The states of a generation. {@link ComputeGeneration} has the transition table and makes every transition. */
enum GenerationState {
    /** The generation waits for memory, and then in the node's start queue. */
    WAITING,
    /** Its data directory and its WAL are being written. */
    PREPARING,
    /** It is a candidate: a standby that replays the WAL of the current writer. */
    FOLLOWING,
    /** PostgreSQL recovers and is promoted. */
    STARTING,
    /** PostgreSQL accepts connections, and the managed configuration is being applied. */
    CONFIGURING,
    /** The generation is the database's writer. */
    SERVING,
    /** Its server is being stopped and its files removed. It never leaves this state. */
    ENDING
}
