package io.spg99.storage.quorum;

import io.spg99.storage.quorum.AcceptorRequests.Link;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.SafekeeperReply.Established;
import io.spg99.storage.safekeeper.WalSource;
import java.util.List;

/**
 * The first accept of a ballot: each acceptor makes its log equal to the chosen history. The ballot is prepared when a
 * quorum has done so. This class then goes on with the third acceptor, and restores one that has lost its disk.
 */
final class EstablishPhase {

    private final Proposer proposer;
    private final Acceptors acceptors;
    private final AcceptorRequests requests;

    EstablishPhase(Proposer proposer, AcceptorRequests requests) {
        this.proposer = proposer;
        this.acceptors = proposer.acceptors;
        this.requests = requests;
    }

    void begin(QuorumDecision chosen) {
        proposer.move(ProposerPhase.ESTABLISHING);
        proposer.polls.resetBackoff();
        for (Link link : requests.links()) {
            if (link.acceptor().hasPromised() && !canWait(link.acceptor(), chosen)) {
                ask(link);
            }
        }
        proposer.timers.startSingleTimer(ProposerTimer.RETRY, proposer.settings.firstRetry());
    }

    /** The acceptor drops any WAL that only it has. That WAL was never acknowledged, and the choice is made. */
    void onLatePromise(Acceptor acceptor) {
        QuorumDecision chosen = proposer.decision();
        if (chosen != null && !canWait(acceptor, chosen)) {
            requests.ifReachable(acceptor.seat(), this::ask);
        }
    }

    /** If a quorum has all WAL, a fetch by the third acceptor would compete with the start. The next poll does it. */
    private static boolean canWait(Acceptor acceptor, QuorumDecision chosen) {
        return chosen.donors().size() >= SafekeeperId.QUORUM
                && chosen.donors().stream()
                        .noneMatch(donor -> donor.safekeeper().equals(acceptor.seat()));
    }

    /** Sends an acceptor the next request that it needs to become established. */
    void ask(Link link) {
        Acceptor acceptor = link.acceptor();
        QuorumDecision chosen = proposer.decision();
        if (chosen == null || acceptor.isEstablished()) {
            return;
        }
        if (acceptor.isLost()) {
            restore(link, chosen);
        } else if (acceptor.holdsPromise()) {
            requests.establish(link, chosen);
        } else {
            requests.promise(link);
        }
    }

    void onEstablished(Acceptor acceptor, Established reply) {
        QuorumDecision chosen = proposer.decision();
        if (reply.generation() != proposer.generation()
                || chosen == null
                || !reply.end().equals(chosen.end())) {
            return;
        }
        boolean first = !acceptor.isEstablished();
        acceptor.onEstablished(reply.end());
        countConfirmation(acceptor);
        switch (proposer.phase()) {
            case ESTABLISHING -> {
                if (acceptors.quorum(Acceptor::isEstablished)) {
                    onPrepared(chosen);
                }
            }
            case PREPARED -> {
                requests.ifReachable(acceptor.seat(), requests::quorumPosition);
                finishRefill();
            }
            case FOLLOWING -> {
                requests.ifReachable(acceptor.seat(), requests::quorumPosition);
                if (first) {
                    requests.ifReachable(acceptor.seat(), requests::attach);
                }
            }
            case IDLE, CREATING, PROMISING, RELEASED, DELETING -> {}
        }
    }

    private void onPrepared(QuorumDecision chosen) {
        proposer.setQuorumPosition(chosen.end());
        acceptors.seats(Acceptor::isEstablished).forEach(seat -> requests.ifReachable(seat, requests::quorumPosition));
        proposer.move(ProposerPhase.PREPARED);
        if (proposer.isRefilling()) {
            finishRefill();
        } else {
            // Acceptors that had all WAL at the choice come first.
            List<WalSource> complete = acceptors.sources(
                    Acceptor::isEstablished, acceptor -> chosen.donors().contains(acceptor.source()));
            proposer.answer(new QuorumReply.Prepared(proposer.generation(), chosen.history(), chosen.end(), complete));
            proposer.timers.cancel(ProposerTimer.DEADLINE);
        }
        askLostAcceptors();
    }

    private void finishRefill() {
        if (proposer.isRefilling() && acceptors.all(Acceptor::isEstablished)) {
            proposer.answer(new QuorumReply.Whole(proposer.generation()));
            proposer.becomeIdle();
        }
    }

    // ---- an acceptor that has lost its disk

    /** Confirmations from before the loss prove nothing about the promises that the lost disk may have given. */
    void onLost(Acceptor acceptor) {
        acceptor.onLost();
        acceptors.forEach(other -> other.setConfirmed(false));
        requests.ifReachable(acceptor.seat(), this::ask);
    }

    /**
     * Creates an empty log with this ballot's promise, but only when that cannot change a choice. After the loss was
     * seen, both other acceptors must confirm that they are established and have promised no higher ballot. Otherwise
     * a preempted proposer could win back a vote that the lost disk had given to another.
     */
    private void restore(Link link, QuorumDecision chosen) {
        if (!proposer.leads()) {
            return;
        }
        if (acceptors.quorum(Acceptor::hasConfirmed)) {
            requests.restore(link);
        } else {
            // The disk may not be lost at all, if the reply that said so was an old one.
            requests.promise(link);
            // Their answers to a repeated Establish are the confirmations.
            requests.establishedLinks().forEach(other -> requests.establish(other, chosen));
        }
    }

    private void countConfirmation(Acceptor acceptor) {
        if (acceptors.any(Acceptor::isLost) && proposer.leads() && !acceptor.hasConfirmed()) {
            acceptor.setConfirmed(true);
            if (acceptors.count(Acceptor::hasConfirmed) == SafekeeperId.QUORUM) {
                askLostAcceptors();
            }
        }
    }

    private void askLostAcceptors() {
        acceptors.seats(Acceptor::isLost).forEach(seat -> requests.ifReachable(seat, this::ask));
    }
}
