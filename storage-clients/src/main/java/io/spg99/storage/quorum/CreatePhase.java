package io.spg99.storage.quorum;

import io.spg99.storage.quorum.AcceptorRequests.Link;
import io.spg99.storage.safekeeper.SafekeeperId;

/**
 * Creates the timeline on the acceptors. The request is answered when a quorum has it, and the third acceptor is asked
 * until the deadline. If it misses the deadline, the first ballot restores it like one that has lost its disk.
 */
record CreatePhase(Proposer proposer, AcceptorRequests requests) {

    void ask(Link link) {
        if (!link.acceptor().outcome().hasAnswered()) {
            requests.create(link);
        }
    }

    void onCreated(Acceptor acceptor) {
        if (proposer.phase() != ProposerPhase.CREATING) {
            return;
        }
        acceptor.outcome().onAnswered();
        if (proposer.acceptors.count(each -> each.outcome().hasAnswered()) == SafekeeperId.QUORUM) {
            proposer.answer(new QuorumReply.Created());
        }
        if (proposer.acceptors.all(each -> each.outcome().hasAnswered())) {
            proposer.becomeIdle();
        }
    }
}
