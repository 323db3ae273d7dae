package io.spg99.storage.quorum;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.safekeeper.SafekeeperCommand;
import io.spg99.storage.safekeeper.SafekeeperDirectory;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.SafekeeperReply;
import io.spg99.storage.safekeeper.WalSource;
import io.spg99.storage.safekeeper.WriterAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;

/** Builds and sends the proposer's messages to the acceptors. Every message is idempotent, so a poll can repeat it. */
final class AcceptorRequests {

    /** An acceptor that is reachable now, and its actor. */
    record Link(Acceptor acceptor, ActorRef<SafekeeperCommand> actor) {}

    private final Proposer proposer;
    private final TimelineId timeline;
    private final SafekeeperDirectory safekeepers;

    /** Identifies this proposer in the acceptors' promises. */
    private final long ownerToken;

    private final ActorRef<SafekeeperReply> replies;

    private boolean hasReplicas;

    AcceptorRequests(
            Proposer proposer, SafekeeperDirectory safekeepers, long ownerToken, ActorRef<SafekeeperReply> replies) {
        this.proposer = proposer;
        this.timeline = proposer.timeline;
        this.safekeepers = safekeepers;
        this.ownerToken = ownerToken;
        this.replies = replies;
    }

    // ---- who can be reached

    List<Link> links() {
        return links(safekeepers.reachable());
    }

    List<Link> links(Map<SafekeeperId, ActorRef<SafekeeperCommand>> reachable) {
        return reachable.entrySet().stream()
                .map(entry -> new Link(proposer.acceptors.get(entry.getKey()), entry.getValue()))
                .toList();
    }

    List<Link> establishedLinks() {
        return links().stream().filter(link -> link.acceptor().isEstablished()).toList();
    }

    void ifReachable(SafekeeperId seat, Consumer<Link> send) {
        ActorRef<SafekeeperCommand> actor = safekeepers.reachable().get(seat);
        if (actor != null) {
            send.accept(new Link(proposer.acceptors.get(seat), actor));
        }
    }

    // ---- messages

    void create(Link to) {
        to.actor().tell(new SafekeeperCommand.Create(proposer.base, replies));
    }

    void promise(Link to) {
        to.actor()
                .tell(new SafekeeperCommand.Promise(
                        timeline, proposer.generation(), ownerToken, proposer.leads(), replies));
    }

    void establish(Link to, QuorumDecision chosen) {
        to.actor()
                .tell(new SafekeeperCommand.Establish(
                        timeline,
                        proposer.generation(),
                        ownerToken,
                        chosen.history(),
                        chosen.end(),
                        proposer.horizonOf(chosen),
                        donorsFor(to.acceptor(), chosen),
                        !proposer.hasWriter(),
                        replies));
    }

    /** The peers that have the chosen WAL: those that had it at the choice, and those established since. */
    private List<WalSource> donorsFor(Acceptor receiver, QuorumDecision chosen) {
        List<WalSource> donors = new ArrayList<>(chosen.donors());
        for (WalSource source : proposer.acceptors.sources(Acceptor::isEstablished, any -> true)) {
            if (!donors.contains(source)) {
                donors.add(source);
            }
        }
        donors.removeIf(donor -> donor.safekeeper().equals(receiver.seat()));
        return donors;
    }

    void restore(Link to) {
        to.actor()
                .tell(new SafekeeperCommand.Restore(
                        proposer.base,
                        proposer.generation(),
                        ownerToken,
                        to.acceptor().wasOnceEstablished(),
                        replies));
    }

    /** Sends nothing before the ballot has a writer. */
    void attach(Link to) {
        WriterAddress writer = proposer.writer();
        if (writer == null) {
            return;
        }
        Acceptor acceptor = to.acceptor();
        List<WalSource> donors = proposer.acceptors.sources(any -> true, any -> true).stream()
                .filter(source -> !source.safekeeper().equals(acceptor.seat()))
                .toList();
        SafekeeperId store = Objects.requireNonNullElse(acceptor.store(), acceptor.seat());
        to.actor()
                .tell(new SafekeeperCommand.Attach(
                        timeline, proposer.generation(), writer, donors, store, acceptor.formerStores(), replies));
    }

    void getPosition(Link to) {
        to.actor().tell(new SafekeeperCommand.GetPosition(timeline, replies));
    }

    void quorumPosition(Link to) {
        to.actor()
                .tell(new SafekeeperCommand.QuorumPosition(
                        timeline, proposer.generation(), proposer.quorumPosition(), hasReplicas));
    }

    void setHasReplicas(boolean any) {
        hasReplicas = any;
    }

    /** Sends nothing unless the acceptor is established and the horizon has moved. */
    void trim(Link to) {
        QuorumDecision chosen = proposer.decision();
        if (chosen != null && to.acceptor().isEstablished()) {
            Lsn horizon = proposer.horizonOf(chosen);
            if (horizon.isAfter(proposer.base.start())) {
                to.actor().tell(new SafekeeperCommand.Trim(timeline, proposer.generation(), horizon));
            }
        }
    }

    void detach(Link to) {
        to.actor().tell(new SafekeeperCommand.Detach(timeline, proposer.generation(), replies));
    }

    void delete(Link to) {
        to.actor().tell(new SafekeeperCommand.Delete(timeline, replies));
    }
}
