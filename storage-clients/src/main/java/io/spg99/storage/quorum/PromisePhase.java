package io.spg99.storage.quorum;

import io.spg99.storage.quorum.AcceptorRequests.Link;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.SafekeeperReply.Promised;
import io.spg99.storage.safekeeper.SafekeeperReply.Refused;
import io.spg99.storage.safekeeper.TimelineBase;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Phase 1 of Paxos: collects promises for a ballot, and chooses the history and the recovery LSN from those of a
 * quorum. This class also handles promises and refusals that arrive in later phases.
 *
 * <p>A ballot chooses only once. Two choices could differ, and acceptors would then hold different WAL under the same
 * number. A proposer that would have to choose again answers Superseded, and its owner asks with a higher number. An
 * owner whose proposer died gets the same answer from the next one.
 *
 * <p>Competing proposers raise the ballot number in turn. From its second preemption on, a proposer waits for a random
 * time whose limit doubles with each preemption. This backoff lets one of them win.
 */
final class PromisePhase {

    private static final int MOST_DOUBLINGS = 10;

    private final Proposer proposer;
    private final Acceptors acceptors;
    private final AcceptorRequests requests;
    private final EstablishPhase establishing;

    /** The seed is the owner token, so that the waits of two proposers differ. */
    private final SplittableRandom backoffs;

    /** The last ballot for which this proposer has chosen; 0 before the first. */
    private int chosenFor;

    /** The timeline's first ballot. A restore begins a timeline with a high number. */
    private int firstGeneration = TimelineBase.CREATION + 1;

    PromisePhase(Proposer proposer, AcceptorRequests requests, EstablishPhase establishing, long ownerToken) {
        this.proposer = proposer;
        this.acceptors = proposer.acceptors;
        this.requests = requests;
        this.establishing = establishing;
        this.backoffs = new SplittableRandom(ownerToken);
    }

    /** @return whether the acceptors are to be asked at once */
    boolean onPrepare(QuorumCommand.Prepare prepare) {
        proposer.begin(ProposerPhase.PROMISING, prepare.replyTo());
        proposer.owner.setOwner(prepare.owner());
        proposer.setRefilling(false);
        if (prepare.first()) {
            firstGeneration = prepare.generation();
        }
        return beginBallot(prepare.generation());
    }

    /** @return whether the acceptors are to be asked at once */
    boolean onRefill(QuorumCommand.Refill refill) {
        proposer.begin(ProposerPhase.PROMISING, refill.replyTo());
        proposer.owner.setOwner(null);
        proposer.setRefilling(true);
        return beginBallot(refill.generation());
    }

    private boolean beginBallot(int generation) {
        if (generation == chosenFor) {
            proposer.abandonBallot();
            return false;
        }
        proposer.beginBallot(generation);
        if (proposer.preemptions() > 1) {
            proposer.timers.startSingleTimer(ProposerTimer.RETRY, backoff());
            return false;
        }
        return true;
    }

    /** The wait is at most half of the deadline, which leaves a quorum time to answer. */
    private Duration backoff() {
        long longest = proposer.settings.deadline().toMillis() / 2;
        int doublings = Math.min(proposer.preemptions(), MOST_DOUBLINGS);
        long most = Math.min(longest, proposer.settings.firstRetry().toMillis() << doublings);
        return Duration.ofMillis(backoffs.nextLong(most + 1));
    }

    void ask(Link link) {
        if (!link.acceptor().hasPromised()) {
            requests.promise(link);
        }
    }

    // ---- replies

    void onPromised(Acceptor acceptor, Promised promise) {
        ProposerPhase before = proposer.phase();
        if (promise.generation() != proposer.generation()
                || before == ProposerPhase.IDLE
                || before == ProposerPhase.RELEASED
                || before == ProposerPhase.DELETING) {
            return;
        }
        promise.stores().forEach(proposer::learnStore);
        if (proposer.phase() == ProposerPhase.IDLE) {
            // The choice rested on the promise of a replaced store, so the ballot was abandoned.
            return;
        }
        if (wasNeverEstablished(promise) && acceptor.wasOnceEstablished()) {
            onDiskLost(acceptor, "was created again");
            return;
        }
        acceptor.onPromised(promise);
        proposer.raiseHorizon(promise.horizon());
        switch (proposer.phase()) {
            case PROMISING -> {
                if (acceptors.all(Acceptor::hasPromised) || (mayDecide() && promisesAgree())) {
                    decide();
                } else if (mayDecide()) {
                    proposer.timers.startSingleTimer(ProposerTimer.DECIDE, proposer.settings.thirdWait());
                }
            }
            case ESTABLISHING -> establishing.onLatePromise(acceptor);
            // The next poll handles the third acceptor, because a fetch now would compete with the start.
            case PREPARED, FOLLOWING, IDLE, CREATING, RELEASED, DELETING -> {}
        }
    }

