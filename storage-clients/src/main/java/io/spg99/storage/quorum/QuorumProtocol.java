package io.spg99.storage.quorum;

import io.spg99.storage.quorum.AcceptorRequests.Link;
import io.spg99.storage.safekeeper.SafekeeperCommand;
import io.spg99.storage.safekeeper.SafekeeperDirectory;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.SafekeeperReply;
import io.spg99.storage.safekeeper.TimelineBase;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.slf4j.Logger;

/**
 * The proposer of a timeline's Multi-Paxos. The three Safekeepers are the acceptors, any two of them are a quorum, and
 * a generation's number is its ballot number. The owner is the Database actor that sends the requests. The safety
 * argument is in docs/internals/wal-protocol.md.
 *
 * <p>This class passes each message to its phase. {@link Proposer} holds the state that the phases share, and an
 * {@link Acceptor} holds what is known about one Safekeeper. None of that state is stored, because the acceptors can be
 * asked again. The protocol runs on one thread and uses only the references and timers that it is given, so both
 * {@link WalQuorum} and the simulation can run it.
 *
 * <pre>
 * phase         message                     action                                      next phase
 * idle          Create                      sends Create                                creating
 *               Prepare, Refill             sends Promise                               promising
 *               Delete                      sends Delete                                deleting
 * creating      two Created                 answers Created
 *               three Created, deadline                                                 idle
 * promising     two Promised                chooses the recovery LSN, sends Establish   establishing
 *               Refused (higher or taken)   answers Superseded                          idle
 * establishing  two Established             answers Prepared, sends QuorumPosition      prepared
 * prepared      late replies                establishes the third acceptor
 *               three Established (Refill)  answers Whole                               idle
 *               Follow                      sends Attach                                following
 *               Refused (higher)            tells the owner Unfollowable                idle
 * following     two Positions with new WAL  answers Following
 *               Position                    sends QuorumPosition when it moves
 *               two Stranded                tells the owner Unfollowable, once
 *               no quorum has room for WAL  tells the owner Waiting
 *               one stays behind            tells the owner Missing
 *               Refused (higher)            tells the owner Unfollowable                idle
 *               Release                     sends Detach and GetPosition                released
 * released      Position                    sends QuorumPosition when it moves
 * deleting      three Deleted               answers Deleted                             idle
 * any           a new request               answers the one in progress: Unavailable
 * </pre>
 */
public final class QuorumProtocol {

    private final SafekeeperDirectory safekeepers;
    private final Proposer proposer;
    private final Acceptors acceptors;
    private final AcceptorRequests requests;

    private final CreatePhase creating;
    private final PromisePhase promising;
    private final EstablishPhase establishing;
    private final FollowPhase following;

    /** The phases ignore positions while they have no writer, but {@link #position} must not. */
    private int highestReportedPromise;

    private final DeletePhase deleting;

    /**
     * @param ownerToken a number that no other proposer has; an acceptor promises a ballot to only one token
     * @param replies    where the Safekeepers send their replies, which must reach {@link #onReply}
     */
    public QuorumProtocol(
            TimelineBase base,
            SafekeeperDirectory safekeepers,
            WalQuorumSettings settings,
            long ownerToken,
            TimerScheduler<QuorumCommand> timers,
            ActorRef<SafekeeperReply> replies,
            Supplier<Logger> log) {
        this.safekeepers = safekeepers;
        proposer = new Proposer(base, settings, timers, log);
        acceptors = proposer.acceptors;
        requests = new AcceptorRequests(proposer, safekeepers, ownerToken, replies);
        creating = new CreatePhase(proposer, requests);
        establishing = new EstablishPhase(proposer, requests);
        promising = new PromisePhase(proposer, requests, establishing, ownerToken);
        following = new FollowPhase(proposer, requests, establishing);
        deleting = new DeletePhase(proposer, requests);
    }

    // ---- requests and timers

