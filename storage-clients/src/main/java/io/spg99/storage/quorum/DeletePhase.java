package io.spg99.storage.quorum;

import io.spg99.storage.quorum.AcceptorRequests.Link;

/** Deletes the timeline. A quorum is not enough here, because the third acceptor would keep its WAL for ever. */
record DeletePhase(Proposer proposer, AcceptorRequests requests) {

    void ask(Link link) {
        if (!link.acceptor().outcome().hasAnswered()) {
            requests.delete(link);
        }
    }

    void onDeleted(Acceptor acceptor) {
        if (proposer.phase() != ProposerPhase.DELETING) {
            return;
        }
        acceptor.outcome().onAnswered();
        if (proposer.acceptors.all(each -> each.outcome().hasAnswered())) {
            proposer.answer(new QuorumReply.Deleted());
            proposer.becomeIdle();
        }
    }
}