    void onRefused(Acceptor acceptor, Refused refused) {
        int generation = proposer.generation();
        if (refused.generation() != generation) {
            return;
        }
        boolean promising = proposer.phase() == ProposerPhase.PROMISING;
        if (refused.taken() && promising && mayDecide()) {
            // A quorum has promised, and the third acceptor will not.
            decide();
        } else if (refused.promised() < generation || (refused.taken() && !promising)) {
            proposer.withdraw(acceptor);
        } else if (refused.promised() == generation && !promising) {
            // A delayed Promise arrived after this proposer's Establish. The refusal shows that the promise holds.
            acceptor.onHoldsPromise();
        } else if (hasBallot()) {
            proposer.onPreempted(acceptor.seat(), refused.promised());
        }
    }

    void onUnknownTimeline(Acceptor acceptor) {
        acceptor.outcome().setTrouble("does not know the timeline");
        if (hasBallot() && proposer.phase() != ProposerPhase.RELEASED) {
            onDiskLost(acceptor, "does not know the timeline");
        }
    }

    private boolean hasBallot() {
        return switch (proposer.phase()) {
            case PROMISING, ESTABLISHING, PREPARED, FOLLOWING, RELEASED -> true;
            case IDLE, CREATING, DELETING -> false;
        };
    }

    private void onDiskLost(Acceptor acceptor, String evidence) {
        proposer.withdraw(acceptor);
        if (!acceptor.isLost()) {
            proposer.log()
                    .warn(
                            "timeline={} safekeeper={} {}: it has missed the creation, or lost its disk",
                            proposer.timeline,
                            acceptor.seat(),
                            evidence);
            establishing.onLost(acceptor);
            decideIfPossible();
        }
    }

    // ---- the choice

    void decideIfPossible() {
        if (proposer.phase() == ProposerPhase.PROMISING && mayDecide()) {
            decide();
        }
    }

    /**
     * A quorum of promises allows the choice. After the first ballot, a log that was never established does not count,
     * because a delayed Create may have made it on a disk that was lost. It counts again when every acceptor has either
     * promised or reported a lost disk. Only one disk can be lost, so the log is then known to be genuine.
     */
    private boolean mayDecide() {
        List<Promised> promises = acceptors.promises();
        long votes = promises.stream()
                .filter(promise -> proposer.generation() == firstGeneration || !wasNeverEstablished(promise))
                .count();
        boolean allHeard = promises.size() + acceptors.count(Acceptor::isLost) == SafekeeperId.ALL.size();
        return votes >= SafekeeperId.QUORUM || (promises.size() >= SafekeeperId.QUORUM && allHeard);
    }

    private static boolean wasNeverEstablished(Promised promise) {
        return promise.established() == TimelineBase.CREATION;
    }

    /** If all promises report the same WAL, waiting for the third one would save no work. */
    private boolean promisesAgree() {
        List<Promised> promises = acceptors.promises();
        return QuorumDecision.choose(promises).donors().size() == promises.size()
                && promises.stream().map(Promised::flushed).distinct().count() == 1;
    }

    private void decide() {
        List<Promised> promises = acceptors.promises();
        QuorumDecision chosen = QuorumDecision.choose(promises);
        int generation = proposer.generation();
        proposer.setDecision(chosen);
        chosenFor = generation;
        proposer.log()
                .info(
                        "timeline={} generation={} begins at end={} of generation={}, promised by {}",
                        proposer.timeline,
                        generation,
                        chosen.end(),
                        chosen.history().last().generation(),
                        promises.stream().map(Promised::safekeeper).toList());
        // If a quorum has all chosen WAL, Establish only records that fact, so the compute need not wait for it.
        if (chosen.donors().size() >= SafekeeperId.QUORUM) {
            proposer.owner.tell(new QuorumEvent.Chosen(generation, chosen.history(), chosen.end(), chosen.donors()));
        }
        establishing.begin(chosen);
    }
}