    public void onCommand(QuorumCommand command) {
        switch (command) {
            case QuorumCommand.Create create -> {
                proposer.begin(ProposerPhase.CREATING, create.replyTo());
                poll();
            }
            case QuorumCommand.Prepare prepare -> {
                if (promising.onPrepare(prepare)) {
                    poll();
                }
            }
            case QuorumCommand.Refill refill -> {
                if (promising.onRefill(refill)) {
                    poll();
                }
            }
            case QuorumCommand.Follow follow -> following.onFollow(follow);
            case QuorumCommand.Horizon horizon -> following.onHorizon(horizon);
            case QuorumCommand.Release release -> following.onRelease(release);
            case QuorumCommand.GetPositions get ->
                get.replyTo()
                        .tell(new QuorumReply.Positions(
                                proposer.generation(),
                                proposer.quorumPosition(),
                                Map.copyOf(acceptors.known(Acceptor::flushed))));
            case QuorumCommand.Delete delete -> {
                proposer.begin(ProposerPhase.DELETING, delete.replyTo());
                poll();
            }
            case ProposerTimer tick -> onTick(tick);
            case QuorumCommand.Private ignored -> {}
        }
    }

    private void onTick(ProposerTimer tick) {
        switch (tick) {
            case RETRY -> poll();
            case DECIDE -> promising.decideIfPossible();
            case DEADLINE -> onDeadline();
        }
    }

    /** Sends each acceptor the request of this phase that it has not answered, and schedules the next poll. */
    private void poll() {
        Map<SafekeeperId, ActorRef<SafekeeperCommand>> reachable = safekeepers.reachable();
        if (proposer.polls.begin(isQuiet(reachable), reachable)) {
            requests.links(reachable).forEach(this::ask);
        }
        if (proposer.isWatching()) {
            following.onPoll();
        }
        Duration wait = proposer.polls.end(proposer.isWatching());
        ProposerPhase phase = proposer.phase();
        boolean done = phase == ProposerPhase.IDLE
                || phase == ProposerPhase.RELEASED
                || (phase == ProposerPhase.PREPARED && acceptors.all(Acceptor::isEstablished));
        if (!done) {
            proposer.timers.startSingleTimer(ProposerTimer.RETRY, wait);
        }
    }

    private boolean isQuiet(Map<SafekeeperId, ActorRef<SafekeeperCommand>> reachable) {
        return following.allCaughtUp() && proposer.polls.unchanged(reachable);
    }

    private void ask(Link link) {
        switch (proposer.phase()) {
            case IDLE, RELEASED -> {}
            case CREATING -> creating.ask(link);
            case PROMISING -> promising.ask(link);
            case ESTABLISHING, PREPARED -> establishing.ask(link);
            case FOLLOWING -> following.ask(link);
            case DELETING -> deleting.ask(link);
        }
    }

    private void onDeadline() {
        boolean created = proposer.phase() == ProposerPhase.CREATING && !proposer.owesAnswer();
        if (!created) {
            proposer.answer(new QuorumReply.Unavailable(noQuorum()));
        }
        if (proposer.phase() != ProposerPhase.FOLLOWING) {
            proposer.becomeIdle();
        }
    }

    private String noQuorum() {
        List<String> parts = new ArrayList<>();
        Set<SafekeeperId> reachable = safekeepers.reachable().keySet();
        for (SafekeeperId seat : SafekeeperId.ALL) {
            String trouble = acceptors.get(seat).outcome().trouble();
            if (!reachable.contains(seat)) {
                parts.add(seat + " cannot be reached");
            } else if (trouble != null) {
                parts.add(seat + " " + trouble);
            }
        }
        String phase = proposer.phase().name().toLowerCase(Locale.ROOT);
        return "no quorum of Safekeepers within " + proposer.settings.deadline().toMillis() + " ms (" + phase + ")"
                + (parts.isEmpty() ? "" : ": " + String.join(", ", parts));
    }

    // ---- replies of the acceptors

