package io.spg99.storage.quorum;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.quorum.AcceptorRequests.Link;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.SafekeeperReply.Position;
import io.spg99.storage.safekeeper.SafekeeperReply.Stranded;
import io.spg99.storage.safekeeper.WalSource;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Phase 2 of Paxos, in which the acceptors stream WAL from the writer. The proposer is only a learner here: it attaches
 * the acceptors, computes the quorum position from their reports, and passes it on to them and to the owner.
 */
final class FollowPhase {

    private final Proposer proposer;
    private final Acceptors acceptors;
    private final AcceptorRequests requests;
    private final EstablishPhase establishing;

    private final AcceptorSurveys surveys;

    /** The owner knows that a quorum is stranded. */
    private boolean toldStranded;

    FollowPhase(Proposer proposer, AcceptorRequests requests, EstablishPhase establishing) {
        this.proposer = proposer;
        this.acceptors = proposer.acceptors;
        this.requests = requests;
        this.establishing = establishing;
        this.surveys = new AcceptorSurveys(proposer);
    }

    // ---- requests of the owner

    void onFollow(QuorumCommand.Follow follow) {
        if (proposer.decision() == null
                || proposer.isRefilling()
                || follow.generation() != proposer.generation()
                || !acceptors.quorum(Acceptor::isEstablished)) {
            follow.replyTo()
                    .tell(new QuorumReply.Unavailable("generation " + follow.generation() + " is not prepared"));
            return;
        }
        proposer.begin(ProposerPhase.FOLLOWING, follow.replyTo());
        proposer.setWriter(follow.writer());
        proposer.owner.setOwner(follow.owner());
        toldStranded = false;
        surveys.forget();
        acceptors.forEach(acceptor -> acceptor.setStrandedAt(null));
        // A quorum makes the writer ready. The third acceptor attaches at the next poll, because now it would only
        // compete with the others and with the first client for the machine.
        requests.establishedLinks().stream()
                .sorted(Comparator.comparing(link -> link.acceptor().seat()))
                .limit(SafekeeperId.QUORUM)
                .forEach(this::ask);
        proposer.timers.startSingleTimer(ProposerTimer.RETRY, proposer.settings.firstRetry());
    }

    void onRelease(QuorumCommand.Release release) {
        if (release.generation() != proposer.generation() || proposer.phase() != ProposerPhase.FOLLOWING) {
            return;
        }
        proposer.resetPreemptions();
        proposer.begin(ProposerPhase.RELEASED, null);
        for (Link link : requests.links()) {
            requests.detach(link);
            requests.getPosition(link);
        }
    }

    void onHorizon(QuorumCommand.Horizon told) {
        proposer.raiseHorizon(told.horizon().segmentStart(proposer.base.segmentSize()));
        // Trim even without a writer, so that a sleeping database keeps no WAL that its newest snapshot covers.
        if (proposer.isWatching()
                || proposer.phase() == ProposerPhase.RELEASED
                || proposer.phase() == ProposerPhase.PREPARED) {
            requests.links().forEach(requests::trim);
        }
    }

    /** Establishes the acceptor, or attaches it, or asks for its position: whichever it needs next. */
    void ask(Link link) {
        Position position = link.acceptor().position();
        if (!link.acceptor().isEstablished()) {
            establishing.ask(link);
        } else if (position == null || !position.following()) {
            requests.attach(link);
        } else {
            requests.getPosition(link);
            requests.trim(link);
        }
    }

    // ---- reports of the acceptors

    void onPosition(Acceptor acceptor, Position position) {
        QuorumDecision chosen = proposer.decision();
        if (!proposer.hasWriter() || chosen == null) {
            return;
        }
        int generation = proposer.generation();
        if (position.promised() > generation) {
            proposer.onPreempted(acceptor.seat(), position.promised());
            return;
        }
        acceptor.onPosition(position);
        if (position.generation() != generation) {
            if (!position.following() && position.flushed().isBefore(chosen.end())) {
                acceptor.clearEstablished();
            }
            return;
        }
        if (proposer.owesAnswer() && followers(chosen) >= SafekeeperId.QUORUM) {
            onFollowedByQuorum(chosen);
        }
        Lsn now = quorumPosition();
        if (now.isAfter(proposer.quorumPosition())) {
            proposer.setQuorumPosition(now);
            requests.establishedLinks().forEach(requests::quorumPosition);
        }
        if (proposer.phase() == ProposerPhase.FOLLOWING) {
            proposer.owner.tellWaiting(generation, blockingCommits());
        } else {
            tellAdvanced(true);
        }
    }

    private void onFollowedByQuorum(QuorumDecision chosen) {
        int generation = proposer.generation();
        proposer.log().info("timeline={} generation={} is followed by a quorum", proposer.timeline, generation);
        proposer.answer(new QuorumReply.Following(generation));
        proposer.timers.cancel(ProposerTimer.DEADLINE);
        if (chosen.end().isAfter(proposer.owner.toldEnd())) {
            proposer.owner.tellAdvanced(advanced(chosen.history(), chosen.end(), true));
        }
    }

