package io.spg99.storage.quorum;

/** The proposer's timers. Each constant is both the key of a timer and its message. */
enum ProposerTimer implements QuorumCommand.Private {
    /** Starts the next poll, which repeats the request to acceptors that have not answered. */
    RETRY,
    /** Ends the wait for the third promise. */
    DECIDE,
    /** Ends the request in progress. */
    DEADLINE
}