    public void onReply(SafekeeperReply reply) {
        if (reply instanceof SafekeeperReply.Position position
                && reply.timeline().equals(proposer.timeline)) {
            highestReportedPromise = Math.max(highestReportedPromise, position.promised());
        }
        if (reply instanceof SafekeeperReply.Failed failed && failed.tooLarge()) {
            onTooLarge(failed);
        } else if (reply.timeline().equals(proposer.timeline) && proposer.learnStore(reply.safekeeper())) {
            onReplyOfSeat(reply.ofSeat());
            if (proposer.polls.isIdle() && !isQuiet(safekeepers.reachable())) {
                poll();
            }
        }
    }

    private void onReplyOfSeat(SafekeeperReply reply) {
        Acceptor acceptor = acceptors.get(reply.safekeeper());
        switch (reply) {
            case SafekeeperReply.Created ignored -> creating.onCreated(acceptor);
            case SafekeeperReply.Promised promise -> promising.onPromised(acceptor, promise);
            case SafekeeperReply.Refused refused -> promising.onRefused(acceptor, refused);
            case SafekeeperReply.UnknownTimeline ignored -> promising.onUnknownTimeline(acceptor);
            case SafekeeperReply.Established established -> establishing.onEstablished(acceptor, established);
            case SafekeeperReply.Position position -> following.onPosition(acceptor, position);
            case SafekeeperReply.Stranded stranded -> following.onStranded(acceptor, stranded);
            case SafekeeperReply.Detached ignored -> {}
            case SafekeeperReply.Restored restored -> onRestored(acceptor, restored);
            case SafekeeperReply.Deleted ignored -> deleting.onDeleted(acceptor);
            case SafekeeperReply.Failed failed -> onFailed(acceptor, failed.reason());
        }
    }

    private void onRestored(Acceptor acceptor, SafekeeperReply.Restored restored) {
        acceptor.setSource(restored.source());
        if (acceptor.isLost()) {
            acceptor.onHoldsPromise();
            requests.ifReachable(acceptor.seat(), this::ask);
        }
    }

    /** The other two Safekeepers may have shorter answers, so one failure does not end the request. */
    private void onTooLarge(SafekeeperReply.Failed failed) {
        Acceptor acceptor = acceptors.get(failed.safekeeper().seat());
        acceptor.outcome().setTrouble(failed.reason());
        acceptor.outcome().onTooLarge();
        if (proposer.owesAnswer() && acceptors.quorum(each -> each.outcome().wasTooLarge())) {
            proposer.answer(new QuorumReply.Unavailable(failed.reason(), true));
            onDeadline();
        }
    }

    private void onFailed(Acceptor acceptor, String reason) {
        if (!reason.equals(acceptor.outcome().trouble())) {
            proposer.log().warn("timeline={} safekeeper={} failed: {}", proposer.timeline, acceptor.seat(), reason);
        }
        acceptor.outcome().setTrouble(reason);
        acceptor.forgetPosition();
        if (proposer.phase() == ProposerPhase.FOLLOWING) {
            acceptor.clearEstablished();
        }
    }

    // ---- queries of the actor

    /** Returns the quorum position as it was last heard, if generation {@code followed} is prepared or followed. */
    Optional<QuorumEvent.Advanced> position(int followed) {
        // A later generation may have commits of its own.
        return highestReportedPromise > followed ? Optional.empty() : following.position(followed);
    }

    void onSurveyed(int generation, List<SafekeeperReply.Position> answers) {
        answers.forEach(this::onReply);
        following.onSurveyed(generation, answers);
    }

    /** Returns true if a Safekeeper was replaced while the current writer was followed. */
    boolean hasReplacedSafekeeper() {
        return acceptors.any(acceptor -> !acceptor.formerStores().isEmpty());
    }

    void setHasReplicas(boolean any) {
        requests.setHasReplicas(any);
    }

    boolean isFollowing() {
        return proposer.phase() == ProposerPhase.FOLLOWING;
    }

    /**
     * Returns the bytes of WAL that the quorum has and each Safekeeper lacks, or nothing if no writer is followed. A
     * Safekeeper that has never answered lacks at least the WAL of this generation.
     */
    Map<SafekeeperId, Long> lags() {
        return following.lags();
    }
}
