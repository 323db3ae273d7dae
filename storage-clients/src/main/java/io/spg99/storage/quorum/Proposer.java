package io.spg99.storage.quorum;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WriterAddress;
import java.util.List;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The state that the phases share: the request in progress, the ballot, its choice and the quorum position. This class
 * also ends a ballot, which can happen in any phase.
 */
final class Proposer {

    final TimelineBase base;
    final TimelineId timeline;
    final WalQuorumSettings settings;
    final TimerScheduler<QuorumCommand> timers;
    final Acceptors acceptors = new Acceptors();
    final OwnerEvents owner = new OwnerEvents();
    final AcceptorPolls polls;

    private final Supplier<Logger> log;

    private ProposerPhase phase = ProposerPhase.IDLE;

    /** The sender of the request in progress; null once it was answered. */
    private @Nullable ActorRef<QuorumReply> asker;

    /** The number of the current or last ballot; 0 before the first. */
    private int generation;

    /** The ballot has no writer. It only brings the timeline to all three acceptors. */
    private boolean refilling;

    /** The history and the recovery LSN that this ballot has chosen; null before the choice. */
    private @Nullable QuorumDecision decision;

    private @Nullable WriterAddress writer;

    /** A quorum has the WAL up to this position on disk. */
    private Lsn quorumPosition = Lsn.ZERO;

    /** WAL before this position is reported to be archived and covered by a published snapshot. */
    private Lsn horizon;

    /** How often another proposer has preempted this one since a writer was last followed to its end. */
    private int preemptions;

    Proposer(
            TimelineBase base, WalQuorumSettings settings, TimerScheduler<QuorumCommand> timers, Supplier<Logger> log) {
        this.base = base;
        this.timeline = base.timeline();
        this.settings = settings;
        this.timers = timers;
        this.log = log;
        this.polls = new AcceptorPolls(settings, acceptors);
        this.horizon = base.start();
    }

    Logger log() {
        return log.get();
    }

    // ---- the request and its phase

    /** Begins a request. One that is still in progress is answered with Unavailable. */
    void begin(ProposerPhase next, @Nullable ActorRef<QuorumReply> newAsker) {
        answer(new QuorumReply.Unavailable("replaced by another request"));
        owner.tellWaiting(generation, List.of());
        move(next);
        asker = newAsker;
        acceptors.forEach(Acceptor::beginRequest);
        polls.beginRequest();
        timers.cancelAll();
        if (newAsker != null) {
            timers.startSingleTimer(ProposerTimer.DEADLINE, settings.deadline());
        }
    }

    void becomeIdle() {
        begin(ProposerPhase.IDLE, null);
    }

    /** Changes the phase within a request. */
    void move(ProposerPhase next) {
        log().debug("timeline={} generation={} quorum {} -> {}", timeline, generation, phase, next);
        phase = next;
    }

    /** Answers the request in progress, unless it has its answer already. */
    void answer(QuorumReply reply) {
        if (asker != null) {
            asker.tell(reply);
            asker = null;
        }
    }

    boolean owesAnswer() {
        return asker != null;
    }

    ProposerPhase phase() {
        return phase;
    }

    /** Whether a quorum has accepted this ballot's choice, and its writer has not ended. */
    boolean leads() {
        return phase == ProposerPhase.PREPARED || phase == ProposerPhase.FOLLOWING;
    }

    /** Whether the acceptors were told to follow this ballot's writer, which may have ended since. */
    boolean hasWriter() {
        return phase == ProposerPhase.FOLLOWING || phase == ProposerPhase.RELEASED;
    }

    /** Whether the acceptors follow a writer, and Follow was answered. */
    boolean isWatching() {
        return phase == ProposerPhase.FOLLOWING && asker == null;
    }

    // ---- the ballot

    void beginBallot(int number) {
        generation = number;
        acceptors.forEach(Acceptor::beginBallot);
        decision = null;
        writer = null;
    }

    int generation() {
        return generation;
    }

    void setRefilling(boolean value) {
        refilling = value;
    }

    boolean isRefilling() {
        return refilling;
    }

    void setDecision(QuorumDecision chosen) {
        decision = chosen;
    }

    @Nullable
    QuorumDecision decision() {
        return decision;
    }

    void setWriter(WriterAddress address) {
        writer = address;
    }

    @Nullable
    WriterAddress writer() {
        return writer;
    }

    /** Gives up the ballot. It must not choose a second time, so the owner has to ask with a higher number. */
    void abandonBallot() {
        endBallot(generation);
    }

    /** Gives up the ballot, because an acceptor has promised the same or a higher number to another proposer. */
    void onPreempted(SafekeeperId by, int promised) {
        log().info(
                        "timeline={} generation={} superseded: safekeeper={} promised={}",
                        timeline,
                        generation,
                        by,
                        promised);
        preemptions++;
        // A request in progress learns of it from its answer instead.
        if (leads() && asker == null) {
            owner.tell(new QuorumEvent.Unfollowable(
                    generation, "its Safekeepers have promised generation " + promised + " to another owner"));
        }
        endBallot(promised);
    }

    private void endBallot(int highestPromised) {
        answer(new QuorumReply.Superseded(generation, highestPromised));
        acceptors.forEach(Acceptor::clearEstablished);
        decision = null;
        becomeIdle();
    }

    int preemptions() {
        return preemptions;
    }

    void resetPreemptions() {
        preemptions = 0;
    }

    // ---- votes that stop counting

    /** Takes back an acceptor's vote. A choice that is not yet established is void without a quorum of promises. */
    void withdraw(Acceptor acceptor) {
        acceptor.withdraw();
        if (phase == ProposerPhase.ESTABLISHING && !acceptors.quorum(Acceptor::hasPromised)) {
            abandonBallot();
        }
    }

    /**
     * Records that a reply has named this store. If it replaces the known store of its seat, the replies of the old one
     * stop counting.
     *
     * <p>A replaced store may still run and vote. But two acceptors record a replacement on disk before the new store
     * is listed, and a promise names the stores that its sender knows. So every quorum includes an acceptor that
     * reports the replacement, and the old store's vote is ignored.
     *
     * @return false if this store is known to be replaced
     */
    boolean learnStore(SafekeeperId store) {
        Acceptor acceptor = acceptors.get(store.seat());
        SafekeeperId known = acceptor.store();
        if (known == null || known.equals(store)) {
            acceptor.setStore(store);
            return true;
        }
        if (!store.hasReplaced(known)) {
            return false;
        }
        log().info("timeline={} safekeeper={} was replaced by {}", timeline, known, store);
        acceptor.setStore(store);
        if (phase == ProposerPhase.FOLLOWING) {
            acceptor.addFormerStore(known);
        }
        acceptor.forgetStore();
        withdraw(acceptor);
        return true;
    }

    // ---- positions in the WAL

    Lsn quorumPosition() {
        return quorumPosition;
    }

    void setQuorumPosition(Lsn position) {
        quorumPosition = position;
    }

    void raiseHorizon(Lsn position) {
        horizon = Lsn.max(horizon, position);
    }

    /** The position before which acceptors may remove WAL (W6). It never passes the WAL that a quorum has. */
    Lsn horizonOf(QuorumDecision chosen) {
        Lsn known = hasWriter() ? quorumPosition : chosen.end();
        return Lsn.min(horizon, known).segmentStart(base.segmentSize());
    }
}