    /** The acceptors that stream from the writer and have WAL of this ballot on disk. */
    private long followers(QuorumDecision chosen) {
        return acceptors.positions().stream()
                .filter(position -> position.generation() == proposer.generation()
                        && position.following()
                        && position.flushed().isAfter(chosen.end()))
                .count();
    }

    /** The second highest flush position in this ballot. */
    private Lsn quorumPosition() {
        return acceptors.positions().stream()
                .filter(position -> position.generation() == proposer.generation())
                .map(Position::flushed)
                .sorted(Comparator.reverseOrder())
                .skip(SafekeeperId.QUORUM - 1)
                .findFirst()
                .orElse(Lsn.ZERO);
    }

    /** The acceptors that have reached their WAL limit, if the others are no quorum. */
    private List<SafekeeperId> blockingCommits() {
        List<Position> positions = acceptors.positions();
        long accepting = positions.stream()
                .filter(position -> position.following() && !position.full())
                .count();
        return accepting >= SafekeeperId.QUORUM
                ? List.of()
                : positions.stream()
                        .filter(Position::full)
                        .map(Position::safekeeper)
                        .toList();
    }

    /** One stranded acceptor catches up from a peer. With two, no commit could ever be acknowledged again. */
    void onStranded(Acceptor acceptor, Stranded at) {
        int generation = proposer.generation();
        if (proposer.phase() != ProposerPhase.FOLLOWING || at.generation() != generation) {
            return;
        }
        QuorumDecision chosen = proposer.decision();
        if (chosen != null && at.flushed().isBefore(proposer.horizonOf(chosen))) {
            // Its peers have also removed the WAL that it lacks, so its log begins again at their horizon.
            requests.ifReachable(acceptor.seat(), link -> requests.establish(link, chosen));
            return;
        }
        acceptor.setStrandedAt(at.flushed());
        Map<SafekeeperId, Lsn> stranded = acceptors.known(Acceptor::strandedAt);
        if (stranded.size() >= SafekeeperId.QUORUM && proposer.owner.hasOwner() && !toldStranded) {
            toldStranded = true;
            String reason = "the writer no longer has the WAL that its Safekeepers lack: " + stranded;
            proposer.log().error("timeline={} generation={} {}", proposer.timeline, generation, reason);
            proposer.owner.tell(new QuorumEvent.Unfollowable(generation, reason));
        }
    }

    // ---- what the owner learns

    /** Runs at each poll while the writer is followed by a quorum. */
    void onPoll() {
        tellAdvanced(false);
        QuorumDecision chosen = proposer.decision();
        if (chosen != null) {
            surveys.onPoll(chosen.end());
        }
    }

    void onSurveyed(int generation, List<Position> answers) {
        if (proposer.isWatching() && proposer.generation() == generation) {
            proposer.owner.tell(surveys.survey(answers));
        }
    }

    /** @param over the writer has ended */
    void tellAdvanced(boolean over) {
        QuorumDecision chosen = proposer.decision();
        Lsn end = proposer.quorumPosition();
        if (chosen != null && end.isAfter(chosen.end()) && proposer.owner.needs(end, over)) {
            proposer.owner.tellAdvanced(advanced(withThisBallot(chosen), end, over));
        }
    }

    Optional<QuorumEvent.Advanced> position(int followed) {
        QuorumDecision chosen = proposer.decision();
        if (!proposer.leads() || proposer.generation() != followed || chosen == null) {
            return Optional.empty();
        }
        Lsn end = proposer.quorumPosition();
        return Optional.of(advanced(withThisBallot(chosen).upTo(end), end, false));
    }

    private WalHistory withThisBallot(QuorumDecision chosen) {
        return chosen.history().append(proposer.generation(), chosen.end());
    }

    private QuorumEvent.Advanced advanced(WalHistory history, Lsn end, boolean over) {
        // Acceptors that have the quorum position come first, because a reader waits for seconds at one that lags.
        List<WalSource> sources = acceptors.sources(
                any -> true, acceptor -> !acceptor.flushedOr(Lsn.ZERO).isBefore(proposer.quorumPosition()));
        boolean diskLow = !acceptors.positions().stream().allMatch(Position::diskAmple);
        return new QuorumEvent.Advanced(proposer.generation(), history, end, sources, over, diskLow);
    }

    Map<SafekeeperId, Long> lags() {
        Map<SafekeeperId, Long> lags = new TreeMap<>();
        QuorumDecision chosen = proposer.decision();
        if (proposer.phase() == ProposerPhase.FOLLOWING && chosen != null) {
            Lsn end = proposer.quorumPosition();
            for (SafekeeperId seat : SafekeeperId.ALL) {
                lags.put(seat, end.minus(Lsn.min(end, acceptors.get(seat).flushedOr(chosen.end()))));
            }
        }
        return lags;
    }

    /** Whether all three acceptors follow the writer, have room for more WAL and stand at the quorum position. */
    boolean allCaughtUp() {
        return proposer.isWatching()
                && !acceptors.any(acceptor -> acceptor.strandedAt() != null)
                && acceptors.all(Acceptor::isEstablished)
                && acceptors.all(this::isCaughtUp);
    }

    private boolean isCaughtUp(Acceptor acceptor) {
        Position position = acceptor.position();
        return position != null
                && position.following()
                && !position.full()
                && position.flushed().equals(proposer.quorumPosition());
    }
}
