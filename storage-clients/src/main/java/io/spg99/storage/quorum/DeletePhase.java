package io.spg99.storage.quorum;

import io.spg99.storage.quorum.AcceptorRequests.Link;

/** Deletes the timeline. A quorum is not enough here, because the third acceptor would keep its WAL for ever. */
final class DeletePhase {

    private final Proposer proposer;
    private final AcceptorRequests requests;

    DeletePhase(Proposer proposer, AcceptorRequests requests) {
        this.proposer = proposer;
        this.requests = requests;
    }

    void ask(Link link) {
        if (!link.acceptor().hasAnswered()) {
            requests.delete(link);
        }
    }

    void onDeleted(Acceptor acceptor) {
        if (proposer.phase() != Phase.DELETING) {
            return;
        }
        acceptor.onAnswered();
        if (proposer.acceptors.all(Acceptor::hasAnswered)) {
            proposer.answer(new QuorumReply.Deleted());
            proposer.becomeIdle();
        }
    }
}
