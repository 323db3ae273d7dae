package io.spg99.storage.quorum;

import io.spg99.storage.quorum.AcceptorRequests.Link;

/** Deletes the timeline. A quorum is not enough here, because the third acceptor would keep its WAL for ever. */
record DeletePhase(Proposer proposer, AcceptorRequests requests) {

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
