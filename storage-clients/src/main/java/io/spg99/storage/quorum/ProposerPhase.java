package io.spg99.storage.quorum;

/** What the proposer is doing. {@link QuorumProtocol} has the table of transitions. */
enum ProposerPhase {
    IDLE,
    CREATING,
    PROMISING,
    ESTABLISHING,
    PREPARED,
    FOLLOWING,
    RELEASED,
    DELETING
}
